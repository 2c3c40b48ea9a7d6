/**
 * Encodes messages as CBOR. A message either arrives equal to what was sent, or the sender gets an error.
 *
 * Supported are null, undefined, booleans, strings, numbers, BigInt, Date, Map, Set, Uint8Array and the other typed
 * arrays, ArrayBuffer, DataView, arrays, plain objects, and refs. A getter of a plain object is evaluated once, and
 * arrives as a value.
 *
 * Refused, with the path to them, are functions, symbols (also as keys), instances of other classes, cycles, holes in
 * arrays, properties that are not enumerable, additional properties of arrays, Maps and the like, halves of surrogate
 * pairs, and more than 100 levels of nesting.
 *
 * Lost are the identity of objects that occur several times in a message, null prototypes, the frozen state of objects,
 * additional properties of typed arrays, and the rest of the buffer of a typed array.
 */
import { decode, decodeRecord } from './decoder.js';
import { encode } from './encoder.js';
import { NotDecodable } from './errors.js';
import { notFlat, readFlat, readFlatRecord } from './flat.js';
import { copyOf, withFirst } from './pool.js';
import { structureOf, type StructureTable } from './structures.js';
import { FirstByte, noRefs, type RefCodec } from './wire-format.js';

/** The codec's name in the group's settings, on which members must agree. */
export const codecName = 'cbor-2';

/** True for a plain Uint8Array: neither a Buffer nor an instance of a user's class. */
export function isBytes(value: unknown): value is Uint8Array {
  return value instanceof Uint8Array && Object.getPrototypeOf(value) === Uint8Array.prototype;
}

/**
 * Encodes a value. The caller owns the bytes.
 *
 * Throws {@link NotEncodable} with the path to the part that cannot be sent.
 */
export function encodeValue(value: unknown, refs: RefCodec = noRefs): Uint8Array {
  return isBytes(value) ? withFirst(FirstByte.raw, value) : encode(value, refs);
}

/**
 * Decodes bytes from {@link encodeValue} or from anybody else. Copies everything that it keeps.
 *
 * Throws {@link NotDecodable}.
 */
export function decodeValue(bytes: Uint8Array, refs: RefCodec = noRefs): unknown {
  return bytes[0] === FirstByte.raw ? copyOf(bytes, 1) : decode(bytes, refs);
}

/** Like {@link decodeValue}, for a part of the bytes. */
export function decodePart(bytes: Uint8Array, refs: RefCodec, start: number, end: number): unknown {
  if (start < end && bytes[start] === FirstByte.raw) return copyOf(bytes, start + 1, end);
  const flat = readFlat(bytes, start, end);
  return flat === notFlat ? decode(bytes, refs, undefined, start, end) : flat;
}

/**
 * Like {@link encodeValue}, with the group's structures. Members that have delivered the same definitions read the
 * result with {@link decodeWith}.
 */
export function encodeWith(table: StructureTable, value: unknown, refs: RefCodec): Uint8Array {
  if (isBytes(value)) return withFirst(FirstByte.raw, value);
  return encode(value, refs, { epoch: table.epoch, idOf: (keys) => structureOf(table, keys) });
}

/**
 * Like {@link decodeValue}, also for the results of {@link encodeWith}, and for a part of the bytes. Throws
 * {@link NotDecodable}.
 */
export function decodeWith(
  table: StructureTable,
  bytes: Uint8Array,
  refs: RefCodec,
  start = 0,
  end = bytes.length,
): unknown {
  const first = start < end ? bytes[start] : undefined;
  if (first !== FirstByte.record && first !== FirstByte.records) return decodePart(bytes, refs, start, end);
  const cursor = { bytes, at: start + 1, end };
  const epoch = readVarint(cursor);
  if (epoch !== table.epoch) throw new NotDecodable(`structures of view ${epoch}, not of ${table.epoch}`);
  if (first === FirstByte.records) return decode(bytes, refs, table.reader, cursor.at, end);
  const id = readVarint(cursor);
  const keys = table.reader.structures[id];
  const flat = keys ? readFlatRecord(bytes, cursor.at, end, keys) : notFlat;
  return flat === notFlat ? decodeRecord(bytes, refs, table.reader, cursor.at, end, id) : flat;
}

function readVarint(cursor: { readonly bytes: Uint8Array; at: number; readonly end: number }): number {
  let value = 0;
  for (let scale = 1; scale < 2 ** 49 && cursor.at < cursor.end; scale *= 0x80) {
    const byte = cursor.bytes[cursor.at++] as number;
    value += (byte & 0x7f) * scale;
    if (byte < 0x80) return value;
  }
  throw new NotDecodable('malformed number');
}
