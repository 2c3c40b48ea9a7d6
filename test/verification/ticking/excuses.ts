/** What may happen to a send to a plain actor. oracle.ts grants these to single notes. */
import type { Excuses } from '../excusing/tally.js';

/** See ../excusing/tally.ts. */
export const excuses = {
  lostNote: 'A crash or a partition can lose a',
  repeatedNote: 'repeat it if the group is not durable',
  forgottenNote: 'A timer that had fired in those steps fires again',
} as const satisfies Excuses;
