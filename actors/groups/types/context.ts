/** What a group actor's function and its supervisor get besides state and message. */
import type { ActorPath, Logger as ActorLogger, Ref } from 'nact';
import type { Member, View } from './views.js';

/**
 * The node that sent a request or asked a question.
 *
 * @example
 * ```ts
 * spawnReplicated(
 *   system,
 *   (orders: readonly string[], sku: string, ctx) => {
 *     const client: Client | null = ctx.client; // the same at every replica
 *     return [...orders, `${sku} for ${client?.name ?? ctx.from.name}`];
 *   },
 *   'orders',
 *   { initialState: [] },
 * );
 * ```
 */
export interface Client {
  /** The node's name. */
  readonly name: string;
  /** `name#incarnation`: this incarnation of that node. */
  readonly id: string;
}

/**
 * What a group actor's function gets besides state and message: nact's context and the group's. Each call gets a new
 * one.
 *
 * @example
 * ```ts
 * type Bid = { readonly amount: number };
 * const bid = (best: number, { amount }: Bid, ctx: Context<Bid, string>): number => {
 *   ctx.reply(amount > best ? 'the highest so far' : `too low at ${new Date(ctx.time).toISOString()}`); // to an `ask`
 *   if (ctx.mine && amount > best) console.log(`${ctx.from.name} leads`); // at one replica
 *   return Math.max(best, amount);
 * };
 * ```
 */
export interface Context<Msg = never, Answer = unknown> {
  readonly parent: Ref<unknown>;
  readonly path: ActorPath;
  readonly self: Ref<Msg>;
  readonly name: string;
  readonly children: Map<string, Ref<unknown>>;
  /**
   * The actor to answer, if this node's own `query` or `dispatch` named one; else nact's `Nobody`. Only one replica has it,
   * so answer it with `dispatch`.
   */
  readonly sender: Ref<unknown>;
  /** nact's logger if the system has one, else the library's. */
  readonly log: ActorLogger;
  /** The view in which the message was delivered. */
  readonly view: View;
  /**
   * The member that sent the message; in `onView` the coordinator. For a request from outside the group: the member
   * that passed it on.
   */
  readonly from: Member;
  /**
   * The node that sent the request or question, member or not. The same at every replica; null for any other message.
   */
  readonly client: Client | null;
  /**
   * The message's position in the group's total order, from 1. For messages in another order 0; in `onView` the last
   * position before the view.
   */
  readonly position: number;
  /**
   * When the message was sent, in milliseconds since the epoch. It is the time of the sender's clock, but never earlier
   * than that of a message before it, so one clock that is ahead takes the whole group along. If all clocks then fall
   * behind by more than a second, the time runs on ahead of them.
   *
   * In total order the time is the same at every replica. In other orders it never goes back at this member, but
   * members may see different times. In `onView` it is the group's time at the view.
   */
  readonly time: number;
  /**
   * Returns a number in [0, 1). Every member gets the same sequence for the same message, and in `onView` for the same
   * view; each message and each view has another sequence. In `onDirect` the sequence is this member's own. Do not use
   * it for secrets: anyone who knows the message can compute it.
   */
  random(): number;
  /** The version of the function that runs: see the prop `version`. */
  readonly version?: number;
  /** This member's index in the view. */
  readonly rank: number;
  /** This member. */
  readonly me: Member;
  /**
   * True at one replica only. Use it for effects that may get lost, such as a line of output. For all others use
   * `ctx.send` (`ReplicatedContext`).
   *
   * It is true at the replica of the sender. If the sender dies and the message is delivered only at the view change
   * after that, it is true at the member with rank 0 in the next view.
   *
   * While the sender stays, the effect happens exactly once. If the sender crashes, the effect can get lost: the others
   * had delivered the message before the view change, and the sender died before it acted. It can also happen twice:
   * the sender had acted, and the others deliver the message only at the view change. Without `uniform`, the effect can
   * also belong to a message that died with its sender. An effect that must be neither lost nor doubled needs a key by
   * which the receiver recognizes a repetition.
   */
  readonly mine: boolean;
  /**
   * True while a durable actor applies the messages and views of its log again, after a restart. Cause no effects then.
   * `mine` is false, and replies and messages to the actor's own group are dropped.
   */
  readonly recovering?: boolean;
  /**
   * Replies to an `ask`, now or later. Only the first reply of a member counts. For a nact `query`, the reply of the
   * replica on the node that asked goes to the asker. If nobody asked, this does nothing, so a function may reply to
   * every message.
   *
   * Throws `MessageTooLarge`, or the codec's error for a value that cannot be sent. The asker is told of it.
   */
  reply(value: Answer): void;
}

/**
 * What a supervisor (`onCrash`) gets: nact's own actions, and the messages that wait.
 *
 * @example
 * ```ts
 * // Skips a message that is out of range. Any other error stops the member. All members must decide alike.
 * const onCrash = (_msg: unknown, error: unknown, ctx: SupervisionContext<Change>): symbol =>
 *   error instanceof RangeError ? ctx.resume : ctx.stop;
 * spawnReplicated(system, apply, 'stock', { initialState: {}, onCrash });
 * ```
 */
export interface SupervisionContext<Msg = never> {
  readonly parent: Ref<unknown>;
  readonly path: ActorPath;
  readonly self: Ref<Msg>;
  readonly name: string;
  readonly mailbox: readonly Msg[];
  readonly stop: symbol;
  readonly stopAll: symbol;
  readonly stopChild: symbol;
  readonly stopAllChildren: symbol;
  readonly escalate: symbol;
  readonly resume: symbol;
  readonly reset: symbol;
  readonly resetAll: symbol;
  readonly resetChild: symbol;
  readonly resetAllChildren: symbol;
}
