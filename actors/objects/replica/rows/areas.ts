/**
 * The keys of `Rows.items`. Files hold them: see docs/internals/store/collections.md.
 *
 * An object's rows lie under a *home* that the shard gives out once. So its removal only has to mark that home as dead.
 */
import { endOfPrefix } from '../../model/row-keys.js';
import type { OrderedTable, Span } from './rows.js';

/** The first character of each kind of key. */
export const areas = {
  answers: 'a',
  catalog: 'c',
  dead: 'd',
  lastingEnd: 'e',
  head: 'h',
  item: 'i',
  lead: 'l',
  homes: 'n',
  noOldLetters: 'o',
  draft: 'p',
  question: 'q',
  lasting: 'r',
  lastingAccount: 'u',
  withheld: 'w',
  entry: 'x',
  listing: 'y',
};

/** Where an object's rows are, and the id of the last call that has written one. */
export interface RowsHome {
  readonly home: string;
  readonly revision: string;
}

/** All keys that begin so. */
export function under(prefix: string): Span {
  return { from: prefix, to: endOfPrefix(prefix) };
}

/** The home with this number. */
export function homeAt(number: number): string {
  return `${areas.item}${number.toString(36)}.`;
}

/** The home with which a key or a head begins. */
export function homeIn(text: string): string {
  return text.slice(0, text.indexOf('.') + 1);
}

/** Undefined if the object has written no row since its last removal. The draft of an import has a head of its own. */
export function headOf(items: OrderedTable, key: string, area = areas.head): RowsHome | undefined {
  const text = items.get(area + key) as string | undefined;
  if (text === undefined) return undefined;
  const home = homeIn(text);
  return { home, revision: text.slice(home.length) };
}

/** True for a row of a removed object, which a copy may leave out. `has` is asked only for a lower key, in `areas.dead`. */
export function isDeadItem(key: string, has: (key: string) => boolean): boolean {
  return key.startsWith(areas.item) && has(areas.dead + homeIn(key));
}
