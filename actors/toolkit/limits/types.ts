/** A rate limit as its users see it. */
import type { Tool, ToolOptions, WaitOptions } from '../base/types.js';

/**
 * Options of {@link rateLimit}.
 *
 * @example
 * ```ts
 * const roughly: RateLimitOptions = { limit: 1000, window: 1000, exact: false, slack: 20 };
 * rateLimit(system, 'search', roughly);
 * ```
 */
export interface RateLimitOptions extends ToolOptions {
  /** How much each key may take in one window. With `Infinity` the tool only counts. */
  readonly limit: number;
  /**
   * The length of a window in milliseconds. A key's first take opens its window, and a take with another length moves
   * its end. Default 60,000.
   */
  readonly window?: number | undefined;
  /** With false, `take` and `get` answer at once from this process's count, also while it is cut off. Default true. */
  readonly exact?: boolean | undefined;
  /**
   * If not `exact`: how much of a key this process allows before the others know. Further takes wait. Default: `limit`.
   */
  readonly slack?: number | undefined;
  /** How many keys may have an open window. A take for another key fails with {@link ToolFull}. Default 1,000,000. */
  readonly maxKeys?: number | undefined;
  /** Keeps the counts in the node's `directory`. Durable limits have names of their own. Default false. */
  readonly durable?: boolean | undefined;
}

/**
 * Options of a take or a refund.
 *
 * @example
 * ```ts
 * const large: TakeOptions = { cost: 10 };
 * await rateLimit(system, 'uploads', { limit: 100 }).take('ann', large);
 * ```
 */
export interface TakeOptions extends WaitOptions {
  /** How much the call counts. Default 1. */
  readonly cost?: number | undefined;
}

/**
 * Where a key stands.
 *
 * @example
 * ```ts
 * const { allowed, resetAt }: Allowance = await rateLimit(system, 'logins', { limit: 5 }).take('ann');
 * if (!allowed) console.log(`try again in ${resetAt - Date.now()} ms`);
 * ```
 */
export interface Allowance {
  /** True if the take was counted. After `get` and `refund`: true if anything is left. */
  readonly allowed: boolean;
  readonly left: number;
  /** What was allowed in this window. Refused takes do not count. */
  readonly used: number;
  /** The end of the window in milliseconds since 1970; the present if none is open. */
  readonly resetAt: number;
  /** By how much all processes together may exceed the limit: 0 if `exact`, `Infinity` while this one is cut off. */
  readonly offBy: number;
}

/**
 * A limit that all processes count together.
 *
 * @example
 * ```ts
 * const logins: RateLimit = rateLimit(system, 'logins', { limit: 5 });
 * if ((await logins.take('ann')).allowed) await logins.reset('ann'); // her password was right
 * ```
 */
export interface RateLimit extends Tool {
  /** Counts the cost if the key has that much left. */
  take(key: string, options?: TakeOptions): Promise<Allowance>;
  /** Gives the cost back to the key's open window. */
  refund(key: string, options?: TakeOptions): Promise<Allowance>;
  /** Keeps the key's open window open for at least so many milliseconds from now. Does nothing if none is open. */
  prolong(key: string, millis: number, options?: WaitOptions): Promise<Allowance>;
  /** Looks without counting. */
  get(key: string, options?: WaitOptions): Promise<Allowance>;
  /** Ends the key's window. */
  reset(key: string, options?: WaitOptions): Promise<void>;
  /** Ends the windows of all keys. */
  clear(options?: WaitOptions): Promise<void>;
}
