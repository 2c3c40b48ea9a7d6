/** The losses of acknowledged messages that `programs` accepts. */
import type { Excuses } from '../../../verification/excusing/tally.js';

export const excuses = {
  allGone: 'Every process that held them has ended',
  /** Only for messages that a process has set aside. */
  amnesia: 'A majority of the voters starts without memory',
} as const satisfies Excuses;
