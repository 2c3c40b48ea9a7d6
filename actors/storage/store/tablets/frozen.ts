/** A tablet as it was at one moment: a copy of its changes over a frozen volume. */
import { bisect } from '../../../../lib/sorted-list.js';
import type { FrozenTablet, TabletData } from '../tablet-types.js';
import type { Change, FrozenVolume, KeyRange, Packed, Page, Row, Summary } from '../volume.js';
import { summaryOf } from '../volumes/summary.js';
import { type PageSources, mergedPage } from './pages.js';
import { rowSize } from './weights.js';

/** A page ends with the row that takes it beyond this size. */
const pageBytes = 256 * 1024;
/** The most values that are read at once. */
const valuesMax = 256;
/** Each flush lists its keys. So many are remembered, and given only once. */
const givenKeysMax = 50_000;

/** Nobody may change `data` afterwards. */
export class Frozen implements FrozenTablet {
  readonly version: number;
  /** The keys of the changes that are rows, in order. */
  #keys: string[] | undefined;

  constructor(
    private readonly data: TabletData,
    private readonly volume: FrozenVolume | undefined,
    /** The version of the last deletion that may have left no trace. */
    private readonly forgotten = data.version,
  ) {
    this.version = data.version;
  }

  async summary(): Promise<Summary> {
    return this.volume ? this.volume.summaryAfter(this.data.changes) : summaryOf(this.#changedRows({ from: '' }));
  }

  async rows(range: KeyRange, most: number): Promise<Page<Row>> {
    const layers: PageSources<Row> = {
      keyOf: ([key]) => key,
      below: (part) => this.volume?.rows(part, most),
      above: (part, count) => this.#changedRows(part, count),
      changes: this.data.changes,
    };
    const page = await mergedPage(layers, range, most);
    let bytes = 0;
    const count = 1 + page.items.findIndex(([key, value]) => (bytes += rowSize(key, value)) > 5 * pageBytes);
    return count === 0 || count === page.items.length ? page : { items: page.items.slice(0, count), isLast: false };
  }

  changesSince(version: number): AsyncIterable<ReadonlyMap<string, Change>> | undefined {
    if (version > this.version || version < this.forgotten) return undefined;
    const flushed = version >= (this.data.base?.version ?? 0) ? [] : this.volume?.changedSince(version);
    return flushed && inPages(this.#changes(version, flushed));
  }

  close(): void {
    this.volume?.close();
  }

  async *#changes(
    since: number,
    flushed: AsyncIterable<ReadonlyMap<string, number>> | never[],
  ): AsyncIterable<(readonly [string, Change])[]> {
    const { changes, base } = this.data;
    const given = new Set<string>();
    const volume = this.volume as FrozenVolume;
    for await (const versions of flushed) {
      const keys = [...versions.keys()].filter((key) => !changes.has(key) && !given.has(key));
      for (const key of keys) if (given.size < givenKeysMax) given.add(key);
      for (const some of readsOf(keys, await volume.sizes(keys))) {
        const values = await volume.get(some);
        // the last write of each is no later than the base
        yield some.map((key, i) => [key, [values[i] ?? null, base?.version ?? this.version]]);
      }
    }
    yield [...changes].filter(([, [, version]]) => version > since);
  }

  #changedRows({ from, to, reverse }: KeyRange, most = Infinity): Row[] {
    const { changes } = this.data;
    this.#keys ??= [...changes.keys()].filter((key) => changes.get(key)?.[0] !== null).sort();
    const keys = this.#keys;
    const start = bisect(keys.length, (at) => (keys[at] as string) < from);
    const end = bisect(keys.length, (at) => to === undefined || (keys[at] as string) < to);
    const some = reverse
      ? keys.slice(Math.max(start, end - most), end)
      : keys.slice(start, Math.min(end, start + most));
    return some.map((key) => [key, changes.get(key)?.[0] as Packed]);
  }
}

/** Cuts keys into reads of a page each. */
function* readsOf(keys: readonly string[], sizes: readonly number[]): Iterable<string[]> {
  for (let end = 0; end < keys.length;) {
    const start = end;
    const last = Math.min(keys.length, start + valuesMax);
    for (let bytes = 0; end < last && bytes < pageBytes; end++) bytes += sizes[end] ?? 0;
    yield keys.slice(start, end);
  }
}

async function* inPages(lists: AsyncIterable<(readonly [string, Change])[]>): AsyncIterable<Map<string, Change>> {
  let page = new Map<string, Change>();
  let bytes = 0;
  for await (const list of lists) {
    for (const [key, change] of list) {
      if (change[1] > (page.get(key)?.[1] ?? -1)) page.set(key, change);
      bytes += rowSize(key, change[0]);
      if (bytes < pageBytes) continue;
      yield page;
      page = new Map();
      bytes = 0;
    }
  }
  if (page.size > 0) yield page;
}
