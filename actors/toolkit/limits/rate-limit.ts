/** The public function `rateLimit`: fixed-window counters that all processes share. */
import type { Ref } from 'nact';
import { checkChoice, checkCount, checkKey, checkMillis, checkOptions, invalid } from '../../groups/errors/checks.js';
import type { Tool, ToolOptions, WaitOptions } from '../base/types.js';
import { checkWait, none, waitNames } from '../base/waiting.js';
import { Handle, toolNames } from '../link/handle.js';
import { type Full, skewMillisMax, timeOf } from '../link/machine.js';
import { domain } from '../../groups/api/index.js';
import type { ToolLink } from '../link/link.js';
import { linksOf } from '../link/registry.js';
import { onePerLink } from '../link/one-per-link.js';
import { type WindowCount, type LimitOp, LimitState, type Take } from './state.js';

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

const inMemory = { noun: 'rate limit', group: 'tools.limits', create: () => new LimitState() };
const onDisk = { ...inMemory, group: 'tools.limits.durable' };
const optionNames = [...toolNames, 'limit', 'window', 'exact', 'slack', 'maxKeys', 'durable'];
const takeNames = [...waitNames, 'cost'];

/**
 * Opens a limit that all processes count together, for each key in windows of a fixed length.
 *
 * @example
 * ```ts
 * const limit = rateLimit(system, 'api', { limit: 100, window: 60_000 });
 * const { allowed, left, resetAt } = await limit.take('ann');
 * console.log(allowed, left, new Date(resetAt));
 * ```
 */
export function rateLimit(parent: Ref<never>, name: string, options: RateLimitOptions): RateLimit {
  checkOptions('rateLimit', options, optionNames);
  return new Limit(parent, name, options);
}

class Limit extends Handle<LimitState> implements RateLimit {
  readonly #terms: Readonly<Record<'limit' | 'window' | 'maxKeys' | 'slack', number>>;
  readonly #isExact: boolean;
  /** An object that only looks or refunds need not repeat the `window`. */
  readonly #hasWindow: boolean;
  /** The group for the opposite value of `durable`. The first take checks it and clears this: see `noteSwitch`. */
  #otherGroup: string | undefined;

  constructor(parent: Ref<never>, name: string, options: RateLimitOptions) {
    const { limit, window = 60_000, exact = true, slack = limit, maxKeys = 1_000_000, durable = false } = options;
    checkCount('limit', limit, 0);
    checkMillis('window', window);
    checkCount('slack', slack, 0);
    checkCount('maxKeys', maxKeys);
    checkChoice('exact', exact);
    if (!exact && options.replica === false) throw invalid('exact', 'true in a process without a replica', exact);
    super(durable ? onDisk : inMemory, parent, name, options);
    this.#terms = { limit, window, maxKeys, slack: Math.min(slack, limit) };
    this.#isExact = exact || !this.hasReplica;
    this.#hasWindow = options.window !== undefined;
    this.#otherGroup = (durable ? inMemory : onDisk).group;
  }

