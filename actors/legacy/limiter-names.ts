/** The numbered names under which release 0.2.0 has stored the counts of express-rate-limit. */
import type { Ref } from 'nact';
import { environment } from '../groups/api/index.js';
import { type Allowance, rateLimit, type RateLimit, type RateLimitOptions } from '../toolkit/index.js';

/** The name that release 0.2.0 gave to its first limiter. */
const formerName = 'express-rate-limit-1';
const numbered = /^express-rate-limit-\d+$/;
/** The names of the limits are read this often at most, in milliseconds. */
const pollMillis = 100;
/** Clocks may differ by this much, in milliseconds. */
const skewMillis = 1000;

/**
 * Carries over the counts that release 0.2.0 has stored for a limiter without a name. That release numbered such limiters in
 * order of creation, so a number does not identify one. An open window carries over only if this program has no other
 * limiter, the old program uses no other number, and the window's length fits. Nothing opens a window under the former
 * name, so that name dies out.
 */
export function formerCounts(system: Ref<never>, options: RateLimitOptions & { readonly window: number }) {
  const limit = rateLimit(system, formerName, options);
  const { now } = environment(system);
  let polledAt = -Infinity;
  let wereSeen = false;

  const exist = (): boolean => {
    if (Math.abs(now() - polledAt) < pollMillis) return wereSeen;
    const names = limit.explain().summary?.[0]?.rows.map(([name]) => String(name)) ?? [];
    polledAt = now();
    return (wereSeen = names.filter((name) => numbered.test(name)).join() === formerName);
  };
  const fits = ({ used, resetAt }: Allowance) => used > 0 && resetAt <= now() + options.window + skewMillis;

  /** Repeats a call under the former name, if the key has a window there. Without a key: if any has. */
  return async <T>(key: string | undefined, call: (limit: RateLimit) => Promise<T>): Promise<T | undefined> => {
    try {
      return exist() && (key === undefined || fits(await limit.get(key))) ? await call(limit) : undefined;
    } catch {
      // the store was closed or cut off just after its own call, whose result holds
      return undefined;
    }
  };
}
