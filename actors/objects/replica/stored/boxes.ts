/**
 * Stored tables with a *box* of rows for each owner. Most boxes have a few small rows. Those lie in the box's *head*, so one
 * read of a single key gives them all. The others are rows of their own, *outside*.
 *
 * Invariant: no row moves, and those in a head are older than those outside.
 */
import { must } from '../../model/assert.js';
import { type Slot, weightOf } from '../records/shard.js';
import type { OwnedTable } from '../rows/rows.js';
import type { SectionData } from './data.js';
import {
  type Form,
  nameKey,
  numberAt,
  numberChars,
  numberKey,
  packRow,
  slotAt,
  slotKey,
  spanOf,
  unpackRow,
} from './layout.js';
import type { Backing } from './dry-runs.js';
import { Section, type SectionPlan } from './section.js';

/** A heavier row begins outside, since a head is written anew with each change of its box. */
const weightMax = 1024;

/** The row of an owner. */
export interface BoxFront<Id, Row> {
  readonly ids: readonly Id[];
  readonly rows: readonly Row[];
  /** The number of rows outside, and of all that have been there. */
  readonly outside: number;
  readonly places: number;
}

/** A row outside, and its number among those. */
interface Placed<Row> {
  readonly place: number;
  readonly row: Row;
}

const noHead: BoxFront<never, never> = { ids: [], rows: [], outside: 0, places: 0 };

/** How one table uses its boxes. */
export interface BoxPlan<Row> extends SectionPlan<Row> {
  readonly headRowsMax: number;
  /** True if a range must give the rows outside by their age. Otherwise it is lazy, and goes by their ids. */
  readonly keepsOrder?: boolean;
  /** Gives each row outside a mark under this prefix, for {@link Boxes.upTo}. */
  readonly byTime?: { readonly prefix: string; readonly timeOf: (row: Row) => number };
  readonly onChange?: (owner: string, before: Row | undefined, after: Row | undefined, id: Slot) => void;
  readonly onSize?: (owner: string, size: number) => void;
}

/** The form of the heads of boxes with such rows. */
export function headForm<Id, Row>(form: Form<Row>): Form<BoxFront<Id, Row>> {
  return {
    shorten: ({ ids, rows, outside, places }) => [outside, places, ids, rows.map((row) => form.shorten(row))],
    restore(short) {
      const [outside, places, ids, rows] = short as [number, number, Id[], unknown[]];
      return { ids, rows: rows.map((row) => form.restore(row)), outside, places };
    },
  };
}

/** The form of such rows outside. */
export function placedForm<Row>(form: Form<Row>): Form<Placed<Row>> {
  return {
    shorten: ({ place, row }) => [place, form.shorten(row)],
    restore(short) {
      const [place, row] = short as [number, unknown];
      return { place, row: form.restore(row) };
    },
  };
}

/** One table of one replica. */
export class Boxes<Id extends Slot, Row> implements OwnedTable<Id, Row> {
  readonly #heads: Section<BoxFront<Id, Row>>;
  readonly #placed: Form<Placed<Row>>;

  constructor(
    private readonly backing: Backing,
    data: SectionData,
    private readonly plan: BoxPlan<Row>,
  ) {
    const { prefix, form, frontBytesMax } = plan;
    this.#heads = new Section(backing, data, { prefix, form: headForm<Id, Row>(form), frontBytesMax });
    this.#placed = placedForm(form);
  }

  sizeOf(owner: string): number {
    const { ids, outside } = this.#headOf(owner);
    return ids.length + outside;
  }

  get(owner: string, id: Id): Row | undefined {
    const head = this.#headOf(owner);
    const at = head.ids.indexOf(id);
    return at >= 0 ? head.rows[at] : this.#outside(owner, head, id)?.row;
  }

  put(owner: string, id: Id, row: Row): void {
    const head = this.#headOf(owner);
    const at = head.ids.indexOf(id);
    if (at >= 0) {
      this.#setHead(owner, head, { ...head, rows: head.rows.with(at, row) });
      return this.plan.onChange?.(owner, head.rows[at], row, id);
    }
    const before = this.#outside(owner, head, id);
    if (!before) return this.#append(owner, head, id, row);
    this.#writeOutside(owner, id, before, { place: before.place, row });
    this.plan.onChange?.(owner, before.row, row, id);
  }

  add(owner: string, id: Id, row: Row): void {
    this.#append(owner, this.#headOf(owner), id, row);
  }

