/**
 * Serializes a state into chunks, a few milliseconds at a time, whatever its size. `snapshot-format.ts` has the layout.
 *
 * The writer first tries to write a value in one go. If that exceeds a size limit, it rolls back, opens the container
 * and writes the entries one by one, so that a chunk can end between any two. So no value is measured beforehand.
 */
import { depthMax } from '../../../lib/limits.js';
import { Writer } from '../../../lib/wire/bytes.js';
import { NotEncodable } from './errors.js';
import { CapturedMap } from './captured-map.js';
import { KeyTrie } from './key-trie.js';
import { chunkBytes, headBytes, shapeKeysMax, shapesMax, Tag, wholeBytesMax } from './snapshot-format.js';
import { encodeValue } from './values.js';
import { extraKeys, isPlain, type RefCodec } from './wire-format.js';

/** Thrown when a value is too large to be written in one go. */
const overflow = new Error('overflow');
/** Thrown at a value that cannot be sent. The caller, who has the state, finds the path to it. */
const refused = new NotEncodable('state', 'it cannot be sent');

/** Containers with more entries are opened at once. */
const entriesMax = 4096;
/** Length of the pieces of a long string or of long bytes. A piece never overflows. */
const pieceLength = wholeBytesMax;
const notLatin1 = /[^\0-\xff]/;
const float = new DataView(new ArrayBuffer(8));

/** Writes values. {@link SnapshotWriter.stream} runs until it yields, when a chunk is full. */
export class SnapshotWriter {
  /** The three parts of the current chunk. */
  #narrow = '';
  #wide = '';
  readonly #values = new Writer();
  /** The size of the chunk at which the value that is being written overflows. */
  #limit = Infinity;
  /** The keys of each shape, and the numbers of the shapes. */
  readonly #shapes: (readonly string[])[] = [];
  readonly #shapeNumbers = new KeyTrie<number>();
  /** Keys of the last object that did not fit, as listing the keys of a large object takes long. */
  #listed: { readonly object: object; readonly keys: readonly string[] } | undefined;

  constructor(private readonly refs: RefCodec) {}

