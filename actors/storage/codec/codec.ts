/** The codec of a group: the library's, or a user's whose results are checked. */
import { types } from 'node:util';
import { NotEncodable } from './errors.js';
import type { Codec } from './own-codec.js';
import { codecName, decodePart, encodeValue } from './values.js';
import type { RefCodec } from './wire-format.js';

/** Only a cache of {@link defaultCodec}, whose results have no state. */
const codecs = new WeakMap<RefCodec, Codec>();

/** The library's codec, for values that may contain refs of a host. */
export function defaultCodec(refs: RefCodec): Codec {
  const codec: Codec = codecs.get(refs) ?? {
    name: codecName,
    encode: (message) => encodeValue(message, refs),
    decode: (bytes) => decodePart(bytes, refs, 0, bytes.length),
  };
  codecs.set(refs, codec);
  return codec;
}

/** The codec of a group for which its user has given this one, or none. */
export function codecOf(given: Codec | undefined, refs: RefCodec): Codec {
  // a program without types may give null
  if (!given) return defaultCodec(refs);
  return {
    name: given.name,
    encode: (message) => asBytes(given, given.encode(message)),
    decode: (bytes) => given.decode(bytes),
  };
}

/** What a user's codec has returned. Anything but bytes would damage the memory that all groups share. */
function asBytes({ name }: Codec, result: unknown): Uint8Array {
  if (types.isUint8Array(result)) return result;
  if (Array.isArray(result) || types.isTypedArray(result) || result instanceof Uint8Array) {
    const items = Array.prototype.slice.call(result) as unknown[];
    const at = items.findIndex((item) => !isByte(item));
    if (at < 0) return Uint8Array.from(items as number[]);
    const why = `the codec '${name}' gave a list whose item ${at} is no byte: return a Uint8Array`;
    throw new NotEncodable('message', why);
  }
  const kind = Object.prototype.toString.call(result).slice('[object '.length, -1);
  const remedy = 'return a Uint8Array, such as Buffer.from(result)';
  throw new NotEncodable('message', `the codec '${name}' gave no bytes, but a value of type ${kind}: ${remedy}`);
}

/** A byte may have a sign, as in an `Int8Array`. */
function isByte(item: unknown): boolean {
  return typeof item === 'number' && Number.isInteger(item) && item >= -128 && item <= 255;
}
