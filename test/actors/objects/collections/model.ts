/** What a collection should do, in the plainest way. It shares no code with the library. */
import type { RowKey, RowRange } from '../../../../actors/objects/index.js';
import { chance, integer, pick, type SimulationRandom } from '../../../../transport/simulation/random.js';

/** The rows of a collection, in any order. */
export type Model = readonly (readonly [RowKey, unknown])[];

const numbers = [-Infinity, -1e300, -2, -1.5, -5e-324, 0, 5e-324, 1, 2, 10, 2 ** 53, Infinity];
const letters = ['\0', '\x01', '\x02', '.', 'a', 'b', '\ud7ff', '😀', '\u{10ffff}', '\uffff'];

function rankOf(key: RowKey): number {
  return [typeof key === 'number', key instanceof Date, typeof key === 'string', true].indexOf(true);
}

/** The natural order. */
export function compare(one: RowKey, other: RowKey): number {
  if (rankOf(one) !== rankOf(other)) return rankOf(one) - rankOf(other);
  if (!Array.isArray(one) || !Array.isArray(other)) return Number(one > other) - Number(one < other);
  const common = (one as RowKey[]).slice(0, other.length);
  return common.map((each, at) => compare(each, other[at] as RowKey)).find(Boolean) ?? one.length - other.length;
}

function begins(key: RowKey, prefix: RowKey): boolean {
  if (typeof prefix === 'string') return typeof key === 'string' && key.startsWith(prefix);
  return Array.isArray(key) && compare(key.slice(0, (prefix as RowKey[]).length), prefix) === 0;
}

/** The rows of a range. */
export function listed(model: Model, { after, before, from, to, prefix, reverse, limit }: RowRange = {}): Model {
  return model
    .filter(
      ([key]) => (after === undefined || compare(key, after) > 0) && (from === undefined || compare(key, from) >= 0),
    )
    .filter(
      ([key]) => (before === undefined || compare(key, before) < 0) && (to === undefined || compare(key, to) <= 0),
    )
    .filter(([key]) => prefix === undefined || begins(key, prefix))
    .sort(([one], [other]) => compare(one, other) * (reverse ? -1 : 1))
    .slice(0, limit);
}

/** An awkward key that is likely to come again. */
export function anyKey(
  random: SimulationRandom,
  type = pick(random, ['number', 'number', 'date', 'string', 'array']),
): RowKey {
  const length = integer(random, 0, 2);
  if (type === 'number') return pick(random, numbers);
  if (type === 'date') return new Date(pick(random, [-8.64e15, -1, 0, 1e12]));
  return type === 'string'
    ? Array.from({ length }, () => pick(random, letters)).join('')
    : Array.from({ length }, () => anyKey(random));
}

/** A range with any of the options. */
export function anyRange(random: SimulationRandom): RowRange {
  const bounds = ['after', 'before', 'from', 'to'].filter(() => chance(random, 0.2));
  return {
    ...Object.fromEntries(bounds.map((bound) => [bound, anyKey(random)])),
    prefix: chance(random, 0.2) ? (anyKey(random, pick(random, ['string', 'array'])) as string) : undefined,
    reverse: chance(random, 0.5),
    limit: pick(random, [undefined, undefined, 0, 1, 3]),
  };
}
