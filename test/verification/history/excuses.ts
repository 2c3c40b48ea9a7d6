/** All that excuses a lost write or a wait in a history, simulated or real. */
import type { Excuses } from '../excusing/tally.js';

/** `losses.ts` grants the first three, and `waits.ts` the others. */
export const excuses = {
  allGone: 'Every process that held them has ended',
  forced: 'An operator forces the domain on',
  amnesia: 'All voters start without memory',
  founding: 'The domain has not been founded',
  votes: 'A voter has restarted without a directory',
  unseated: 'A seat has never had a voter',
  replaced: "A replacement has taken a voter's seat",
  holders: "All nodes that have a group's state are silent",
  wiped: 'The disks of a durable group',
  noVoters: 'Without voters: half of the present nodes',
} as const satisfies Excuses;

/** The name of one of them. */
export type Excuse = (typeof excuses)[keyof typeof excuses];
