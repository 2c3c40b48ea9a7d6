/**
 * Answers the queries of indexes for the groups that this process coordinates.
 *
 * Invariant: rows are read between two confirmations. The first brings all that anybody has seen, and after the second no
 * crash takes back what was read.
 */
import { pack } from '../../storage/codec/packed.js';
import { nextTurn } from '../../groups/host/runtime/sleep.js';
import type { Connection } from '../../sharding/layer.js';
import type { CensusQuery, GroupQuery, IndexMessage, QueryReply, ShardCensus } from '../client/query-wire.js';
import { encode } from '../client/wire.js';
import type { Coordinator } from '../coordinator/coordinator.js';
import type { Messenger } from '../transactions/messenger.js';
import { Builds } from './build.js';
import { Indexer } from './indexer.js';
import { awaitDecided } from './intents.js';
import { LiveRange, LiveRanges } from './live-ranges.js';
import { hasAllEntries } from './phases.js';
import { countAmong, markAmong, pageAmong } from './reading.js';
import type { IndexRuntime } from './runtime.js';
import { ownersAmong, whyLookupWaits } from './unique-answering.js';
import { Audit } from './unique-audit.js';
import { bindAmong, drain } from './unique-binding.js';

/** A reply, and the entry behind its page. */
type Result = QueryReply & { readonly next?: string | undefined };

/** So many reads begin in one turn of the event loop. After a takeover, all live pages ask at once. */
const readsPerTurn = 16;

const moving: QueryReply = { kind: 'later', why: 'has a shard without a coordinator: see explain' };
const unbuilt = { kind: 'later', why: 'is still being built: try again later' } as const;
const unbound: QueryReply = {
  kind: 'later',
  why: 'waits for claims that began before its build: see explain',
};
const lacking: QueryReply = {
  kind: 'later',
  why: 'is not in the code of all holders: add an index in one deploy, and begin to query it in the next',
};
const differing: QueryReply = {
  kind: 'later',
  why: 'has another function in force: finish the deploy; if only the builds of the program differ, write { by, revision }',
};
const plain: QueryReply = { kind: 'later', why: 'is not unique in the code of all holders: finish the deploy' };
/** For a page that does not fit. */
export const tooLarge = {
  kind: 'too-large',
  why: 'has more in this range than fits at a time: give a lower limit, and read on with the cursor',
} as const;

/** Serves the queries of one type of objects, and makes the indexer of each term. */
export class QueryServer {
  readonly live = new LiveRanges();
  readonly #builds = new Builds();
  readonly #audit: Audit;
  /** By shard. */
  readonly #indexers = new Map<number, Indexer>();
  /** By their numbers: the queries that are being answered, or whose replies are live. */
  readonly #open = new Map<Connection, Map<number, LiveRange | undefined>>();
  /** The turn in which the next read may begin, and the number of those that have it. */
  #turn = Promise.resolve();
  #reads = 0;

  constructor(private readonly runtime: IndexRuntime) {
    this.#audit = new Audit(runtime);
  }

