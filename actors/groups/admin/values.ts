/** Encodes and decodes users' values at an operator. It has no actors, so a ref stays in its packed form. */
import { decodeValue, encodeValue } from '../../storage/codec/values.js';
import type { RefCodec } from '../../storage/codec/wire-format.js';

/** A ref in a value, as a message or a log has it. */
export class ShownRef {
  constructor(readonly packed: unknown) {}
}

const refs: RefCodec = {
  isRef: (value) => value instanceof ShownRef,
  pack: (ref) => (ref as ShownRef).packed,
  unpack: (packed) => new ShownRef(packed),
};

/** Encodes a value. Throws `NotEncodable`. */
export function encodeShown(value: unknown): Uint8Array {
  return encodeValue(value, refs);
}

/** Decodes a value. Throws `NotDecodable`. */
export function decodeShown(bytes: Uint8Array): unknown {
  return decodeValue(bytes, refs);
}
