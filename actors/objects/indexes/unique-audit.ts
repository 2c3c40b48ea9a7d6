/**
 * Finds and names the duplicates that a deploy has met or let in (rule UQ6). One scan serves all shards of a process.
 *
 * Invariant: a shard stays in doubt until a scan that began after its last unchecked entry has found no duplicate.
 */
import { asContents } from '../../../lib/contents.js';
import { doubled } from '../../../lib/backoff.js';
import type { Coordinator } from '../coordinator/coordinator.js';
import { CallFailed, listed } from '../model/errors.js';
import type { Index } from '../model/index-functions.js';
import { hasNull } from '../model/row-keys.js';
import { under } from '../replica/rows/areas.js';
import type { ShardCatalog } from './catalog.js';
import type { IndexSet } from './index-set.js';
import type { IndexRuntime } from './runtime.js';
import { entriesIn, ownersOf } from './unique-lookup.js';
import { shownAt } from './unique-values.js';

/** The pause before a scan, in milliseconds. It doubles, up to one limit while a build lasts and another while duplicates do. */
const pause = { first: 1000, unbuilt: 10_000, duplicates: 600_000 };
/** A scan reads so many entries at a time, and ends at so many values with duplicates. */
const most = { entries: 1000, values: 20 };

/** What it needs of a shard's indexer. */
interface Indexer {
  readonly coordinator: Coordinator;
  readonly set: IndexSet | undefined;
  readonly catalog: ShardCatalog;
}

/** Scans the unique indexes of one type of objects while any shard of this process is in doubt. */
export class Audit {
  /** The shards in doubt, each with the number of the first scan that can clear it. */
  readonly #doubts = new Map<Indexer, number>();
  #scans = 0;
  #millis = pause.first;
  #cancelAlarm: (() => void) | undefined;
  #isScanning = false;
  /** The topics of its present warnings. */
  #topics: string[] = [];

  constructor(private readonly runtime: IndexRuntime) {}

  /** Call it whenever a shard may have got a duplicate. */
  add(indexer: Indexer): void {
    this.#doubts.set(indexer, this.#scans + 1);
    if (this.#millis > pause.first) this.#rest();
    this.#plan();
  }

  /** Call it when a term is over. The next finds the doubt in its catalog. */
  drop(indexer: Indexer): void {
    if (!this.#doubts.delete(indexer) || this.#doubts.size > 0) return;
    this.#rest();
    this.#report(new Map());
  }

  #rest(): void {
    this.#cancelAlarm?.();
    this.#cancelAlarm = undefined;
    this.#millis = pause.first;
  }

  #plan(): void {
    if (this.#doubts.size > 0 && !this.#isScanning)
      this.#cancelAlarm ??= this.runtime.env.after(this.#millis, () => void this.#scan());
  }

  async #scan(): Promise<void> {
    const number = ++this.#scans;
    const indexers = [...this.#doubts.keys()];
    const indexes = new Map(indexers.flatMap(({ set }) => set?.unique ?? []).map((index) => [index.stamp, index]));
    this.#cancelAlarm = undefined;
    this.#isScanning = true;
    await Promise.all(indexers.map(({ coordinator }) => coordinator.confirmed()));
    const found = new Map<string, string[]>();
    let isComplete = true;
    for (const index of indexes.values()) {
      const duplicates = await this.#duplicatesIn(index, most.entries);
      isComplete &&= duplicates !== undefined;
      if (duplicates?.length) found.set(index.name, duplicates);
    }
    this.#isScanning = false;
    if (this.#doubts.size === 0) return;
    this.#millis = doubled(this.#millis, isComplete ? pause.duplicates : pause.unbuilt);
    if (isComplete || found.size > 0) this.#report(found);
    for (const [indexer, needed] of isComplete && found.size === 0 ? this.#doubts : []) {
      if (needed > number) continue;
      this.#doubts.delete(indexer);
      indexer.catalog.setDoubt(false);
    }
    this.#plan();
  }

  /** A line for each value. Undefined if some shard has not built the index, or does not answer. */
  async #duplicatesIn(index: Index, limit: number): Promise<string[] | undefined> {
    const lines: string[] = [];
    const span = { ...under(index.start) };
    let last = { position: '', count: 0 };
    try {
      for (;;) {
        const { hits, hasMore, count } = await entriesIn(this.runtime, index, span, limit, () =>
          this.#isInForce(index),
        );
        if (count > 0 || this.#doubts.size === 0) return undefined;
        for (const [entry, key] of hits) {
          const position = entry.slice(0, -key.length - 1);
          last = { position, count: position === last.position ? last.count + 1 : 1 };
          span.from = `${entry}\0`;
          if (last.count !== 2 || hasNull(position)) continue;
          if (lines.push(...(await this.#linesFor(index, position))) === most.values) return lines;
        }
        if (!hasMore) return lines;
      }
    } catch (error) {
      if (!(error instanceof CallFailed)) throw error;
      return error.code === 'too-large' ? this.#duplicatesIn(index, Math.ceil(limit / 4)) : undefined;
    }
  }

  #isInForce({ name, stamp }: Index): boolean {
    return [...this.#doubts.keys()].some(({ set }) => set?.find(name)?.stamp === stamp);
  }

  /** A scan is no snapshot, so a value may just have changed hands. */
  async #linesFor(index: Index, position: string): Promise<string[]> {
    const { keys, hasMore } = await ownersOf(this.runtime, { index, position });
    const titles = listed(keys.map((key) => this.runtime.type.title(key)));
    return keys.length > 1
      ? [`${asContents(String(shownAt(position)))} is in ${hasMore ? 'at least ' : ''}${titles}`]
      : [];
  }

  #report(found: ReadonlyMap<string, readonly string[]>): void {
    const { notices, type } = this.runtime;
    for (const topic of this.#topics) notices.withdraw(topic);
    this.#topics = Array.from(found, ([name, lines]) => {
      const some = lines.length === most.values ? `; these are the first ${most.values}` : '';
      const remedy = 'Change or remove all but one object of each value';
      notices.warn(
        `unique ${name}`,
        `the unique index '${name}' of '${type.name}' has duplicates${some}: ${lines.join('; ')}. ${remedy}`,
      );
      return `unique ${name}`;
    });
  }
}
