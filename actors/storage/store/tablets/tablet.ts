/**
 * A tablet: see ../tablet-types.ts, and docs/internals/store/tablets.md for the rules.
 *
 * Invariants: each changed row is known. Rows are forgotten only in a microtask of their own, so a load that ends at
 * once needs no pins.
 */
import { assert, ProtocolBug } from '../../../../lib/assert.js';
import type { FrozenTablet, PageRequest, PageRow, Tablet, TabletData, TabletRows } from '../tablet-types.js';
import type { Change, KeyRange, Packed, Page, Row, Volume, VolumeName } from '../volume.js';
import { PageAcross } from './across.js';
import { Frozen } from './frozen.js';
import { KnownRows, type NeededRows, type Span } from './known-rows.js';
import { Misses } from './misses.js';
import { type PageSources, mergedPage } from './pages.js';
import { changeBytes, detached, rowSize, rowWeight } from './weights.js';

/** A load's first read of a range takes so many rows. Each further one takes twice as many, up to the maximum. */
const rowsMin = 64;
const rowsMax = 8192;

/** What a tablet needs of its process. */
export interface Home {
  /** True if the cache is far from full. */
  readonly hasRoom: boolean;
  volumeOf(name: VolumeName): Volume | undefined;
  /** Throws `DiskFailed` if the volume is missing. */
  volume(name: VolumeName): Volume;
  /** Tells of memory that a write or a read has taken. */
  wrote(tablet: CachedTablet, bytes: number): void;
  grew(bytes: number): void;
  /** Tells that rows may be forgotten now. */
  trimSoon(): void;
  /** Returns false if nobody takes care of that. */
  failed(tablet: Tablet, error: Error): boolean;
}

/** One run of a dry run. */
interface DryRun extends NeededRows {
  /** Its writes go to the known rows. This has what they have replaced. */
  readonly undo: (readonly [string, Packed | null | undefined])[];
  readonly most: number;
  hasMissed: boolean;
}

/** A load whose result has not settled. It has no pins if its dry run has not run. */
interface Load {
  readonly dryRun: () => unknown;
  pins: NeededRows | undefined;
}

/** The one implementation of {@link Tablet}. */
export class CachedTablet implements Tablet {
  readonly ref = new WeakRef(this);
  dirtyBytes = 0;
  /** The size of the rows in `changes`. */
  #changedSize = 0;
  #wasCaptured = false;
  /** The version of the last deletion that may have left no trace, since there was no base. */
  #forgotten: number;
  readonly #known = new KnownRows();
  readonly #loads = new Set<Load>();
  #dryRun: DryRun | undefined;
  #misses = new Misses();
  /** The read that will fetch `misses`, and the one before it. */
  #nextRead: Promise<void> | undefined;
  #lastRead: Promise<unknown> = Promise.resolve();
  /** All reads of the volume that have begun and not ended. */
  readonly #reads = new Set<Promise<unknown>>();

  constructor(
    readonly data: TabletData,
    private readonly home: Home,
  ) {
    this.#forgotten = data.base ? 0 : data.version;
    if (!data.base) this.#known.cover({ low: '', high: undefined });
    for (const [key, [kept, version]] of data.changes) {
      const value = detached(kept);
      if (value !== kept) data.changes.set(key, [value, version]);
      this.#known.set(key, value);
      this.#count(key, value, 1);
    }
  }

  get isDryRun(): boolean {
    return this.#dryRun !== undefined;
  }

  get bytes(): number {
    const { base } = this.data;
    return this.#changedSize + ((base && this.home.volumeOf(base)?.summary.bytes) ?? 0);
  }

  /** The memory of its changes and its known rows. */
  get heldBytes(): number {
    return this.#known.bytes + this.data.changes.size * changeBytes;
  }

  get(key: string): Packed | undefined {
    const value = this.#known.get(key);
    this.#dryRun?.keys.push(key);
    if (value === undefined) {
      this.#missed(key);
      this.#misses.keys.add(key);
    }
    return value ?? undefined;
  }

  put(key: string, value: Packed): void {
    this.#write(key, this.#dryRun ? value : detached(value));
  }

  delete(key: string): void {
    this.#write(key, null);
  }

