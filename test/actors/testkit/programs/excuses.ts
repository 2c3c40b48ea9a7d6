/** The losses of messages, and the waits, that `programs` accepts. */
import type { Excuses } from '../../../verification/excusing/tally.js';

export const excuses = {
  allGone: 'Every process that held them has ended',
  /** Both only for dispatches that were not stable. */
  underWay: 'A dispatch that is not stable yet may be lost with an exclusion',
  cutOffLeaver: 'A node that leaves while it is cut off',
  /** Only for a node without a quorum that says so, and only for that time and the rest of its leave. */
  lastCopy: 'A node that leaves waits 20 s for a hand-over that stands still',
  /** Only as test/verification/excusing/orphans.ts defines it. The run then forces the domain on. */
  orphans: 'a node was excluded, and all others have gone',
} as const satisfies Excuses;
