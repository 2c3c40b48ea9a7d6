/**
 * A store for `@fastify/rate-limit`.
 *
 * @module nact-groups/fastify-rate-limit
 */
import { inspect } from 'node:util';
import type { Ref } from 'nact';
import { environment, type GroupsOptions } from '../../groups/api/index.js';
import { extensionsOf } from '../../groups/api/extensions.js';
import {
  type Allowance,
  rateLimit,
  type RateLimit,
  type RateLimitOptions,
  type WaitOptions,
} from '../../toolkit/index.js';
import { digestOfText, limiterOptionNames, originOf, textOf, Unnamed } from './limiters/names.js';
import { checkOptions, openOn } from './node.js';

/**
 * Takes the count of a client, and the milliseconds until it ends.
 *
 * @example
 * ```ts
 * const show: CountCallback = (error, count) => console.log(error ?? count?.current);
 * new (rateLimitStore(system))({}).incr('ann', show, 60_000, 100);
 * ```
 */
export type CountCallback = (error: Error | null, count?: { current: number; ttl: number }) => void;

/**
 * The counts of one limiter. The plugin makes and calls these objects.
 *
 * @example
 * ```ts
 * const counts: LimiterCounts = new (rateLimitStore(system))({});
 * counts.read('ann', (_, count) => console.log(count?.current), 60_000);
 * ```
 */
export interface LimiterCounts {
  /** Counts a request. */
  incr(key: string, callback: CountCallback, timeWindow?: number, max?: number): void;
  /** Looks without counting. */
  read(key: string, callback: CountCallback, timeWindow?: number): void;
  /** Takes a request back. */
  decr(key: string, callback: CountCallback, timeWindow?: number): void;
  /** The counts of a route, or of a limiter that `rateLimit` or `createRateLimit` has made. */
  child(options: object): LimiterCounts;
}

/**
 * Options of {@link rateLimitStore}.
 *
 * @example
 * ```ts
 * const options: FastifyRateLimitOptions = { name: 'admin', maxKeys: 100_000 };
 * rateLimitStore(system, options);
 * ```
 */
export interface FastifyRateLimitOptions extends Omit<RateLimitOptions, 'limit' | 'window'> {
  /** Stores with the same name count together. Give each application of a domain its own. Default `fastify`. */
  readonly name?: string | undefined;
  /** How many clients may have a count in one limiter. The request of another one fails. Default 1,000,000. */
  readonly maxKeys?: number | undefined;
}

/**
 * The plugin's option `store`.
 *
 * @example
 * ```ts
 * const store: FastifyRateLimitStore = rateLimitStore(system);
 * await store.ready();
 * await store.close();
 * ```
 */
export interface FastifyRateLimitStore {
  new (options: object): LimiterCounts;
  /** Resolves when this process has the counts. Requests need not wait for that: their calls do. */
  ready(options?: WaitOptions): Promise<void>;
  /** Closes the store. The other processes keep the counts. */
  close(): Promise<void>;
}

const remedy = "give each registration a store with a name of its own, as in { name: 'admin' }";

/** The registrations of all stores without a name in one node. */
class UnnamedRegistrations extends Unnamed {}

/**
 * Returns a store that counts the requests of all processes together. `where` is an actor system, or the options of
 * `groups`.
 *
 * @example
 * ```ts
 * import Fastify from 'fastify';
 * import fastifyRateLimit from '@fastify/rate-limit';
 * const store = rateLimitStore({ domain: 'shop' });
 * const app = Fastify().addHook('onClose', () => store.close());
 * await app.register(fastifyRateLimit, { max: 100, timeWindow: '1 minute', store });
 * ```
 */
export function rateLimitStore(
  where: Ref<never> | GroupsOptions,
  options: FastifyRateLimitOptions = {},
): FastifyRateLimitStore {
  checkOptions('rateLimitStore', options, limiterOptionNames);
  const { name = 'fastify', ...rest } = options;
  // the plugin compares the count with its `max`, which may differ for each request
  const ofLimit = { ...rest, limit: Infinity };
  const { opened: opener, system, release } = openOn(where, (node) => rateLimit(node, name, ofLimit));
  const source: LimiterSource = {
    system,
    // the calls of the closed opener fail with the reason
    open: (full, window) => (opener.status.state === 'left' ? opener : rateLimit(system, full, { ...ofLimit, window })),
  };
  // the plugin makes one object for each time that an application registers it
  const registered =
    options.name === undefined
      ? extensionsOf(environment(system)).get(UnnamedRegistrations, () => new UnnamedRegistrations(system, remedy))
      : new Unnamed(system, remedy);
  const origin = originOf(rateLimitStore);
  const prefix = `fastify-rate-limit ${shortened(name)}`;
  return class extends Limiter {
    constructor(terms: LimiterSettings) {
      const amongSeveral = registered.add(`${prefix}: ${textOfTerms(terms)}`, origin);
      super(source, terms, () => (registered.size === 1 ? prefix : amongSeveral()));
    }
    static ready(wait?: WaitOptions): Promise<void> {
      return opener.ready(wait);
    }
    static close(): Promise<void> {
      return opener.close().finally(release);
    }
  };
}

