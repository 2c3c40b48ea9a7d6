/** All that excuses a wait in the model check. `limits.ts` grants them. */
import type { Excuses } from '../../excusing/tally.js';

export const excuses = {
  founding: 'The domain has not been founded',
  votes: 'A voter has restarted without a directory',
  holders: "All nodes that have a group's state are silent",
} as const satisfies Excuses;
