/**
 * One page of the index entries of many tablets, with their objects' states. It takes one range of their store's union, and
 * lays their changes over that. It fills no cache, since that would cost more than the read.
 *
 * Invariant: no tablet drops a change during the reads. So whatever has changed since one of them is in `changes`.
 */
import type { PageRequest, PageRow } from '../tablet-types.js';
import { type Change, type KeyRange, type Packed, restOf, stateRowOf, type Volume, type VolumeSet } from '../volume.js';
import type { KnownRows } from './known-rows.js';
import { rowSize } from './weights.js';

/** The first read takes at most so many states, since they may be large. Each further one takes three times all. */
const statesFirst = 64;
/** Writes that overtake so many reads end the attempt. */
const readsMax = 10;

/** What this needs of a tablet. */
export interface Source {
  readonly known: KnownRows;
  readonly changes: ReadonlyMap<string, Change>;
  /** Undefined if the page takes only its known rows. */
  readonly volume: Volume | undefined;
}

/** The part of a range that ends with this key. */
function upTo(range: KeyRange, last: string): KeyRange {
  return range.reverse ? { ...range, from: last } : { ...range, to: `${last}\0` };
}

/** One attempt at a page. */
export class PageAcross {
  /** The entries that the volumes have given, with the states that they have given. */
  readonly #stored: PageRow[] = [];
  #hasAllStored = true;
  /** The states that further reads have given, by their rows. No two tablets have the same. */
  readonly #states = new Map<string, Packed | null>();

  constructor(
    private readonly sources: readonly Source[],
    private readonly request: PageRequest,
  ) {}

  /** The page of sources without volumes. Undefined if it is too large. */
  fromMemory(): PageRow[] | undefined {
    const rows = this.#rows();
    return this.#isTooLarge(rows) ? undefined : rows;
  }

  /** Undefined if it is too large, or if writes keep it from ending. Rejects if the store fails. */
  async from(volumes: VolumeSet): Promise<PageRow[] | undefined> {
    const { range, most, states } = this.request;
    await this.#readEntries(volumes, range, Math.min(states, statesFirst));
    for (let reads = 1; reads < readsMax; reads++) {
      // one that has got its first volume meanwhile may have forgotten rows
      if (this.sources.some(({ volume, known }) => !volume && !known.isWhole)) return undefined;
      const rows = this.#rows();
      const lacking = rows.filter(({ state }, at) => at < states && state === undefined);
      if (this.#isTooLarge(rows)) return undefined;
      if (rows.length < most && !this.#hasAllStored)
        await this.#readEntries(volumes, restOf(range, this.#stored.at(-1)!.key), 0);
      else if (lacking.length > 0)
        await this.#readStates(volumes, lacking.slice(0, statesFirst + 3 * this.#states.size));
      else return rows;
    }
    return undefined;
  }

  async #readEntries(volumes: VolumeSet, range: KeyRange, stateCount: number): Promise<void> {
    const most = Math.max(this.request.most, this.#stored.length);
    const { keys, values, places, states, isLast } = await volumes.entries(range, most, stateCount);
    keys.forEach((key, at) => this.#stored.push({ key, value: values[at]!, place: places[at]!, state: states[at] }));
    this.#hasAllStored = isLast;
  }

  async #readStates(volumes: VolumeSet, rows: readonly PageRow[]): Promise<void> {
    const keys = rows.map(({ key, value }) => stateRowOf(key, value));
    const states = await volumes.get(
      keys,
      rows.map(({ place }) => place),
    );
    keys.forEach((key, at) => this.#states.set(key, states[at] ?? null));
  }

  /** The first entries that the tablets have now, as far as the stored ones reach. */
  #rows(): PageRow[] {
    const { sources } = this;
    const { range, most, states } = this.request;
    let rows = this.#stored.filter(({ key, place }) => !sources[place]!.changes.has(key));
    let reach = this.#hasAllStored ? range : upTo(range, this.#stored.at(-1)!.key);
    for (const [place, { known, changes, volume }] of sources.entries()) {
      if (volume && changes.size === 0) continue;
      for (const key of known.keys(reach, most))
        if (!volume || changes.has(key)) rows.push({ key, value: known.get(key)!, place, state: undefined });
      if (rows.length < 2 * most) continue;
      rows = this.#firstOf(rows);
      reach = upTo(range, rows.at(-1)!.key);
    }
    return this.#firstOf(rows).map((row, at) => ({ ...row, state: at < states ? this.#stateOf(row) : undefined }));
  }

  #firstOf(rows: PageRow[]): PageRow[] {
    const sign = this.request.range.reverse ? -1 : 1;
    return rows.sort((one, other) => (one.key < other.key ? -sign : sign)).slice(0, this.request.most);
  }

  #stateOf({ key, value, place, state }: PageRow): PageRow['state'] {
    const { known, changes } = this.sources[place]!;
    if (state !== undefined && changes.size === 0) return state;
    const row = stateRowOf(key, value);
    if (state !== undefined && !changes.has(row)) return state;
    const present = known.get(row);
    return present === undefined ? this.#states.get(row) : present;
  }

  #isTooLarge(rows: readonly PageRow[]): boolean {
    return rows.reduce((sum, { state }) => sum + rowSize('', state ?? ''), 0) > this.request.bytesMax;
  }
}
