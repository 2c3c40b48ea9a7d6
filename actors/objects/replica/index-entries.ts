/**
 * The rows of indexes, and what a replica does with them. Files hold these forms: see docs/internals/indexes.md.
 *
 * Invariant: an object's *listing* names exactly its entries. So they go without the code that has made them.
 */
import type { Converting } from '../model/readability.js';
import { entryAt, positionsIn } from '../model/listing.js';
import type { EffectOf } from './records/shard.js';
import { areas } from './rows/areas.js';
import type { Rows } from './rows/rows.js';

/** By name: the stamp of the code that writes an index. */
export type Stamps = readonly (readonly [name: string, stamp: string])[];

/** The last walk that has checked a shard's states and rows, and may have rewritten them (rule SC4). */
export interface Census {
  /** Stands for the code that has read them. */
  readonly stamp: string;
  readonly isMigration?: boolean | undefined;
  /** The key at which it goes on, while it lasts. */
  readonly from?: string | undefined;
  /** See `CensusReport`. */
  readonly objects: number;
  readonly rewritten: number;
  readonly failed: number;
  readonly states: readonly number[];
  readonly rows: readonly number[];
  /** It stays until no earlier row is left. */
  readonly converting: Converting;
  /** No state has an earlier version, and no row. That stays true, so each walk takes these over from the last. */
  readonly floor: number;
  readonly rowFloor: number;
}

/** The latest switch of a type, and those that the same deploy has brought (rule Y11). */
export interface Pairing {
  readonly name: string;
  readonly partners: readonly string[];
}

/** What a catalog has beside its indexes. */
export interface Notes {
  readonly census?: Census | undefined;
  readonly pairing?: Pairing | undefined;
}

/** What a shard's entries were made by. */
export interface Catalog extends Notes {
  readonly stamps: Stamps;
  /** The indexes whose entries may be missing or wrong. */
  readonly unbuilt: readonly string[];
  /** The unique ones among those whose values may have changed. Their lookups wait. */
  readonly shifted?: readonly string[] | undefined;
  /** The key from which on objects have yet to be looked at, if any have. */
  readonly from?: string | undefined;
  /** The unique indexes for which no lock is left from before their builds (rule UQ7). */
  readonly bound?: readonly string[] | undefined;
  /** True while a unique index may have duplicates. */
  readonly isInDoubt?: boolean | undefined;
}

/** The listing of an object, as the replica has it. */
export function listingIn({ items }: Rows, key: string): string {
  return (items.get(areas.listing + key) as string | undefined) ?? '';
}

/** Undefined if the shard has neither entries nor notes. */
export function catalogIn({ items }: Rows): Catalog | undefined {
  const text = items.get(areas.catalog) as string | undefined;
  return text === undefined ? undefined : (JSON.parse(text) as Catalog);
}

/** Applies one part of a commit. It reads no row. */
export function applyIndexing({ items }: Rows, effect: EffectOf<'listing' | 'catalog'>, key: string): void {
  if (effect.kind === 'catalog')
    return effect.text === undefined ? items.delete(areas.catalog) : items.put(areas.catalog, effect.text);
  const before = new Set(positionsIn(effect.before));
  const after = new Set(positionsIn(effect.after));
  for (const each of before) if (!after.has(each)) items.delete(areas.entry + entryAt(each, key));
  for (const each of after) if (!before.has(each)) items.put(areas.entry + entryAt(each, key), key.length);
  if (after.size === 0) items.delete(areas.listing + key);
  else items.put(areas.listing + key, effect.after);
}