  /** Makes the indexer of a term. */
  indexerFor(messenger: Messenger): Indexer {
    const { shard } = messenger.coordinator.term;
    const indexer = new Indexer(this.runtime, messenger, this.live, this.#builds, this.#audit, this.#indexers);
    this.#indexers.set(shard, indexer);
    return indexer;
  }

  /** Call it when the holders' agreement has changed. */
  refresh(): void {
    for (const indexer of this.#indexers.values()) indexer.refresh();
  }

  /** `census` answers the queries that are not about an index. */
  async take(
    coordinator: Coordinator,
    connection: Connection,
    { number, data }: IndexMessage,
    census: (query: CensusQuery) => Promise<ShardCensus | undefined>,
  ): Promise<void> {
    const open = this.#open.getOrInsertComputed(connection, () => new Map<number, LiveRange | undefined>());
    const close = (): void => {
      open.get(number)?.close();
      open.delete(number);
    };
    if (data === undefined) return close();
    const query = JSON.parse(data as string) as GroupQuery | CensusQuery;
    const send = (reply: object): void =>
      connection.send(encode({ kind: 'index', number, data: pack(coordinator.env.codec, reply) }));
    if (query.verb === 'census') return census(query).then((reply) => reply && send(reply));
    const range = query.verb === 'watch' ? new LiveRange(this.live, query) : undefined;
    open.set(number, range);
    const { next, ...reply } = await this.#answer(coordinator, query, () => open.has(number));
    if (!open.has(number)) return;
    send(reply);
    if (!range || reply.kind !== 'found') return close();
    range.narrow(next, () => {
      close();
      connection.send(encode({ kind: 'index', number, data: undefined }));
    });
  }

  /** Call it when a connection has closed. */
  drop(connection: Connection): void {
    const open = this.#open.get(connection);
    open?.forEach((range) => range?.close());
    open?.clear();
    this.#open.delete(connection);
  }

  async #answer({ term }: Coordinator, query: GroupQuery, isWanted: () => boolean): Promise<Result> {
    const { first, end, name } = query;
    if (term.groupEnd < end) return term.groupEnd > first ? { kind: 'split', at: term.groupEnd } : moving;
    const indexers = this.#indexersOf(query);
    const sets = indexers.map(({ set }) => set);
    const [set] = sets;
    if (indexers.length < end - first || !set) return moving;
    const holds = (): boolean =>
      term.groupEnd >= end && indexers.every((each, at) => each.set === sets[at] && !each.coordinator.isOver);
    if (query.verb === 'holders') return this.#lookUp(term, indexers, query, () => isWanted() && holds());
    if (query.verb === 'drain') return this.#drain(term, indexers, () => isWanted() && holds());
    const index = set.find(name);
    if (!index || sets.some((each) => each?.find(name)?.stamp !== index.stamp)) return lacking;
    if (index.digest !== query.digest) return differing;
    if (query.isUnique && !set.unique.includes(index)) return plain;
    const phases = indexers.map(({ catalog }) => catalog.phaseOf(name));
    if (!phases.every(hasAllEntries))
      return { ...unbuilt, why: indexers.find(({ obstacle }) => obstacle)?.obstacle ?? unbuilt.why };
    if (phases.includes('unbound')) bindAmong(this.runtime, indexers, index);
    if (phases.some((phase) => phase !== 'ready')) return unbound;
    if (!(await term.confirmed())) return moving;
    const obstacles: string[] = [];
    await awaitDecided(indexers, () => obstacles.length === 0 && isWanted() && holds(), {
      onBlocked: (why) => obstacles.push(why),
    });
    await this.#nextTurn();
    if (!isWanted() || !holds()) return moving;
    if (obstacles[0]) return { kind: 'unavailable', why: obstacles[0] };
    const result = await this.#read(indexers, query, index.stamp, isWanted);
    const mark = await markAmong(indexers, index);
    if (!(await term.confirmed()) || !holds()) return moving;
    return mark && result.kind === 'found' ? { ...result, isIncomplete: true } : result;
  }

  async #lookUp(
    term: Coordinator['term'],
    indexers: readonly Indexer[],
    query: GroupQuery,
    holds: () => boolean,
  ): Promise<Result> {
    const why = whyLookupWaits(indexers, query);
    if (why !== undefined) return { kind: 'later', why };
    const hasAll = await term.confirmed();
    await this.#nextTurn();
    if (!hasAll || !holds()) return moving;
    const found = await ownersAmong(indexers, query, this.runtime.type.bytesMax, holds);
    const isSafe = await term.confirmed();
    if (!isSafe || !holds()) return moving;
    if (whyLookupWaits(indexers, query) !== undefined) return unbuilt;
    return found ? { kind: 'found', stamp: '', ...found } : tooLarge;
  }

  async #drain(term: Coordinator['term'], indexers: readonly Indexer[], holds: () => boolean): Promise<Result> {
    const isDrained = (await term.confirmed()) && (await drain(this.runtime, indexers, holds));
    return holds() ? { kind: 'found', stamp: '', hits: [], hasMore: false, count: isDrained ? 0 : 1 } : moving;
  }

  #nextTurn(): Promise<void> {
    this.#reads = (this.#reads + 1) % readsPerTurn;
    if (this.#reads === 0) this.#turn = this.#turn.then(() => nextTurn(this.runtime.env));
    return this.#turn;
  }

  /** The indexers of its shards whose terms have begun, and which know the indexes in force. */
  #indexersOf({ first, end }: GroupQuery): Indexer[] {
    const found: Indexer[] = [];
    for (let shard = first; shard < end; shard++) {
      if (!this.#indexers.has(shard)) this.runtime.port.wake(shard);
      const indexer = this.#indexers.get(shard);
      indexer?.refresh();
      if (indexer?.knowsAgreement) found.push(indexer);
    }
    return found;
  }

  async #read(
    indexers: readonly Indexer[],
    query: GroupQuery,
    stamp: string,
    isWanted: () => boolean,
  ): Promise<Result> {
    if (query.verb === 'count')
      return {
        kind: 'found',
        stamp,
        hits: [],
        hasMore: false,
        count: await countAmong(indexers, query, isWanted),
      };
    const page = await pageAmong(indexers, query, this.runtime.type.bytesMax);
    return page ? { kind: 'found', stamp, ...page, hasMore: page.next !== undefined, count: 0 } : tooLarge;
  }
}
