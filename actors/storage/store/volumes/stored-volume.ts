/** A volume in a store. Invariant: after each batch, the stored head has the summary of the stored rows. */
import { assert } from '../../../../lib/assert.js';
import { Semaphore } from '../../semaphore.js';
import { damagedCode, engineError } from '../../disk/engine.js';
import type { Change, FrozenVolume, KeyRange, Packed, Page, Row, Summary } from '../volume.js';
import { unionPrefix, type Volume, type VolumeName, type VolumeSet } from '../volume.js';
import { addList, dropLists, hasTooManyLists, listedSince } from './change-lists.js';
import { encodeValue, sizeIn } from './encoding.js';
import { headSpace, listSpace, rowSpace, type Head } from './head.js';
import type { Shelf } from './shelf.js';
import { isSameSummary, summaryOf, Tally } from './summary.js';
import { RowBatch, rowsMax, type RowReader } from './witnesses.js';

const batchBytesMax = 1024 * 1024;
/** A batch of so many rows is built at once, beside others. */
const fewRows = 256;
/** What the engine and the witness add to a row, about. */
const rowOverheadBytes = 40;

type Changes = Iterable<readonly [string, Change]>;

/** Cuts changes into batches, of which there is at least one. */
function* slicesOf(changes: Changes): Generator<{ keys: string[]; changes: Change[]; isLast: boolean }> {
  let slice = { keys: [] as string[], changes: [] as Change[] };
  let bytes = 0;
  for (const [key, change] of changes) {
    if (slice.keys.length === rowsMax || bytes >= batchBytesMax) {
      yield { ...slice, isLast: false };
      slice = { keys: [], changes: [] };
      bytes = 0;
    }
    slice.keys.push(key);
    slice.changes.push(change);
    bytes += key.length + (typeof change[0] === 'number' ? 8 : (change[0]?.length ?? 0));
  }
  yield { ...slice, isLast: true };
}

async function summaryAfter(reader: RowReader, head: Head, all: Changes): Promise<Summary> {
  const tally = new Tally(head.summary);
  for (const { keys, changes } of slicesOf(all)) {
    const old = await reader.marks(rowSpace(head), keys);
    changes.forEach(([value], i) =>
      tally.replace(old[i], value === null ? undefined : encodeValue(keys[i]!, value).mark),
    );
  }
  return tally.summary;
}

/** See {@link Volume}. The other methods are for its store. */
export class StoredVolume implements Volume {
  readonly name: VolumeName;
  /** As it is on disk. */
  #head: Head;
  /** For each open frozen volume, the number of the first list after it. */
  readonly #pins = new Set<{ readonly list: number }>();
  /** As it is after the batch that is under way, which a snapshot sees. */
  #nextHead: Head;
  /** The sweep has counted the rows below `cursor`. Writes keep that count true, so it needs no snapshot. */
  #swept = { cursor: '', tally: new Tally() };
  readonly #space: string;
  readonly #turns = new Semaphore(1);

  constructor(
    private readonly shelf: Shelf,
    head: Head,
    private readonly onRemove: (volume: StoredVolume) => void,
  ) {
    this.name = { store: shelf.owner.id, volume: head.id };
    this.#head = head;
    this.#nextHead = head;
    this.#space = rowSpace(head);
  }

  get version(): number {
    return this.#head.version;
  }

  get versionMax(): number {
    return this.#nextHead.versionMax;
  }

  get summary(): Summary {
    return this.#head.summary;
  }

  /** About the room that it needs on disk. */
  get liveBytes(): number {
    return this.summary.bytes + this.summary.rows * rowOverheadBytes + this.#head.lists.bytes;
  }

  /** A removed volume must not pass for an empty one. */
  readonly #unlessRemoved = <T>(result: T): T => {
    if (this.#head.isRemoved) throw this.shelf.refusal(`its volume ${this.#head.id} was removed`);
    return result;
  };

