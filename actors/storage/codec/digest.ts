/**
 * A digest of a value that does not depend on its representation in memory: replicas with equal states have equal
 * digests.
 *
 * The keys of plain objects are sorted. The entries of a Map or Set keep their order, which is part of the value. A ref
 * counts as its form in messages, so an actor's own ref equals the refs to it at other nodes.
 */
import { createHash, type Hash } from 'node:crypto';
import { isPlain, type RefCodec } from './wire-format.js';

/** SHA-256 of a value's canonical form, in hex. Values that cannot be sent in a message count as `undefined`. */
export function digestWith(refs: RefCodec, value: unknown): string {
  const hash = createHash('sha256');
  feed(hash, value, refs);
  return hash.digest('hex');
}

function feed(hash: Hash, value: unknown, refs: RefCodec): void {
  if (typeof value === 'object' && value !== null) feedObject(hash, value, refs);
  else hash.update(textOf(value));
}

function textOf(value: unknown): string {
  if (typeof value === 'string') return `s${value.length}:${value}`;
  if (typeof value === 'number') return Object.is(value, -0) ? 'n-0;' : `n${value};`;
  if (typeof value === 'bigint') return `i${value};`;
  if (typeof value === 'boolean') return value ? 't' : 'f';
  return value === null ? '0' : 'u';
}

function feedObject(hash: Hash, value: object, refs: RefCodec): void {
  if (Array.isArray(value)) {
    hash.update(`a${value.length}:`);
    for (const item of value) feed(hash, item, refs);
  } else if (value instanceof Uint8Array) {
    hash.update(`b${value.length}:`);
    hash.update(value);
  } else if (ArrayBuffer.isView(value)) {
    hash.update(`${Object.prototype.toString.call(value)}${value.byteLength}:`);
    hash.update(new Uint8Array(value.buffer, value.byteOffset, value.byteLength));
  } else if (value instanceof ArrayBuffer) {
    hash.update(`r${value.byteLength}:`);
    hash.update(new Uint8Array(value));
  } else if (value instanceof Date) {
    hash.update(`d${value.getTime()};`);
  } else if (value instanceof Map) {
    hash.update(`m${value.size}:`);
    for (const [key, item] of value) {
      feed(hash, key, refs);
      feed(hash, item, refs);
    }
  } else if (value instanceof Set) {
    hash.update(`e${value.size}:`);
    for (const item of value) feed(hash, item, refs);
  } else if (!isPlain(value) && refs.isRef(value)) {
    if (refs.refusal?.(value) === undefined) feed(hash.update('r'), refs.pack(value), refs);
    else hash.update('u');
  } else {
    const keys = Object.keys(value).sort();
    hash.update(`o${keys.length}:`);
    for (const key of keys) {
      feed(hash, key, refs);
      feed(hash, (value as Record<string, unknown>)[key], refs);
    }
  }
}
