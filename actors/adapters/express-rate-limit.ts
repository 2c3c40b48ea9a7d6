/**
 * A store for express-rate-limit.
 *
 * @module nact-groups/express-rate-limit
 */
import type { Ref } from 'nact';
import type { GroupsOptions } from '../index.js';
import { rateLimit, type RateLimit, type RateLimitOptions } from '../toolkit/index.js';
import { checkOptions, type Lease, leaseNode, openOn } from './node.js';

/**
 * Options of {@link RateLimitStore}.
 *
 * @example
 * ```ts
 * const store = new RateLimitStore(system, { name: 'logins', maxKeys: 100_000 });
 * ```
 */
export interface RateLimitStoreOptions extends Omit<RateLimitOptions, 'limit' | 'window'> {
  /**
   * Stores with the same name count together. By default the stores of a process are numbered as it creates them, which
   * suits processes that run the same program.
   */
  readonly name?: string | undefined;
  /** How many clients may have a count. The request of another one fails. Default 1,000,000. */
  readonly maxKeys?: number | undefined;
}

const optionNames = ['name', 'exact', 'slack', 'maxKeys', 'durable', 'replica', 'whileWedged'];

/** How many stores without a name each system has had. */
const unnamed = new WeakMap<object, number>();

/**
 * Counts the requests of all processes together. Each limiter needs a store of its own.
 *
 * @example
 * ```ts
 * import express from 'express';
 * import { rateLimit } from 'express-rate-limit';
 * express().use(rateLimit({ limit: 100, windowMs: 60_000, store: new RateLimitStore({ domain: 'shop' }) }));
 * ```
 */
export class RateLimitStore {
  /** Tells express-rate-limit which stores count together. */
  readonly prefix: string;
  readonly #lease: Lease;
  readonly #options: RateLimitOptions;
  #counts: RateLimit;

  /** `where` is an actor system, or the options of `groups`. */
  constructor(where: Ref<never> | GroupsOptions, options: RateLimitStoreOptions = {}) {
    checkOptions('RateLimitStore', options, optionNames);
    this.#lease = leaseNode(where);
    const { name = nextName(this.#lease.system), ...ofLimit } = options;
    // the middleware compares the count with its limit, which may differ for each request
    this.#options = { ...ofLimit, limit: Infinity };
    // opened before `init`, because the middleware only logs what that throws
    this.#counts = openOn(this.#lease, (system) => rateLimit(system, name, this.#options));
    this.prefix = `${name}:`;
  }

  /** Takes the length of the window from the middleware. */
  init({ windowMs }: { readonly windowMs: number }): void {
    void this.#counts.close();
    this.#counts = rateLimit(this.#lease.system, this.#counts.name, { ...this.#options, window: windowMs });
  }

  /** Counts a request. */
  async increment(key: string): Promise<{ totalHits: number; resetTime: Date }> {
    const { used, resetAt } = await this.#counts.take(textOf(key));
    return { totalHits: used, resetTime: new Date(resetAt) };
  }

  /** The count of a client; undefined if it has none. */
  async get(key: string): Promise<{ totalHits: number; resetTime: Date } | undefined> {
    const { used, resetAt } = await this.#counts.get(textOf(key));
    return used === 0 ? undefined : { totalHits: used, resetTime: new Date(resetAt) };
  }

  /** Takes a request back. */
  decrement(key: string): Promise<void> {
    return unawaited(this.#counts.refund(textOf(key)));
  }

  /** Forgets the count of a client. */
  resetKey(key: string): Promise<void> {
    return unawaited(this.#counts.reset(textOf(key)));
  }

  /** Forgets all counts. */
  resetAll(): Promise<void> {
    return this.#counts.clear();
  }

  /** Closes the store. The other processes keep the counts. */
  shutdown(): Promise<void> {
    return this.#counts.close().finally(this.#lease.release);
  }
}

function nextName(system: object): string {
  const number = (unnamed.get(system) ?? 0) + 1;
  unnamed.set(system, number);
  return `express-rate-limit-${number}`;
}

/** A `keyGenerator` may return a number, nothing, or a client's malformed text. The default store counts those too. */
function textOf(key: unknown): string {
  return String(key).replace(/\p{Surrogate}/gu, '\ufffd');
}

/** Callers of some methods expect no failure, so a rejection would end their process. It becomes a warning. */
async function unawaited(change: Promise<unknown>): Promise<void> {
  await change.catch((error: unknown) => process.emitWarning(`a rate limit was not lowered: ${String(error)}`));
}
