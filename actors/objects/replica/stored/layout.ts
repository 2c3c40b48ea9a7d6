/** The keys and values of a stored shard's rows. Volumes hold these forms, and replicas compare sums over them. */
import type { Codec } from '../../../groups/api/index.js';
import { pack, type Packed, unpack } from '../../../storage/codec/packed.js';
import type { Slot } from '../records/shard.js';
import type { Span } from '../rows/rows.js';

/** The first character of a row's key. The rows that a box has outside its head have the capital letter. */
export const prefixes = {
  states: 's',
  items: 'c',
  inboxes: 'i',
  timers: 't',
  named: 'n',
  failed: 'f',
  memos: 'm',
  journals: 'j',
  entries: 'e',
  accounts: 'u',
  receipts: 'r',
  receiptPages: 'p',
  clients: 'k',
  held: 'h',
  authors: 'a',
} as const;

/** The same for indexes. */
export const indexPrefixes = {
  inboxes: '0',
  timers: '1',
  memos: '2',
  neededMemos: '3',
  openJournals: '4',
  journals: '5',
  receipts: '6',
  clients: '7',
  timersOutside: '8',
} as const;

/** All keys with a prefix that ends in an ASCII character. */
export function spanOf(prefix: string): Span {
  return { from: prefix, to: prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1) };
}

const bits = new DataView(new ArrayBuffer(8));

/** The length of a {@link numberKey}. */
export const numberChars = 10;

/** Any number as ASCII characters that sort as the numbers do. */
export function numberKey(number: number): string {
  // the sum turns -0 into 0
  bits.setFloat64(0, number + 0);
  const flip = bits.getInt32(0) >> 31;
  return wordKey(bits.getInt32(0) ^ (flip | (1 << 31))) + wordKey(bits.getInt32(4) ^ flip);
}

function wordKey(word: number): string {
  return String.fromCharCode(word >>> 28, (word >> 21) & 127, (word >> 14) & 127, (word >> 7) & 127, word & 127);
}

/** The number whose key begins at this place. */
export function numberAt(key: string, at: number): number {
  const high = wordAt(key, at);
  const flip = ~high >> 31;
  bits.setInt32(0, high ^ (flip | (1 << 31)));
  bits.setInt32(4, wordAt(key, at + 5) ^ flip);
  return bits.getFloat64(0);
}

function wordAt(key: string, at: number): number {
  let word = 0;
  for (let place = at; place < at + 5; place++) word = (word << 7) | key.charCodeAt(place);
  return word;
}

/** A name that more may follow. It keeps its order, and ends with its only NUL. */
export function nameKey(name: string): string {
  if (!name.includes('\0') && !name.includes('\x01')) return `${name}\0`;
  return `${name.replaceAll('\x01', '\x01\x03').replaceAll('\0', '\x01\x02')}\0`;
}

/** The name whose key begins at this place. */
export function nameAt(key: string, at: number): string {
  const name = key.slice(at, key.indexOf('\0', at));
  return name.includes('\x01') ? name.replaceAll('\x01\x02', '\0').replaceAll('\x01\x03', '\x01') : name;
}

/** An id at the end of a key. Numbers come before names. */
export function slotKey(slot: Slot): string {
  return typeof slot === 'number' ? `#${numberKey(slot)}` : `$${slot}`;
}

/** The id whose key begins at this place. */
export function slotAt(key: string, at: number): Slot {
  return key[at] === '#' ? numberAt(key, at + 1) : key.slice(at + 1);
}

/** How a row is shortened before it is packed. */
export interface Form<Row> {
  shorten(row: Row): unknown;
  restore(short: unknown): Row;
}

/** Leaves a row as it is. */
export function plainForm<Row>(): Form<Row> {
  return { shorten: (row) => row, restore: (short) => short as Row };
}

/** A list of the fields that each row has, and then a record of any others. */
export function listForm<Row extends object>(...fields: (keyof Row & string)[]): Form<Row> {
  return {
    shorten(row) {
      const list: unknown[] = fields.map((field) => row[field]);
      const others = Object.keys(row).filter((field) => !fields.includes(field as never));
      if (others.length > 0) list.push(Object.fromEntries(others.sort().map((field) => [field, row[field as never]])));
      return list;
    },
    restore(short) {
      const list = short as unknown[];
      const row: Record<string, unknown> = {};
      for (let at = 0; at < fields.length; at++) row[fields[at] as string] = list[at];
      return Object.assign(row, list[fields.length]) as Row;
    },
  };
}

/** A row's value. */
export function packRow<Row>(codec: Codec, form: Form<Row>, row: Row): Packed {
  return pack(codec, form.shorten(row));
}

/** The reverse of {@link packRow}. */
export function unpackRow<Row>(codec: Codec, form: Form<Row>, value: Packed): Row {
  return form.restore(unpack(codec, value));
}
