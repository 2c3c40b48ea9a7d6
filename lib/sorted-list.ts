/**
 * Items in the order of their keys. They lie in pages, so that a change moves the items of one page only.
 *
 * Invariant: no page is empty.
 */

/** A page with more items is halved. */
const pageMax = 256;

/** The first index below `length` that is not before what is sought, or else `length`. */
export function bisect(length: number, isBefore: (index: number) => boolean): number {
  let low = 0;
  for (let high = length; low < high;) {
    const middle = (low + high) >> 1;
    if (isBefore(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** How a list sorts its items. A key must never change. */
export interface Ordering<Item, Key> {
  keyOf(item: Item): Key;
  hasKey(item: Item, key: Key): boolean;
  /** True if the item's key comes later than this one. */
  isAfter(item: Item, key: Key): boolean;
}

/** A list with at most one item for each key. */
export class SortedList<Item extends object, Key> {
  readonly #pages: Item[][] = [];
  /** Where the last search has ended, and for which key that holds. So a step to a neighbour needs no search. */
  #page = 0;
  #place = -1;
  #sought: Key | undefined;

  constructor(private readonly ordering: Ordering<Item, Key>) {}

  get first(): Item | undefined {
    return this.#pages[0]?.[0];
  }

  get last(): Item | undefined {
    return this.#pages.at(-1)?.at(-1);
  }

  /** The item with this key, or else the one before. */
  floor(key: Key): Item | undefined {
    if (key !== this.#sought) this.#seek(key);
    return this.#place < 0 ? undefined : this.#pages[this.#page]?.[this.#place];
  }

  /** The item with this key. */
  get(key: Key): Item | undefined {
    const floor = this.floor(key);
    return floor && this.ordering.hasKey(floor, key) ? floor : undefined;
  }

  /** The first item with a later key. */
  after(key: Key): Item | undefined {
    this.floor(key);
    return this.#moveTo(this.#page, this.#place + 1) ?? this.#moveTo(this.#page + 1, 0);
  }

  /** The last item with an earlier key. */
  before(key: Key): Item | undefined {
    if (!this.get(key)) return this.floor(key);
    if (this.#place > 0) return this.#moveTo(this.#page, this.#place - 1);
    const earlier = this.#pages[this.#page - 1];
    return earlier && this.#moveTo(this.#page - 1, earlier.length - 1);
  }

  /** Its key must be new. */
  add(item: Item): void {
    this.floor(this.ordering.keyOf(item));
    this.#sought = undefined;
    const page = this.#pages[this.#page];
    if (!page) return void this.#pages.push([item]);
    page.splice(this.#place + 1, 0, item);
    if (page.length > pageMax) this.#pages.splice(this.#page, 1, page.slice(0, pageMax / 2), page.slice(pageMax / 2));
  }

  /** An item must have this key. */
  remove(key: Key): void {
    this.floor(key);
    const page = this.#pages[this.#page] as Item[];
    page.splice(this.#place, 1);
    this.#place -= 1;
    if (this.#place < 0) this.#sought = undefined;
    if (page.length === 0) this.#pages.splice(this.#page, 1);
  }

  #seek(key: Key): void {
    const { ordering } = this;
    const pages = this.#pages;
    this.#page = Math.max(0, bisect(pages.length, (at) => !ordering.isAfter(pages[at]?.[0] as Item, key)) - 1);
    const page = pages[this.#page] ?? [];
    this.#place = bisect(page.length, (at) => !ordering.isAfter(page[at] as Item, key)) - 1;
    this.#sought = key;
  }

  #moveTo(page: number, place: number): Item | undefined {
    const item = this.#pages[page]?.[place];
    if (!item) return undefined;
    this.#page = page;
    this.#place = place;
    this.#sought = this.ordering.keyOf(item);
    return item;
  }
}
