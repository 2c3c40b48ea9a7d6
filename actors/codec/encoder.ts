/**
 * Encodes values, and refuses those that would not arrive unchanged.
 *
 * This does in one pass what cbor-x's encoder cannot: that one silently drops symbols, holes and classes, so each value
 * would need a walk before. In addition, a property that is read twice, such as a getter, may change in between. For
 * all values that both support, the bytes equal those of cbor-x.
 *
 * The bytes are written into a scratch buffer and copied from there. A getter may itself send a message; its bytes are
 * then written after those of the outer value so far.
 */
import { depthMax, itemsMax } from '../../lib/limits.js';
import { varintBytes } from '../../lib/wire/bytes.js';
import { copyMessage } from './pool.js';
import { homePrototype, lostKeys } from './realms.js';
import { unsendable } from './unsendable.js';
import { Marker, Tag, arrayTags, extraKeys, isWellFormed, longBytes, recordTag, type RefCodec } from './wire-format.js';

const scratchBytes = 64 * 1024;
/** A scratch buffer that has grown beyond this is released. */
const scratchBytesMax = 1024 * 1024;
/** Shorter strings are written here, without a native call, which would cost more. */
const shortString = 64;
const shortArray = 4;
/** Longer strings are measured before they are written. */
const longString = 16 * 1024;
/** Room for a head, a number, or a short string with its head. */
const roomBytes = 16 + 3 * shortString;

const bufferPrototype: unknown = Buffer.prototype;

let scratch = Buffer.allocUnsafeSlow(scratchBytes);
let view = new DataView(scratch.buffer);
/** The same bytes: a part of a Buffer costs twice as much as a part of a plain array. */
let plain = new Uint8Array(scratch.buffer);
let limit = scratch.length - roomBytes;
let at = 0;
let items = 0;
let refs: RefCodec;

/** Thrown while writing; the caller replaces it by an error with a path. */
const refused = new Error('refused');
/**
 * Thrown at a long Buffer if an earlier length has to announce it. The value is then encoded again with
 * {@link isTelling}.
 */
const again = new Error('again');
let isTelling = false;

/** Returns the number of the structure with these keys, or -1. */
export type FindStructure = (keys: readonly string[]) => number;

/** Undefined if every object is written with its keys. */
let find: FindStructure | undefined;
let hasRecords = false;
/** The structure of the whole value, and the place where its values begin; -1 if it is not a record. */
let whole = -1;
let wholeAt = 0;

/**
 * Encodes a value. The caller owns the bytes. Throws {@link NotEncodable} with the path to the part that cannot be
 * sent.
 */
export function encode(value: unknown, refCodec: RefCodec): Uint8Array {
  return at > 0 ? encodeInside(value, refCodec, undefined, 0) : encodeAlone(value, refCodec, undefined, 0);
}

/** Like {@link encode}, but omits the keys of objects with known structures. `epoch` names the table of structures. */
export function encodeWith(value: unknown, refCodec: RefCodec, structures: FindStructure, epoch: number): Uint8Array {
  return at > 0 ? encodeInside(value, refCodec, structures, epoch) : encodeAlone(value, refCodec, structures, epoch);
}

/** Encodes a value while another one is being encoded: a getter of the outer value sends a message. */
function encodeInside(
  value: unknown,
  refCodec: RefCodec,
  structures: FindStructure | undefined,
  epoch: number,
): Uint8Array {
  const outer = { items, refs, find, hasRecords, whole, wholeAt, isTelling };
  isTelling = false;
  try {
    return encodeAlone(value, refCodec, structures, epoch);
  } finally {
    ({ items, refs, find, hasRecords, whole, wholeAt, isTelling } = outer);
  }
}

function encodeAlone(
  value: unknown,
  refCodec: RefCodec,
  structures: FindStructure | undefined,
  epoch: number,
): Uint8Array {
  const start = at;
  items = 0;
  refs = refCodec;
  find = structures;
  hasRecords = false;
  whole = -1;
  try {
    if (structures) writeStart(Marker.records, epoch);
    const inline = at;
    write(value, 0);
    const end = at;
    let from = start;
    if (whole >= 0) from = shortened(epoch);
    else if (!hasRecords) from = inline;
    return copyMessage(plain, view, from, end);
  } catch (error) {
    if (error === again) {
      at = start;
      return encodeTelling(value, refCodec);
    }
    throw error === refused ? unsendable(value, 'message', refCodec) : error;
  } finally {
    at = start;
    if (start === 0 && scratch.length > scratchBytesMax) grow(scratchBytes);
  }
}

