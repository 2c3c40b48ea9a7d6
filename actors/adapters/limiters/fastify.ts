/** The counts of one `@fastify/rate-limit` limiter: that of the whole plugin, of a route, or of a decorator call. */
import { inspect } from 'node:util';
import type { Ref } from 'nact';
import { environment } from '../../index.js';
import type { Allowance, RateLimit } from '../../toolkit/index.js';
import { digestOfText, originOf, textOf, Unnamed } from './names.js';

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

/** What the plugin tells a store about a limiter. */
export interface LimiterTerms {
  readonly max?: unknown;
  readonly timeWindow?: unknown;
  readonly continueExceeding?: boolean;
  readonly exponentialBackoff?: boolean;
  readonly groupId?: string;
  readonly routeInfo?: { readonly method?: string | string[]; readonly url?: string; readonly constraints?: object };
}

/** What the limiters of one store share. */
export interface LimiterSource {
  readonly system: Ref<never>;
  /** Cheap enough for each request, whose window may be another. */
  open(name: string, window: number): RateLimit;
}

type LimiterCount = NonNullable<Parameters<CountCallback>[1]>;

/** A longer part of a name is truncated, so that the whole fits the name of a limit. */
const partMax = 200;
const remedy = "give each rateLimit() and createRateLimit() a name, as in { groupId: 'logins' }";

/** The store that the plugin calls for one limiter. */
export class Limiter implements LimiterCounts {
  #name: string | undefined;
  #unnamed: Unnamed | undefined;

  /** `findName` is called at the first use, when the application has made its other limiters. */
  constructor(
    private readonly source: LimiterSource,
    private readonly terms: LimiterTerms,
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

  child(terms: LimiterTerms): LimiterCounts {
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
  #partFor(terms: LimiterTerms): () => string {
    const { method, url, constraints = {} } = terms.routeInfo ?? {};
    if (url !== undefined) {
      const only = Object.keys(constraints).length > 0 ? ` ${inspect(constraints, { sorted: true })}` : '';
      return () => `${[method].flat().sort().join()} ${url}${only}`;
    }
    const { groupId } = terms;
    if (groupId) return () => `group ${groupId}`;
    this.#unnamed ??= new Unnamed(this.source.system, remedy);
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
export function textOfTerms({ max, timeWindow, continueExceeding, exponentialBackoff }: LimiterTerms): string {
  const shown = (term: unknown) => (typeof term === 'function' ? `f${digestOfText(String(term))}` : String(term));
  const penalty = continueExceeding ? ', continueExceeding' : exponentialBackoff ? ', exponentialBackoff' : '';
  return `${shown(max)} in ${shown(timeWindow)} ms${penalty}`;
}

/** A text as part of a name. */
export function shortened(text: string): string {
  return textOf(text.length <= partMax ? text : `${text.slice(0, partMax)} ${digestOfText(text)}`);
}

function answer(callback: CountCallback, count: Promise<LimiterCount>): void {
  count.then(
    (value) => callback(null, value),
    (error: Error) => callback(error),
  );
}
