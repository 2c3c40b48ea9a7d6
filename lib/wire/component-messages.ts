/** The messages by which a component begins and ends: see `partitions/`. Each goes to all in its own packet. */
import type { ConfigNumber } from '../ids.js';
import { nodesMax } from '../limits.js';
import { type Of, bool, list, struct, uint, union } from './schema.js';

/** How far a node is with the end of its component. */
export const Stage = {
  /** It sends no new multicast. */
  halted: 0,
  /** All its multicasts are stable, and it has delivered them. */
  drained: 1,
  /** All nodes are drained, and it has delivered everything. */
  complete: 2,
  /** It has left the component. */
  over: 3,
} as const;

/** How a message of a component is written, read and bounded. */
export const componentMessage = union({
  /** These ranks split off from the configuration with this tag and number. `isLast`: only to end at once. */
  part: struct({
    from: uint(0xffffffff),
    number: uint<ConfigNumber>(),
    ranks: list(uint(nodesMax - 1), nodesMax),
    isLast: bool,
  }),
  /** The sender's component ends, and the sender has reached this stage. */
  closing: struct({ stage: uint(Stage.over) }),
});

/** A message of a component. */
export type ComponentMessage = Of<typeof componentMessage>;

/** The message with which a component begins. */
export type Split = Extract<ComponentMessage, { kind: 'part' }>;