/** Encodes without structures: a record has no keys whose lengths could announce Buffers. */
function encodeTelling(value: unknown, refCodec: RefCodec): Uint8Array {
  isTelling = true;
  try {
    return encodeAlone(value, refCodec, undefined, 0);
  } finally {
    isTelling = false;
  }
}

function writeStart(marker: number, epoch: number): void {
  if (at > limit) reserve(0);
  scratch[at++] = marker;
  writeVarint(epoch);
}

/**
 * If the whole value is a record, writes its shorter start right before the values. Returns the place of the start.
 */
function shortened(epoch: number): number {
  const from = wholeAt - 1 - varintBytes(epoch) - varintBytes(whole);
  at = from;
  writeStart(Marker.record, epoch);
  writeVarint(whole);
  return from;
}

/** Seven bits in each byte, the lowest first. All bytes but the last have the eighth bit set. */
function writeVarint(value: number): void {
  for (; value >= 0x80; value = Math.floor(value / 0x80)) scratch[at++] = (value % 0x80) | 0x80;
  scratch[at++] = value;
}

function grow(bytes: number): void {
  const old = scratch;
  scratch = Buffer.allocUnsafeSlow(bytes);
  old.copy(scratch, 0, 0, at);
  view = new DataView(scratch.buffer);
  plain = new Uint8Array(scratch.buffer);
  limit = scratch.length - roomBytes;
}

/** Makes room for this many bytes and a head. */
function reserve(bytes: number): void {
  if (at + bytes > limit) grow(Math.max(2 * scratch.length, at + bytes + 2 * roomBytes));
}

function write(value: unknown, depth: number): void {
  if (++items > itemsMax) throw refused;
  if (at > limit) reserve(0);
  // a `switch` would make V8 look up the name of the type
  if (typeof value === 'string') writeString(value);
  else if (typeof value === 'number') writeNumber(value);
  else if (value === null) scratch[at++] = 0xf6;
  else if (typeof value === 'object') writeObject(value, depth + 1);
  else if (typeof value === 'boolean') scratch[at++] = value ? 0xf5 : 0xf4;
  else if (value === undefined) scratch[at++] = 0xf7;
  else if (typeof value === 'bigint') writeBigInt(value);
  else throw refused;
}

/** The first byte of an item with its argument, in the shortest form. */
function writeHead(major: number, argument: number): void {
  if (argument < 24) scratch[at++] = major | argument;
  else if (argument < 0x100) {
    scratch[at++] = major | 24;
    scratch[at++] = argument;
  } else if (argument < 0x1_0000) {
    scratch[at++] = major | 25;
    scratch[at++] = argument >> 8;
    scratch[at++] = argument & 0xff;
  } else {
    // larger lengths do not fit into a message
    if (argument > 0xffff_ffff) throw refused;
    scratch[at++] = major | 26;
    view.setUint32(at, argument);
    at += 4;
  }
}

/** The same, with four bytes for the argument whatever its size. */
function writeWideHead(major: number, argument: number): void {
  scratch[at] = major | 26;
  view.setUint32(at + 1, argument);
  at += 5;
}

function writeNumber(value: number): void {
  if (value >>> 0 === value && !Object.is(value, -0)) writeHead(0x00, value);
  else if (value < 0 && value >= -0x1_0000_0000 && Math.floor(value) === value) writeHead(0x20, -1 - value);
  else {
    scratch[at++] = 0xfb;
    view.setFloat64(at, value);
    at += 8;
  }
}

function writeBigInt(value: bigint): void {
  const magnitude = value < 0n ? -1n - value : value;
  if (magnitude <= 0xffff_ffff_ffff_ffffn) {
    scratch[at++] = value < 0n ? 0x3b : 0x1b;
    view.setBigUint64(at, magnitude);
    at += 8;
    return;
  }
  const hex = magnitude.toString(16);
  writeHead(0xc0, value < 0n ? Tag.negativeBigInt : Tag.positiveBigInt);
  writeBytes(Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, 'hex'));
}

