/**
 * Carries over the counts that release 0.2.0 has stored for a limiter without a name. That release numbered such limiters in
 * order of creation, so a number does not identify one. An open window carries over only if this program has no other
 * limiter, the old program uses no other number, and the window's length fits. Nothing opens a window under the former
 * name, so that name dies out.
 */
import type { Ref } from 'nact';
import { environment } from '../../index.js';
import { rateLimit, type RateLimit, type RateLimitOptions } from '../../toolkit/index.js';

const first = 'express-rate-limit-1';
const numbered = /^express-rate-limit-\d+$/;
/** The names of the limits are read this often at most, in milliseconds. */
const pollMillis = 100;
/** Clocks may differ by this much, in milliseconds. */
export const skewMillis = 1000;

/** The counts under the name that release 0.2.0 gave to its first limiter. */
export class FormerCounts {
  readonly #limit: RateLimit;
  readonly #now: () => number;
  readonly #window: number;
  #polledAt = -Infinity;
  #wereSeen = false;

  constructor(system: Ref<never>, options: RateLimitOptions & { readonly window: number }) {
    this.#limit = rateLimit(system, first, options);
    this.#now = environment(system).now;
    this.#window = options.window;
  }

  /** Repeats a call under the former name, if the key has a window there. Without a key: if any has. */
  async repeat<T>(key: string | undefined, call: (limit: RateLimit) => Promise<T>): Promise<T | undefined> {
    try {
      return this.#exist() && (key === undefined || (await this.#has(key))) ? await call(this.#limit) : undefined;
    } catch {
      // the store was closed or cut off just after its own call, whose result holds
      return undefined;
    }
  }

  #exist(): boolean {
    if (Math.abs(this.#now() - this.#polledAt) < pollMillis) return this.#wereSeen;
    const names = this.#limit.explain().summary?.[0]?.rows.map(([name]) => String(name)) ?? [];
    this.#polledAt = this.#now();
    return (this.#wereSeen = names.filter((name) => numbered.test(name)).join() === first);
  }

  async #has(key: string): Promise<boolean> {
    const { used, resetAt } = await this.#limit.get(key);
    return used > 0 && resetAt <= this.#now() + this.#window + skewMillis;
  }
}
