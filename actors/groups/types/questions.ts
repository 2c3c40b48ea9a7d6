/** The types of `ask`: questions to a group, and the replies. */
import type { Observable } from 'rxjs';
import type { Order } from '../../../lib/membership/configuration.js';
import type { Member } from './views.js';

/**
 * Options of {@link ask}.
 *
 * @example
 * ```ts
 * const quorum: AskOptions = { replies: 'majority', timeout: 1000 };
 * const replies = await ask(stock, change, quorum);
 * ```
 */
export interface AskOptions {
  /** How many members must reply: one, more than half of them, all of them, or this number. `one` is the same as 1. */
  readonly replies: 'one' | 'majority' | 'all' | number;
  /** How long to wait for the replies, in milliseconds. Default: 5000, not counting a wait for a process of this machine that stalls. */
  readonly timeout?: number | undefined;
  /** The order of the question among the group's messages. Default: the group's order. */
  readonly order?: Order | undefined;
  /** No member gets the question before all members of the view have received it. */
  readonly uniform?: boolean | undefined;
}

/**
 * One member's reply.
 *
 * @example
 * ```ts
 * const highest = (replies: readonly Reply<number>[]) => Math.max(...replies.map(({ value }) => value));
 * console.log(highest(await ask(stock, change, { replies: 'all' })));
 * ```
 */
export interface Reply<Answer = unknown> {
  readonly member: Member;
  readonly value: Answer;
}

/**
 * A member that has not replied, and why.
 *
 * @example
 * ```ts
 * const { missing } = await ask(stock, change, { replies: 'all' });
 * missing.forEach(({ member, why }: Unanswered) => console.log(`${member.name} has not replied: ${why}`));
 * ```
 */
export interface Unanswered {
  readonly member: Member;
  readonly why: string;
}

/**
 * The replies in the order in which they arrived. `missing` lists the members that have not replied, of the view in
 * which the question was delivered.
 *
 * @example
 * ```ts
 * const shares: Replies<number> = await ask(stock, change, { replies: 'all' });
 * if (shares.missing.length === 0) console.log(shares.reduce((sum, { value }) => sum + value, 0));
 * ```
 */
export type Replies<Answer = unknown> = readonly Reply<Answer>[] & { readonly missing: readonly Unanswered[] };

/**
 * What `ask` returns: a promise of all replies, and a stream of the single ones.
 *
 * @example
 * ```ts
 * const asked: Asked<number> = ask(stock, change, { replies: 'all' });
 * asked.replies.subscribe(({ member, value }) => console.log(member.name, value)); // each as it comes
 * await asked; // all of them
 * ```
 */
export interface Asked<Answer = unknown> extends Promise<Replies<Answer>> {
  /**
   * Emits each reply when it arrives. A late subscriber first gets the replies that have already arrived, so it misses
   * nothing. Completes when the promise resolves, and fails with the same error as the promise.
   */
  readonly replies: Observable<Reply<Answer>>;
}
