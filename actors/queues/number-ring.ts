/**
 * Items by number. Numbers count up, and items are removed roughly from the oldest on. So a queue with gaps holds them at a
 * fraction of the cost of a Map.
 */
import { Queue } from '../../lib/queue.js';

/** Items by number, such as the receipts of an outbox that are still in use. */
export class NumberRing<Item> {
  /** A place for each number from `#first` on. The first place is never a gap. */
  readonly #places = new Queue<Item | undefined>();
  #first = 0;

  get(number: number): Item | undefined {
    const at = number - this.#first;
    return at >= 0 && at < this.#places.length ? this.#places.at(at) : undefined;
  }

  /** Adds an item under a number that is free. The number may be below earlier ones, but that is slow. */
  add(number: number, item: Item): void {
    if (this.#places.length === 0) this.#first = number;
    for (; number < this.#first; this.#first--) this.#places.unshift(undefined);
    while (this.#first + this.#places.length <= number) this.#places.push(undefined);
    this.#places.set(number - this.#first, item);
  }

  delete(number: number): void {
    if (this.get(number) !== undefined) this.#places.set(number - this.#first, undefined);
    for (; this.#places.length > 0 && this.#places.first === undefined; this.#first++) this.#places.shift();
  }

  /** Visits the items with the numbers `from` to `to`, oldest first. The visitor may delete items. */
  forEach(from: number, to: number, visit: (item: Item) => void): void {
    const last = Math.min(to, this.#first + this.#places.length - 1);
    for (let number = Math.max(from, this.#first); number <= last; number++) {
      const item = this.get(number);
      if (item !== undefined) visit(item);
    }
  }
}
