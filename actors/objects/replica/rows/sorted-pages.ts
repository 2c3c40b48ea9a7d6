/**
 * An ordered table in memory: a sorted list in pages, so that a change moves the rows of one page only.
 *
 * The pages are a stored form, as plain data. So this is no `SortedList`, which hides its own.
 *
 * Invariants: no page is empty. The same writes lead to the same pages.
 */
import { bisect } from '../../../../lib/sorted-list.js';
import type { SortedPage } from '../records/shard.js';
import type { OrderedTable, Span } from './rows.js';

/** A page with more rows is halved. */
const pageMax = 512;

/** The number of keys that come before this one. */
function placeIn(keys: readonly string[], key: string): number {
  return bisect(keys.length, (at) => (keys[at] as string) < key);
}

/** A view of plain data. Its owner has the field `items` only while there are rows. */
export class SortedPages<Value> implements OrderedTable<Value> {
  /** Rises whenever rows move. */
  #moves = 0;

  constructor(private readonly owner: { items?: SortedPage<Value>[] } = {}) {}

  get(key: string): Value | undefined {
    const page = this.owner.items?.[this.#pageFor(key)];
    const place = page ? placeIn(page.keys, key) : 0;
    return page?.keys[place] === key ? page.values[place] : undefined;
  }

  put(key: string, value: Value): void {
    this.owner.items ??= [{ keys: [], values: [] }];
    const number = this.#pageFor(key);
    const { keys, values } = this.owner.items[number] as SortedPage<Value>;
    const place = placeIn(keys, key);
    if (keys[place] === key) {
      values[place] = value;
      return;
    }
    this.#moves += 1;
    keys.splice(place, 0, key);
    values.splice(place, 0, value);
    if (keys.length > pageMax)
      this.owner.items.splice(number + 1, 0, { keys: keys.splice(pageMax / 2), values: values.splice(pageMax / 2) });
  }

  delete(key: string): void {
    const { items = [] } = this.owner;
    const number = this.#pageFor(key);
    const page = items[number];
    const place = page ? placeIn(page.keys, key) : 0;
    if (page?.keys[place] !== key) return;
    this.#moves += 1;
    page.keys.splice(place, 1);
    page.values.splice(place, 1);
    if (page.keys.length === 0) items.splice(number, 1);
    if (items.length === 0) delete this.owner.items;
  }

  *range({ from, to, reverse }: Span): Generator<readonly [string, Value], void> {
    for (;;) {
      const moves = this.#moves;
      const bound = reverse ? to : from;
      const { items = [] } = this.owner;
      let number = this.#pageFor(bound);
      if (reverse && (items[number]?.keys[0] ?? '') >= bound) number -= 1;
      const page = items[number];
      if (!page) return;
      let place = placeIn(page.keys, bound) - (reverse ? 1 : 0);
      let key: string | undefined;
      do {
        key = page.keys[place];
        if (key === undefined || (reverse ? key < from : key >= to)) return;
        yield [key, page.values[place] as Value];
        place += reverse ? -1 : 1;
      } while (moves === this.#moves && place >= 0 && place < page.keys.length);
      if (reverse) to = key;
      else from = `${key}\0`;
    }
  }

  /** The first page that does not end before this key, or else the last. */
  #pageFor(key: string): number {
    const { items = [] } = this.owner;
    return bisect(items.length - 1, (at) => (items[at]?.keys.at(-1) as string) < key);
  }
}
