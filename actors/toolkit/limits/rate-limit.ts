/** The public function `rateLimit`: fixed-window counters that all processes share. */
import type { Ref } from 'nact';
import { checkChoice, checkCount, checkKey, checkMillis, checkOptions, invalid } from '../../common/checks.js';
import type { WaitOptions } from '../base/types.js';
import { checkWait, none, waitNames } from '../base/waiting.js';
import { Handle, toolNames } from '../link/handle.js';
import type { Full } from '../link/machine.js';
import { estimatesOf } from './estimates.js';
import { type WindowCount, LimitState, type Take } from './state.js';
import { noteSwitch } from './switching.js';
import type { Allowance, RateLimit, RateLimitOptions, TakeOptions } from './types.js';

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
  /** The group for the opposite value of `durable`. The first take checks it and clears this: see switching.ts. */
  #otherGroup: string | undefined;

  constructor(parent: Ref<never>, name: string, options: RateLimitOptions) {
    const { limit, window = 60_000, exact = true, slack = limit, maxKeys = 1_000_000, durable = false } = options;
    checkCount('limit', limit, 0);
    checkMillis('window', window);
    checkCount('slack', slack, 0);
    checkCount('maxKeys', maxKeys);
    checkChoice('exact', exact);
    if (!exact && options.replica === false) throw invalid('exact', 'true in a process without a replica', exact);
    super(durable ? onDisk : inMemory, parent, name, options, durable);
    this.#terms = { limit, window, maxKeys, slack: Math.min(slack, limit) };
    this.#isExact = exact;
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
    const count = await this.call<WindowCount>(['prolong', this.name, key, 0, this.#terms.window, millis], options);
    return this.#allowance(count);
  }

  async get(key: string, options: WaitOptions = none): Promise<Allowance> {
    checkKey(key);
    checkWait('get', options);
    this.admit('queue');
    const { link, name } = this;
    const isLocal = link.machine !== undefined && !(this.#isExact && link.isCurrent);
    if (!isLocal) return this.#lower(key, 0, options);
    return this.#allowance(estimatesOf(link).count(name, key, this.#terms.window, !this.#hasWindow), false);
  }

  async reset(key: string, options: WaitOptions = none): Promise<void> {
    checkKey(key);
    checkWait('reset', options);
    await this.call(['reset', this.name, key], options);
    estimatesOf(this.link).forget(this.name, key);
  }

  async clear(options: WaitOptions = none): Promise<void> {
    checkWait('clear', options);
    await this.call(['clear', this.name], options);
    estimatesOf(this.link).forget(this.name);
  }

  async #lower(key: string, cost: number, options: WaitOptions): Promise<Allowance> {
    const fields = [this.name, key, cost] as const;
    const op = this.#hasWindow ? (['lower', ...fields, this.#terms.window] as const) : (['refund', ...fields] as const);
    return this.#allowance(await this.call<WindowCount | Full>(op, options));
  }

  #estimate(op: Take, options: WaitOptions): WindowCount | Full | Promise<WindowCount | Full> {
    this.admit('queue');
    const estimates = estimatesOf(this.link);
    return (
      estimates.take(op, this.#terms.slack) ?? this.call<WindowCount | Full>(op, options).finally(estimates.track(op))
    );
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
