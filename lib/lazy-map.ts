/** A map for what is empty nearly always. An empty `Map` takes 184 bytes, and each of thousands of groups has many. */

const nothing: ReadonlyMap<never, never> = new Map<never, never>();

/** Works as a `Map`, but has one only while it has entries. A loop may delete entries, but must not add any. */
export class LazyMap<K, V> {
  #map: Map<K, V> | undefined;

  get size(): number {
    return this.#map?.size ?? 0;
  }

  has(key: K): boolean {
    return this.#map?.has(key) ?? false;
  }

  get(key: K): V | undefined {
    return this.#map?.get(key);
  }

  set(key: K, value: V): void {
    (this.#map ??= new Map()).set(key, value);
  }

  delete(key: K): boolean {
    if (!this.#map?.delete(key)) return false;
    if (this.#map.size === 0) this.#map = undefined;
    return true;
  }

  clear(): void {
    this.#map?.clear();
    this.#map = undefined;
  }

  keys(): IterableIterator<K> {
    return (this.#map ?? nothing).keys();
  }

  values(): IterableIterator<V> {
    return (this.#map ?? nothing).values();
  }

  [Symbol.iterator](): IterableIterator<[K, V]> {
    return (this.#map ?? nothing).entries();
  }
}

/** A map that is {@link noEntries} until its first entry. Only {@link withEntry} adds to it. */
export type SparseMap<K, V> = Omit<LazyMap<K, V>, 'set'>;

/** The empty map that all may share. */
export const noEntries: SparseMap<never, never> = new LazyMap<never, never>();

/** The map with one more entry, to be stored in its place. An empty map is replaced, and any other grows in place. */
export function withEntry<K, V>(map: SparseMap<K, V>, key: K, value: V): SparseMap<K, V> {
  const own = map.size === 0 ? new LazyMap<K, V>() : (map as LazyMap<K, V>);
  own.set(key, value);
  return own;
}
