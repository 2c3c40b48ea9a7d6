/** Keys, and the shards to which they belong. */
import { inspect } from 'node:util';
import { asContents } from '../../lib/contents.js';
import { InvalidOption } from '../groups/errors/errors.js';

const keyLengthMax = 4096;

/** Throws {@link InvalidOption} unless the value can be a key. */
export function checkedKey(key: string, what = 'key'): string {
  if (typeof key === 'string' && key.length <= keyLengthMax && key.isWellFormed()) return key;
  const shown = asContents(inspect(key, { depth: 0, maxStringLength: 40 }));
  const remedy = typeof key === 'number' || typeof key === 'bigint' ? '; write String(id)' : '';
  throw new InvalidOption(
    `a ${what} is a well-formed string of up to ${keyLengthMax} characters, not ${shown}${remedy}`,
  );
}

/**
 * The shard of a key: FNV-1a of its UTF-16 code units, mixed by MurmurHash3's finalizer. Keys are stored by this
 * function, so it must never change.
 */
export function shardOf(key: string, shards: number): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key.charCodeAt(i), 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return ((hash ^ (hash >>> 16)) >>> 0) % shards;
}
