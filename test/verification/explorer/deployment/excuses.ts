/** All that excuses a lost write or a wait in the model check. `limits.ts` grants them. */
import type { Excuses } from '../../excusing/tally.js';

export const excuses = {
  amnesia: 'A majority of the voters starts without memory',
  votes: 'A voter has restarted without a directory',
  unseated: 'A voter has never been in the domain',
  holders: "All nodes that have a group's state are silent",
} as const satisfies Excuses;
