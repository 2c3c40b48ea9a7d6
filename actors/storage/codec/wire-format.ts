/**
 * The encoding of values: CBOR (RFC 8949), as cbor-x writes it, with a few tags and first bytes of our own.
 *
 * - Numbers: integers of up to 32 bits are CBOR integers; all others, including -0, are doubles. 64-bit integers are
 *   BigInts, and tags 2 and 3 hold larger ones.
 * - Typed arrays: the tags of RFC 8746 around their bytes. A Uint8Array is a plain byte string.
 * - {@link Tag}: for values without an exact form in CBOR.
 * - {@link Marker}: first bytes with which no CBOR item begins.
 *
 * A Buffer is a plain byte string too. What marks it as a Buffer is the form of
 * a length: CBOR allows a length to take more bytes than it needs, and every reader accepts that.
 *
 * - A Buffer of less than {@link longBytes} has its own length in four bytes.
 * - A longer Buffer needs four bytes for its length anyway. In a plain object the length of its key has four bytes instead.
 *   In a list the number of items has four bytes, which applies to all long byte strings in the list. If the list also
 *   holds long Uint8Arrays, all of them arrive as Uint8Arrays.
 * - A value that is a long byte string as a whole is a Buffer if it is CBOR at all: a Uint8Array has {@link FirstByte.raw}.
 */
import { endianness } from 'node:os';
import { NotDecodable } from './errors.js';

/** Our own tags, in a range that nobody has registered. */
export const Tag = {
  /** A Date, as milliseconds. */
  date: 40_100,
  /** A Map, as keys and values in turn. */
  map: 40_102,
  /** A Set, as its items. */
  set: 40_103,
  /** A ref, in the form that {@link RefCodec} gives it. */
  ref: 40_104,
  /** An ArrayBuffer, as its bytes. */
  buffer: 40_105,
  /** A DataView, as its bytes. */
  dataView: 40_106,
  /** BigInts of more than 64 bits, as their magnitude (RFC 8949, 3.4.3). */
  positiveBigInt: 2,
  negativeBigInt: 3,
} as const;

/** From this length on the length itself always takes four bytes. */
export const longBytes = 0x1_0000;

/** First bytes that CBOR reserves. They say that something other than one plain item follows. */
export const FirstByte = {
  /** The bytes of a Uint8Array: the cheapest form for users who send bytes. */
  raw: 0x1c,
  /** The epoch of a table of structures, a number in it, and the values of an object with these keys. */
  record: 0x1d,
  /**
   * The epoch of a table, and an item that contains records: tag {@link recordTag} plus the number, around a list of
   * values.
   */
  records: 0x1e,
  /** A message between members, not for the user: see internal.ts. */
  internal: 0x1f,
} as const;

/** The first of cbor-x's tags for records. */
export const recordTag = 0xe000;

const bigEndian = endianness() === 'BE';

/** The tags of RFC 8746 for typed arrays in this machine's byte order. */
export const arrayTags: readonly (readonly [TypedArrayConstructor, number])[] = (
  [
    [Uint8ClampedArray, 68],
    [Uint16Array, 69],
    [Uint32Array, 70],
    [BigUint64Array, 71],
    [Int8Array, 72],
    [Int16Array, 77],
    [Int32Array, 78],
    [BigInt64Array, 79],
    [Float32Array, 85],
    [Float64Array, 86],
  ] as const
).map(([constructor, tag]) => [constructor, bigEndian && constructor.BYTES_PER_ELEMENT > 1 ? tag - 4 : tag]);

type TypedArrayConstructor = { readonly prototype: ArrayBufferView; readonly BYTES_PER_ELEMENT: number };

/** The tags for both byte orders. */
export const arrayTagsKnown: ReadonlySet<number> = new Set([
  65, 66, 67, 68, 69, 70, 71, 72, 73, 74, 75, 77, 78, 79, 81, 82, 85, 86,
]);

/** True for an object literal of this realm, and for an object without a prototype. */
export function isPlain(value: unknown): value is Record<string, unknown> {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
}

/** A library such as Immer may override these on a collection that it does not freeze. */
const mutators: readonly unknown[] = ['set', 'add', 'clear', 'delete'];

/**
 * Additional properties of a Map or Set, which would be lost.
 *
 * The functions of a frozen one do not count, whatever their names. `Object.freeze` does not protect the entries, so
 * Immer and others also override each method that changes them. The receiver gets a value that is not frozen, as always.
 */
export function extraKeys(collection: object): (string | symbol)[] {
  const keys = Reflect.ownKeys(collection);
  if (keys.length === 0) return keys;
  const isFrozen = Object.isFrozen(collection);
  const isGuard = (key: string | symbol): boolean =>
    (isFrozen || mutators.includes(key)) && typeof Reflect.get(collection, key) === 'function';
  return keys.filter((key) => !isGuard(key));
}

/** For values without refs. */
export const noRefs: RefCodec = {
  isRef: () => false,
  pack: () => undefined,
  unpack: () => {
    throw new NotDecodable('a ref where none is allowed');
  },
};

/** The form of refs in messages. The codec knows that there are refs, but not what they are. */
export interface RefCodec {
  /** True if this object is a ref. Called for instances of classes only. */
  isRef(value: object): boolean;
  /** The reason why a ref cannot be sent, or undefined. */
  refusal?(ref: object): string | undefined;
  /** Plain data that stands for a ref. */
  pack(ref: object): unknown;
  /** The ref that stands behind plain data, which may come from anybody. Throws {@link NotDecodable}. */
  unpack(packed: unknown): unknown;
}
