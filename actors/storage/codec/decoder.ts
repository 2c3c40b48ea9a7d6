/**
 * Decodes untrusted CBOR with cbor-x.
 *
 * A scan validates the bytes before cbor-x sees them: a single item within the limits for depth and number of items, no
 * length beyond the end, text in UTF-8, and only the tags and forms of {@link Tag}. So a decoder allocates at most a
 * small multiple of the bytes. No decoded value shares memory with the bytes.
 *
 * cbor-x keeps its extensions and limits for the whole module, not for each decoder. If a program registers extensions
 * of its own, for dates or for one of our tags, messages would change their meaning at this node only. So this file
 * loads its own instance of the module, and registers our tags only there.
 */
import { isUtf8 } from 'node:buffer';
import { createRequire } from 'node:module';
import type * as Cbor from 'cbor-x';
import { depthMax, itemsMax } from '../../../lib/limits.js';
import { messageOfThrown } from './thrown.js';
import { NotDecodable } from './errors.js';
import { Tag, arrayTagsKnown, longBytes, recordTag, type RefCodec } from './wire-format.js';

const cbor = ownInstance();

/** Reads values that may contain records. */
export interface ValueReader {
  /** The keys of the records, by number. The caller may add more. */
  readonly structures: string[][];
  readonly decoder: Cbor.Decoder;
}

/** A reader for records with these keys. After some records of a kind cbor-x compiles code for it. */
export function createReader(structures: string[][]): ValueReader {
  // only items that were written as records become records
  const options = { structures, useRecords: false, mapsAsObjects: true, copyBuffers: true };
  return { structures, decoder: new cbor.Decoder(options) };
}

const inline = createReader([]);

/** Loads a second instance of cbor-x, apart from the one that the rest of the process may use. */
function ownInstance(): typeof Cbor {
  const require = createRequire(import.meta.url);
  const path = require.resolve('cbor-x');
  const others = require.cache[path];
  delete require.cache[path];
  try {
    return require('cbor-x') as typeof Cbor;
  } finally {
    if (others) require.cache[path] = others;
    else delete require.cache[path];
  }
}

let refs: RefCodec;

/** Short values are read from here: cbor-x makes a view of its input, and caches the view for the next call. */
const scratch = new Uint8Array(4096);

/** Decodes the value from `start` to `end`. Copies everything that it keeps. Throws {@link NotDecodable}. */
export function decode(
  bytes: Uint8Array,
  refCodec: RefCodec,
  reader: ValueReader = inline,
  start = 0,
  end = bytes.length,
): unknown {
  const length = end - start;
  if (length <= scratch.length) {
    scratch.set(bytes.subarray(start, end));
    return read(scratch, length, refCodec, reader);
  }
  // a plain Uint8Array: cbor-x would return parts of a Buffer as Buffers
  return read(new Uint8Array(bytes.buffer, bytes.byteOffset + start, length), length, refCodec, reader);
}

/** Decodes an object of structure `id` whose values lie from `start` to `end`. Throws {@link NotDecodable}. */
export function decodeRecord(
  bytes: Uint8Array,
  refCodec: RefCodec,
  reader: ValueReader,
  start: number,
  end: number,
  id: number,
): unknown {
  const count = reader.structures[id]?.length;
  if (count === undefined) throw new NotDecodable(`unknown structure ${id}`);
  const headBytes = count < 24 ? 4 : 5;
  const length = headBytes + end - start;
  const whole = length <= scratch.length ? scratch : new Uint8Array(length);
  whole[0] = 0xd9;
  whole[1] = (recordTag + id) >> 8;
  whole[2] = (recordTag + id) & 0xff;
  whole[3] = count < 24 ? 0x80 | count : 0x98;
  if (count >= 24) whole[4] = count;
  whole.set(bytes.subarray(start, end), headBytes);
  return read(whole, length, refCodec, reader);
}

function read(bytes: Uint8Array, length: number, refCodec: RefCodec, reader: ValueReader): unknown {
  const buffers = scan(bytes, length, reader.structures);
  const refsBefore = refs;
  refs = refCodec;
  try {
    // the type declarations lack the parameter `end`
    const { decoder } = reader as { decoder: { decode(bytes: Uint8Array, end: number): unknown } };
    if (buffers.length === 0) return decoder.decode(bytes, length);
    return decoder.decode(withTags(bytes, length, buffers), length + tagBytes * buffers.length);
  } catch (error) {
    throw error instanceof NotDecodable ? error : new NotDecodable(messageOfThrown(error));
  } finally {
    refs = refsBefore;
  }
}