  get #size(): number {
    return this.#values.length + this.#narrow.length + this.#wide.length;
  }

  /** Returns everything since the last call, as a chunk. */
  take(): Uint8Array {
    const wideAt = headBytes + this.#narrow.length;
    const valuesAt = wideAt + 2 * this.#wide.length;
    const chunk = Buffer.allocUnsafeSlow(valuesAt + this.#values.length);
    chunk.writeUInt32LE(wideAt - headBytes, 0);
    chunk.writeUInt32LE(valuesAt - wideAt, 4);
    chunk.write(this.#narrow, headBytes, 'latin1');
    chunk.write(this.#wide, wideAt, 'ucs2');
    chunk.set(this.#values.bytes.subarray(0, this.#values.length), valuesAt);
    this.#values.clear();
    this.#narrow = this.#wide = '';
    return new Uint8Array(chunk.buffer);
  }

  /** Writes one byte of a chunk's values. */
  byte(value: number): void {
    this.#values.u8(value);
  }

  /** Writes a value of any size. Yields whenever a chunk is full. */
  *stream(value: unknown, depth = 0): Generator<void, void> {
    if (!this.#attempt(value, depth)) yield* this.#open(value, depth);
    if (this.#size >= chunkBytes) yield;
  }

  /** Writes a value in one go if it is small enough. Otherwise writes nothing, and returns false. */
  #attempt(value: unknown, depth: number): boolean {
    const { length } = this.#values;
    const narrow = this.#narrow;
    const wide = this.#wide;
    const shapes = this.#shapes.length;
    this.#limit = this.#size + wholeBytesMax;
    try {
      this.#put(value, depth);
      return true;
    } catch (error) {
      if (error !== overflow) throw error;
      this.#values.length = length;
      this.#narrow = narrow;
      this.#wide = wide;
      for (const keys of this.#shapes.splice(shapes)) this.#shapeNumbers.set(keys, undefined);
      return false;
    }
  }

  /** Writes a large value part by part. */
  *#open(value: unknown, depth: number): Generator<void, void> {
    if (depth >= depthMax) throw refused;
    for (const part of this.#beginParts(value)) {
      if (!this.#attempt(part, depth + 1)) yield* this.#open(part, depth + 1);
      if (this.#size >= chunkBytes) yield;
    }
    this.byte(Tag.close);
  }

  /** Writes the tag that opens a value, and returns its parts: items, keys and values in turn, or pieces. */
  #beginParts(value: unknown): Iterable<unknown> {
    const begin = (tag: number, parts: Iterable<unknown>): Iterable<unknown> => {
      this.byte(tag);
      return parts;
    };
    if (typeof value === 'string') return begin(Tag.openText, piecesOf(value));
    if (Array.isArray(value)) return begin(Tag.openArray, itemsOf(value));
    if (value instanceof Set) return begin(Tag.openSet, value);
    if (value instanceof Map) return begin(Tag.openMap, entriesOf(value));
    if (value instanceof CapturedMap) return begin(Tag.openMap, value.parts());
    if (isPlain(value)) return begin(Tag.openObject, propertiesOf(value, this.#keysOf(value)));
    const bytes = isBytes(value) ? value : encodeValue(value, this.refs);
    this.#putHead(isBytes(value) ? Tag.openBytes : Tag.openOther, bytes.length, Buffer.isBuffer(value));
    return piecesOf(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length));
  }

  /** Writes a tag and a number. `isBuffer` pads the number with a byte of zeros, which marks a Buffer. */
  #putHead(tag: number, number: number, isBuffer = false): void {
    const values = this.#values;
    values.u8(tag);
    values.varint(number);
    if (!isBuffer) return;
    (values.bytes[values.length - 1] as number) |= 0x80;
    values.u8(0);
  }

  /** Throws `overflow` if this many more bytes are too many for a value that is written in one go. */
  #claim(bytes: number): void {
    if (this.#size + bytes > this.#limit) throw overflow;
  }

  #put(value: unknown, depth: number): void {
    this.#claim(0);
    if (typeof value === 'string') this.#putString(value);
    else if (typeof value === 'number') this.#putNumber(value);
    else if (typeof value === 'boolean') this.byte(value ? Tag.true : Tag.false);
    else if (value === undefined) this.byte(Tag.undefined);
    else if (value === null) this.byte(Tag.null);
    else if (typeof value === 'object') this.#putObject(value, depth + 1);
    else this.#putBytes(Tag.other, encodeValue(value));
  }

  #putNumber(value: number): void {
    if ((value | 0) !== value || Object.is(value, -0)) this.#putFloat(Tag.number, value);
    else this.#putHead(Tag.integer, ((value << 1) ^ (value >> 31)) >>> 0);
  }

  #putFloat(tag: number, value: number): void {
    this.byte(tag);
    float.setFloat64(0, value, true);
    for (let i = 0; i < 8; i++) this.byte(float.getUint8(i));
  }

  #putString(text: string): void {
    this.#claim(text.length);
    const isWide = notLatin1.test(text);
    this.#putHead(isWide ? Tag.wide : Tag.narrow, text.length);
    if (isWide) this.#wide += text;
    else this.#narrow += text;
  }

  #putBytes(tag: number, bytes: Uint8Array): void {
    this.#claim(bytes.length);
    this.#putHead(tag, bytes.length, Buffer.isBuffer(bytes));
    this.#values.raw(bytes);
  }

  #putObject(value: object, depth: number): void {
    if (depth > depthMax) throw refused;
    if (isPlain(value)) return this.#putPlain(value, depth);
    const prototype: unknown = Object.getPrototypeOf(value);
    if (Array.isArray(value)) {
      this.#putCount(Tag.array, value.length);
      if (Object.keys(value).length !== value.length) throw refused;
      for (const item of value) this.#put(item, depth);
    } else if (prototype === Map.prototype || prototype === Set.prototype) {
      const collection = value as Map<unknown, unknown> | Set<unknown>;
      if (extraKeys(collection).length > 0) throw refused;
      this.#putCount(collection instanceof Map ? Tag.map : Tag.set, collection.size);
      for (const part of collection instanceof Map ? entriesOf(collection) : collection) this.#put(part, depth);
    } else if (value instanceof CapturedMap) {
      this.#putCount(Tag.map, value.keys.length);
      for (const part of value.parts()) this.#put(part, depth);
    } else if (isBytes(value)) this.#putBytes(Tag.bytes, value);
    else if (prototype === Date.prototype && countKeys(value) === 0)
      this.#putFloat(Tag.date, (value as Date).getTime());
    else this.#putBytes(Tag.other, encodeValue(value, this.refs));
  }

  #putCount(tag: number, entries: number): void {
    if (entries > entriesMax) throw overflow;
    this.#putHead(tag, entries);
  }

  #putPlain(value: Record<string, unknown>, depth: number): void {
    const keys = this.#keysOf(value);
    const hasShape = this.#putShape(keys);
    if (!hasShape) this.#putCount(Tag.object, keys.length);
    for (const key of keys) {
      if (!hasShape) this.#putString(key);
      this.#put(value[key], depth);
    }
  }

  /** Begins an object with the shape for these keys. Returns false, and writes nothing, if they get no shape. */
  #putShape(keys: readonly string[]): boolean {
    const known = this.#shapeNumbers.get(keys);
    if (known !== undefined) {
      this.#putHead(Tag.shaped, known);
      return true;
    }
    if (keys.length > shapeKeysMax || this.#shapes.length >= shapesMax) return false;
    this.#putHead(Tag.shape, keys.length);
    for (const key of keys) this.#putString(key);
    this.#shapeNumbers.set(keys, this.#shapes.push(keys) - 1);
    return true;
  }

  /** The keys of an object. Throws if it has other properties, which would be lost. */
  #keysOf(value: object): readonly string[] {
    if (this.#listed?.object === value) return this.#listed.keys;
    const keys = Object.keys(value);
    if (countKeys(value) !== keys.length || keys.includes('__proto__')) throw refused;
    if (keys.length > entriesMax) this.#listed = { object: value, keys };
    return keys;
  }
}

/** Number of keys of all kinds. Two calls, as `Reflect.ownKeys` takes three times as long. */
function countKeys(value: object): number {
  return Object.getOwnPropertyNames(value).length + Object.getOwnPropertySymbols(value).length;
}

function isBytes(value: unknown): value is Uint8Array {
  if (!(value instanceof Uint8Array)) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Uint8Array.prototype || prototype === Buffer.prototype;
}

function* piecesOf(whole: string | Uint8Array): Generator<unknown, void> {
  for (let from = 0; from < whole.length; from += pieceLength)
    yield typeof whole === 'string' ? whole.slice(from, from + pieceLength) : whole.subarray(from, from + pieceLength);
}

/** The items of an array. Throws at a hole. */
function* itemsOf(values: readonly unknown[]): Generator<unknown, void> {
  for (let i = 0; i < values.length; i++) {
    const item = values[i];
    if (item === undefined && !(i in values)) throw refused;
    yield item;
  }
}

function* entriesOf(map: ReadonlyMap<unknown, unknown>): Generator<unknown, void> {
  for (const [key, item] of map) {
    yield key;
    yield item;
  }
}

function* propertiesOf(object: Record<string, unknown>, keys: readonly string[]): Generator<unknown, void> {
  for (const key of keys) {
    yield key;
    yield object[key];
  }
}