function writeBytes(bytes: Uint8Array): void {
  reserve(bytes.length);
  writeHead(0x40, bytes.length);
  scratch.set(bytes, at);
  at += bytes.length;
}

function writeBuffer(bytes: Uint8Array, depth: number): void {
  const { length } = bytes;
  if (length >= longBytes) {
    if (depth > 1 && !isTelling) throw again;
    writeBytes(bytes);
    return;
  }
  reserve(length);
  writeWideHead(0x40, length);
  scratch.set(bytes, at);
  at += length;
}

/** True for bytes so long that another length has to announce a Buffer. */
function isLong(value: unknown): value is Uint8Array {
  return value instanceof Uint8Array && value.length >= longBytes;
}

/** The key of a long Buffer, with the length that announces it. */
function writeTellingKey(key: string): void {
  const bytes = Buffer.byteLength(key);
  if (bytes >= longBytes) {
    writeString(key);
    return;
  }
  if (!isWellFormed(key)) throw refused;
  reserve(bytes);
  writeWideHead(0x60, bytes);
  scratch.write(key, at);
  at += bytes;
}

/** The head of a list with these items. */
function writeListHead(length: number, list: Iterable<unknown>): void {
  if (isTelling && length < longBytes) {
    const long = [...list].filter(isLong);
    if (long.length > 0 && long.every((each) => Buffer.isBuffer(each))) {
      writeWideHead(0x80, length);
      return;
    }
  }
  writeHead(0x80, length);
}

function writeString(value: string): void {
  const { length } = value;
  if (length >= shortString) {
    writeLongString(value);
    return;
  }
  // leave room for the head as if the text were ASCII
  const start = at + (length < 24 ? 1 : 2);
  let to = start;
  for (let i = 0; i < length; i++) {
    let code = value.charCodeAt(i);
    if (code < 0x80) {
      scratch[to++] = code;
      continue;
    }
    if (code < 0x800) scratch[to++] = 0xc0 | (code >> 6);
    else {
      if ((code & 0xf800) === 0xd800) {
        const low = value.charCodeAt(++i);
        if (code >= 0xdc00 || (low & 0xfc00) !== 0xdc00) throw refused;
        code = 0x1_0000 + ((code & 0x3ff) << 10) + (low & 0x3ff);
        scratch[to++] = 0xf0 | (code >> 18);
        scratch[to++] = 0x80 | ((code >> 12) & 0x3f);
      } else scratch[to++] = 0xe0 | (code >> 12);
      scratch[to++] = 0x80 | ((code >> 6) & 0x3f);
    }
    scratch[to++] = 0x80 | (code & 0x3f);
  }
  const bytes = to - start;
  if (bytes < 24) scratch[at] = 0x60 | bytes;
  else {
    if (length < 24) scratch.copyWithin(start + 1, start, to);
    scratch[at] = 0x78;
    scratch[at + 1] = bytes;
    at++;
  }
  at += 1 + bytes;
}

function writeLongString(value: string): void {
  const { length } = value;
  // measure exactly if three bytes for each unit would be too many
  const most = length < longString ? 3 * length : Buffer.byteLength(value);
  reserve(most);
  // the head fits most strings, which are ASCII
  const start = at + headBytes(length);
  const bytes = scratch.write(value, start);
  if (bytes !== length && !isWellFormed(value)) throw refused;
  const head = headBytes(bytes);
  if (at + head !== start) scratch.copyWithin(at + head, start, start + bytes);
  writeHead(0x60, bytes);
  at += bytes;
}

function headBytes(argument: number): number {
  return argument < 0x100 ? 2 : argument < 0x1_0000 ? 3 : 5;
}

function writeObject(value: object, depth: number, prototype: unknown = Object.getPrototypeOf(value)): void {
  if (depth > depthMax) throw refused;
  if (prototype === Object.prototype || prototype === null) writePlain(value as Record<string, unknown>, depth);
  else if (prototype === Array.prototype && Array.isArray(value)) writeArray(value, depth);
  else if (prototype === bufferPrototype) writeBuffer(value as Buffer, depth);
  else {
    const writer = writers.get(prototype);
    if (writer) writer(value as never, depth);
    else if (refs.isRef(value) && refs.refusal?.(value) === undefined) {
      writeHead(0xc0, Tag.ref);
      write(refs.pack(value), depth);
    } else {
      const home = homePrototype(value);
      if (home === prototype) throw refused;
      writeObject(value, depth, home);
    }
  }
}