/** Lets cbor-x call `make(content)` for items with this tag. */
function revive<T>(tag: number, fits: (content: unknown) => content is T, make: (content: T) => unknown): void {
  const decode = (content: unknown): unknown => {
    if (!fits(content)) throw new NotDecodable(`malformed tag ${tag}`);
    return make(content);
  };
  cbor.addExtension({ tag, decode } as unknown as Cbor.Extension<unknown, unknown>);
}

const isNumber = (content: unknown) => typeof content === 'number';
const isBytes = (content: unknown) => content instanceof Uint8Array;
const isAnything = (_content: unknown): _content is unknown => true;
const isList = (content: unknown): content is unknown[] => Array.isArray(content);
const isPairs = (content: unknown): content is unknown[] => isList(content) && content.length % 2 === 0;

revive(Tag.date, isNumber, (millis) => new Date(millis));
revive(Tag.set, isList, (list) => new Set(list));
revive(Tag.map, isPairs, (flat) => {
  const map = new Map<unknown, unknown>();
  for (let i = 0; i < flat.length; i += 2) map.set(flat[i], flat[i + 1]);
  return map;
});
revive(Tag.ref, isAnything, (packed) => refs.unpack(packed));
revive(Tag.buffer, isBytes, bufferOf);
revive(Tag.dataView, isBytes, (bytes) => new DataView(bufferOf(bytes)));
// the conversion of cbor-x takes time that grows with the square of the length
revive(Tag.positiveBigInt, isBytes, magnitude);
revive(Tag.negativeBigInt, isBytes, (bytes) => -1n - magnitude(bytes));

/** Marks a Buffer for cbor-x. It never comes from outside: {@link scan} refuses this tag. */
const bufferTag = 40_107;
revive(bufferTag, isBytes, ({ buffer, byteOffset, length }) => Buffer.from(buffer, byteOffset, length));

const tagBytes = 3;

/** The bytes with a tag before each item that begins at one of these places. Short values stay in the scratch array. */
function withTags(bytes: Uint8Array, length: number, places: readonly number[]): Uint8Array {
  const needed = length + tagBytes * places.length;
  const tagged = bytes === scratch && needed <= scratch.length ? scratch : new Uint8Array(needed);
  if (tagged !== bytes) tagged.set(bytes.subarray(0, length));
  for (let i = places.length - 1, end = length; i >= 0; i--) {
    const place = places[i] as number;
    const at = place + tagBytes * i;
    tagged.copyWithin(at + tagBytes, place, end);
    tagged[at] = 0xd9;
    tagged[at + 1] = bufferTag >> 8;
    tagged[at + 2] = bufferTag & 0xff;
    end = place;
  }
  return tagged;
}

/** The ArrayBuffer of bytes that were copied for this purpose. */
function bufferOf(bytes: Uint8Array): ArrayBuffer {
  return bytes.slice().buffer;
}

function magnitude(bytes: Uint8Array): bigint {
  return BigInt(`0x0${Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('hex')}`);
}

/** For each open container: the number of items that remain, and its kind. In maps keys and values alternate. */
const pending = new Float64Array(2 * depthMax + 2);
const kinds = new Uint8Array(pending.length);
const Kind = {
  list: 0,
  map: 1,
  tag: 2,
  /** A list with a four-byte length, whose long byte strings are Buffers. */
  wideList: 3,
} as const;
const ownTags: ReadonlySet<number> = new Set(Object.values(Tag));

/**
 * Checks `length` bytes without building anything. Throws unless they are a single value within the limits. Returns the
 * places of its Buffers.
 */