  get(keys: readonly string[]): Promise<(Packed | undefined)[]> {
    return this.shelf.reader.get(this.#space, keys).then(this.#unlessRemoved);
  }

  rows(range: KeyRange, most: number): Promise<Page<Row>> {
    return this.shelf.reader.rows(this.#space, range, most).then(this.#unlessRemoved);
  }

  keys(range: KeyRange, most: number): Promise<Page<string>> {
    return this.shelf.reader.keys(this.#space, range, most).then(this.#unlessRemoved);
  }

  setOf(volumes: readonly (Volume | undefined)[], most: number): VolumeSet | undefined {
    const { shelf } = this;
    const all = volumes as readonly (StoredVolume | undefined)[];
    const present = all.filter((volume) => volume !== undefined);
    if (!present.every((volume) => volume.shelf === shelf && volume.isInUnion)) return undefined;
    if (shelf.union.copiesFor(present.length, most) === undefined) return undefined;
    // no volume has the number 0
    const tags = all.map((volume) => (volume ? volume.#head.union!.tag : 0));
    const slots = all.map((volume) => (volume ? volume.#head.slot : 0));
    const unlessRemoved = <T>(result: T): T => {
      for (const volume of present) volume.#unlessRemoved(result);
      return result;
    };
    return {
      entries(range, count, states) {
        const copies = shelf.union.copiesFor(present.length, count) ?? rowsMax;
        return shelf.readUnion({ range, most: count, states, tags, slots, copies }).then(unlessRemoved);
      },
      get: (keys, places) =>
        shelf.reader
          .get(
            places.map((place) => all[place]!.#space),
            keys,
          )
          .then(unlessRemoved),
    };
  }

  /** False while the union lacks some of its entries. */
  get isInUnion(): boolean {
    const { union } = this.#head;
    return union !== undefined && union.from === undefined;
  }

  /** Copies the next page of its entries into the union. From the first step on, each write keeps its copies. */
  joinUnion(): Promise<void> {
    return this.#turns.enqueue(async () => {
      const { shelf } = this;
      if (this.#head.isRemoved) return;
      const range = { from: this.#head.union?.from ?? unionPrefix, to: `${unionPrefix}\uffff` };
      const { items, isLast } = await shelf.reader.rows(this.#space, range, rowsMax);
      const batch = new RowBatch();
      const tag = this.#head.union?.tag ?? shelf.union.enrol(batch);
      const union = { tag, digest: this.summary.digest, from: isLast ? undefined : `${items.at(-1)![0]}\0` };
      for (const [key, value] of items) shelf.union.copy(batch, { union }, key, value);
      await this.commit(batch, { union });
    });
  }

  async summaryAfter(changes: ReadonlyMap<string, Change>): Promise<Summary> {
    const frozen = this.freeze();
    return frozen.summaryAfter(changes).finally(() => frozen.close());
  }

  changedSince(version: number): AsyncIterable<ReadonlyMap<string, number>> | undefined {
    return version < this.#nextHead.lists.since ? undefined : this.#changedSince(version);
  }

  async *#changedSince(version: number): AsyncGenerator<ReadonlyMap<string, number>> {
    const frozen = this.freeze();
    try {
      const pages = frozen.changedSince(version);
      if (!pages) throw this.shelf.refusal(`the changes since version ${version} are forgotten; try again`);
      yield* pages;
    } finally {
      frozen.close();
    }
  }

  freeze(): FrozenVolume {
    const head = this.#nextHead;
    const { reader, close } = this.shelf.snapshot();
    if (this.#head.isRemoved) close();
    const pin = { list: head.lists.next };
    this.#pins.add(pin);
    return {
      version: head.version,
      summary: head.summary,
      get: (keys) => reader.get(this.#space, keys),
      rows: (range, most) => reader.rows(this.#space, range, most),
      keys: (range, most) => reader.keys(this.#space, range, most),
      summaryAfter: (changes) => summaryAfter(reader, head, changes),
      changedSince: (version) => (version < head.lists.since ? undefined : listedSince(reader, head, version)),
      sizes: (keys) => reader.sizes(this.#space, keys),
      close: () => {
        this.#pins.delete(pin);
        close();
      },
    };
  }

  write(changes: ReadonlyMap<string, Change>, version: number): Promise<void> {
    return this.#turns.enqueue(() => this.#write(changes, version));
  }

  fill(rows: readonly Row[]): Promise<void> {
    const changes = rows.map(([key, value]) => [key, [value, 0]] as const);
    return this.#turns.enqueue(() => this.#write(changes, this.version));
  }

  async #write(all: Changes, version: number): Promise<void> {
    assert(version >= this.version, 'a volume never goes back');
    const { owner } = this.shelf;
    for (const { keys, changes, isLast } of slicesOf(all)) {
      const old = this.#unlessRemoved(this.#head);
      const batch = new RowBatch();
      const build = (): Promise<Summary> => this.#addRows(batch, keys, changes);
      const summary = await (keys.length > fewRows ? this.shelf.building.enqueue(build) : build());
      const lists = hasTooManyLists(old) ? await this.#dropLists(batch) : old.lists;
      const written = keys.map((key, i) => [key, changes[i]![1]] as const).filter(([, each]) => each > lists.since);
      await this.commit(batch, {
        summary,
        version: isLast ? version : old.version,
        versionMax: Math.max(old.versionMax, version),
        lists: addList(batch, { ...old, lists }, written, owner.wall()),
      });
    }
  }

  /** Gives the summary after the batch. */
  async #addRows(batch: RowBatch, keys: readonly string[], changes: readonly Change[]): Promise<Summary> {
    const marks = await this.shelf.reader.marks(this.#space, keys);
    const tally = new Tally(this.summary);
    keys.forEach((key, i) => {
      const old = marks[i];
      const [value] = changes[i]!;
      if (old === undefined && value === null) return;
      const mark = batch.set(this.#space, key, value);
      this.shelf.union.copy(batch, this.#head, key, value);
      tally.replace(old, mark);
      if (key < this.#swept.cursor) this.#swept.tally.replace(old, mark);
      if (old !== undefined) batch.garbageBytes += sizeIn(old) + rowOverheadBytes;
    });
    return tally.summary;
  }

  /** Writes a batch together with the head. */
  async commit(batch: RowBatch, change: Partial<Head>): Promise<void> {
    const head = { ...this.#head, ...change };
    head.union &&= { ...head.union, digest: head.summary.digest };
    batch.set(headSpace, String(head.slot), JSON.stringify(head));
    this.#nextHead = head;
    await this.shelf.write(batch);
    this.#head = head;
  }

  remove(): Promise<void> {
    const marked = this.#turns.enqueue(async () => {
      if (!this.#head.isRemoved) await this.commit(new RowBatch(), { isRemoved: true });
    });
    this.onRemove(this);
    return marked;
  }

  /** Deletes all rows of a removed volume, and then its head. */
  clear(): Promise<void> {
    return this.#turns.enqueue(async () => {
      assert(this.#head.isRemoved === true, 'only a removed volume is cleared');
      await this.#clear(this.#space);
      await this.#clear(listSpace(this.#head));
      const batch = new RowBatch();
      batch.set(headSpace, String(this.#head.slot), null);
      batch.garbageBytes = this.liveBytes;
      if (this.#head.union) this.shelf.union.release(batch, new Set([this.#head.union.tag]));
      await this.shelf.write(batch);
    });
  }

  async #clear(space: string): Promise<void> {
    for (let from = ''; ;) {
      const { items } = await this.shelf.reader.keys(space, { from }, rowsMax);
      if (items.length === 0) return;
      const batch = new RowBatch();
      for (const key of items) {
        batch.set(space, key, null);
        this.shelf.union.copy(batch, this.#head, key, null);
      }
      await this.shelf.write(batch);
      from = items.at(-1)!;
    }
  }

  /** Whoever copies a frozen volume will ask for the changes since, however long that takes. */
  #dropLists(batch: RowBatch): Promise<Head['lists']> {
    const kept = Math.min(...Array.from(this.#pins, ({ list }) => list));
    return dropLists(batch, this.shelf.reader, this.#head, this.shelf.owner.wall(), kept);
  }

  /** Forgets old changes. */
  expire(): Promise<void> {
    return this.#turns.enqueue(async () => {
      if (this.#head.isRemoved) return;
      const batch = new RowBatch();
      const lists = await this.#dropLists(batch);
      if (lists !== this.#head.lists) await this.commit(batch, { lists });
    });
  }

  /** Checks the next page of rows, or the first. After the last one it checks the summary, and gives true. */
  sweep(from: 'start' | 'cursor'): Promise<boolean> {
    return this.#turns.enqueue(async () => {
      if (this.#head.isRemoved) return true;
      const start = { cursor: '', tally: new Tally() };
      const { cursor, tally } = from === 'start' ? start : this.#swept;
      const { items, isLast } = await this.rows({ from: cursor }, rowsMax);
      const summary = summaryOf(items, tally.summary);
      this.#swept = isLast ? start : { cursor: `${items.at(-1)![0]}\0`, tally: new Tally(summary) };
      if (!isLast || isSameSummary(summary, this.summary)) return isLast;
      throw this.shelf.fail(engineError(damagedCode, 'the rows of a volume do not match their summary'));
    });
  }
}