function writePlain(value: Record<string, unknown>, depth: number): void {
  const keys = Object.keys(value);
  if (Object.getOwnPropertyNames(value).length !== keys.length || hasSymbols(value)) throw refused;
  const id = find ? find(keys) : -1;
  if (id >= 0) {
    writeRecord(value, keys, id, depth);
    return;
  }
  writeHead(0xa0, keys.length);
  for (const key of keys) {
    if (key === '__proto__') throw refused;
    if (at > limit) reserve(0);
    if (!isTelling) {
      writeString(key);
      write(value[key], depth);
      continue;
    }
    const item = value[key];
    if (isLong(item) && Buffer.isBuffer(item)) writeTellingKey(key);
    else writeString(key);
    write(item, depth);
  }
}

function writeRecord(value: Record<string, unknown>, keys: readonly string[], id: number, depth: number): void {
  scratch[at++] = 0xd9;
  scratch[at++] = (recordTag + id) >> 8;
  scratch[at++] = id & 0xff;
  writeHead(0x80, keys.length);
  if (depth === 1) {
    whole = id;
    wholeAt = at;
  }
  hasRecords = true;
  for (let i = 0; i < keys.length; i++) write(value[keys[i] as string], depth);
}

function writeArray(value: readonly unknown[], depth: number): void {
  const { length } = value;
  // the fastest ways to count the properties
  const count = (length <= shortArray ? Object.keys(value) : Object.values(value)).length;
  if (count !== length || hasSymbols(value)) throw refused;
  writeListHead(length, value);
  for (let i = 0; i < length; i++) {
    const item = value[i];
    if (item === undefined && !(i in value)) throw refused;
    write(item, depth);
  }
}

function hasSymbols(value: object): boolean {
  return Object.getOwnPropertySymbols(value).length > 0;
}

/** Functions that write instances of classes, by prototype. */
const writers = new Map<unknown, (value: never, depth: number) => void>([
  [Uint8Array.prototype, writeBytes],
  ...arrayTags.map(([{ prototype }, tag]) => [prototype, (value: ArrayBufferView) => writeView(value, tag)] as const),
  [DataView.prototype, bare((value: DataView) => writeView(value, Tag.dataView))],
  [
    ArrayBuffer.prototype,
    bare((value: ArrayBuffer) => {
      writeHead(0xc0, Tag.buffer);
      writeBytes(new Uint8Array(value));
    }),
  ],
  [
    Date.prototype,
    bare((value: Date) => {
      writeHead(0xc0, Tag.date);
      writeNumber(value.getTime());
    }),
  ],
  [
    Map.prototype,
    bareCollection((value: ReadonlyMap<unknown, unknown>, depth) => {
      writeHead(0xc0, Tag.map);
      writeListHead(2 * value.size, isTelling ? [...value].flat(1) : value);
      const { size } = value;
      let written = 0;
      for (const [key, item] of value) {
        write(key, depth);
        write(item, depth);
        written++;
      }
      if (written !== size) throw refused;
    }),
  ],
  [
    Set.prototype,
    bareCollection((value: ReadonlySet<unknown>, depth) => {
      writeHead(0xc0, Tag.set);
      writeListHead(value.size, value);
      const { size } = value;
      let written = 0;
      for (const item of value) {
        write(item, depth);
        written++;
      }
      if (written !== size) throw refused;
    }),
  ],
]);

/** Refuses instances with additional properties, which would be lost. */
function bare<T extends object>(writer: (value: T, depth: number) => void): (value: T, depth: number) => void {
  return (value, depth) => {
    if (lostKeys(value).length > 0) throw refused;
    writer(value, depth);
  };
}

function bareCollection<T extends object>(
  writer: (value: T, depth: number) => void,
): (value: T, depth: number) => void {
  return (value, depth) => {
    if (extraKeys(value).length > 0) throw refused;
    writer(value, depth);
  };
}

function writeView(value: ArrayBufferView, tag: number): void {
  writeHead(0xc0, tag);
  writeBytes(new Uint8Array(value.buffer, value.byteOffset, value.byteLength));
}
