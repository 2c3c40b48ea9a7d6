/**
 * The counts that release 0.2.0 has made for a limiter without a name. It numbered such limiters as it created them, so
 * a number says nothing certain. An open window goes on only if this program has no other limiter, if the old one
 * uses no other number, and if the window fits. No window is opened under the former name, so that
 * name dies out.
 */
import type { Ref } from 'nact';
import { environment } from '../../index.js';
import { rateLimit, type RateLimit, type RateLimitOptions } from '../../toolkit/index.js';

const first = 'express-rate-limit-1';
const numbered = /^express-rate-limit-\d+$/;
/** The names of the limits are read this often at most, in milliseconds. */
const lookMillis = 100;
/** Clocks may differ by this much, in milliseconds. */
export const skewMillis = 1000;

/** The counts under the name that release 0.2.0 gave to its first limiter. */
export class FormerCounts {
  readonly #limit: RateLimit;
  readonly #now: () => number;
  readonly #window: number;
  #lookedAt = -Infinity;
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
    if (Math.abs(this.#now() - this.#lookedAt) < lookMillis) return this.#wereSeen;
    const names = this.#limit.explain().summary?.[0]?.rows.map(([name]) => String(name)) ?? [];
    this.#lookedAt = this.#now();
    return (this.#wereSeen = names.filter((name) => numbered.test(name)).join() === first);
  }

  async #has(key: string): Promise<boolean> {
    const { used, resetAt } = await this.#limit.get(key);
    return used > 0 && resetAt <= this.#now() + this.#window + skewMillis;
  }
}
