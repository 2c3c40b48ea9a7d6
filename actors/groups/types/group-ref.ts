/** The type of refs to groups. */
import type { Ref } from 'nact';

declare const stateOf: unique symbol;

declare const answerOf: unique symbol;

/**
 * A ref to this node's member of a group. nact's `dispatch` multicasts to the group with the default options, `query`
 * asks the group, and `stop` makes the member leave. In a message, the ref stands for the group wherever
 * it arrives.
 *
 * {@link groupRef} returns a ref to a group from outside. It works with `dispatch`, `multicast` and `ask`.
 *
 * @example
 * ```ts
 * // Code that has the ref can send to the group and read this node's state.
 * async function sell(shop: GroupRef<Change, Stock>, sku: string): Promise<boolean> {
 *   if ((await read(shop, (state) => state[sku] ?? 0)) === 0) return false;
 *   dispatch(shop, { sku, n: -1 });
 *   return true;
 * }
 * ```
 */
export interface GroupRef<Msg, State = unknown, Answer = unknown> extends Ref<Msg> {
  /** Exists only for the type checker: carries the state's type to `read`. */
  readonly [stateOf]?: State;
  /**
   * Exists only for the type checker: carries the replies' type to `ask`. It is a method so that a ref with unknown
   * replies can be used where their type is known.
   */
  [answerOf]?(answer: Answer): void;
}
