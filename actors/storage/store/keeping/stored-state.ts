/** Finds the tablets in the state of a group of shards. A shard in the stored form has its tablet at `shared.$tablet`. */
import { copyOfValue } from '../../codec/copying.js';
import type { Tablet, TabletData } from '../tablet-types.js';

interface StoredPart {
  readonly shared?: { readonly $tablet?: TabletData };
}

interface StoredState extends StoredPart {
  readonly others?: readonly StoredPart[];
  readonly parting?: { readonly first: number; readonly parts: readonly StoredPart[] };
}

/** True if a group of shards has converted to the stored form. */
export function isStored(state: unknown): boolean {
  return (state as StoredState | undefined)?.shared?.$tablet !== undefined;
}

/** True if some of its shards have yet to follow. */
export function isConverting(state: unknown): boolean {
  return (state as StoredState).others?.some((part) => !isStored(part)) ?? false;
}

function tabletsOf(parts: readonly StoredPart[]): TabletData[] {
  return parts.map(({ shared }) => shared?.$tablet).filter((data) => data !== undefined);
}

/** The tablets of the shards that the group serves, in their order. */
export function servedTablets(state: unknown): TabletData[] {
  const stored = state as StoredState | undefined;
  return stored ? tabletsOf([stored, ...(stored.others ?? [])]) : [];
}

/** Those, and then the tablets of its parting. */
export function tabletsIn(state: unknown): TabletData[] {
  return [...servedTablets(state), ...tabletsOf((state as StoredState | undefined)?.parting?.parts ?? [])];
}

/** Adds up a size of these tablets, and opens none that has no rows. */
export function totalOf(
  home: { open(data: TabletData): Tablet },
  all: Iterable<TabletData>,
  size: 'bytes' | 'dirtyBytes',
): number {
  let sum = 0;
  for (const data of all) if (data.base || data.changes.size > 0) sum += home.open(data)[size];
  return sum;
}

/** The first shard of its parting; undefined outside a split. */
export function partingShard(state: unknown): number | undefined {
  return (state as StoredState | undefined)?.parting?.first;
}

/** A deep copy of a state, with another value in the place of each tablet. */
export function copyWith<State>(state: State, replace: (data: TabletData) => object): State {
  return copyOfValue(state, new Map(tabletsIn(state).map((data) => [data, replace(data)])));
}
