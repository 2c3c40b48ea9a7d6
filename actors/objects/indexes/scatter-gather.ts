/**
 * Asks each group once, and merges the replies. A live page then goes on in rounds, which ask the groups whose replies
 * are stale.
 *
 * Invariant: the parts cover each shard once.
 */
import type { Subscriber } from 'rxjs';
import { doubled } from '../../../lib/backoff.js';
import type { Environment } from '../../groups/api/index.js';
import type { QueryClient } from '../client/query-client.js';
import type { Found, IndexQuery, QueryReply } from '../client/query-wire.js';
import type { ShardClient } from '../client/shard-client.js';
import type { ObjectType } from '../model/definition.js';
import { CallFailed } from '../model/errors.js';
import { rowsMax } from '../replica/rows/queries.js';
import type { IndexMetrics } from './metrics.js';
import { tooLarge } from './query-server.js';
import { areTooLarge, orderOf } from './reading.js';

/** The pause before a group is asked again, in milliseconds. It doubles. */
const pause = { first: 2, most: 500 };

/** What the queries of one type of objects share in a process. */
export interface Groups {
  readonly env: Environment;
  readonly type: ObjectType;
  readonly metrics: IndexMetrics;
  /** The shards at which groups are known to begin. Groups only split, and say so when they are asked. */
  readonly firsts: Set<number>;
  clientFor(key: string): ShardClient;
  queryClientOf(shard: number): QueryClient;
}

/** The shards of one group. */
interface Part {
  readonly first: number;
  end: number;
  /** True once its share of the limit was too little. */
  needsAll?: boolean;
  found?: Extract<QueryReply, { kind: 'found' }> | undefined;
  /** Why it has put the query off, and for how long. */
  delay?: { readonly why: string; readonly millis: number } | undefined;
  isStale?: boolean;
  cancel?: () => void;
}

/** One query, until its subscriber goes. */
export class ScatterGather {
  readonly #parts: Part[];
  #hasShown = false;
  /** Set during a round. */
  #cancelAlarm: (() => void) | undefined;

  constructor(
    private readonly groups: Groups,
    private readonly query: IndexQuery,
    private readonly subscriber: Subscriber<Found>,
  ) {
    const firsts = [...groups.firsts].sort((one, other) => one - other);
    this.#parts = firsts.map((first, at) => ({ first, end: firsts[at + 1] ?? groups.type.shards, isStale: true }));
    this.#beginRound();
    subscriber.add(() => {
      this.#cancelAlarm?.();
      for (const part of this.#parts) part.cancel?.();
    });
  }

  get #title(): string {
    return `the index '${this.query.name}' of '${this.groups.type.name}'`;
  }

  #beginRound(): void {
    const stale = this.#parts.filter(({ isStale }) => isStale);
    if (this.#cancelAlarm || stale.length === 0 || this.subscriber.closed) return;
    this.#setAlarm();
    for (const part of stale) this.#ask(part);
  }

  #setAlarm(): void {
    const { env, limits } = this.groups.type;
    this.#cancelAlarm = env.after(limits.timeout, () => {
      const why = this.#parts.find(({ delay }) => delay)?.delay?.why;
      if (why !== undefined && this.#hasShown) env.warn(this.#title, `a live page waits, since ${this.#title} ${why}`);
      if (why !== undefined && !this.#hasShown) this.#fail('unavailable', why);
      else if (this.query.verb === 'watch') this.#setAlarm();
      else this.#fail('timeout', `has not answered within ${limits.timeout} ms: see explain`);
    });
  }

  #ask(part: Part): void {
    const { groups, query } = this;
    const { first, end } = part;
    // a hash spreads the objects, so a group seldom has three deviations more than its share
    const share = (query.limit * (end - first)) / groups.type.shards;
    const limit = part.needsAll ? query.limit : Math.min(query.limit, Math.ceil(share + 3 * Math.sqrt(share)) + 1);
    part.cancel?.();
    part.found = undefined;
    part.isStale = false;
    part.cancel = groups.queryClientOf(first).ask({
      query: { ...query, first, end, limit },
      onReply: (reply) => this.#take(part, reply),
      onStale: () => {
        part.isStale = true;
        this.#beginRound();
      },
      onEnd: (cause, isFault) => {
        if (query.verb === 'watch' && !isFault) this.subscriber.complete();
        else this.#fail('unavailable', `cannot answer: ${cause.message}`, { cause });
      },
    });
  }

  #take(part: Part, reply: QueryReply): void {
    if (reply.kind === 'found') {
      part.delay = undefined;
      part.found = reply;
      this.#merge();
    } else if (reply.kind === 'split') {
      const rest = { first: reply.at, end: part.end };
      part.end = reply.at;
      this.groups.firsts.add(reply.at);
      this.#parts.push(rest);
      for (const half of [part, rest]) this.#ask(half);
    } else if (reply.kind === 'later' || (reply.kind === 'unavailable' && this.#hasShown))
      this.#putOff(part, reply.why, part.delay ? doubled(part.delay.millis, pause.most) : pause.first);
    else this.#fail(reply.kind, reply.why);
  }

  #putOff(part: Part, why: string, millis: number): void {
    if (this.query.isPatient?.() === false) return this.#fail('unavailable', why);
    part.cancel?.();
    part.found = undefined;
    part.delay = { why, millis };
    part.cancel = this.groups.type.env.after(part.delay.millis, () => this.#ask(part));
  }

  #merge(): void {
    const { query } = this;
    const all = this.#parts.map(({ found }) => found);
    if (!all.every((found) => found !== undefined)) return;
    if (all.some(({ stamp }) => stamp !== all[0]?.stamp))
      return this.#parts.forEach((part) =>
        this.#putOff(part, 'has groups that have yet to change its function: try again later', pause.most),
      );
    const order = orderOf(query);
    const merged = all.flatMap(({ hits }) => hits).sort(order);
    const hits = merged.slice(0, query.limit);
    const last = hits[query.limit - 1];
    const short = this.#parts.filter(({ found }) => {
      const own = found?.hasMore && found.hits.at(-1);
      return own && (!last || order(own, last) < 0);
    });
    for (const part of short) this.#ask(Object.assign(part, { needsAll: true }));
    if (short.length > 0) return;
    if (hits.length > rowsMax || areTooLarge(hits, this.groups.type.bytesMax))
      return this.#fail(tooLarge.kind, tooLarge.why);
    this.#cancelAlarm?.();
    this.#cancelAlarm = undefined;
    const hasMore = merged.length > hits.length || all.some((found) => found.hasMore);
    this.#hasShown = true;
    const count = all.reduce((sum, found) => sum + found.count, 0);
    const isIncomplete = all.some((found) => found.isIncomplete);
    this.subscriber.next({ hits, hasMore, count, ...(isIncomplete && { isIncomplete }) });
    this.#beginRound();
  }

  #fail(code: CallFailed['code'], why: string, options?: ErrorOptions): void {
    this.subscriber.error(new CallFailed(code, `${this.#title} ${why}`, false, options));
  }
}
