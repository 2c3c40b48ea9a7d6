/** The types of `ctx.send`, `ctx.after` and `ctx.cancel`. */
import type { Ref } from 'nact';
import type { Context } from './context.js';

/**
 * The key by which an object that is no ref becomes a {@link SendTarget}.
 *
 * @example
 * ```ts
 * const restock: SendTarget<string> = { [sendTo]: (sku) => ({ group: 'stock', message: { sku, n: 10 } }) };
 * ```
 */
export const sendTo: unique symbol = Symbol.for('nact-groups.sendTo');

/**
 * A target of `ctx.send` that is no ref, such as a `jobs` queue or a `topic`.
 *
 * @example
 * ```ts
 * const restock: SendTarget<string> = { [sendTo]: (sku) => ({ group: 'stock', message: { sku, n: 10 } }) };
 * spawnReplicated(system, (n: number, sku: string, ctx) => (ctx.send(restock, sku), n + 1), 'sales', { initialState: 0 });
 * ```
 */
export interface SendTarget<Msg> {
  /** Names the group that gets a message, and the form in which it does. The result must be equal in all processes. */
  [sendTo](message: Msg): { readonly group: string; readonly message: unknown };
}

/**
 * Options of `ctx.after`.
 *
 * @example
 * ```ts
 * const ofOrder = (id: number): TimerOptions => ({ name: `order ${id}` });
 * ```
 */
export interface TimerOptions {
  /** Lets `ctx.cancel` find the timer. A new timer replaces the pending one with the same name. */
  readonly name?: string | undefined;
  /** Repeats a named timer after each so many milliseconds, also if a tick throws. Missed ticks are not made up for. */
  readonly every?: number | undefined;
}

/**
 * The context of a replicated actor's function and of its `onView`.
 *
 * The three calls take effect when the function returns; if it throws, they have none. They throw {@link EffectRefused}
 * after the function has returned, and in a group that is not in total order or has `whenCut: 'both'`.
 *
 * @example
 * ```ts
 * type Order = { readonly type: 'place' | 'paid' | 'expire'; readonly sku: string };
 * const orders = (open: number, { type, sku }: Order, ctx: ReplicatedContext<Order>): number => {
 *   if (type === 'place') ctx.after(15 * 60_000, { type: 'expire', sku }, { name: sku });
 *   if (type === 'paid') {
 *     ctx.cancel(sku);
 *     ctx.send(stock, { sku, n: -1 });
 *   }
 *   return open + (type === 'place' ? 1 : -1);
 * };
 * ```
 */
export interface ReplicatedContext<Msg = never, Answer = unknown> extends Context<Msg, Answer> {
  /**
   * Sends a message to a group, a `jobs` queue or a `topic`. The target applies it once, and in order with this actor's
   * other sends to it, whichever processes die. If the target does not exist yet, the message waits. A plain actor or
   * a query's `replyTo` gets the message by `dispatch` from one replica. If that replica crashes or is cut off, the
   * message may be lost, or in a group that is not durable come twice.
   *
   * Throws `BacklogFull`, `NotEncodable`, `MessageTooLarge`, `InvalidOption`.
   */
  readonly send: <Sent>(target: Ref<Sent> | SendTarget<Sent>, message: NoInfer<Sent>) => void;
  /**
   * Gives this actor the message once, when `ctx.time` is at least so many milliseconds later than now. In `onView` the
   * delay begins just after the view. With `every` the message comes again until the timer is cancelled or replaced.
   *
   * Throws `BacklogFull`, `NotEncodable`, `MessageTooLarge`, `InvalidOption`.
   */
  readonly after: (millis: number, message: Msg, options?: TimerOptions) => void;
  /** Removes the pending timer with this name, if there is one. */
  readonly cancel: (name: string) => void;
}

/**
 * The function of a replicated actor. Every {@link GroupFunc} is one.
 *
 * @example
 * ```ts
 * const clock: ReplicatedFunc<number, 'start' | 'tick'> = (ticks, msg, ctx) => {
 *   if (msg === 'start') ctx.after(1000, 'tick', { name: 'clock', every: 1000 });
 *   return msg === 'tick' ? ticks + 1 : ticks;
 * };
 * dispatch(spawnReplicated(system, clock, 'clock', { initialState: 0 }), 'start');
 * ```
 */
export type ReplicatedFunc<State, Msg, Answer = unknown> = (
  state: State,
  msg: Msg,
  ctx: ReplicatedContext<Msg, Answer>,
) => NoInfer<State> | Promise<NoInfer<State>>;

/**
 * The next time at which a state has something to do: see the prop `deadline`.
 *
 * @example
 * ```ts
 * const deadline = (expiries: readonly number[]): Deadline<'sweep'> | undefined =>
 *   expiries[0] === undefined ? undefined : { at: expiries[0], message: 'sweep' };
 * ```
 */
export interface Deadline<Msg> {
  /** In the group's time, as `ctx.time` shows it. */
  readonly at: number;
  readonly message: Msg;
}
