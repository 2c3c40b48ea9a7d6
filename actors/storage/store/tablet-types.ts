/**
 * A *tablet* is the ordered rows of one replica of a shard: recent changes in memory, over a volume if it has one.
 *
 * Invariant: where the volume differs from the tablet, or may come to differ by a flush, `changes` has the key.
 */
import type { Change, KeyRange, Packed, Page, Row, Summary, Volume, VolumeName } from './volume.js';

/** What a tablet throws if an invariant is broken, as by a read outside `load`. */
export { ProtocolBug } from '../../../lib/assert.js';

/** What a replica's state and its snapshots hold of a tablet. Replicas agree only on `version`. */
export interface TabletData {
  /** The number of all writes. */
  version: number;
  /** `changes` has each key that was written after the base's version. Without a base it has all rows. */
  base: (VolumeName & { readonly version: number }) | undefined;
  readonly changes: Map<string, Change>;
}

/** The first `most` index entries in a range, and the first `states` of their objects' states. */
export interface PageRequest {
  readonly range: KeyRange;
  readonly most: number;
  readonly states: number;
  /** For all states together. */
  readonly bytesMax: number;
}

/** An entry of such a page. Its state is null if there is none, and undefined if it was not read. */
export interface PageRow {
  readonly key: string;
  readonly value: Packed;
  /** Where its tablet is in the list of those. */
  readonly place: number;
  readonly state: Packed | null | undefined;
}

/** What a layer does with a tablet. It reads only inside `load`, which is as `Rows.load` of objects. Writes need no load. */
export interface TabletRows {
  /** True while a dry run runs. Its writes are dropped, but it reads them. */
  readonly isDryRun: boolean;
  get(key: string): Packed | undefined;
  put(key: string, value: Packed): void;
  delete(key: string): void;
  /** Lazy: a load fetches as far as its dry run iterates. A loop may delete the row at which it is. */
  range(range: KeyRange): Iterable<Row>;
  load<T>(dryRun: () => unknown, then: () => T | Promise<T>): T | Promise<T>;
  /** Needs no load, and fills no cache. */
  keys(range: KeyRange, most: number): Promise<Page<string>>;
  /**
   * A page of all these tablets of its process, as they are at one moment. It needs no load, and fills no cache. Undefined if
   * they have to be read one by one, or if the page is too large.
   */
  pageAcross?(tablets: readonly TabletRows[], request: PageRequest): Promise<PageRow[] | undefined>;
}

/** A tablet as it was at one moment. */
export interface FrozenTablet {
  readonly version: number;
  summary(): Promise<Summary>;
  rows(range: KeyRange, most: number): Promise<Page<Row>>;
  /** Pages of the changes after a version. Undefined if they are forgotten. */
  changesSince(version: number): AsyncIterable<ReadonlyMap<string, Change>> | undefined;
  close(): void;
}

/** A tablet as its keeper sees it. */
export interface Tablet extends TabletRows {
  readonly data: TabletData;
  /** About the memory that `changes` takes, and the size of all rows. */
  readonly dirtyBytes: number;
  readonly bytes: number;
  freeze(): FrozenTablet;
  /** A copy of `data` for a snapshot. From the first call on, a tablet without a base remembers deletions too. */
  capture(): TabletData;
  /** Writes a capture into the base, or into a new volume that then is the base. The changes that it covers move to the cache. */
  flush(captured: TabletData, volume: Volume): Promise<void>;
}
