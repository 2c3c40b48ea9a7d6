/** The stored tables whose rows have no owner. */
import type { Packed } from '../../../storage/codec/packed.js';
import type { TabletRows } from '../../../storage/store/tablet-types.js';
import type { FailedLetter } from '../records/shard.js';
import type { OnChange } from '../rows/memory-tables.js';
import type { OrderedTable, Span, States, Table } from '../rows/rows.js';
import { numberKey, prefixes, spanOf } from './layout.js';
import type { Section } from './section.js';

/** Rows by name. */
export class SectionTable<Row> implements Table<string, Row> {
  constructor(
    private readonly section: Section<Row>,
    private readonly onChange?: OnChange<Row>,
  ) {}

  get size(): number {
    return this.section.size;
  }

  get(id: string): Row | undefined {
    return this.section.get(id);
  }

  put(id: string, row: Row): void {
    this.write(id, this.get(id), row);
  }

  delete(id: string): void {
    const before = this.get(id);
    if (before !== undefined) this.write(id, before, undefined);
  }

  range(from?: string): Iterable<readonly [string, Row]> {
    return this.section.range('', from);
  }

  /** For a caller who knows the row that is there. */
  write(id: string, before: Row | undefined, after: Row | undefined): void {
    this.section.write(id, before !== undefined, after);
    this.onChange?.(id, before, after);
  }
}

/** The failed letters, in the order of their ids. */
export class FailedTable implements Table<number, FailedLetter> {
  constructor(private readonly rows: SectionTable<FailedLetter>) {}

  get size(): number {
    return this.rows.size;
  }

  get(id: number): FailedLetter | undefined {
    return this.rows.get(numberKey(id));
  }

  put(id: number, letter: FailedLetter): void {
    this.rows.write(numberKey(id), undefined, letter);
  }

  delete(id: number): void {
    this.rows.delete(numberKey(id));
  }

  *range(from = -Infinity): Iterable<readonly [number, FailedLetter]> {
    for (const [, letter] of this.rows.range(numberKey(from))) yield [letter.id, letter];
  }
}

/** One row for each state, as its commit has it. */
export class StoredStates implements States {
  constructor(
    private readonly tablet: TabletRows,
    private readonly counters: { readonly value: { states: number } },
  ) {}

  get size(): number {
    return this.counters.value.states;
  }

  count(more: number): void {
    this.counters.value.states += more;
  }

  get(key: string): Packed | undefined {
    return this.tablet.get(prefixes.states + key);
  }

  put(key: string, state: Packed): void {
    this.tablet.put(prefixes.states + key, state);
  }

  delete(key: string): void {
    this.tablet.delete(prefixes.states + key);
  }

  async lastKey(): Promise<string | undefined> {
    const { items } = await this.tablet.keys({ ...spanOf(prefixes.states), reverse: true }, 1);
    return items[0]?.slice(1);
  }

  async keys(from: string, most: number): Promise<string[]> {
    const { to } = spanOf(prefixes.states);
    const keys: string[] = [];
    for (let next = from; keys.length < most; next = `${keys.at(-1) as string}\0`) {
      const { items, isLast } = await this.tablet.keys({ from: prefixes.states + next, to }, most - keys.length);
      for (const key of items) keys.push(key.slice(1));
      if (isLast) break;
    }
    return keys;
  }
}

/** The table `items`. */
export class StoredItems implements OrderedTable {
  constructor(private readonly tablet: TabletRows) {}

  get(key: string): Packed | undefined {
    return this.tablet.get(prefixes.items + key);
  }

  put(key: string, value: Packed): void {
    this.tablet.put(prefixes.items + key, value);
  }

  delete(key: string): void {
    this.tablet.delete(prefixes.items + key);
  }

  *range({ from, to, reverse }: Span): Iterable<readonly [string, Packed]> {
    for (const [key, value] of this.tablet.range({ from: prefixes.items + from, to: prefixes.items + to, reverse }))
      yield [key.slice(1), value];
  }
}
