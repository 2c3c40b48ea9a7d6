/** Checks ranges, and reads a page of one. Within an object, a row's key is its collection's encoded name and its own. */
import { checkChoice, checkOptions, invalidData } from '../../../groups/errors/checks.js';
import { type Packed, sizeOf } from '../../../storage/codec/packed.js';
import type { RowRange } from '../../model/collection-types.js';
import { behindObjects } from '../../model/listing.js';
import { encodeKey, encodePrefix } from '../../model/row-keys.js';
import type { Write } from '../records/shard.js';
import { under } from './areas.js';
import type { Span } from './rows.js';

/** One page has at most so many rows. */
export const rowsMax = 10_000;

/** A row as it is stored. */
export type Item = readonly [key: string, value: Packed];

/** A checked range. */
export interface Query extends Span {
  readonly limit: number;
}

/** The first rows of a query. If it `isCut`, the query has more than a page can hold. */
export interface Page {
  readonly items: readonly Item[];
  readonly isCut: boolean;
}

/** For a collection or an index. Throws `InvalidOption`. */
export function queryOf(name: string, range: RowRange<unknown> = {}, isOfIndex = false): Query {
  checkOptions(`a range of '${name}'`, range, ['after', 'before', 'from', 'to', 'prefix', 'reverse', 'limit']);
  const { prefix, reverse = false, limit } = range;
  checkChoice('reverse', reverse);
  if (limit !== undefined && !(Number.isInteger(limit) && limit >= 0 && limit <= rowsMax))
    throw invalidData('limit', `a whole number from 0 to ${rowsMax}; read on with after or before`, limit);
  const start = encodeKey(name);
  // a key and this come after all rows with that key
  const behind = isOfIndex ? behindObjects : '\0';
  let { from, to } = under(prefix === undefined ? start : start + encodePrefix(prefix, 'prefix', isOfIndex));
  for (const option of ['from', 'after', 'to', 'before'] as const) {
    if (range[option] === undefined) continue;
    const bound =
      start + encodeKey(range[option], option, isOfIndex) + (option === 'after' || option === 'to' ? behind : '');
    if (option === 'from' || option === 'after') from = bound > from ? bound : from;
    else to = bound < to ? bound : to;
  }
  return { from, to, reverse, limit: from < to ? (limit ?? rowsMax + 1) : 0 };
}

/** Takes no more rows than it needs. A page has room for one row of any size. */
export function pageOf(rows: Iterable<Item>, { limit }: Query, bytesMax: number): Page {
  const items: Item[] = [];
  let bytes = 0;
  for (const item of limit > 0 ? rows : []) {
    bytes += item[0].length + sizeOf(item[1]);
    if (items.length === rowsMax || (items.length > 0 && bytes > bytesMax)) return { items, isCut: true };
    if (items.push(item) === limit) break;
  }
  return { items, isCut: false };
}

/** The rows of a span after some writes to it. Both come in the span's order. */
export function* overlaid(
  rows: Iterable<Item>,
  writes: Iterable<readonly [string, Write]>,
  { reverse = false }: Span,
): Generator<Item, void> {
  const below = rows[Symbol.iterator]() as Iterator<Item, undefined>;
  let row = below.next().value;
  for (const [key, write] of writes) {
    for (; row && (reverse ? row[0] > key : row[0] < key); row = below.next().value) yield row;
    if (write[1] !== null) yield write as Item;
    if (row?.[0] === key) row = below.next().value;
  }
  for (; row; row = below.next().value) yield row;
}