  async take(key: string, options: TakeOptions = none): Promise<Allowance> {
    const { limit, window, maxKeys } = this.#terms;
    const op: Take = ['take', this.name, key, costOf('take', key, options), limit, window, maxKeys];
    const count = await (this.#isExact ? this.call<WindowCount | Full>(op, options) : this.#estimate(op, options));
    if (this.#otherGroup) noteSwitch(this, this.#otherGroup);
    this.#otherGroup = undefined;
    return this.#allowance(count);
  }

  async refund(key: string, options: TakeOptions = none): Promise<Allowance> {
    return this.#lower(key, costOf('refund', key, options), options);
  }

  async prolong(key: string, millis: number, options: WaitOptions = none): Promise<Allowance> {
    checkKey(key);
    checkMillis('the time of prolong', millis);
    checkWait('prolong', options);
    return this.#allowance(await this.#change(['prolong', this.name, key, 0, this.#terms.window, millis], options));
  }

  async get(key: string, options: WaitOptions = none): Promise<Allowance> {
    checkKey(key);
    checkWait('get', options);
    this.admit('queue');
    const { link, name } = this;
    const isLocal = link.machine !== undefined && !(link.isCurrent && (this.#isExact || this.#isChanging(key)));
    if (!isLocal) return this.#lower(key, 0, options);
    return this.#allowance(estimatesOf(link).count(name, key, this.#terms.window, !this.#hasWindow), false);
  }

  async reset(key: string, options: WaitOptions = none): Promise<void> {
    checkKey(key);
    checkWait('reset', options);
    await this.#change(['reset', this.name, key], options);
    estimatesOf(this.link).forget(this.name, key);
  }

  async clear(options: WaitOptions = none): Promise<void> {
    checkWait('clear', options);
    await this.#change(['clear', this.name], options);
    estimatesOf(this.link).forget(this.name);
  }

  async #lower(key: string, cost: number, options: WaitOptions): Promise<Allowance> {
    const fields = [this.name, key, cost] as const;
    const op = this.#hasWindow ? (['lower', ...fields, this.#terms.window] as const) : (['refund', ...fields] as const);
    return this.#allowance(await (cost > 0 ? this.#change(op, options) : this.call<WindowCount | Full>(op, options)));
  }

  /** Sends a call that estimates cannot foresee. Until its result, the group decides about its key. */
  #change(op: LimitOp, options: WaitOptions): Promise<WindowCount | Full> {
    const changes = changesOf(this.link);
    const id = op[0] === 'clear' ? this.name : idOf(this.name, op[2]);
    changes.set(id, op);
    return this.call<WindowCount | Full>(op, options).finally(() => changes.get(id) === op && changes.delete(id));
  }

  #isChanging(key: string): boolean {
    const changes = changesOf(this.link);
    return changes.size > 0 && this.link.isCurrent && (changes.has(this.name) || changes.has(idOf(this.name, key)));
  }

  #estimate(op: Take, options: WaitOptions): WindowCount | Full | Promise<WindowCount | Full> {
    this.admit('queue');
    const estimates = estimatesOf(this.link);
    const count = this.#isChanging(op[2]) ? undefined : estimates.take(op, this.#terms.slack);
    return count ?? this.call<WindowCount | Full>(op, options).finally(estimates.track(op));
  }

  #allowance(count: WindowCount | Full, isExact = this.#isExact): Allowance {
    const { limit } = this.#terms;
    const [used, end, allowed = used < limit] = this.unlessFull(count);
    const resetAt = end - this.link.clockOffset;
    return { allowed, left: Math.max(0, limit - used), used, resetAt, offBy: isExact ? 0 : this.#offBy() };
  }

  #offBy(): number {
    const { isCurrent, members } = this.link;
    if (!isCurrent) return Infinity;
    return members > 1 ? (members - 1) * this.#terms.slack : 0;
  }
}

/** Checks the arguments of a call, and returns its cost. */
function costOf(owner: string, key: string, options: TakeOptions): number {
  checkKey(key);
  checkWait(owner, options, takeNames);
  const { cost = 1 } = options;
  if (!Number.isSafeInteger(cost) || cost < 1) throw invalid('cost', 'a whole number of 1 or more', cost);
  return cost;
}

/** A program may open a limit for each request or customer. So only this many names are checked. */
const namesMax = 100;

/** The last change under way, by name and key; for `clear`, by name. */
const changesOf = onePerLink((_: ToolLink<LimitState>) => new Map<string, LimitOp>());
const checkedAt = onePerLink((_: ToolLink<LimitState>) => new Set<string>());

/**
 * Limits with and without `durable` are in two groups. So a deploy that changes the option begins the counts anew.
 * Warns, once for each name, if other processes may count under it in `otherGroup`.
 */
