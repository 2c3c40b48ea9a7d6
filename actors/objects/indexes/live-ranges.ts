/**
 * The ranges of live pages at their coordinators. The first write to one tells its process, which then asks again.
 *
 * Invariant: a range is here from before its page is read, so each write is in the page or makes it stale.
 */
import type { GroupQuery } from '../client/query-wire.js';
import { entryAt, positionsIn } from '../model/listing.js';
import { SpanTree } from './span-tree.js';

/** The span of entries on which a group's reply to a live page depends. */
export class LiveRange {
  /** While the page is read: the first entry that was written. */
  #written: string | undefined;
  #isStale = false;
  #onStale: (() => void) | undefined;
  #remove: () => void;

  constructor(
    private readonly ranges: LiveRanges,
    private readonly query: GroupQuery,
  ) {
    ranges.all.add(this);
    this.#remove = ranges.tree.add(query, this);
  }

  /** Call it when the page is sent. Writes behind the entry that follows the page do not concern it. */
  narrow(next: string | undefined, onStale: () => void): void {
    const { query, ranges } = this;
    let { from, to } = query;
    if (next !== undefined && query.reverse) from = next;
    else if (next !== undefined) to = `${next}\0`;
    this.#remove();
    this.#remove = ranges.tree.add({ from, to }, this);
    this.#onStale = onStale;
    if (this.#isStale || (this.#written !== undefined && this.#written >= from && this.#written < to)) onStale();
  }

  /** Notes a write to an entry in the range, or without one that anything may have changed. */
  touch(shard: number, entry?: string): void {
    const { first, end, reverse } = this.query;
    if (shard < first || shard >= end) return;
    if (this.#onStale) this.#onStale();
    else if (entry === undefined) this.#isStale = true;
    else if (this.#written === undefined || (reverse ? entry > this.#written : entry < this.#written))
      this.#written = entry;
  }

  close(): void {
    if (this.ranges.all.delete(this)) this.#remove();
  }
}

/** The live ranges of one type of objects in one process, in a tree that finds them by entry. */
export class LiveRanges {
  readonly all = new Set<LiveRange>();
  readonly tree = new SpanTree<LiveRange>();

  /** Takes a confirmed change of an object's state, with its listings. */
  touch(shard: number, key: string, before: string, after: string): void {
    if (this.all.size === 0) return;
    for (const listing of before === after ? [after] : [before, after]) {
      for (const position of positionsIn(listing)) {
        const entry = entryAt(position, key);
        for (const range of this.tree.at(entry)) range.touch(shard, entry);
      }
    }
  }

  touchAll(shard: number): void {
    for (const range of this.all) range.touch(shard);
  }
}
