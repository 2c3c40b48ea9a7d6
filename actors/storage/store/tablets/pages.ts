/** Pages of a tablet: those of its volume, with its changes laid over them. */
import { type KeyRange, type Page, restOf } from '../volume.js';

/** The two sources of a page. */
export interface PageSources<Item> {
  keyOf(item: Item): string;
  /** Undefined without a volume. */
  below(range: KeyRange): Promise<Page<Item>> | undefined;
  /** The first items in memory. */
  above(range: KeyRange, most: number): Item[];
  readonly changes: ReadonlyMap<string, unknown>;
}

/** The first page of a range. */
export async function mergedPage<Item>(layers: PageSources<Item>, range: KeyRange, most: number): Promise<Page<Item>> {
  const { items, isLast } = (await layers.below(range)) ?? { items: [], isLast: true };
  const last = isLast ? undefined : layers.keyOf(items.at(-1) as Item);
  const read = last === undefined ? range : { ...range, ...(range.reverse ? { from: last } : { to: `${last}\0` }) };
  const unchanged = items.filter((item) => !layers.changes.has(layers.keyOf(item)));
  const all = new Map([...unchanged, ...layers.above(read, most + 1)].map((item) => [layers.keyOf(item), item]));
  if (all.size === 0 && last !== undefined) return mergedPage(layers, restOf(range, last), most);
  const keys = [...all.keys()].sort();
  if (range.reverse) keys.reverse();
  return { items: keys.slice(0, most).map((key) => all.get(key) as Item), isLast: isLast && keys.length <= most };
}
