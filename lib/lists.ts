/** Helpers for arrays. */

/** The items by their keys, in the order in which they come. */
export function listsBy<T, K>(items: readonly T[], keyOf: (item: T) => K): Map<K, T[]> {
  const lists = new Map<K, T[]>();
  for (const item of items) entryOf(lists, keyOf(item), () => []).push(item);
  return lists;
}

/** The entry of a map for a key. If there is none yet, `make` makes it. */
export function entryOf<K, V>(
  map: { get(key: K): V | undefined; set(key: K, value: V): unknown },
  key: K,
  make: () => NoInfer<V>,
): V {
  let value = map.get(key);
  if (value === undefined) map.set(key, (value = make()));
  return value;
}

/** Up to this length, a search costs less than an index. */
const searchedLengthMax = 16;

/** Makes a function that finds items by id, for a caller that looks for about all of them. */
export function finderOf<T extends { readonly id: string }>(items: readonly T[]): (id: string) => T | undefined {
  if (items.length <= searchedLengthMax) return (id) => items.find((item) => item.id === id);
  const index = new Map(items.map((item) => [item.id, item]));
  return (id) => index.get(id);
}

/** So many zeros. A short array takes a third of the memory of a typed one, and is made ten times as fast. */
export function zeros(length: number): number[] {
  return new Array<number>(length).fill(0);
}

/** The empty list that all may share. */
export const none: readonly never[] = Object.freeze([]);

/** A list to keep for long. An array that has grown has room for sixteen more items, which this one lacks. */
export function trimmed<T>(items: readonly T[]): readonly T[] {
  return items.length === 0 ? none : items.slice();
}

/** The list with one more item, for a list that is {@link none} nearly always. Any other list grows in place. */
export function grown<T>(items: readonly T[], item: T): readonly T[] {
  if (items.length === 0) return [item];
  (items as T[]).push(item);
  return items;
}

/** Makes an entry the newest of a map, and drops the oldest if the map then has more than `sizeMax`. */
export function setRecent<K, V>(map: Map<K, V>, key: K, value: V, sizeMax: number): void {
  map.delete(key);
  map.set(key, value);
  for (const oldest of map.keys()) {
    if (map.size <= sizeMax) return;
    map.delete(oldest);
  }
}
