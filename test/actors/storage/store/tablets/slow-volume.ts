/** A volume in memory whose reads and writes take as many turns as a test likes. A write lands key by key. */
import type {
  Change,
  FrozenVolume,
  KeyRange,
  Packed,
  Page,
  Row,
  Summary,
  Volume,
} from '../../../../../actors/storage/store/volume.js';
import { summaryOf } from '../../../../../actors/storage/store/volumes/summary.js';

/** The rows of a map that lie in a range, in its order. */
export function rowsIn(rows: ReadonlyMap<string, Packed>, { from, to, reverse }: KeyRange): Row[] {
  const keys = [...rows.keys()].filter((key) => key >= from && (to === undefined || key < to)).sort();
  return (reverse ? keys.reverse() : keys).map((key) => [key, rows.get(key) as Packed]);
}

/** Applies changes to a map. */
export function change(rows: Map<string, Packed>, changes: Iterable<readonly [string, Change]>): Map<string, Packed> {
  for (const [key, [value]] of changes) {
    if (value === null) rows.delete(key);
    else rows.set(key, value);
  }
  return rows;
}

/** The volume. */
export class SlowVolume implements Volume {
  readonly name = { store: 's', volume: 'v' };
  version = 0;
  /** The number of reads, and of the rows that they have given. */
  reads = 0;
  given = 0;
  all = new Map<string, Packed>();
  written = new Map<string, number>();
  /** The version of its first write. */
  first: number | undefined;

  constructor(
    public wait = (): Promise<unknown> => Promise.resolve(),
    private readonly pageMax = Infinity,
  ) {}

  get versionMax(): number {
    return this.version;
  }

  get summary(): Summary {
    return summaryOf(this.all);
  }

  get(keys: readonly string[]): Promise<(Packed | undefined)[]> {
    return this.#late(keys.map((key) => this.all.get(key)));
  }

  async rows(range: KeyRange, most: number): Promise<Page<Row>> {
    const rows = rowsIn(this.all, range);
    const items = await this.#late(rows.slice(0, Math.min(most, this.pageMax)));
    return { items, isLast: items.length === rows.length };
  }

  async keys(range: KeyRange, most: number): Promise<Page<string>> {
    const { items, isLast } = await this.rows(range, most);
    return { items: items.map(([key]) => key), isLast };
  }

  async summaryAfter(changes: ReadonlyMap<string, Change>): Promise<Summary> {
    return summaryOf(change(new Map(this.all), changes));
  }

  changedSince(version: number): AsyncIterable<ReadonlyMap<string, number>> | undefined {
    const page = new Map([...this.written].filter(([, at]) => at > version));
    async function* pages(): AsyncIterable<typeof page> {
      yield page;
    }
    return version >= (this.first ?? 0) ? pages() : undefined;
  }

  async write(changes: ReadonlyMap<string, Change>, version: number): Promise<void> {
    this.first ??= version;
    for (const each of changes) {
      change(this.all, [each]);
      this.written.set(each[0], each[1][1]);
      if (each[1][1] % 8 === 0) await this.wait();
    }
    this.version = version;
  }

  async fill(rows: readonly Row[]): Promise<void> {
    for (const [key, value] of rows) this.all.set(key, value);
  }

  sizes(keys: readonly string[]): Promise<number[]> {
    return Promise.resolve(keys.map((key) => key.length + String(this.all.get(key)).length));
  }

  freeze(): FrozenVolume {
    const copies = { all: new Map(this.all), written: new Map(this.written), close() {} };
    return Object.assign(new SlowVolume(), this, copies);
  }

  async remove(): Promise<void> {}

  async #late<T>(items: T[]): Promise<T[]> {
    this.reads += 1;
    this.given += items.length;
    await this.wait();
    return items;
  }
}
