/**
 * A *store* is one embedded database in a node's folder. A *volume* is one copy of a shard's rows in it.
 *
 * Invariant: a read gives exactly what was written, or rejects with `DiskFailed`.
 */

/** A row's value. */
export type Packed = number | string | Uint8Array;

/** A row's key is any string. Keys have the order of `<`. */
export type Row = readonly [key: string, value: Packed];

/** The last write of a key, and its number among the writes of its shard. Null deletes the row. */
export type Change = readonly [value: Packed | null, version: number];

/** The keys from `from` on and below `to`. Without `to` there is no end. */
export interface KeyRange {
  readonly from: string;
  readonly to?: string | undefined;
  readonly reverse?: boolean | undefined;
}

/** The first items of a range. Unless it is the last, it has at least one. */
export interface Page<Item> {
  readonly items: readonly Item[];
  readonly isLast: boolean;
}

/** The keys of index entries begin so. A store also keeps those of all its volumes in one order: see volumes/union.ts. */
export const unionPrefix = 'cx';

/** The row with the state of an entry's object. The entry ends with that object's key, and its value is the length of that. */
export function stateRowOf(entry: string, length: Packed): string {
  return `s${entry.slice(entry.length - (length as number))}`;
}

/** What is left of a range after a page that has ended with this key. */
export function restOf(range: KeyRange, last: string): KeyRange {
  return range.reverse ? { ...range, to: last } : { ...range, from: `${last}\0` };
}

/** The first index entries of several volumes. Lists are cheaper to send than rows. */
export interface UnionPage {
  readonly keys: string[];
  readonly values: Packed[];
  /** Where the volume of each is in the list of those. */
  readonly places: number[];
  /** Those of the first entries. Null if there is none. */
  readonly states: (Packed | null)[];
  readonly isLast: boolean;
}

/** Reads several volumes of one store at the cost of one. */
export interface VolumeSet {
  /** At least `most` entries unless they are the last, and the first `states` of their states. Both bounds begin with {@link unionPrefix}. */
  entries(range: KeyRange, most: number, states: number): Promise<UnionPage>;
  get(keys: readonly string[], places: readonly number[]): Promise<(Packed | undefined)[]>;
}

/** Sums over rows. They depend on the keys and values alone, so all replicas of a shard agree on them. */
export interface Summary {
  readonly rows: number;
  readonly bytes: number;
  readonly digest: string;
}

/** How logs name a volume. Both ids are random. */
export interface VolumeName {
  readonly store: string;
  readonly volume: string;
}

/** Reads a volume. Each call sees one moment. A page has about a megabyte at most, or one row. */
export interface VolumeReader {
  /** The volume has all writes up to this one. It may have some later ones. */
  readonly version: number;
  /** Of the rows that it has. */
  readonly summary: Summary;
  get(keys: readonly string[]): Promise<(Packed | undefined)[]>;
  rows(range: KeyRange, most: number): Promise<Page<Row>>;
  keys(range: KeyRange, most: number): Promise<Page<string>>;
  /** The summary that it would have after these changes. */
  summaryAfter(changes: ReadonlyMap<string, Change>): Promise<Summary>;
  /** Pages of the keys that were written after a version, each with such a write. Undefined if that is forgotten. */
  changedSince(version: number): AsyncIterable<ReadonlyMap<string, number>> | undefined;
}

/** A volume as it was at one moment. If the engine restarts, its reads reject while the store goes on. */
export interface FrozenVolume extends VolumeReader {
  /** About the size of each row, without a read of its value. */
  sizes(keys: readonly string[]): Promise<number[]>;
  /** Until then the volume forgets no later change. */
  close(): void;
}

/** One volume. Its writes run in the order of their calls, and each is on disk when it resolves. */
export interface Volume extends VolumeReader {
  readonly name: VolumeName;
  /** It has no write after this one. Above `version` while a write is under way or torn. */
  readonly versionMax: number;
  /** Brings it to a version. After a crash it has any of the changes, and the new version only with all. It may be repeated. */
  write(changes: ReadonlyMap<string, Change>, version: number): Promise<void>;
  /** Adds rows of the version with which the volume was created. */
  fill(rows: readonly Row[]): Promise<void>;
  freeze(): FrozenVolume;
  /** Undefined unless the union of its store has all of these volumes, and is the cheaper way to so many of their rows. */
  setOf?(volumes: readonly (Volume | undefined)[], most: number): VolumeSet | undefined;
  remove(): Promise<void>;
}

/** An open store. */
export interface Store {
  readonly id: string;
  readonly path: string;
  /** By id. */
  readonly volumes: ReadonlyMap<string, Volume>;
  /** An empty volume that knows of no change up to this version. Only a restore chooses the id. */
  create(version: number, id?: string): Promise<Volume>;
  /** Checks all files and rows now. Damage fails the store. `onProgress` gets the share of the volumes that is done. */
  verify(onProgress?: (share: number) => void): Promise<void>;
  /** Calls that are under way reject. It never rejects itself. */
  close(): Promise<void>;
}