/** What the plugin tells a store about a limiter. */
interface LimiterSettings {
  readonly max?: unknown;
  readonly timeWindow?: unknown;
  readonly continueExceeding?: boolean;
  readonly exponentialBackoff?: boolean;
  readonly groupId?: string;
  readonly routeInfo?: { readonly method?: string | string[]; readonly url?: string; readonly constraints?: object };
}

/** What the limiters of one store share. */
interface LimiterSource {
  readonly system: Ref<never>;
  /** Cheap enough for each request, whose window may be another. */
  open(name: string, window: number): RateLimit;
}

type LimiterCount = NonNullable<Parameters<CountCallback>[1]>;

/** A longer part of a name is truncated, so that the whole fits the name of a limit. */
const partMax = 200;
const childRemedy = "give each rateLimit() and createRateLimit() a name, as in { groupId: 'logins' }";

/** The store that the plugin calls for one limiter: that of the whole plugin, of a route, or of a decorator call. */
class Limiter implements LimiterCounts {
  #name: string | undefined;
  #unnamed: Unnamed | undefined;

  /** `findName` is called at the first use, when the application has made its other limiters. */
  constructor(
    private readonly source: LimiterSource,
    private readonly terms: LimiterSettings,
    private readonly findName: () => string,
  ) {}

  incr(key: string, callback: CountCallback, timeWindow = this.#window, max = Infinity): void {
    if (timeWindow === 0) callback(null, { current: 1, ttl: 0 });
    else answer(callback, this.#take(textOf(key), timeWindow, max));
  }

  read(key: string, callback: CountCallback, timeWindow = this.#window): void {
    answer(callback, this.#ask('get', textOf(key), timeWindow));
  }

  decr(key: string, callback: CountCallback, timeWindow = this.#window): void {
    answer(callback, this.#ask('refund', textOf(key), timeWindow));
  }

  child(terms: LimiterSettings): LimiterCounts {
    const part = this.#partFor(terms);
    return new Limiter(this.source, terms, () => `${this.#fullName} > ${shortened(part())}`);
  }

  get #fullName(): string {
    return (this.#name ??= this.findName());
  }

  get #window(): number {
    return typeof this.terms.timeWindow === 'number' ? this.terms.timeWindow : 60_000;
  }

  /** What tells a child from the others. */
  #partFor(terms: LimiterSettings): () => string {
    const { method, url, constraints = {} } = terms.routeInfo ?? {};
    if (url !== undefined) {
      const only = Object.keys(constraints).length > 0 ? ` ${inspect(constraints, { sorted: true })}` : '';
      return () => `${[method].flat().sort().join()} ${url}${only}`;
    }
    const { groupId } = terms;
    if (groupId) return () => `group ${groupId}`;
    this.#unnamed ??= new Unnamed(this.source.system, childRemedy);
    // eslint-disable-next-line @typescript-eslint/unbound-method -- it only marks a place in the stack
    return this.#unnamed.add(textOfTerms(terms), originOf(this.child));
  }

  async #take(key: string, window: number, max: number): Promise<LimiterCount> {
    const limit = this.source.open(this.#fullName, window);
    const allowance = await limit.take(key);
    const { continueExceeding, exponentialBackoff } = this.terms;
    const { used } = allowance;
    if (used <= max || !(continueExceeding || exponentialBackoff)) return this.#countOf(allowance, window);
    const ttl = continueExceeding ? window : Math.min(window * 2 ** (used - max - 1), Number.MAX_SAFE_INTEGER);
    // the request is over its limit, and stays refused if this process is cut off just now
    return limit.prolong(key, ttl).then(
      () => ({ current: used, ttl }),
      () => this.#countOf(allowance, window),
    );
  }

  async #ask(call: 'get' | 'refund', key: string, window: number): Promise<LimiterCount> {
    if (window === 0) return { current: 0, ttl: 0 };
    return this.#countOf(await this.source.open(this.#fullName, window)[call](key), window);
  }

  /** The group's clock may be a little ahead, which must not add a second to `Retry-After`. */
  #countOf({ used, resetAt }: Allowance, window: number): LimiterCount {
    const left = Math.max(0, Math.floor(resetAt - environment(this.source.system).now()));
    const isProlonged = this.terms.exponentialBackoff === true && used > 1;
    return { current: used, ttl: isProlonged ? left : Math.min(left, window) };
  }
}

/** A limiter's terms as part of its name. */
function textOfTerms({ max, timeWindow, continueExceeding, exponentialBackoff }: LimiterSettings): string {
  const shown = (term: unknown) => (typeof term === 'function' ? `f${digestOfText(String(term))}` : String(term));
  const penalty = continueExceeding ? ', continueExceeding' : exponentialBackoff ? ', exponentialBackoff' : '';
  return `${shown(max)} in ${shown(timeWindow)} ms${penalty}`;
}

/** A text as part of a name. */
function shortened(text: string): string {
  return textOf(text.length <= partMax ? text : `${text.slice(0, partMax)} ${digestOfText(text)}`);
}

function answer(callback: CountCallback, count: Promise<LimiterCount>): void {
  count.then(
    (value) => callback(null, value),
    (error: Error) => callback(error),
  );
}
