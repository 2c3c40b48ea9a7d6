/**
 * A fast path that decodes flat values in place: numbers, Latin-1 text, bytes and constants, alone, in a record, or in
 * lists and small objects.
 *
 * Most messages are short and flat. For them the copy and the scan that cbor-x needs cost more than the decoding.
 * Without this file a group carries a third fewer small objects (`npm run bench -- rates --values objects`).
 *
 * Invariant: a value from here equals that of decoder.ts. Whatever is not flat, and whatever is malformed, gives
 * {@link notFlat}, and decoder.ts decides.
 */
import { Buffer } from 'node:buffer';

/** The result for bytes that this file does not read. */
export const notFlat = Symbol('not flat');

/** Longer values are not tried. */
const flatBytesMax = 4096;
/** Nor are deeper ones. The batch of a tool has three levels. */
const flatDepthMax = 4;
/** Up to this length a text is made of its codes, which costs less than a native call. */
const shortText = 24;
/** Longer texts are checked faster by a native call. */
const textMax = 256;

const codesByLength = Array.from({ length: shortText + 1 }, (_, length) => Array.from({ length }, () => 0));
const latin = Buffer.alloc(textMax);
const double = new DataView(new ArrayBuffer(8));
const constants = [false, true, null, undefined];

let bytes: Uint8Array = new Uint8Array(0);
/** The buffer and offset of {@link bytes}. Their getters are slow, so they are read at most once for each frame. */
let memory: ArrayBufferLike | undefined;
let offset = 0;
let at = 0;
let end = 0;
let isFlat = true;

/** The value from `start` to `stop`, or {@link notFlat}. */
export function readFlat(source: Uint8Array, start: number, stop: number): unknown {
  if (!begin(source, start, stop)) return notFlat;
  return finish(item(0));
}

/** As {@link readFlat}, for the values of a record with these keys. */
export function readFlatRecord(source: Uint8Array, start: number, stop: number, keys: readonly string[]): unknown {
  if (!begin(source, start, stop)) return notFlat;
  // no structure has the key `__proto__`
  const record: Record<string, unknown> = {};
  for (let i = 0; i < keys.length && isFlat; i++) record[keys[i] as string] = item(1);
  return finish(record);
}

function begin(source: Uint8Array, start: number, stop: number): boolean {
  if (stop <= start || stop - start > flatBytesMax) return false;
  if (source !== bytes) {
    bytes = source;
    memory = undefined;
  }
  at = start;
  end = stop;
  return (isFlat = true);
}

function finish(value: unknown): unknown {
  return isFlat && at === end ? value : notFlat;
}

/** Ends the attempt. All further items are missing. */
function giveUp(): 0 {
  isFlat = false;
  at = end;
  return 0;
}

function item(depth: number): unknown {
  if (at >= end) return giveUp();
  const first = bytes[at++] as number;
  if (first < 0x20) return argumentOf(first);
  if (first < 0x40) return -1 - argumentOf(first);
  if (first < 0x60) return byteString(argumentOf(first), first === 0x5a);
  if (first < 0x80) return text(argumentOf(first));
  if (first <= 0x98) return list(argumentOf(first), depth + 1);
  if (first >= 0xa0 && first < 0xb8) return object(first - 0xa0, depth + 1);
  if (first >= 0xf4 && first <= 0xf7) return constants[first - 0xf4];
  if (first !== 0xfb || end - at < 8) return giveUp();
  for (let i = 0; i < 8; i++) double.setUint8(i, bytes[at++] as number);
  return double.getFloat64(0);
}

function list(length: number, depth: number): unknown {
  if (length > end - at || depth > flatDepthMax) return giveUp();
  const items = new Array<unknown>(length);
  for (let i = 0; i < length && isFlat; i++) items[i] = item(depth);
  return items;
}

function object(count: number, depth: number): unknown {
  if (depth > flatDepthMax) return giveUp();
  const fields: Record<string, unknown> = {};
  for (let i = 0; i < count && isFlat; i++) fields[key()] = item(depth);
  return fields;
}

/** Recent keys, by a hash of their bytes. V8 has to look a new string up before it can name a property. */
const recentKeys = Array.from({ length: 256 }, () => '');

/** A key of less than 24 characters. */
function key(): string {
  const length = at < end ? (bytes[at++] as number) - 0x60 : -1;
  if (length < 0 || length >= 24 || length > end - at) return String(giveUp());
  let slot = length;
  for (let i = 0; i < length; i++) slot = (slot * 31 + (bytes[at + i] as number)) & 0xff;
  const recent = recentKeys[slot] as string;
  let isSame = recent.length === length;
  for (let i = 0; i < length && isSame; i++) isSame = recent.charCodeAt(i) === bytes[at + i];
  if (isSame) {
    at += length;
    return recent;
  }
  const name = text(length);
  // only the characters of ASCII equal their bytes
  return typeof name !== 'string' || name.length < length || name === '__proto__'
    ? String(giveUp())
    : (recentKeys[slot] = name);
}

/** The number or length in a head of up to five bytes. */
function argumentOf(first: number): number {
  const info = first & 31;
  if (info < 24) return info;
  const width = 1 << (info - 24);
  if (info > 26 || width > end - at) return giveUp();
  let argument = 0;
  for (let i = 0; i < width; i++) argument = argument * 256 + (bytes[at++] as number);
  return argument;
}

function byteString(length: number, isBuffer: boolean): unknown {
  if (length > end - at) return giveUp();
  const copy = isBuffer ? Buffer.allocUnsafeSlow(length) : new Uint8Array(length);
  copy.set(new Uint8Array(memoryOfBytes(), offset + at, length));
  at += length;
  return copy;
}

/** The tools and objects keep encoded values as Latin-1 text. */
function text(length: number): unknown {
  if (length > textMax || length > end - at) return giveUp();
  const [source, stop] = [bytes, at + length];
  let count = 0;
  for (let i = at; i < stop; i++) {
    const first = source[i] as number;
    if (first < 0x80) latin[count++] = first;
    else if (first >> 1 !== 0xc2 >> 1 || ++i === stop || (source[i] as number) >> 6 !== 2) return giveUp();
    else latin[count++] = (first << 6) | ((source[i] as number) & 0x3f);
  }
  at = stop;
  const codes = count <= shortText ? codesByLength[count] : undefined;
  if (!codes) return latin.toString('latin1', 0, count);
  for (let i = 0; i < count; i++) codes[i] = latin[i] as number;
  return String.fromCharCode(...codes);
}

function memoryOfBytes(): ArrayBufferLike {
  if (memory) return memory;
  offset = bytes.byteOffset;
  return (memory = bytes.buffer);
}
