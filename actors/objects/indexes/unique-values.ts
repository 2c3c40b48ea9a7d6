/** The values of unique indexes, and which of them a run gains: see docs/internals/unique.md. */
import type { Packed } from '../../storage/codec/packed.js';
import type { Index } from '../model/index-functions.js';
import { positionsIn } from '../model/listing.js';
import { digestOf } from '../model/origin.js';
import { decodeKeys, hasNull } from '../model/row-keys.js';
import { lockTag } from '../replica/records/claims.js';
import type { Effect } from '../replica/records/shard.js';
import type { Run } from '../run/run.js';

/** A key in a unique index. One with a `null` is none. */
export interface Value {
  readonly index: Index;
  readonly position: string;
}

/** The index functions of a program, or the indexes in force. */
interface ListingMaker {
  readonly unique: readonly Index[];
  listingOf(key: string, data: Packed | undefined): string;
}

/** The key whose lock stands for a value. No state is stored under it. */
export function lockKeyOf({ position }: Pick<Value, 'position'>): string {
  return lockTag + digestOf(position);
}

/** The value at a position, as errors and logs show it. */
export function shownAt(position: string): string | number {
  const key = decodeKeys(position)[1];
  if (typeof key === 'number') return key;
  return Buffer.from((typeof key === 'string' ? key : JSON.stringify(key)).slice(0, 200)).toString();
}

/** The values that a listing has, and an earlier one has not. */
export function valuesIn({ unique }: ListingMaker, listing: string, earlier = ''): Value[] {
  if (unique.length === 0 || listing === earlier) return [];
  const had = new Set(positionsIn(earlier));
  return positionsIn(listing).flatMap((position) => {
    const index = unique.find(({ start }) => position.startsWith(start));
    return index && !had.has(position) && !hasNull(position) ? { index, position } : [];
  });
}

/** The values that a run gains by storing `data`. The stored listing cannot tell, since other code may have made it. */
export function gainedBy(set: ListingMaker, run: Run, data: Packed): Value[] {
  const after = set.listingOf(run.key, data);
  return after === '' ? [] : valuesIn(set, after, set.listingOf(run.key, run.copy.storedBefore));
}

/** True if a listing gains a value that these effects have not claimed in a complete index. */
export function isUnchecked(set: ListingMaker, before: string, after: string, effects: readonly Effect[]): boolean {
  return valuesIn(set, after, before).some(
    ({ index, position }) =>
      !effects.some((each) => each.kind === 'claim' && each.position === position && each.stamp === index.stamp),
  );
}

/** A state for which the code fails has no value. */
export function unlessThrown<Result>(f: () => Result): Result | undefined {
  try {
    return f();
  } catch {
    return undefined;
  }
}
