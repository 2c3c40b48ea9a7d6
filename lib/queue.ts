/** A first-in first-out queue on an array: constant time at both ends, without a node per item. */

/** The array of all queues that are empty. Nothing is ever put into it. */
const unused: never[] = [];

/** A queue, empty at first. */
export class Queue<T> {
  #items: T[] = unused;
  #head = 0;

  get length(): number {
    return this.#items.length - this.#head;
  }

  /** The oldest item, or undefined. */
  get first(): T | undefined {
    return this.#items[this.#head];
  }

  /** The newest item, or undefined. */
  get last(): T | undefined {
    return this.length > 0 ? this.#items[this.#items.length - 1] : undefined;
  }

  /** The item at an index, 0 being the oldest. */
  at(index: number): T | undefined {
    return this.#items[this.#head + index];
  }

  /** Replaces the item at an index. */
  set(index: number, item: T): void {
    this.#items[this.#head + index] = item;
  }

  push(item: T): void {
    if (this.#items === unused) this.#items = [item];
    else this.#items.push(item);
  }

  /** Puts an item before all others. */
  unshift(item: T): void {
    if (this.#head > 0) this.#items[--this.#head] = item;
    else this.#items = [item, ...this.#items];
  }

  /** Takes the oldest item out. */
  shift(): T | undefined {
    if (this.#head === this.#items.length) return undefined;
    const item = this.#items[this.#head] as T;
    this.#items[this.#head] = undefined as T;
    this.#head++;
    if (this.#head > 1024 && this.#head * 2 > this.#items.length) {
      this.#items = this.#items.slice(this.#head);
      this.#head = 0;
    } else if (this.#head === this.#items.length) this.clear();
    return item;
  }

  clear(): void {
    this.#items = unused;
    this.#head = 0;
  }

  /** Oldest first. */
  *[Symbol.iterator](): IterableIterator<T> {
    for (let i = this.#head; i < this.#items.length; i++) yield this.#items[i] as T;
  }
}
