/** A priority queue from which any item can be removed quickly. */

/** The key under which an item stores its index in a heap. Digests skip symbols, so replicas may differ in it. */
export const place = Symbol('place');

/**
 * A binary heap. `isBefore` must be a total order, so that replicas take them in the same order however they built
 * their heaps. An item that is in no heap has the place -1.
 */
export class Heap<Item extends Record<Key, number>, Key extends symbol = typeof place> {
  readonly #items: Item[] = [];

  constructor(
    private readonly key: Key,
    private readonly isBefore: (one: Item, other: Item) => boolean,
  ) {}

  get first(): Item | undefined {
    return this.#items[0];
  }

  get size(): number {
    return this.#items.length;
  }

  /** All items, in an order in which they are quickly added again. */
  get items(): readonly Item[] {
    return this.#items;
  }

  add(item: Item): void {
    this.#rise(item, this.#items.length);
  }

  /** Does nothing if the item is in no heap. */
  remove(item: Item): void {
    const at = item[this.key];
    if (at < 0) return;
    (item as Record<Key, number>)[this.key] = -1;
    const last = this.#items.pop() as Item;
    if (last !== item) this.#rise(last, this.#sinkHole(at));
  }

  /** The first `count` items, in order. */
  firsts(count: number): Item[] {
    type HeapItem = { readonly item: Item; [place]: number };
    const next = new Heap<HeapItem>(place, (one, other) => this.isBefore(one.item, other.item));
    const found: Item[] = [];
    if (this.first) next.add({ item: this.first, [place]: -1 });
    for (let best = next.first; best && found.length < count; best = next.first) {
      next.remove(best);
      found.push(best.item);
      const left = 2 * best.item[this.key] + 1;
      for (const item of this.#items.slice(left, left + 2)) next.add({ item, [place]: -1 });
    }
    return found;
  }

  /** Counts the first items, up to `most`, as long as they are early. An item before an early one must be early too. */
  countWhile(isEarly: (item: Item) => boolean, most: number): number {
    let count = 0;
    const places = [0];
    for (let at = places.pop(); at !== undefined && count < most; at = places.pop()) {
      if (at >= this.#items.length || !isEarly(this.#items[at] as Item)) continue;
      count += 1;
      places.push(2 * at + 1, 2 * at + 2);
    }
    return count;
  }

  /** Sifts a hole down to a leaf, and returns that leaf. */
  #sinkHole(at: number): number {
    const items = this.#items;
    for (let child = 2 * at + 1; child < items.length; child = 2 * at + 1) {
      if (child + 1 < items.length && this.isBefore(items[child + 1] as Item, items[child] as Item)) child += 1;
      this.#put(items[child] as Item, at);
      at = child;
    }
    return at;
  }

  #rise(item: Item, at: number): void {
    for (; at > 0; at = (at - 1) >> 1) {
      const parent = this.#items[(at - 1) >> 1] as Item;
      if (!this.isBefore(item, parent)) break;
      this.#put(parent, at);
    }
    this.#put(item, at);
  }

  #put(item: Item, at: number): void {
    this.#items[at] = item;
    (item as Record<Key, number>)[this.key] = at;
  }
}

/** Something that is due at a time. */
export interface Timed {
  readonly at: number;
  /** Counts the items in the order of their creation. */
  readonly number: number;
  [place]: number;
}

/** A heap by time and then by creation, so that ties are deterministic. */
export function heapByTime<Item extends Timed>(): Heap<Item> {
  return new Heap<Item>(place, isEarlier);
}

function isEarlier(one: Timed, other: Timed): boolean {
  return one.at < other.at || (one.at === other.at && one.number < other.number);
}
