/**
 * A *section* is the rows under one prefix. Most sends, journals and receipts live for milliseconds. So a new row stays in
 * the resident *front* while that has room, where it costs no encoding, no read and no write.
 *
 * Invariant: a row is in the front or in the tablet, and at all replicas in the same.
 */
import { weightOf } from '../records/shard.js';
import type { SectionData } from './data.js';
import { type Form, packRow, spanOf, unpackRow } from './layout.js';
import { type Backing, Shielded } from './dry-runs.js';

/** What a row in the front counts beside its key and its parts. */
const rowBytes = 100;

/** A dry run notes its changes of the front beside it. */
interface View<Row> extends SectionData<Row> {
  tried?: Map<string, Row | undefined>;
}

/** How one table uses its section. */
export interface SectionPlan<Row> {
  readonly prefix: string;
  readonly form: Form<Row>;
  readonly frontBytesMax: number;
  /** True if a load's rows are read after later writes too. Only the tablet can keep them at hand for so long. */
  readonly isReadLate?: boolean;
}

/** One section of one replica. */
export class Section<Row> {
  readonly #view: Shielded<View<Row>>;

  constructor(
    private readonly backing: Backing,
    data: SectionData,
    private readonly plan: SectionPlan<Row>,
  ) {
    this.#view = new Shielded(backing, data as View<Row>, (real) => ({ ...real }));
  }

  /** In a dry run it may be too high, so an empty section is sure to be empty. */
  get size(): number {
    const { front, stored, tried } = this.#view.value;
    return front.size + stored + (tried?.size ?? 0);
  }

  get(key: string): Row | undefined {
    const { backing, plan } = this;
    const view = this.#view.value;
    const row = inFront(view, key);
    if (row !== undefined || (view.stored === 0 && !plan.isReadLate)) return row;
    const value = backing.tablet.get(plan.prefix + key);
    return value === undefined ? undefined : unpackRow(backing.codec, plan.form, value);
  }

  /** Puts or deletes a row without a read. Returns true if it is in the tablet now. */
  write(key: string, exists: boolean, row: Row | undefined): boolean {
    const { tablet, codec } = this.backing;
    const { prefix, form, frontBytesMax } = this.plan;
    const view = this.#view.value;
    const before = exists ? inFront(view, key) : undefined;
    const wasStored = exists && before === undefined;
    if (before !== undefined) view.frontBytes -= bytesOf(key, before);
    const bytes = row === undefined || wasStored || frontBytesMax === 0 ? undefined : bytesOf(key, row);
    if (bytes !== undefined && view.frontBytes + bytes <= frontBytesMax) {
      view.frontBytes += bytes;
      this.#setInFront(view, key, row);
      return false;
    }
    if (before !== undefined) this.#setInFront(view, key, undefined);
    if (row !== undefined) tablet.put(prefix + key, packRow(codec, form, row));
    else if (wasStored) tablet.delete(prefix + key);
    view.stored += Number(row !== undefined) - Number(wasStored);
    return row !== undefined;
  }

  /** The rows of the front, the oldest first. */
  *front(): Iterable<readonly [string, Row]> {
    const view = this.#view.value;
    for (const key of view.tried ? new Set([...view.front.keys(), ...view.tried.keys()]) : view.front.keys()) {
      const row = inFront(view, key);
      if (row !== undefined) yield [key, row];
    }
  }

  /** The rows whose keys begin so: those of the front, and then the others in their order from a key on. */
  *range(start = '', from = start): Iterable<readonly [string, Row]> {
    const { backing, plan } = this;
    for (const entry of this.front()) if (entry[0].startsWith(start)) yield entry;
    if (this.#view.value.stored === 0) return;
    for (const [key, value] of backing.tablet.range({ ...spanOf(plan.prefix + start), from: plan.prefix + from }))
      yield [key.slice(1), unpackRow(backing.codec, plan.form, value)];
  }

  #setInFront(view: View<Row>, key: string, row: Row | undefined): void {
    if (this.backing.tablet.isDryRun) view.tried = (view.tried ?? new Map<string, Row | undefined>()).set(key, row);
    else if (row === undefined) view.front.delete(key);
    else view.front.set(key, row);
  }
}

function inFront<Row>({ front, tried }: View<Row>, key: string): Row | undefined {
  return tried?.has(key) ? tried.get(key) : front.get(key);
}

function bytesOf(key: string, row: unknown): number {
  return rowBytes + key.length + weightOf(row);
}