function scan(bytes: Uint8Array, length: number, structures: readonly (readonly string[])[]): readonly number[] {
  let isKeyWide = false;
  let at = 0;
  let depth = 0;
  let items = 0;
  const buffers: number[] = [];
  pending[0] = 1;
  kinds[0] = Kind.wideList;
  for (;;) {
    while (pending[depth] === 0) {
      if (depth-- > 0) continue;
      if (at !== length) throw new NotDecodable('bytes after the value');
      return buffers;
    }
    const left = pending[depth] as number;
    pending[depth] = left - 1;
    if (at >= length) throw new NotDecodable('truncated');
    if (kinds[depth] === Kind.map && (left & 1) === 0) {
      checkKey(bytes, at);
      // the key has its length in four bytes although two are enough
      isKeyWide = bytes[at] === 0x7a && bytes[at + 1] === 0 && bytes[at + 2] === 0;
    }
    if (++items > itemsMax) throw new NotDecodable('too many items');
    const first = bytes[at++] as number;
    const info = first & 31;
    const major = first >> 5;
    if (info === 27 && (major === 7 || major <= 1)) {
      at += 8;
    } else if (major === 7) {
      if (info < 20 || info > 23) throw new NotDecodable('unknown simple value');
    } else {
      let argument = info;
      if (info >= 24) {
        if (info > 26) throw new NotDecodable('64-bit or indefinite length');
        argument = 0;
        for (let width = 1 << (info - 24); width > 0; width--) argument = argument * 256 + (bytes[at++] ?? NaN);
      }
      if (major === 2) {
        if (info === 26 && isBuffer(argument, kinds[depth] as number, isKeyWide)) buffers.push(at - 5);
        at += argument;
      } else if (major === 3) {
        if (!(argument <= length - at)) throw new NotDecodable('truncated');
        if (!isText(bytes, at, at + argument)) throw new NotDecodable('a text that is not UTF-8');
        at += argument;
      } else if (major >= 4) {
        if (major === 6) {
          checkTag(argument, bytes, at, structures);
          argument = 1;
        } else if (major === 5) argument *= 2;
        if (argument > length - at) throw new NotDecodable('truncated');
        if (++depth >= pending.length) throw new NotDecodable('nested too deeply');
        pending[depth] = argument;
        if (major === 4) kinds[depth] = info === 26 && argument < longBytes ? Kind.wideList : Kind.list;
        else kinds[depth] = major === 5 ? Kind.map : Kind.tag;
      }
    }
    // the form of this condition also catches NaN, which a truncated header gives
    if (!(at <= length)) throw new NotDecodable('truncated');
  }
}

/** True if bytes with a four-byte length are a Buffer: see wire-format.ts. */
function isBuffer(length: number, kind: number, isKeyWide: boolean): boolean {
  if (length < longBytes) return kind !== Kind.tag;
  return kind === Kind.wideList || (kind === Kind.map && isKeyWide);
}

/** Up to this length checking each byte costs less than a native call. */
const shortText = 64;

/** Checks for UTF-8. cbor-x decodes other bytes in different ways, which may differ between nodes. */
function isText(bytes: Uint8Array, from: number, to: number): boolean {
  if (to - from > shortText) return isUtf8(bytes.subarray(from, to));
  for (let i = from; i < to; i++) if ((bytes[i] as number) >= 0x80) return isUtf8(bytes.subarray(from, to));
  return true;
}

const proto = Buffer.from('__proto__', 'latin1');

/** Keys must be text. The key `__proto__` is refused, because cbor-x would silently rename it. */
function checkKey(bytes: Uint8Array, at: number): void {
  const first = bytes[at] as number;
  if (first >> 5 !== 3) throw new NotDecodable('a key that is not text');
  const head = first < 0x78 ? 1 : first === 0x78 ? 2 : first === 0x79 ? 3 : 5;
  if (bytes[at + head] !== 0x5f || bytes[at + head + 8] !== 0x5f) return;
  const isShort = head === 1 ? first === 0x60 + proto.length : bytes[at + head - 1] === proto.length;
  if (isShort && proto.compare(bytes, at + head, at + head + proto.length) === 0) {
    throw new NotDecodable('a key __proto__');
  }
}

/** Checks that the tag is one of ours and that its content, at `bytes[at]`, fits. */
function checkTag(tag: number, bytes: Uint8Array, at: number, structures: readonly (readonly string[])[]): void {
  const first = bytes[at] ?? 0;
  if (tag >= recordTag) {
    const keys = structures[tag - recordTag];
    if (!keys) throw new NotDecodable(`unknown structure ${tag - recordTag}`);
    const count = first === 0x98 ? bytes[at + 1] : first >> 5 === 4 ? first & 31 : -1;
    if (count !== keys.length) throw new NotDecodable('a record without its values');
  } else if (arrayTagsKnown.has(tag)) {
    if (first >> 5 !== 2) throw new NotDecodable('a typed array without bytes');
  } else if (!ownTags.has(tag)) throw new NotDecodable(`unknown tag ${tag}`);
}
