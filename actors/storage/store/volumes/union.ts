/**
 * The *union* of a store has a copy of the index entries of all its volumes, in one order. So a page of an index takes one
 * range, however many shards there are. Each copy has the *tag* of its volume, and is written in the batch of its row.
 *
 * An old store may have rows that were written without copies. So a tag counts only while its head has the digest of the present rows.
 */
import { unionPrefix, type Packed } from '../volume.js';
import type { Head } from './head.js';
import { copyOf, tagIn, unionSpace } from './union-pages.js';
import { RowBatch, rowsMax, type RowReader } from './witnesses.js';

const rollAt = { space: 'store:', key: 'union' };
/** The read of one more range costs as much as so many rows. */
const rowsPerRange = 25;

/** The last tag that was given out, and those that may have copies. */
interface Roll {
  readonly last: number;
  readonly tags: readonly number[];
}

/** The union of one store. */
export class Union {
  #roll: Roll = { last: 0, tags: [] };
  /** The tags that no volume has, and the copy at which their removal goes on. */
  readonly #stale = new Set<number>();
  #cursor = '';

  constructor(private readonly reader: RowReader) {}

  /** True while some copies belong to no volume. */
  get hasStale(): boolean {
    return this.#stale.size > 0;
  }

  /** Gives these heads of all volumes, without the tags that do not count. */
  async load(heads: readonly Head[]): Promise<Head[]> {
    const [stored] = await this.reader.get(rollAt.space, [rollAt.key]);
    if (stored !== undefined) this.#roll = JSON.parse(stored as string) as Roll;
    for (const tag of this.#roll.tags) this.#stale.add(tag);
    return heads.map((head) => {
      const { union, summary, isRemoved } = head;
      const isValid = union?.digest === summary.digest && !isRemoved && this.#stale.delete(union.tag);
      return isValid ? head : { ...head, union: undefined };
    });
  }

  /** A new tag. Write the batch at once. */
  enrol(batch: RowBatch): number {
    const last = this.#roll.last + 1;
    this.#save(batch, { last, tags: [...this.#roll.tags, last] });
    return last;
  }

  /** Forgets tags that have no copy after this batch. Write it at once. */
  release(batch: RowBatch, tags: ReadonlySet<number>): void {
    this.#save(batch, { ...this.#roll, tags: this.#roll.tags.filter((tag) => !tags.has(tag)) });
  }

  #save(batch: RowBatch, roll: Roll): void {
    this.#roll = roll;
    batch.set(rollAt.space, rollAt.key, JSON.stringify(roll));
  }

  /** Adds the copy of a volume's row to its batch, if that row needs one. Null deletes it. */
  copy(batch: RowBatch, { union }: Pick<Head, 'union'>, key: string, value: Packed | null): void {
    if (union && key.startsWith(unionPrefix))
      batch.setPlain(unionSpace, copyOf(key, union.tag), value as number | null);
  }

  /** Deletes the stale copies among the next page. */
  async purge(write: (batch: RowBatch) => Promise<void>): Promise<void> {
    const { items, isLast } = await this.reader.keys(unionSpace, { from: this.#cursor }, rowsMax);
    const batch = new RowBatch();
    for (const copy of items.filter((each) => this.#stale.has(tagIn(each)))) {
      batch.setPlain(unionSpace, copy, null);
      batch.garbageBytes += copy.length;
    }
    this.#cursor = `${items.at(-1) ?? ''}\0`;
    if (isLast) this.release(batch, this.#stale);
    if (isLast) this.#stale.clear();
    if (batch.entries.keys.length > 0) await write(batch);
  }

  /** How many copies give so many entries of some volumes. Undefined if a range for each of those costs less. */
  copiesFor(volumes: number, most: number): number | undefined {
    const copies = Math.ceil((most * this.#roll.tags.length) / volumes);
    return copies - most <= rowsPerRange * volumes ? copies : undefined;
  }
}
