/** Options of `read`, and what a read learns about the replica. */
import type { GroupStatus } from '../../../lib/events.js';
import type { View } from './views.js';

/**
 * Options of {@link read}.
 *
 * @example
 * ```ts
 * const local = await read(stock, (state) => state['tea']); // at once, with what was delivered here
 * const latest = await read(stock, (state) => state['tea'], { linearizable: true }); // with all that any node has completed
 * ```
 */
export interface ReadOptions {
  /**
   * The read sees every multicast in total order that any node had completed before the call, not only what was
   * delivered here.
   */
  readonly linearizable?: boolean | undefined;
  /**
   * The read sees every uniform or stable multicast in total order that any node had completed before the call. It needs
   * no message while the node has a lease, and otherwise is `linearizable`. A lease assumes that the nodes' clocks run
   * at about the same rate.
   */
  readonly lease?: boolean | undefined;
}

/**
 * What the function of a {@link read} learns about the replica.
 *
 * @example
 * ```ts
 * const answer = await read(stock, (state, at: ReadContext) => ({ tea: state['tea'] ?? 0, mayBeOld: at.wedged }));
 * ```
 */
export interface ReadContext {
  /**
   * Whether this replica is cut off from most of its domain. The others may have gone on, so the state may be out of
   * date until the replica is connected again.
   */
  readonly wedged: boolean;
  readonly status: GroupStatus;
  /** The last position of the total order that the state includes. */
  readonly position: number;
  /** The view to which the state belongs; null before the first view. */
  readonly view: View | null;
}
