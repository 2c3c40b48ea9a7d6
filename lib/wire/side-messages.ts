/** The messages by which a side begins and ends: see `sides/`. Each travels in a packet of its own, to all. */
import type { DecreeNumber } from '../ids.js';
import { nodesMax } from '../limits.js';
import { bool, list, struct, uint, union } from './schema.js';
import type { Of } from './schema.js';

/** How far a node is with the end of its side. */
export const Stage = {
  /** It sends no new multicast. */
  halted: 0,
  /** All its multicasts are stable, and it has delivered them. */
  drained: 1,
  /** All nodes are drained, and it has delivered everything. */
  complete: 2,
  /** It has left the side. */
  over: 3,
} as const;

/** How a message of a side is written, read and bounded. */
export const sideMessage = union({
  /** The nodes of these ranks go on as a side, from the state with this tag and number. `isLast`: only to end it. */
  part: struct({
    from: uint(0xffffffff),
    number: uint<DecreeNumber>(),
    ranks: list(uint(nodesMax - 1), nodesMax),
    isLast: bool,
  }),
  /** The sender's side ends, and the sender has reached this stage. */
  closing: struct({ stage: uint(Stage.over) }),
});

/** A message of a side. */
export type SideMessage = Of<typeof sideMessage>;

/** The message with which a side begins. */
export type Parting = Extract<SideMessage, { kind: 'part' }>;
