/** The waits that `cuts` accepts. Each ends when the run forces the domain on. */
import type { Excuses } from '../excusing/tally.js';

export const excuses = {
  quorum: 'half of the present nodes have crashed',
  /** Only as `orphans.ts` defines it. */
  orphans: 'a node was excluded, and all others have gone',
  /** Only as `forced-minority.ts` defines it. */
  forcedMinority: 'forced a minority of the voters on',
} as const satisfies Excuses;
