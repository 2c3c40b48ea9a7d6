/** One entry of a shared map. */
import type { Codec } from '../../groups/api/index.js';
import { place } from '../../../lib/heap.js';
import { freeze, type Packed, sizeOf, unpack } from '../../storage/codec/packed.js';

/** An entry in a message. */
export type EntryMessage = readonly [key: string, data: Packed, version: number, expiresAt: number];

/** The key under which an entry stores its index in the eviction heap. */
export const agePlace = Symbol('place by age');

/** When an entry that is written now ends; 0 for never. */
export function endOf(ttl: number, { time }: { readonly time: number }): number {
  return ttl === 0 ? 0 : time + ttl;
}

/** A key's value. */
export class StoredEntry {
  [place] = -1;
  [agePlace] = -1;
  #value: unknown;

  constructor(
    readonly key: string,
    public data: Packed,
    public version: number,
    /** 0 for never. */
    public expiresAt: number,
  ) {}

  get row(): EntryMessage {
    return [this.key, this.data, this.version, this.expiresAt];
  }

  get bytes(): number {
    return this.key.length + sizeOf(this.data);
  }

  overwrite(data: Packed, version: number, expiresAt: number): this {
    this.data = data;
    this.version = version;
    this.expiresAt = expiresAt;
    this.#value = undefined;
    return this;
  }

  /** The value. Readers share it if it can be frozen; otherwise each gets a copy. */
  read(codec: Codec): unknown {
    if (this.#value !== undefined) return this.#value;
    const value = unpack(codec, this.data);
    if (freeze(value)) this.#value = value;
    return value;
  }
}
