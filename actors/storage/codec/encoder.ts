/**
 * Encodes values as CBOR, and refuses those that would lose data. `values.ts` lists what does change, such as shared
 * identity. `wire-format.ts` has the format.
 *
 * cbor-x's encoder cannot do this job. It silently drops symbols, holes and classes, and it cannot mark a Buffer by the
 * width of a length. A check before it would read each getter twice, and the value could change in between. For all
 * values that both support, the bytes equal those of cbor-x.
 */
import { Buffer } from 'node:buffer';
import { depthMax, itemsMax } from '../../../lib/limits.js';
import { copyOf } from './pool.js';
import { datePrototype, homePrototype, lostKeys } from './realms.js';
import { unsendable } from './unsendable.js';
import { FirstByte, Tag, arrayTags, extraKeys, longBytes, recordTag, type RefCodec } from './wire-format.js';

/** A group's table of structures, as the encoder sees it: see structures.ts. */
export interface Structures {
  readonly epoch: number;
  /** The number of the structure with these keys, if there is one. */
  idOf(keys: readonly string[]): number | undefined;
}

/** CBOR's major types, as the high bits of an item's first byte. */
const Major = { unsigned: 0x00, negative: 0x20, bytes: 0x40, text: 0x60, list: 0x80, map: 0xa0, tag: 0xc0 } as const;

const scratchBytes = 64 * 1024;
/** A scratch buffer that has grown beyond this is released. */
const scratchBytesMax = 1024 * 1024;
/** Shorter ASCII strings are written by a loop, which costs less than a native call. */
const shortString = 64;
/** Room for a few heads, a number, or a short string with its head. */
const roomBytes = 32 + shortString;

const viewTags = new Map<unknown, number>(arrayTags.map(([{ prototype }, tag]) => [prototype, tag]));

/** Thrown while writing; {@link encode} replaces it by an error with a path. */
const refused = new Error('refused');

/** The encoder that is not in use. A getter may itself send a message, which then gets another one. */
let idle: Encoder | undefined;

/**
 * Encodes a value. With `structures` it omits the keys of objects that have one. The caller owns the bytes. Throws
 * {@link NotEncodable} with the path to the part that cannot be sent.
 */
export function encode(value: unknown, refs: RefCodec, structures?: Structures): Uint8Array {
  const encoder = idle ?? new Encoder();
  idle = undefined;
  try {
    return encoder.encode(value, refs, structures);
  } catch (error) {
    throw error === refused ? unsendable(value, 'message', refs) : error;
  } finally {
    if (encoder.capacity <= scratchBytesMax) idle = encoder;
  }
}

/** Writes one value at a time into a scratch buffer. */
class Encoder {
  #bytes = Buffer.allocUnsafeSlow(scratchBytes);
  /** The same memory. A part of a Buffer costs twice as much as a part of a plain array. */
  #plain = new Uint8Array(this.#bytes.buffer);
  /** Where the result begins and ends. */
  #start = 0;
  #at = 0;
  #items = 0;
  #refs!: RefCodec;
  #structures: Structures | undefined;

  get capacity(): number {
    return this.#bytes.length;
  }

  encode(value: unknown, refs: RefCodec, structures: Structures | undefined): Uint8Array {
    this.#at = this.#items = 0;
    this.#refs = refs;
    this.#structures = structures;
    // this prefix becomes a part of the result at the first record
    if (structures) this.#prefix(FirstByte.records, structures.epoch);
    this.#start = this.#at;
    this.#value(value, 0);
    return copyOf(this.#plain, this.#start, this.#at);
  }

  /** Makes room for this many bytes, and {@link roomBytes} more. */
  #reserve(count: number): void {
    const needed = this.#at + count + roomBytes;
    if (needed <= this.#bytes.length) return;
    const grown = Buffer.allocUnsafeSlow(Math.max(needed, 2 * this.#bytes.length));
    this.#bytes.copy(grown, 0, 0, this.#at);
    this.#bytes = grown;
    this.#plain = new Uint8Array(grown.buffer);
  }

  #byte(value: number): void {
    this.#bytes[this.#at++] = value;
  }

  #prefix(marker: number, epoch: number): void {
    this.#byte(marker);
    this.#varint(epoch);
  }

  /** Unsigned LEB128. */
  #varint(value: number): void {
    for (; value >= 0x80; value = Math.floor(value / 0x80)) this.#byte((value % 0x80) | 0x80);
    this.#byte(value);
  }

