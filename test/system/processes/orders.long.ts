/** 100,000 orders through three actors, while their processes get SIGKILL again and again. */
import test from 'ava';
import { stageOf } from '../../harness/stage.js';
import { runOrders, type Victim } from './orders.js';

const size = { orders: 100_000, expiry: 2000, snapshotEvery: 15_000 };
const repeated = (...kills: readonly Victim[]): Victim[] => Array.from({ length: 5 }, () => kills).flat();
const ofOneAndAll = repeated('oldest', 'all', 'newest', 'oldest');

test.serial('on the disk of one machine, under kills of one process and of all', (t) =>
  runOrders(t, stageOf(t), { ...size, kills: ofOneAndAll, isDurable: true }),
);

test.serial('on the disks of three machines, under kills of one process and of all', (t) =>
  runOrders(t, stageOf(t), { ...size, kills: ofOneAndAll, isDurable: true, isApart: true }),
);

test.serial('in memory, under kills of one process at a time', (t) =>
  runOrders(t, stageOf(t), { ...size, kills: repeated('oldest', 'oldest', 'newest', 'oldest'), isDurable: false }),
);

test.serial('fewer, with traces and with kills during the restart', (t) =>
  runOrders(t, stageOf(t), {
    orders: 6000,
    expiry: 500,
    snapshotEvery: 1500,
    kills: ['oldest', 'all twice', 'newest', 'all twice', 'oldest', 'all twice'],
    isDurable: true,
    isTraced: true,
  }),
);
