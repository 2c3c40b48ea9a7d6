/** Reads a page of the union, with the states to which its entries lead. The real engine runs this in its own process. */
import type { DatabaseReader } from '../../disk/engine.js';
import { restOf, stateRowOf, unionPrefix, type KeyRange, type Packed, type UnionPage } from '../volume.js';
import { RowReader } from './witnesses.js';

/** The space of all copies. */
export const unionSpace = 'union:';

/** At least `most` entries of some volumes, and the first `states` of their states. */
export interface UnionRequest {
  readonly range: KeyRange;
  readonly most: number;
  readonly states: number;
  /** The tag and the slot of each volume. Its place is that in these lists. */
  readonly tags: readonly number[];
  readonly slots: readonly number[];
  /** So many copies are read at first. */
  readonly copies: number;
}

/** Keeps the order of keys, whatever follows a NUL behind them. */
function escaped(key: string): string {
  return key.slice(unionPrefix.length).replaceAll('\x01', '\x01\x03').replaceAll('\0', '\x01\x02');
}

/** The key of an entry's copy. */
export function copyOf(key: string, tag: number): string {
  return `${escaped(key)}\0${tag}`;
}

function keyIn(copy: string): string {
  return unionPrefix + copy.slice(0, copy.indexOf('\0')).replaceAll('\x01\x02', '\0').replaceAll('\x01\x03', '\x01');
}

/** The tag in the key of a copy. */
export function tagIn(copy: string): number {
  return Number(copy.slice(copy.indexOf('\0') + 1));
}

/** Rejects with an error of the engine, also for damage. */
export async function readUnion(
  source: Pick<DatabaseReader, 'get' | 'scan'>,
  request: UnionRequest,
): Promise<UnionPage> {
  const { range, most, tags, slots } = request;
  const reader = new RowReader(source, (call) => call());
  const [keys, values, places]: [string[], Packed[], number[]] = [[], [], []];
  let rest: KeyRange = { from: escaped(range.from), to: range.to && escaped(range.to), reverse: range.reverse };
  let isLast = false;
  for (let { copies } = request; !isLast && keys.length < most; copies *= 2) {
    const page = await reader.plainRows(unionSpace, rest, copies);
    for (const [copy, value] of page.items) {
      const place = tags.indexOf(tagIn(copy));
      if (place < 0) continue;
      keys.push(keyIn(copy));
      values.push(value);
      places.push(place);
    }
    isLast = page.isLast;
    if (!isLast) rest = restOf(rest, page.items.at(-1)![0]);
  }
  const rows = keys.slice(0, request.states).map((key, at) => stateRowOf(key, values[at]!));
  const spaces = rows.map((_, at) => `${slots[places[at]!]!}:`);
  const states = rows.length > 0 ? await reader.get(spaces, rows) : [];
  return { keys, values, places, states: states.map((state) => state ?? null), isLast };
}
