/** What operators and the test kit see of objects. */
import type { Codec } from '../groups/api/index.js';
import type { ShownRetry } from '../groups/host/node-parts/shard-route.js';
import { type Packed, sizeOf, unpack } from '../storage/codec/packed.js';
import type { KeptMessage, LayerMonitor } from '../sharding/layer.js';
import type { ShardClient } from './client/shard-client.js';
import type { ExecutorServices } from './executor/execution.js';
import { differencesIn } from './indexes/in-force.js';
import { isUnbuilt } from './indexes/phases.js';
import type { IndexRuntime } from './indexes/runtime.js';
import { must } from './model/assert.js';
import { cut, kindOfLetter, methodOf, titleOfMethod } from './model/describing.js';
import { objectPage, type ShardData } from './replica/export-pages.js';
import { dueAt, isPaused, sendsOf, timersOf } from './replica/paused-letters.js';
import type { Control, Letter, Shared, Slot } from './replica/records/shard.js';
import { isBlank } from './replica/rows/blank.js';
import { MemoryRows } from './replica/rows/memory.js';
import type { Rows } from './replica/rows/rows.js';
import { storedRowsIn } from './replica/views.js';
import type { Run } from './run/run.js';
import type { TransactionReport } from './transactions/report.js';

/** `explain` and the inspector show so many characters of an error. */
const errorCharsMax = 160;

/** The monitor of one process. It runs no user's code, so it also serves for logs on disk. */
export class Monitor implements LayerMonitor<Packed | undefined, object> {
  readonly #terms = new Map<number, ExecutorServices>();

  constructor(
    private readonly codec: Codec,
    private readonly clients: readonly ShardClient[] = [],
    private readonly runtime?: IndexRuntime & { readonly report: TransactionReport },
  ) {}

  /** Covers a coordinator until its term ends. */
  add(served: ExecutorServices): void {
    const { coordinator } = served;
    this.#terms.set(coordinator.term.shard, served);
    coordinator.onEnd(() => this.#terms.delete(coordinator.term.shard));
  }

  #rowsOf(shared: object): Rows {
    return this.runtime?.store.rowsOf(shared) ?? new MemoryRows(shared as Shared);
  }

  totals(shared: object): ReturnType<LayerMonitor['totals']> {
    const none = { count: 0, bytes: 0 };
    if (isBlank(shared)) return { timers: none, nextAt: Infinity, inbox: none, failed: none };
    const { totals, indexes } = this.#rowsOf(shared).derived;
    const { timers, inboxes, failed } = totals;
    const nextAt = indexes.timers.firstAt ?? this.runtime?.env.now() ?? 0;
    return { timers: { ...timers }, nextAt, inbox: { ...inboxes }, failed: { ...failed } };
  }

  list(shared: object, box: 'timers' | 'inbox' | 'failed', key = '', most = Infinity, from?: number): KeptMessage[] {
    const rows = this.#rowsOf(shared);
    const letters: Iterable<readonly [Slot, Letter]> =
      box === 'failed' ? rows.failed.range(from) : { timers: timersOf, inbox: sendsOf }[box](rows, key);
    const kept: KeptMessage[] = [];
    for (const [slot, letter] of letters) {
      const name = typeof slot === 'string' ? slot : null;
      const pause = isPaused(letter) && { isPaused: true, at: box === 'inbox' ? 0 : dueAt(letter) };
      if (kept.push({ key, name, ...letter, ...pause, message: () => unpack(this.codec, letter.call) }) >= most) break;
    }
    return kept;
  }

  stored(data: Packed | undefined): ReturnType<LayerMonitor['stored']> {
    const [version = 0, state] = data === undefined ? [] : (unpack(this.codec, data) as [number, unknown]);
    return { version, state };
  }

  rows(shared: object, key: string, name: string, range: object): Promise<readonly object[]> {
    return storedRowsIn(
      must(this.runtime, 'only a running node lists rows').type,
      this.#rowsOf(shared),
      key,
      name,
      range,
    );
  }

