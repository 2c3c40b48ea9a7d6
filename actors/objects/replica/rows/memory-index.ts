/**
 * An index in memory: a sorted list in pages, so that a change moves the marks of one page only.
 *
 * Invariant: no page is empty.
 */
import { assert, must } from '../../model/assert.js';
import type { Mark, TimeIndex } from './rows.js';

/** A page with more marks is halved. */
const pageMax = 256;

interface CountedMark extends Mark {
  count: number;
}

function isBefore(mark: Mark | undefined, at: number, name: string): boolean {
  return mark !== undefined && (mark.at < at || (mark.at === at && mark.name < name));
}

/** The number of marks in a page that come before this one. */
function placeIn(page: readonly Mark[], at: number, name: string): number {
  let low = 0;
  for (let high = page.length; low < high;) {
    const middle = (low + high) >> 1;
    if (isBefore(page[middle], at, name)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** One index. */
export class MemoryIndex implements TimeIndex {
  readonly #pages: CountedMark[][] = [];

  get firstAt(): number {
    return this.#pages[0]?.[0]?.at ?? Infinity;
  }

  add(at: number, name: string): void {
    const number = this.#pageFor(at, name);
    const page = this.#pages[number];
    if (!page) return void this.#pages.push([{ at, name, count: 1 }]);
    const place = placeIn(page, at, name);
    const mark = page[place];
    if (mark?.at === at && mark.name === name) mark.count += 1;
    else page.splice(place, 0, { at, name, count: 1 });
    if (page.length > pageMax) this.#pages.splice(number + 1, 0, page.splice(pageMax / 2));
  }

  remove(at: number, name: string): void {
    const number = this.#pageFor(at, name);
    const page = must(this.#pages[number], 'an index with a mark has a page');
    const place = placeIn(page, at, name);
    const mark = page[place];
    assert(mark?.at === at && mark.name === name, 'a row has its mark');
    mark.count -= 1;
    if (mark.count === 0) page.splice(place, 1);
    if (page.length === 0) this.#pages.splice(number, 1);
  }

  upTo(at: number, from: Mark = { at: -Infinity, name: '' }, most = Infinity): Mark[] {
    const found: Mark[] = [];
    for (let number = this.#pageFor(from.at, from.name); number < this.#pages.length; number++) {
      const page = this.#pages[number] as Mark[];
      for (let place = placeIn(page, from.at, from.name); place < page.length; place++) {
        const mark = page[place] as Mark;
        if (mark.at > at || found.length >= most) return found;
        found.push(mark);
      }
    }
    return found;
  }

  /** The first page that does not end before this mark, or else the last. */
  #pageFor(at: number, name: string): number {
    let low = 0;
    for (let high = this.#pages.length - 1; low < high;) {
      const middle = (low + high) >> 1;
      if (isBefore(this.#pages[middle]?.at(-1), at, name)) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