  *range(range: KeyRange): Iterable<Row> {
    const { from, to, reverse = false } = range;
    if (to !== undefined && to <= from) return;
    const seen: Span = { low: from, high: to };
    this.#dryRun?.spans.push(seen);
    for (let key: string | undefined; ;) {
      const next: Row | Span | null = reverse ? this.#known.last(range, key) : this.#known.first(range, key);
      const isMissed = next !== null && 'low' in next;
      key = isMissed ? next[reverse ? 'high' : 'low'] : next?.[0];
      if (reverse) seen.low = key ?? from;
      else seen.high = key ?? to;
      if (next === null) return;
      if (isMissed) return this.#missSpan(range, next, this.#missed(key ?? from));
      yield next;
    }
  }

  load<T>(dryRun: () => unknown, then: () => T | Promise<T>): T | Promise<T> {
    if (this.#dryRun) return then();
    const isSafe = this.#known.isWhole && (this.home.hasRoom || !(this.data.base || this.#wasCaptured));
    const pins = isSafe ? undefined : this.#try(dryRun, rowsMin);
    if (pins?.hasMissed) return this.#loadLater({ dryRun, pins }, then);
    const result = then();
    if (!(result instanceof Promise)) return result;
    const load = { dryRun, pins };
    this.#loads.add(load);
    return result.finally(() => this.#loads.delete(load));
  }

  async keys(range: KeyRange, most: number): Promise<Page<string>> {
    const { base, changes } = this.data;
    const layers: PageSources<string> = {
      keyOf: (key) => key,
      below: (part) => base && this.home.volume(this.data.base ?? base).keys(part, Math.max(most, rowsMin)),
      above: (part, count) => this.#known.keys(part, count),
      changes,
    };
    try {
      return await this.#reading(mergedPage(layers, range, most));
    } catch (error) {
      this.home.failed(this, error as Error);
      throw error;
    }
  }

  async pageAcross(tablets: readonly TabletRows[], request: PageRequest): Promise<PageRow[] | undefined> {
    const all = tablets as readonly CachedTablet[];
    const isInMemory = all.every((tablet) => tablet.#known.isWhole);
    const sources = all.map((tablet) => {
      const { base, changes } = tablet.data;
      return { known: tablet.#known, changes, volume: base && !isInMemory ? this.home.volumeOf(base) : undefined };
    });
    const page = new PageAcross(sources, request);
    if (isInMemory) return page.fromMemory();
    const volumes = sources.map(({ volume }) => volume);
    const set = volumes.find(Boolean)?.setOf?.(volumes, request.most);
    if (!set) return undefined;
    // a load meets the failure again, and ends the replica
    const read = page.from(set).catch(() => undefined);
    for (const tablet of all) tablet.#reads.add(read);
    const rows = await read;
    for (const tablet of all) tablet.#reads.delete(read);
    return rows;
  }

  freeze(): FrozenTablet {
    const { base } = this.data;
    this.#wasCaptured = true;
    return new Frozen(this.#copy(), base && this.home.volume(base).freeze(), this.#forgotten);
  }

  capture(): TabletData {
    const { base, changes } = this.data;
    // or else a tablet that is never flushed would keep its deletions for ever
    if (!base) for (const [key, [value, version]] of changes) if (value === null) this.#erase(key, version);
    this.#wasCaptured = true;
    return this.#copy();
  }

  async flush(captured: TabletData, volume: Volume): Promise<void> {
    const { data } = this;
    assert(captured.version >= (data.base?.version ?? 0), 'captures are flushed in their order');
    await volume.write(captured.changes, captured.version);
    // after a clone, later reads must not go to the old volume
    data.base &&= { ...volume.name, version: data.base.version };
    // an earlier read may bring rows that only `changes` corrects
    await Promise.allSettled(this.#reads);
    for (const [key, [, version]] of captured.changes) {
      const change = data.changes.get(key);
      if (change?.[1] === version) this.#note(key, undefined);
      // a later capture has dropped its deletion
      else if (!change && !data.base) this.#note(key, [null, data.version]);
    }
    data.base = { store: volume.name.store, volume: volume.name.volume, version: captured.version };
    this.home.trimSoon();
  }

  /** Forgets rows that were not used of late. Returns the freed bytes: less than wanted if it has passed its last row. */
  sweep(bytes: number): number {
    if (!this.data.base) return 0;
    const pins = Array.from(this.#loads, (load) => (load.pins ??= this.#try(load.dryRun, rowsMin)));
    const before = this.#known.bytes;
    this.#known.sweep(bytes, pins, this.data.changes);
    return before - this.#known.bytes;
  }

  #copy(): TabletData {
    return { version: this.data.version, base: this.data.base, changes: new Map(this.data.changes) };
  }

  #write(key: string, value: Packed | null): void {
    const before = this.#known.set(key, value);
    if (this.#dryRun) {
      this.#dryRun.keys.push(key);
      this.#dryRun.undo.push([key, before]);
      return;
    }
    const { data, dirtyBytes } = this;
    data.version += 1;
    if (value !== null || data.base || this.#wasCaptured) this.#note(key, [value, data.version]);
    else this.#erase(key, data.version);
    if (this.dirtyBytes > dirtyBytes) this.home.wrote(this, this.dirtyBytes - dirtyBytes);
  }

  #erase(key: string, version: number): void {
    this.#note(key, undefined);
    this.#forgotten = Math.max(this.#forgotten, version);
  }

  #note(key: string, change: Change | undefined): void {
    const { changes } = this.data;
    const before = changes.get(key);
    if (before) this.#count(key, before[0], -1);
    if (!change) return void changes.delete(key);
    changes.set(key, change);
    this.#count(key, change[0], 1);
  }

  #count(key: string, value: Packed | null, sign: 1 | -1): void {
    this.dirtyBytes += sign * (changeBytes + rowWeight(key, value));
    if (value !== null) this.#changedSize += sign * rowSize(key, value);
  }

  #missed(key: string): DryRun {
    if (!this.#dryRun) throw new ProtocolBug(`the row ${JSON.stringify(key)} was read without a load`);
    this.#dryRun.hasMissed = true;
    return this.#dryRun;
  }

  #missSpan(range: KeyRange, span: Span, { most }: DryRun): void {
    const { to, reverse = false } = range;
    this.#misses.addSpan({ ...span, reverse, most });
    if (to === undefined || span.high !== to) return;
    const behind = this.#known.first({ from: to });
    if (behind === null || !('low' in behind)) return;
    // the end of a range may follow its appends. With the gap behind it, the next one misses nothing
    const [last] = this.#known.keys({ ...range, reverse: true }, 1);
    const isGrowing = last !== undefined && this.data.changes.has(last);
    if (isGrowing) this.#misses.addSpan({ ...behind, reverse: false, most: 1 });
  }

  #try(run: () => unknown, most: number): DryRun {
    const dryRun: DryRun = { keys: [], spans: [], undo: [], most, hasMissed: false };
    this.#dryRun = dryRun;
    try {
      run();
    } catch {
      // it has missed a row, or the real run will throw too
    }
    this.#dryRun = undefined;
    for (let write = dryRun.undo.pop(); write; write = dryRun.undo.pop()) {
      const [key, before] = write;
      if (before === undefined) this.#known.forget(key);
      else this.#known.set(key, before);
    }
    return dryRun;
  }

  async #loadLater<T>(load: Load, then: () => T | Promise<T>): Promise<T> {
    this.#loads.add(load);
    try {
      for (let most = 2 * rowsMin; ; most = Math.min(2 * most, rowsMax)) {
        await (this.#nextRead ??= this.#readMisses());
        const dryRun = this.#try(load.dryRun, most);
        load.pins = dryRun;
        if (!dryRun.hasMissed) return await then();
      }
    } finally {
      this.#loads.delete(load);
    }
  }

  /** One read runs at a time, so all that is missed meanwhile shares the next. */
  async #readMisses(): Promise<void> {
    await this.#lastRead;
    const misses = this.#misses;
    let bytes = 0;
    // this follows the waiting loads, which pin what they have got
    const ended = (): void => this.home.grew(bytes);
    this.#lastRead = (this.#nextRead as Promise<void>).then(ended, ended);
    this.#nextRead = undefined;
    this.#misses = new Misses();
    try {
      const volume = this.home.volume(this.data.base as VolumeName);
      bytes = await this.#reading(misses.read(volume, this.#known, this.data.changes));
    } catch (error) {
      if (!this.home.failed(this, error as Error)) throw error;
      // the replica ends; an error would look like one of the message, which the other replicas do not have
      await new Promise(() => {});
    }
  }

  #reading<T>(read: Promise<T>): Promise<T> {
    this.#reads.add(read);
    return read.finally(() => this.#reads.delete(read));
  }
}
