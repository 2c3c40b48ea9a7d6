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

/** A list with at most one item for each key. */
export class SortedList<Item extends { readonly key: string }> {
  readonly #pages: Item[][] = [];
  /** Where the last search has ended, and for which key that holds. So a step to a neighbour needs no search. */
  #page = 0;
  #place = -1;
  #sought: string | undefined;

  get last(): Item | undefined {
    return this.#pages.at(-1)?.at(-1);
  }

  /** The item with this key, or else the one before. */
  floor(key: string): Item | undefined {
    if (key !== this.#sought) this.#seek(key);
    return this.#place < 0 ? undefined : this.#pages[this.#page]?.[this.#place];
  }

  after(key: string): Item | undefined {
    this.floor(key);
    return this.#moveTo(this.#page, this.#place + 1) ?? this.#moveTo(this.#page + 1, 0);
  }

  before(key: string): Item | undefined {
    const floor = this.floor(key);
    if (floor?.key !== key) return floor;
    if (this.#place > 0) return this.#moveTo(this.#page, this.#place - 1);
    const earlier = this.#pages[this.#page - 1];
    return earlier && this.#moveTo(this.#page - 1, earlier.length - 1);
  }

  /** Its key must be new. */
  add(item: Item): void {
    this.floor(item.key);
    this.#sought = undefined;
    const page = this.#pages[this.#page];
    if (!page) return void this.#pages.push([item]);
    page.splice(this.#place + 1, 0, item);
    if (page.length > pageMax) this.#pages.splice(this.#page, 1, page.slice(0, pageMax / 2), page.slice(pageMax / 2));
  }

  /** An item must have this key. */
  remove(key: string): void {
    this.floor(key);
    const page = this.#pages[this.#page] as Item[];
    page.splice(this.#place, 1);
    this.#place -= 1;
    if (this.#place < 0) this.#sought = undefined;
    if (page.length === 0) this.#pages.splice(this.#page, 1);
  }

  #seek(key: string): void {
    const pages = this.#pages;
    this.#page = Math.max(0, bisect(pages.length, (at) => ((pages[at] as Item[])[0] as Item).key <= key) - 1);
    const page = pages[this.#page] ?? [];
    this.#place = bisect(page.length, (at) => (page[at] as Item).key <= key) - 1;
    this.#sought = key;
  }

  #moveTo(page: number, place: number): Item | undefined {
    const item = this.#pages[page]?.[place];
    if (!item) return undefined;
    this.#page = page;
    this.#place = place;
    this.#sought = item.key;
    return item;
  }
}
