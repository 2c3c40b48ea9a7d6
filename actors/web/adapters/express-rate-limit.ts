/**
 * A store for express-rate-limit.
 *
 * @module nact-groups/express-rate-limit
 */
import type { Ref } from 'nact';
import { withoutContents } from '../../../lib/contents.js';
import { environment, type GroupsOptions } from '../../groups/api/index.js';
import { extensionsOf } from '../../groups/api/extensions.js';
import { formerCounts } from '../../legacy/limiter-names.js';
import {
  type Allowance,
  rateLimit,
  type RateLimit,
  type RateLimitOptions,
  type WaitOptions,
} from '../../toolkit/index.js';
import { digestOfText, limiterOptionNames, type CallSite, originOf, textOf, Unnamed } from './limiters/names.js';
import { checkOptions, type OnNode, openOn } from './node.js';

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
   * Stores with the same name count together. By default a store is named after the `limit` and the `windowMs` of its
   * limiter, so its counts begin anew when you change those.
   */
  readonly name?: string | undefined;
  /** How many clients may have a count. The request of another one fails. Default 1,000,000. */
  readonly maxKeys?: number | undefined;
}

/** Where a store counts. */
type Counts = { readonly own: RateLimit; readonly former: ReturnType<typeof formerCounts> | undefined };

/** Clocks may differ by this much, in milliseconds. */
const skewMillis = 1000;

const remedy = "give each store a name, as in { name: 'logins' }";
/** How many stores without a name the process has had. */
let storeCount = 0;

/** The stores that one node has had. */
class NodeStores {
  count = 0;

  /** `unnamed` has those without a name. */
  constructor(readonly unnamed: Unnamed) {}
}

function storesOf(system: Ref<never>): NodeStores {
  return extensionsOf(environment(system)).get(NodeStores, () => new NodeStores(new Unnamed(system, remedy)));
}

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
  /** Tells express-rate-limit which stores of this process count together. */
  readonly prefix: string;
  /** Set if the store has no name. */
  readonly #unnamed: { readonly all: Unnamed; readonly origin: CallSite } | undefined;
  /** This limit only joins the group. The real one opens at first use, when its name and window are known. */
  readonly #onNode: OnNode<RateLimit>;
  #options: RateLimitOptions & { readonly window: number };
  #name: (() => string) | undefined;
  #opened: Counts | undefined;

  /** `where` is an actor system, or the options of `groups`. */
  constructor(where: Ref<never> | GroupsOptions, options: RateLimitStoreOptions = {}) {
    checkOptions('RateLimitStore', options, limiterOptionNames);
    const { name, ...ofLimit } = options;
    // the middleware compares the count with its limit, which may differ for each request
    this.#options = { ...ofLimit, limit: Infinity, window: 60_000 };
    const label = name === undefined ? `express-rate-limit #${++storeCount}` : name;
    // opened before `init`, because the middleware only logs what that throws
    this.#onNode = openOn(where, (system) => rateLimit(system, label, this.#options));
    const stores = storesOf(this.#onNode.system);
    stores.count += 1;
    this.prefix = `${label}:`;
    if (name !== undefined) this.#name = () => name;
    else this.#unnamed = { all: stores.unnamed, origin: originOf(new.target as never) };
  }

  /** Takes the window's length from the middleware. A store without a name is named after the middleware's terms. */
  init(options: { readonly windowMs: number }): void {
    this.#options = { ...this.#options, window: options.windowMs };
    this.#opened = undefined;
    if (this.#unnamed) this.#name = this.#unnamed.all.add(termsOf(options), this.#unnamed.origin);
    // throws if the window is invalid
    void rateLimit(this.#onNode.system, this.#onNode.opened.name, this.#options).close();
  }

  /** Resolves when this process has the counts. Requests need not wait for that: their calls do. */
  ready(options?: WaitOptions): Promise<void> {
    return this.#onNode.opened.ready(options);
  }

  /** Counts a request. */
  async increment(key: string): Promise<{ totalHits: number; resetTime: Date }> {
    return this.#hitsOf(await this.#count('take', textOf(key)));
  }

  /** The count of a client; undefined if it has none. */
  async get(key: string): Promise<{ totalHits: number; resetTime: Date } | undefined> {
    const count = await this.#count('get', textOf(key));
    return count.used === 0 ? undefined : this.#hitsOf(count);
  }

  /** Takes a request back. */
  decrement(key: string): Promise<void> {
    return unawaited(this.#count('refund', textOf(key)));
  }

  /** Forgets the count of a client. */
  resetKey(key: string): Promise<void> {
    return unawaited(this.#forget(textOf(key), (limit) => limit.reset(textOf(key))));
  }

  /** Forgets all counts. */
  resetAll(): Promise<void> {
    return this.#forget(undefined, (limit) => limit.clear());
  }

  /** Closes the store. The other processes keep the counts. */
  shutdown(): Promise<void> {
    this.#opened = undefined;
    return this.#onNode.opened.close().finally(this.#onNode.release);
  }

  #open(): Counts {
    if (this.#opened) return this.#opened;
    // its calls fail with the reason
    if (this.#onNode.opened.status.state === 'left') return { own: this.#onNode.opened, former: undefined };
    if (!this.#name) this.init({ windowMs: this.#options.window });
    const { system } = this.#onNode;
    const own = rateLimit(system, (this.#name as () => string)(), this.#options);
    const hasReplica = this.#options.replica !== false && !environment(system).isScript;
    const isSole = this.#unnamed && storesOf(system).count === 1 && hasReplica;
    return (this.#opened = { own, former: isSole ? formerCounts(system, this.#options) : undefined });
  }

  async #count(call: 'take' | 'get' | 'refund', key: string): Promise<Allowance> {
    const { own, former } = this.#open();
    const count = await own[call](key);
    const earlier = await former?.(key, (limit) => limit[call](key));
    return earlier && earlier.used > count.used ? earlier : count;
  }

  /** The group's clock may be a little ahead, which must not add a second to `Retry-After`. */
  #hitsOf({ used, resetAt }: Allowance): { totalHits: number; resetTime: Date } {
    const latest = environment(this.#onNode.system).now() + this.#options.window;
    return {
      totalHits: used,
      resetTime: new Date(resetAt - latest < skewMillis ? Math.min(resetAt, latest) : resetAt),
    };
  }

  async #forget(key: string | undefined, forget: (limit: RateLimit) => Promise<void>): Promise<void> {
    const { own, former } = this.#open();
    await forget(own);
    await former?.(key, forget);
  }
}

/** What tells a limiter from others. Texts and default functions are left out: they may differ between processes. */
function termsOf(options: { readonly windowMs: number }): string {
  const all: Readonly<Record<string, unknown>> = options;
  const limit = all['limit'] ?? all['max'];
  const count = typeof limit === 'function' ? `f${digestOfText(String(limit))}` : Number(limit ?? Infinity);
  const flags = ['skipFailedRequests', 'skipSuccessfulRequests'].filter((flag) => all[flag]);
  const policy = typeof all['identifier'] === 'string' ? [digestOfText(all['identifier'])] : [];
  return [`express-rate-limit: ${count} in ${options.windowMs} ms`, ...flags, ...policy].join(', ');
}

/** Callers of some methods expect no failure, so a rejection would end their process. It becomes a warning. */
async function unawaited(change: Promise<unknown>): Promise<void> {
  await change.catch((error: unknown) =>
    process.emitWarning(`a rate limit was not lowered: ${withoutContents(String(error))}`),
  );
}
