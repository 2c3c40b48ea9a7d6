/**
 * A store for `@fastify/rate-limit`.
 *
 * @module nact-groups/fastify-rate-limit
 */
import type { Ref } from 'nact';
import type { GroupsOptions } from '../index.js';
import { rateLimit, type RateLimitOptions, type WaitOptions } from '../toolkit/index.js';
import {
  Limiter,
  shortened,
  type LimiterSource,
  type LimiterCounts,
  type LimiterTerms,
  textOfTerms,
} from './limiters/fastify.js';
import { limiterOptionNames, originOf, Unnamed } from './limiters/names.js';
import { checkOptions, openOn } from './node.js';

export type { CountCallback, LimiterCounts } from './limiters/fastify.js';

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

const unnamed = new WeakMap<object, Unnamed>();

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
  const registered = (options.name === undefined && unnamed.get(system)) || new Unnamed(system, remedy);
  if (options.name === undefined) unnamed.set(system, registered);
  const origin = originOf(rateLimitStore);
  const prefix = `fastify-rate-limit ${shortened(name)}`;
  return class extends Limiter {
    constructor(terms: LimiterTerms) {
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
