/**
 * Items by number, such as the receipts of multicasts that are still in use. Numbers count up, and items are removed
 * roughly from the oldest on. So a ring buffer holds them at a fraction of the cost of a Map.
 */
export class NumberRing<Item> {
  #places: (Item | undefined)[] = [];
  /** All items have numbers from `#first` to `#last`. Unless the ring is empty, `#first` has one. */
  #first = 1;
  #last = 0;

  get(number: number): Item | undefined {
    return number < this.#first || number > this.#last ? undefined : this.#places[number & (this.#places.length - 1)];
  }

  /** Adds an item under a number that is free. The number may be below earlier ones. */
  add(number: number, item: Item): void {
    if (this.#first > this.#last) this.#first = this.#last = number;
    const first = Math.min(this.#first, number);
    const last = Math.max(this.#last, number);
    if (last - first >= this.#places.length) this.#grow(last - first);
    this.#places[number & (this.#places.length - 1)] = item;
    this.#first = first;
    this.#last = last;
  }

  delete(number: number): void {
    if (this.get(number) === undefined) return;
    this.#places[number & (this.#places.length - 1)] = undefined;
    while (this.#first <= this.#last && this.get(this.#first) === undefined) this.#first += 1;
  }

  /** Visits the items with the numbers `from` to `to`, oldest first. The visitor may delete items. */
  forEach(from: number, to: number, visit: (item: Item) => void): void {
    for (let number = Math.max(from, this.#first); number <= Math.min(to, this.#last); number++) {
      const item = this.get(number);
      if (item !== undefined) visit(item);
    }
  }

  #grow(span: number): void {
    let length = this.#places.length || 1;
    while (span >= length) length *= 2;
    const places = new Array<Item | undefined>(length).fill(undefined);
    for (let n = this.#first; n <= this.#last; n++) places[n & (length - 1)] = this.get(n);
    this.#places = places;
  }
}