  /** The first byte of an item with its argument: in the shortest form, or with `isWide` in four bytes. */
  #head(major: number, argument: number, isWide = false): void {
    if (isWide || argument >= 0x1_0000) {
      // larger lengths do not fit into a message
      if (argument > 0xffff_ffff) throw refused;
      this.#byte(major | 26);
      this.#at = this.#bytes.writeUInt32BE(argument, this.#at);
    } else if (argument >= 0x100) {
      this.#byte(major | 25);
      this.#byte(argument >> 8);
      this.#byte(argument & 0xff);
    } else if (argument >= 24) {
      this.#byte(major | 24);
      this.#byte(argument);
    } else this.#byte(major | argument);
  }

  #value(value: unknown, depth: number): void {
    if (++this.#items > itemsMax) throw refused;
    this.#reserve(0);
    // a `switch` would make V8 look up the name of the type
    if (typeof value === 'string') this.#text(value);
    else if (typeof value === 'number') this.#number(value);
    else if (value === null) this.#byte(0xf6);
    else if (typeof value === 'object') this.#object(value, depth + 1, Object.getPrototypeOf(value));
    else if (typeof value === 'boolean') this.#byte(value ? 0xf5 : 0xf4);
    else if (value === undefined) this.#byte(0xf7);
    else if (typeof value === 'bigint') this.#bigInt(value);
    else throw refused;
  }

  #number(value: number): void {
    if (value >>> 0 === value && !Object.is(value, -0)) this.#head(Major.unsigned, value);
    else if (value < 0 && value >= -0x1_0000_0000 && Number.isInteger(value)) this.#head(Major.negative, -1 - value);
    else {
      this.#byte(0xfb);
      this.#at = this.#bytes.writeDoubleBE(value, this.#at);
    }
  }

  #bigInt(value: bigint): void {
    const magnitude = value < 0n ? -1n - value : value;
    if (magnitude <= 0xffff_ffff_ffff_ffffn) {
      this.#byte(value < 0n ? 0x3b : 0x1b);
      this.#at = this.#bytes.writeBigUInt64BE(magnitude, this.#at);
      return;
    }
    const hex = magnitude.toString(16);
    const tag = value < 0n ? Tag.negativeBigInt : Tag.positiveBigInt;
    this.#tagged(tag, Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, 'hex'));
  }

  #byteString(bytes: Uint8Array, isWide = false): void {
    this.#reserve(bytes.length);
    this.#head(Major.bytes, bytes.length, isWide);
    this.#bytes.set(bytes, this.#at);
    this.#at += bytes.length;
  }

  #tagged(tag: number, { buffer, byteOffset, byteLength }: ArrayBufferView): void {
    this.#head(Major.tag, tag);
    this.#byteString(new Uint8Array(buffer, byteOffset, byteLength));
  }

  #text(text: string, isWide = false): void {
    if (text.length < shortString && !isWide && this.#ascii(text)) return;
    const length = Buffer.byteLength(text);
    if (length !== text.length && !text.isWellFormed()) throw refused;
    this.#reserve(length);
    this.#head(Major.text, length, isWide);
    this.#at += this.#bytes.write(text, this.#at);
  }

  /** Writes a short text if it is ASCII. Otherwise writes nothing, and returns false. */
  #ascii(text: string): boolean {
    const bytes = this.#bytes;
    const start = this.#at;
    this.#head(Major.text, text.length);
    let at = this.#at;
    let all = 0;
    for (let i = 0; i < text.length; i++) all |= bytes[at++] = text.charCodeAt(i);
    this.#at = all < 0x80 ? at : start;
    return all < 0x80;
  }

  #object(value: object, depth: number, prototype: unknown): void {
    if (depth > depthMax) throw refused;
    if (prototype === Object.prototype || prototype === null) this.#plainObject(value, depth);
    else if (prototype === Array.prototype && Array.isArray(value)) {
      if (Object.values(value).length !== value.length || hasSymbols(value)) throw refused;
      this.#list(value, depth);
    } else if (prototype === Buffer.prototype) this.#byteString(value as Buffer, true);
    else if (prototype === Uint8Array.prototype) this.#byteString(value as Uint8Array);
    else if (prototype === Map.prototype) this.#collection(Tag.map, value as Map<unknown, unknown>, depth);
    else if (prototype === Set.prototype) this.#collection(Tag.set, value as Set<unknown>, depth);
    else if (prototype === ArrayBuffer.prototype) this.#tagged(Tag.buffer, new Uint8Array(bare(value as ArrayBuffer)));
    else if (prototype === DataView.prototype) this.#tagged(Tag.dataView, bare(value as DataView));
    else if (prototype === datePrototype) {
      this.#head(Major.tag, Tag.date);
      this.#number(bare(value as Date).getTime());
    } else this.#instance(value, depth, prototype);
  }

  /** A typed array, a ref, or a value of another realm. */
  #instance(value: object, depth: number, prototype: unknown): void {
    const tag = viewTags.get(prototype);
    if (tag !== undefined) this.#tagged(tag, value as ArrayBufferView);
    else if (this.#refs.isRef(value) && this.#refs.refusal?.(value) === undefined) {
      this.#head(Major.tag, Tag.ref);
      this.#value(this.#refs.pack(value), depth);
    } else {
      const home = homePrototype(value);
      if (home === prototype) throw refused;
      this.#object(value, depth, home);
    }
  }

  #plainObject(value: object, depth: number): void {
    const keys = Object.keys(value);
    const values = Object.values(value) as unknown[];
    const count = Object.getOwnPropertyNames(value).length;
    if (count !== keys.length || count !== values.length || hasSymbols(value)) throw refused;
    // a record has no keys whose lengths could mark a long Buffer
    const isRecord = !values.some(isLongBuffer) && this.#recordHead(keys, depth);
    if (!isRecord) this.#head(Major.map, count);
    for (let i = 0; i < count; i++) {
      if (!isRecord) this.#key(keys[i] as string, values[i]);
      this.#value(values[i], depth);
    }
  }

  #key(key: string, item: unknown): void {
    if (key === '__proto__') throw refused;
    this.#reserve(0);
    this.#text(key, isLongBuffer(item));
  }

  /** Begins a record with these keys. Returns false, and writes nothing, if they have no structure. */
  #recordHead(keys: readonly string[], depth: number): boolean {
    const structures = this.#structures;
    const id = structures?.idOf(keys);
    if (!structures || id === undefined) return false;
    this.#start = 0;
    if (depth > 1) {
      this.#head(Major.tag, recordTag + id);
      this.#head(Major.list, keys.length);
    } else {
      // the whole value is a record, which has a shorter prefix
      this.#at = 0;
      this.#prefix(FirstByte.record, structures.epoch);
      this.#varint(id);
    }
    return true;
  }

  #list(items: readonly unknown[], depth: number): void {
    const { length } = items;
    this.#head(Major.list, length, items.some(isLongBuffer) && items.filter(isLong).every(isLongBuffer));
    for (let i = 0; i < length; i++) {
      const item = items[i];
      if (item === undefined && !(i in items)) throw refused;
      this.#value(item, depth);
    }
  }

  #collection(tag: number, value: Map<unknown, unknown> | Set<unknown>, depth: number): void {
    if (extraKeys(value).length > 0) throw refused;
    const { size } = value;
    const items: unknown[] = [];
    value.forEach((item, key) => (tag === Tag.map ? items.push(key, item) : items.push(item)));
    this.#head(Major.tag, tag);
    this.#list(items, depth);
    if (value.size !== size) throw refused;
  }
}

/** True for bytes so long that their own length cannot mark a Buffer. */
function isLong(value: unknown): value is Uint8Array {
  return value instanceof Uint8Array && value.length >= longBytes;
}

function isLongBuffer(value: unknown): boolean {
  return typeof value === 'object' && isLong(value) && Buffer.isBuffer(value);
}

function hasSymbols(value: object): boolean {
  return Object.getOwnPropertySymbols(value).length > 0;
}

/** Refuses an instance with additional properties, which would be lost. */
function bare<T extends object>(value: T): T {
  if (lostKeys(value).length > 0) throw refused;
  return value;
}
