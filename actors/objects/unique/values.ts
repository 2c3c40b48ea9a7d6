/** The values of unique indexes, and which of them a run gains: see docs/internals/unique.md. */
import { InvalidOption } from '../../api/index.js';
import type { Packed } from '../../common/packing.js';
import { decodeKeys } from '../collections/keys.js';
import type { RowKey } from '../collections/types.js';
import { positionsIn } from '../indexes/entries.js';
import type { IndexCode, Schema } from '../indexes/schema.js';
import { digestOf } from '../origin.js';
import type { Effect } from '../replica/records.js';
import type { Run } from '../run/run.js';

/** A key in a unique index. */
export interface Value {
  readonly index: IndexCode;
  readonly position: string;
}

/** A value may have so many positions, one for each program that runs. */
const positionsMax = 8;

/** Adds to the positions that a claim locks for one value. True if it has lacked any. Throws `InvalidOption`. */
export function widen(positions: Set<string>, aliases: readonly string[], { name }: IndexCode): boolean {
  const { size } = positions;
  for (const alias of aliases) positions.add(alias);
  if (positions.size <= positionsMax) return positions.size > size;
  throw new InvalidOption(
    `the unique index '${name}' gives one state ever new values: let its function depend on the state alone`,
  );
}

/** What the keys of values begin with. */
export const lockTag = '\0unique ';

/** The key whose lock stands for a value. No state is stored under it. */
export function lockKeyOf({ position }: Pick<Value, 'position'>): string {
  return lockTag + digestOf(position);
}

/** The value at a position, as errors and logs show it. */
export function shownAt(position: string): string | number {
  const key = decodeKeys(position)[1] as RowKey;
  if (typeof key === 'number') return key;
  return Buffer.from((typeof key === 'string' ? key : JSON.stringify(key)).slice(0, 200)).toString();
}

/** The values that a listing has, and an earlier one has not. */
function valuesIn({ unique }: Schema, listing: string, earlier = ''): Value[] {
  if (unique.length === 0 || listing === earlier) return [];
  const had = positionsIn(earlier);
  return positionsIn(listing).flatMap((position) => {
    const index = unique.find(({ start }) => position.startsWith(start));
    return index && !had.includes(position) ? { index, position } : [];
  });
}

/** The indexes by which a run would commit now. After a switch or a reload, they are not those of its code. */
export function schemaOf({ runner }: Run): Schema {
  return runner.kind.schemas.get(runner.version) as Schema;
}

/** The listing of the state with which a run has begun. An object that is not stored has no values. */
export function listingBefore(run: Run): string {
  return run.ground.isStored(run.key) ? schemaOf(run).listingOf(run.key, run.before) : '';
}

/** The values that a run gains by storing `data`. The stored listing cannot tell, since other code may have made it. */
export function gainedBy(run: Run, data: Packed): Value[] {
  const schema = schemaOf(run);
  const after = schema.listingOf(run.key, data);
  return after === '' ? [] : valuesIn(schema, after, listingBefore(run));
}

/** True if a listing gains a value that these effects have not claimed in a complete index. */
export function isUnchecked(schema: Schema, before: string, after: string, effects: readonly Effect[]): boolean {
  return valuesIn(schema, after, before).some(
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
