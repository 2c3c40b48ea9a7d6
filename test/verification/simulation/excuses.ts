/** The waits that `sim` accepts after the world has healed. */
import type { Excuses } from '../excusing/tally.js';

export const excuses = {
  /** Ends when the run starts a successor at the holder's address. */
  holder: "All nodes that have a group's state are silent",
  /** Lasts, since the dead do not come back: see `chains.ts`. */
  quorum: 'half of the present nodes have crashed',
  /** Lasts too: excluded nodes cannot learn that all others have gone meanwhile (J13). */
  orphans: 'a node was excluded, and all others have gone',
} as const satisfies Excuses;
