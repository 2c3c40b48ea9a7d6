/** The codec for groups whose users do not supply one. */
import type { Codec } from '../types/props.js';
import { codecName, decodeValue, encodeValue } from './values.js';
import type { RefCodec } from './wire-format.js';

const codecs = new WeakMap<RefCodec, Codec>();

/** The library's codec, for values that may contain refs of a host. */
export function defaultCodec(refs: RefCodec): Codec {
  const codec: Codec = codecs.get(refs) ?? {
    name: codecName,
    encode: (message) => encodeValue(message, refs),
    decode: (bytes) => decodeValue(bytes, refs),
  };
  codecs.set(refs, codec);
  return codec;
}
