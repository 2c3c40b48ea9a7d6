/**
 * Fixed binary forms for control messages, put together from small codecs. One value describes how a message is
 * written, read and bounded. Data frames must be fast, so `group/transmit.ts` writes them by hand.
 *
 * Whatever a codec reads is within its stated bounds. Anything else is {@link Malformed}.
 */
import { itemAt, type Reader, Malformed, Writer } from './bytes.js';
import { decodeUtf8, encodeUtf8, isAscii } from './utf8.js';

/** Writes and reads one kind of value. */
export interface WireCodec<T> {
  write(w: Writer, value: T): void;
  read(r: Reader): T;
}

/** The value that a codec is for. */
export type Of<C> = C extends WireCodec<infer T> ? T : never;

/** The bytes of a value. */
export function encode<T>(form: WireCodec<T>, value: NoInfer<T>): Uint8Array {
  const w = new Writer();
  form.write(w, value);
  return w.take();
}

/** An unsigned integer from `min` to `max`. */
export function uint<T extends number = number>(max = Number.MAX_SAFE_INTEGER, min = 0): WireCodec<T> {
  return {
    write: (w, value) => w.varint(value),
    read: (r) => {
      const value = r.varint();
      if (value > max) throw new Malformed(`integer ${value} above ${max}`);
      if (value < min) throw new Malformed(`integer ${value} below ${min}`);
      return value as T;
    },
  };
}

/** True or false, one byte. */
export const bool: WireCodec<boolean> = {
  write: (w, value) => w.u8(value ? 1 : 0),
  read: (r) => itemAt([false, true], r.u8(), 'not a boolean'),
};

/** Bytes, at most `max`, copied when read. */
export function blob(max: number): WireCodec<Uint8Array> {
  return {
    write: (w, value) => {
      w.varint(value.length);
      w.raw(value);
    },
    read: (r) => r.bytes.slice(passOverBytes(r, max), r.at),
  };
}

/** Text of at most `max` bytes in UTF-8. */
export function text<T extends string = string>(max: number): WireCodec<T> {
  const bytes = blob(max);
  return {
    write: (w, value) => {
      if (!isAscii(value)) return bytes.write(w, encodeUtf8(value));
      w.varint(value.length);
      w.reserve(value.length);
      for (let i = 0; i < value.length; i++) w.bytes[w.length++] = value.charCodeAt(i);
    },
    read: (r) => decodeUtf8(r.bytes.subarray(passOverBytes(r, max), r.at)) as T,
  };
}

/** Skips bytes with their length. Returns where the bytes begin. */
function passOverBytes(r: Reader, max: number): number {
  const length = r.varint();
  if (length > max) throw new Malformed(`${length} bytes, above ${max}`);
  r.skip(length);
  return r.at - length;
}

/**
 * The same form, for immutable values that come again and again. The codec remembers the bytes of the last `most`
 * values. So it neither parses nor encodes them again, and all who keep such a value share one. Without it,
 * 4,000 groups take a quarter longer to form (`npm run bench -- scale --groups 4000`).
 */
export function recurring<T>(item: WireCodec<T>, most: number): WireCodec<T> {
  // the latest first; apart, since a value that was written need not be one that a reader accepts
  const read: Spelled<T>[] = [];
  const written: Spelled<T>[] = [];
  const remember = (among: Spelled<T>[], value: T, bytes: Uint8Array): void => {
    if (among.unshift({ value, bytes: new Uint8Array(bytes) }) > most) among.pop();
  };
  return {
    write: (w, value) => {
      for (const known of written) if (known.value === value) return w.raw(known.bytes);
      const from = w.length;
      item.write(w, value);
      remember(written, value, w.bytes.subarray(from, w.length));
    },
    read: (r) => {
      for (const known of read) if (passOver(r, known.bytes)) return known.value;
      const from = r.at;
      const value = item.read(r);
      remember(read, value, r.bytes.subarray(from, r.at));
      return value;
    },
  };
}

interface Spelled<T> {
  readonly value: T;
  readonly bytes: Uint8Array;
}

/** Skips these bytes if they come next. False if others come. */
function passOver(r: Reader, bytes: Uint8Array): boolean {
  const { bytes: all, at, end } = r;
  const { length } = bytes;
  if (length > end - at) return false;
  for (let i = length - 1; i >= 0; i--) if (all[at + i] !== bytes[i]) return false;
  r.at += length;
  return true;
}

/** One of a fixed list of words, one byte. */
export function oneOf<const T extends readonly string[]>(...words: T): WireCodec<T[number]> {
  return {
    write: (w, value) => w.u8(words.indexOf(value)),
    read: (r) => itemAt(words, r.u8(), 'unknown word'),
  };
}

/** At most `max` values. */
export function list<T>(item: WireCodec<T>, max: number): WireCodec<readonly T[]> {
  return {
    write: (w, values) => {
      w.varint(values.length);
      for (const value of values) item.write(w, value);
    },
    read: (r) => {
      const count = r.varint();
      if (count > max || count > r.left) throw new Malformed(`list of ${count}`);
      const values = new Array<T>(count);
      for (let i = 0; i < count; i++) values[i] = item.read(r);
      return values;
    },
  };
}

/** A value or null. */
export function nullable<T>(item: WireCodec<T>): WireCodec<T | null> {
  return {
    write: (w, value) => {
      w.u8(value === null ? 0 : 1);
      if (value !== null) item.write(w, value);
    },
    read: (r) => (bool.read(r) ? item.read(r) : null),
  };
}

/** Codecs by name. Any codec fits, since each is only ever used with its own value. */
type CodecTable = Readonly<Record<string, WireCodec<unknown>>>;
/** The object that a table of codecs describes. */
export type Struct<F> = { readonly [K in keyof F]: Of<F[K]> };

/** An object with just these fields, in this order. */
export function struct<const F extends CodecTable>(fields: F): WireCodec<Struct<F>> {
  const names = Object.keys(fields);
  const codecs = Object.values<WireCodec<unknown>>(fields);
  return {
    write: (w, value) => {
      for (let i = 0; i < names.length; i++)
        (codecs[i] as WireCodec<unknown>).write(w, (value as Record<string, unknown>)[names[i] as string]);
    },
    read: (r) => {
      const value: Record<string, unknown> = {};
      for (let i = 0; i < names.length; i++) value[names[i] as string] = (codecs[i] as WireCodec<unknown>).read(r);
      return value as Struct<F>;
    },
  };
}

/** The variants that a table of codecs describes, each with its `kind`. */
export type Tagged<V> = { [K in keyof V]: { readonly kind: K } & Of<V[K]> }[keyof V];

/** A union discriminated by `kind`; a variant's place in the table is its tag on the wire. */
export function union<const V extends CodecTable>(variants: V): WireCodec<Tagged<V>> {
  const kinds = Object.keys(variants);
  return {
    write: (w, value) => {
      const tag = kinds.indexOf(value.kind as string);
      w.u8(tag);
      (variants[value.kind] as WireCodec<unknown>).write(w, value);
    },
    read: (r) => {
      const kind = itemAt(kinds, r.u8(), 'unknown kind');
      const body = (variants[kind] as WireCodec<object>).read(r);
      return { kind, ...body } as unknown as Tagged<V>;
    },
  };
}