  page(shared: object, states: ShardData['states'], query: object): Promise<object> {
    return objectPage({ codec: this.codec, rows: this.#rowsOf(shared), states }, query);
  }

  settling(id: number, step: 'retry' | 'remove'): Control {
    return { $object: step === 'retry' ? step : 'discard', id };
  }

  afresh(id: number): Control {
    return { $object: 'retry', id, isAfresh: true };
  }

  warnings(): readonly string[] {
    const { runtime } = this;
    if (!runtime) return [];
    const agreement = runtime.port.agreement();
    const { name } = runtime.type;
    return [...runtime.notices.list(), ...(agreement ? differencesIn(agreement, name) : []), ...this.#builds(name)];
  }

  /** A line for each index that is not ready in some shards that this process coordinates. */
  #builds(type: string): string[] {
    const shards = new Map<string, number>();
    for (const { indexer } of this.#terms.values())
      for (const { name } of indexer.set?.indexes ?? [])
        if (isUnbuilt(indexer.catalog.phaseOf(name))) shards.set(name, 1 + (shards.get(name) ?? 0));
    return Array.from(
      shards,
      ([name, count]) =>
        `the index '${name}' of '${type}' is not ready: this process still builds it in ${count} shards`,
    );
  }

  waiting(shared: object): readonly string[] {
    const retries = this.retries(shared).map(({ kind, title, why, error }) => `${kind} of ${title} ${why}: ${error}`);
    return [...(this.runtime?.report.waiting(shared) ?? []), ...retries];
  }

  retries(shared: object): (ShownRetry & { readonly kind: string; readonly error: string })[] {
    const type = this.runtime?.type;
    if (!type || isBlank(shared)) return [];
    return Array.from(this.#rowsOf(shared).derived.retries?.values() ?? [], ({ box, key, slot, letter, why }) => ({
      kind: kindOfLetter(box === 'timers', typeof slot === 'string' ? slot : undefined),
      title: titleOfMethod(type, key, methodOf(this.codec, letter.call)),
      bytes: sizeOf(letter.call),
      why: `has failed ${letter.failures} times, and runs again`,
      error: cut(why, errorCharsMax).replaceAll(/\s+/g, ' '),
    }));
  }

  transactions(): ReturnType<NonNullable<LayerMonitor['transactions']>> {
    if (!this.runtime?.report.isUsed) return undefined;
    const { ends, reruns } = this.runtime.report;
    const locks = [...this.#terms.values()].reduce((sum, { coordinator }) => sum + coordinator.rows.locks.size, 0);
    return { ends, reruns, locks };
  }

  indexes(): ReturnType<NonNullable<LayerMonitor['indexes']>> {
    if (!this.runtime?.type.versions.some(({ indexes, unique }) => indexes ?? unique)) return undefined;
    const { queries, claims } = this.runtime.metrics;
    const building = [...this.#terms.values()].filter((each) => each.indexer.catalog.isBuilding);
    return { queries, claims, builds: building.length };
  }

  fullKey(shard: number): string | undefined {
    return this.#terms.get(shard)?.backpressure.firstFull;
  }

  oldestRun(shard: number): Run | undefined {
    const coordinator = this.#terms.get(shard)?.coordinator;
    for (const run of coordinator?.runs ?? []) if (coordinator?.shouldTime(run)) return run;
    return undefined;
  }

  unrest(shard: number, isChosen: boolean): string | undefined {
    const coordinator = this.#terms.get(shard)?.coordinator;
    const run = coordinator?.runs.values().next().value;
    if (run) return `runs ${run.title}`;
    if (isChosen && !coordinator) return 'has no coordinator yet';
    const { locks, decisions } = (coordinator?.term.shared ?? {}) as Partial<Shared>;
    const [locked] = locks?.keys() ?? [];
    if (locked !== undefined) return `has '${locked}' locked by a transaction`;
    if (decisions?.size) return 'has a committed transaction to announce';
    if (coordinator?.activations.size) return 'has calls, sends or timers to commit';
    if (coordinator?.isLoading) return 'waits for rows';
    if (this.#terms.get(shard)?.indexer.catalog.isBuilding) return 'builds its indexes';
    if (this.clients[shard]?.queries.isWaiting) return 'has not answered a query of an index';
    const key = this.clients[shard]?.oldestKey;
    return key === undefined ? undefined : `has not answered a call of '${key}'`;
  }
}
