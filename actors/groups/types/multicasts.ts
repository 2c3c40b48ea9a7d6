/** Options of a multicast, and the receipt that its sender gets. */
import type { Order } from '../../../lib/membership/configuration.js';

/**
 * Options of {@link multicast}.
 *
 * @example
 * ```ts
 * const surely: MulticastOptions = { uniform: true };
 * await multicast(stock, { sku: 'tea', n: -1 }, surely).delivered; // all have received it: now take the money
 * ```
 */
export interface MulticastOptions {
  /**
   * Default: the group's order. `barrier` (GBCAST in Isis) is ordered against everything, views included, and costs a
   * view change. The barrier is the last message in its view, and either all members that go on deliver it or none.
   * Await `delivered`, because a barrier can be stable before it is delivered.
   */
  readonly order?: Order | undefined;
  /** No member delivers the message before all members of the view have received it. */
  readonly uniform?: boolean | undefined;
}

/**
 * What became of a multicast. Each promise is made only when you first read its property.
 *
 * @example
 * ```ts
 * const receipt: Receipt = multicast(stock, change);
 * await receipt.accepted; // to keep pace with the group
 * console.log(`position ${await receipt.delivered}`); // this replica has applied it
 * await receipt.stable; // every member that goes on has it
 * ```
 */
export interface Receipt {
  /**
   * Identifies the multicast within its group: the node's id and a number. The id is final once the multicast is
   * `accepted`. Until then it changes if the node begins a new incarnation.
   */
  readonly id: string;
  /**
   * Resolves when flow control has let the multicast in. Await it to keep pace with the group. Rejects with
   * {@link MulticastFailed}.
   */
  readonly accepted: Promise<void>;
  /**
   * Resolves with the multicast's position (0 if it has none) when this node's own member is done with it. As a rule
   * its function has returned.
   *
   * There are exceptions. If the function threw, its sends and timers are dropped, what it has changed in place stays,
   * and the supervisor decides what comes next. A member skips a message that it cannot decode, and all messages while
   * it stops after a crash or fetches its state anew.
   *
   * Rejects with {@link MulticastFailed}.
   */
  readonly delivered: Promise<number>;
  /**
   * Resolves when every member of the view has received the multicast and everything that it depends on. Rejects with
   * {@link MulticastFailed}.
   */
  readonly stable: Promise<void>;
  /**
   * Resolves when all members have the multicast on disk: no number of crashes takes it back. Rejects with
   * {@link MulticastFailed}, and with {@link InvalidOption} if the group is not durable.
   */
  readonly durable: Promise<void>;
}