  delete(owner: string, id: Id): void {
    const head = this.#headOf(owner);
    const at = head.ids.indexOf(id);
    if (at >= 0) {
      this.#setHead(owner, head, { ...head, ids: head.ids.toSpliced(at, 1), rows: head.rows.toSpliced(at, 1) });
      return this.plan.onChange?.(owner, head.rows[at], undefined, id);
    }
    const before = this.#outside(owner, head, id);
    if (!before) return;
    this.#writeOutside(owner, id, before, undefined);
    this.#setHead(owner, head, { ...head, outside: head.outside - 1 });
    this.plan.onChange?.(owner, before.row, undefined, id);
  }

  *range(owner: string): Iterable<readonly [Id, Row]> {
    const { ids, rows, outside } = this.#headOf(owner);
    for (let at = 0; at < ids.length; at++) yield [ids[at] as Id, rows[at] as Row];
    if (outside === 0) return;
    const found = this.#allOutside(owner);
    const sorted = this.plan.keepsOrder ? [...found].sort(([, one], [, other]) => one.place - other.place) : found;
    for (const [id, { row }] of sorted) yield [id, row];
  }

  /** The rows up to a time and the next one, and perhaps a few more, in no order. */
  *upTo(owner: string, time: number): Iterable<readonly [Id, Row]> {
    const head = this.#headOf(owner);
    for (const [at, id] of head.ids.entries()) yield [id, head.rows[at] as Row];
    if (head.outside === 0) return;
    const start = must(this.plan.byTime, 'these rows have times').prefix + nameKey(owner);
    for (const [key] of this.backing.tablet.range(spanOf(start))) {
      const id = slotAt(key, start.length + numberChars) as Id;
      const placed = this.#outside(owner, head, id);
      // a dry run goes on, so that all rows are fetched together
      if (placed) yield [id, placed.row];
      if (numberAt(key, start.length) > time) return;
    }
  }

  *owners(): Iterable<string> {
    for (const [owner] of this.#heads.range()) yield owner;
  }

  *ownersFrom(first: string, most: number): Iterable<string> {
    let left = most + [...this.#heads.front()].length;
    for (const [owner] of this.#heads.range('', first)) {
      yield owner;
      if (--left === 0) return;
    }
  }

  #append(owner: string, head: BoxFront<Id, Row>, id: Id, row: Row): void {
    const { ids, rows, outside, places } = head;
    if (outside === 0 && ids.length < this.plan.headRowsMax && weightOf(row) <= weightMax) {
      this.#setHead(owner, head, { ids: [...ids, id], rows: [...rows, row], outside, places });
    } else {
      this.#writeOutside(owner, id, undefined, { place: places, row });
      this.#setHead(owner, head, { ids, rows, outside: outside + 1, places: places + 1 });
    }
    this.plan.onChange?.(owner, undefined, row, id);
  }

  #headOf(owner: string): BoxFront<Id, Row> {
    return this.#heads.get(owner) ?? noHead;
  }

  #setHead(owner: string, before: BoxFront<Id, Row>, after: BoxFront<Id, Row>): void {
    const size = after.ids.length + after.outside;
    this.#heads.write(owner, before !== noHead, size > 0 ? after : undefined);
    this.plan.onSize?.(owner, size);
  }

  #startOf(owner: string): string {
    return this.plan.prefix.toUpperCase() + nameKey(owner);
  }

  #outside(owner: string, head: BoxFront<Id, Row>, id: Id): Placed<Row> | undefined {
    const { tablet, codec } = this.backing;
    const value = head.outside > 0 ? tablet.get(this.#startOf(owner) + slotKey(id)) : undefined;
    return value === undefined ? undefined : unpackRow(codec, this.#placed, value);
  }

  *#allOutside(owner: string): Iterable<readonly [Id, Placed<Row>]> {
    const { tablet, codec } = this.backing;
    const start = this.#startOf(owner);
    for (const [key, value] of tablet.range(spanOf(start)))
      yield [slotAt(key, start.length) as Id, unpackRow(codec, this.#placed, value)];
  }

  #writeOutside(owner: string, id: Id, before: Placed<Row> | undefined, after: Placed<Row> | undefined): void {
    const { tablet, codec } = this.backing;
    const { byTime } = this.plan;
    const key = this.#startOf(owner) + slotKey(id);
    if (after) tablet.put(key, packRow(codec, this.#placed, after));
    else tablet.delete(key);
    if (!byTime) return;
    const markOf = (row: Row): string => byTime.prefix + nameKey(owner) + numberKey(byTime.timeOf(row)) + slotKey(id);
    if (before) tablet.delete(markOf(before.row));
    if (after) tablet.put(markOf(after.row), '');
  }
}
