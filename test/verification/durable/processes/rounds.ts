/**
 * Rounds of restarts under load. In each round some or all processes end, others take their seats, and the audits
 * follow. Nobody ever calls `forceOn`.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { chance, createRandom, integer, pick, shuffled } from '../../../../transport/simulation/random.js';
import type { EventProcess } from '../../../harness/event-process.js';
import { isViewOf } from '../../../harness/member-process.js';
import type { Stage } from '../../../harness/stage.js';
import { auditDirectories, auditRecords, auditReplicas, confirmations } from './audits.js';
import { command, Fleet, type Setup } from './fleet.js';

/** The ways in which processes end. Each resolves with the number of seats, any of them, that must bring the group back. */
const blows = {
  async 'kill all'(fleet) {
    await fleet.end(fleet.living, 'SIGKILL');
    return 2;
  },
  async 'kill one'(fleet) {
    await fleet.end([pick(fleet.random, fleet.living)], 'SIGKILL');
    return 2;
  },
  async 'kill two'(fleet) {
    await fleet.end(shuffled(fleet.random, fleet.living).slice(1), 'SIGKILL');
    return 2;
  },
  async 'kill one after another'(fleet) {
    for (const node of shuffled(fleet.random, fleet.living)) {
      await fleet.end([node], 'SIGKILL');
      // the next kill meets the change of view, or survivors that have gone on
      await sleep(integer(fleet.random, 0, pick(fleet.random, [20, 300])));
    }
    return 3;
  },
  async 'kill during recovery'(fleet) {
    const { random } = fleet;
    await fleet.end(fleet.living, 'SIGKILL');
    for (const seat of shuffled(random, fleet.vacant)) await fleet.start(seat);
    const moment = pick(random, ['ready', 'transferring', 'transferring', 'begun']);
    await Promise.race(fleet.living.map((node) => node.event(({ event }) => event === moment, moment)));
    await sleep(integer(random, 0, 30));
    await fleet.end(shuffled(random, fleet.living).slice(integer(random, 0, 2)), 'SIGKILL');
    return 3;
  },
  async 'terminate all'(fleet) {
    await fleet.end(shuffled(fleet.random, fleet.living), 'SIGTERM');
    return 3;
  },
} satisfies Record<string, (fleet: Fleet) => Promise<number>>;

/** A way in which processes end. */
export type Blow = keyof typeof blows;

/** All of these ways. */
export const allBlows = Object.keys(blows) as readonly Blow[];

/** What a series has done. */
export interface Series {
  readonly processes: number;
  readonly confirmed: number;
  /** The greatest size of all directories together after a round. */
  readonly bytesMax: number;
}

/** Resolves when all living processes are in one view, and each has had more messages confirmed. */
async function working({ living, random }: Fleet): Promise<void> {
  const isWhole = isViewOf(living.map(({ name }) => name));
  const works = async (node: EventProcess): Promise<void> => {
    let left = integer(random, 1, 30);
    await node.event(isWhole, 'view of all', lastOf(node, 'view'));
    await node.event(({ event }) => event === 'durable' && --left === 0, 'confirmation', node.events.length);
  };
  await Promise.all(living.map(works));
}

function lastOf({ events }: EventProcess, kind: string): number {
  return Math.max(
    0,
    events.findLastIndex(({ event }) => event === kind),
  );
}

/** Fills the seats in any order: at once, or each when the processes before it work or wait. */
async function refill(fleet: Fleet, enough: number): Promise<void> {
  const { random } = fleet;
  for (const seat of shuffled(random, fleet.vacant)) {
    if (fleet.living.length >= enough && chance(random, 0.5)) await working(fleet);
    const node = await fleet.start(seat);
    if (chance(random, 0.3)) await node.event(({ event }) => event === 'waiting' || event === 'begun', 'start');
  }
  await working(fleet);
}

/** Plays one round for each blow on the same directories. The seed decides all but the timing. Throws at a fault. */
export async function playSeries(stage: Stage, setup: Setup, seed: number, course: readonly Blow[]): Promise<Series> {
  const fleet = new Fleet(stage, setup, createRandom(seed));
  // voters found their domain only when all are there (Q13)
  await refill(fleet, setup.isApart ? fleet.seats.length : 1);
  let bytesMax = 0;
  for (const [round, blow] of course.entries()) {
    try {
      const first = fleet.all.length;
      const enough = await blows[blow](fleet);
      // in a shared directory any one process takes over the folders of all
      await refill(fleet, setup.isApart ? enough : 1);
      await auditReplicas(fleet, first);
      bytesMax = Math.max(bytesMax, await auditDirectories(fleet));
      await Promise.all(fleet.living.map((node) => command(node, 'load')));
      await working(fleet);
    } catch (cause) {
      throw new Error(`${setup.name}, seed ${seed}, round ${round + 1} (${blow}): ${String(cause)}`, { cause });
    }
  }
  await fleet.end(fleet.living, 'SIGKILL');
  await auditRecords(fleet);
  return { processes: fleet.all.length, confirmed: confirmations(fleet).length, bytesMax };
}