function noteSwitch({ env, link, name, title }: Handle<LimitState>, otherGroup: string): void {
  const checked = checkedAt(link);
  if (checked.size >= namesMax || checked.has(name)) return;
  checked.add(name);
  const { groups, self } = domain(env.system);
  const others = groups.find((group) => group.name === otherGroup)?.members.filter((id) => id !== self) ?? [];
  const replica = linksOf(env).get(otherGroup)?.link.machine as LimitState | undefined;
  if (others.length === 0 || replica?.limits.has(name) === false) return;
  env.warn(
    `durable ${name}`,
    `${others.join(', ')} hold rate limits with another 'durable' than ${title} has here. If they have that limit too, ` +
      'they count apart from this process, which has begun at zero; give all processes the same durable',
  );
}

/** Rate limits with `exact: false`. A process decides alone, from its replica plus its own takes in flight. */
class Estimates {
  /** What this process has taken and the group has not applied yet, by name and key. */
  readonly #underWay = new Map<string, number>();
  /** What this process has allowed while it was cut off. The group never learns of it. */
  #alone = new LimitState();
  #lookedAt = 0;

  constructor(private readonly link: ToolLink<LimitState>) {}

  /** The count as far as this process knows. With `isAsStored`, an open window keeps the length that it has. */
  count(name: string, key: string, window: number, isAsStored: boolean, now = this.#now()): WindowCount {
    this.#alone.advance({ time: now });
    const agreed = this.link.machine?.look(name, key, isAsStored ? undefined : window, now);
    const alone = this.#alone.find(name, key, now);
    const used = (agreed?.[0] ?? 0) + (alone?.used ?? 0) + (this.#underWay.get(idOf(name, key)) ?? 0);
    return [used, agreed?.[1] ?? alone?.resetAt ?? (used > 0 ? now + window : now)];
  }

  /** Decides at once. Returns undefined if the group has to decide, because `slack` or `maxKeys` is used up. */
  take(op: Take, slack: number): WindowCount | Full | undefined {
    const [, name, key, cost, limit, window, maxKeys] = op;
    const { link } = this;
    if (!link.machine) return undefined;
    const now = this.#now();
    const [used, end] = this.count(name, key, window, false, now);
    const resetAt = used > 0 ? end : now + window;
    if (used + cost > limit) return [used, resetAt, false];
    if (link.isCurrent) {
      if ((this.#underWay.get(idOf(name, key)) ?? 0) + cost > slack) return undefined;
      if (used === 0 && (link.machine.limits.get(name)?.size ?? 0) >= maxKeys) return undefined;
      const call = link.enqueue(['take', name, key, cost, Infinity, window, Infinity], 'refuse');
      const arrived = this.track(op);
      call.settler = { resolve: arrived, reject: arrived };
    } else {
      const result = this.#alone.takeAsStored(['take', name, key, cost, Infinity, resetAt - now, maxKeys], now);
      if ('option' in result) return result;
    }
    return [used + cost, resetAt, true];
  }

  /** Counts a take as under way until the result is called. */
  track([, name, key, cost]: Take): () => void {
    const id = idOf(name, key);
    this.#underWay.set(id, (this.#underWay.get(id) ?? 0) + cost);
    return () => {
      const left = (this.#underWay.get(id) ?? 0) - cost;
      if (left > 0) this.#underWay.set(id, left);
      else this.#underWay.delete(id);
    };
  }

  /** The group's time. A process that has not learned it yet follows its own clock, which may be set back. */
  #now(): number {
    const now = timeOf(this.link);
    if (now < this.#lookedAt - skewMillisMax) this.#alone = new LimitState();
    return (this.#lookedAt = now);
  }

  /** Forgets what this process has allowed alone: for one key, or for all. */
  forget(name: string, key?: string): void {
    this.#alone.apply(key === undefined ? ['clear', name] : ['reset', name, key], '', { time: 0 });
  }
}

function idOf(name: string, key: string): string {
  return `${name.length} ${name}${key}`;
}

/** The estimates of a process. */
const estimatesOf = onePerLink((link: ToolLink<LimitState>) => new Estimates(link));
