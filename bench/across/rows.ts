/** The rows of `objects` that reach across objects. */
import type { ObjectsPlan } from '../objects/measure.js';
import type { Row } from '../objects/run.js';
import { connections } from '../shards/counters/rows.js';
import { measurePages, measureWrites } from './indexes.js';
import { measureTransfers, measureUnlocking } from './transfers.js';
import { fewOrders, pageItems } from './work.js';

const livePages = 1000;

/** Their part of the help. */
export const acrossHelp = `These rows have small durable objects with the default options, on three servers behind ${connections} connections.

  transfers              atomic methods among 10,000 accounts, beside PostgreSQL's serializable transactions
  transfers-hot          the same among 10 accounts
  locks                  in each round a process is killed whose transaction has locked an account of each shard
  indexed                writes that move one of 10,000 objects in two indexes, beside the same without indexes
  live                   those writes while ${livePages} live pages show other objects, and without any
  page                   one page of ${pageItems} at a time from an index of --objects, beside one of ${fewOrders}`;

function transfers(accounts: number): Row<ObjectsPlan> {
  return {
    measure: (plan, skip) => measureTransfers(accounts, plan, skip),
    claims: [
      { what: `transfers/s among ${accounts}, against PostgreSQL`, sides: [0, 3], goal: ['>=', 1] },
      { what: '  ms of the longest in a round', sides: [1, 4] },
      { what: '  runs for each transfer', sides: [2, 5] },
      { what: '  ms of the longest of all', sides: [1], goal: ['<=', 1000], isWorst: true },
    ],
  };
}

/** The rows, in the order of the report. */
export const acrossRows = {
  transfers: transfers(10_000),
  'transfers-hot': transfers(10),
  locks: {
    measure: measureUnlocking,
    claims: [
      { what: 'ms until all are free, from the view change', sides: [0], goal: ['<=', 1000], isWorst: true },
      { what: '  from kill -9', sides: [1], isWorst: true },
    ],
  },
  indexed: {
    measure: (plan) => measureWrites(plan, 0, 0),
    claims: [{ what: 'writes/s with two indexes, against none', sides: [0, 1], goal: ['>=', 0.8] }],
  },
  live: {
    measure: (plan) => measureWrites(plan, livePages, 2),
    claims: [{ what: `writes/s beside ${livePages} live pages, against none`, sides: [0, 1], goal: ['>=', 0.9] }],
  },
  page: {
    measure: measurePages,
    claims: [
      { what: `µs for any page, against ${fewOrders} objects`, sides: [0, 1], goal: ['<=', 2] },
      { what: '  for the same page again', sides: [2, 3], goal: ['<=', 2] },
      { what: '  groups', sides: [4, 5] },
    ],
  },
} satisfies Record<string, Row<ObjectsPlan>>;
