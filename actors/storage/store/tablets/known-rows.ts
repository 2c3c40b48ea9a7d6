/**
 * What one tablet knows without its volume: rows, absent keys, and gaps that have no row. It is the tablet's part of the cache.
 *
 * Invariants: all that it knows is true of the tablet now. No absent key lies between two known gaps, so a range never
 * walks over deleted rows.
 */
import { type Ordering, SortedList } from '../../../../lib/sorted-list.js';
import type { KeyRange, Packed, Row } from '../volume.js';
import { rowWeight, weightOf } from './weights.js';

interface Entry {
  readonly key: string;
  /** Null if there is no such row. */
  value: Packed | null;
  /** True if no row lies between this entry and the next, or after the last. */
  isJoined: boolean;
  /** True if it was used since the last sweep. */
  isUsed: boolean;
}

const byKey: Ordering<Entry, string> = {
  keyOf: (entry) => entry.key,
  hasKey: (entry, key) => entry.key === key,
  isAfter: (entry, key) => entry.key > key,
};

/** The keys from `low` to `high`, both included. Without `high` there is no end. */
export interface Span {
  low: string;
  high: string | undefined;
}

/** What a load needs. */
export interface NeededRows {
  readonly keys: string[];
  readonly spans: Span[];
}

/** The known rows of a tablet. */
export class KnownRows {
  /** Their memory. */
  bytes = 0;
  /** True if nothing is unknown. */
  isWhole = false;
  readonly #entries = new Map<string, Entry>();
  readonly #sorted = new SortedList(byKey);
  /** The key at which the next sweep begins. */
  #hand = '';

  /** Null for a key that is known to be absent, and undefined for an unknown one. */
  get(key: string): Packed | null | undefined {
    const entry = this.#entries.get(key);
    if (!entry) return this.isWhole || this.#sorted.floor(key)?.isJoined ? null : undefined;
    entry.isUsed = true;
    return entry.value;
  }

  /** Returns what `get` gave before. */
  set(key: string, value: Packed | null): Packed | null | undefined {
    const entry = this.#entries.get(key);
    if (entry) {
      const before = entry.value;
      this.bytes += weightOf(value) - weightOf(before);
      entry.value = value;
      entry.isUsed = true;
      this.#dropIfImplied(entry);
      return before;
    }
    const isJoined = this.#sorted.floor(key)?.isJoined ?? false;
    if (value !== null || !isJoined) this.#add({ key, value, isJoined, isUsed: true });
    return isJoined ? null : undefined;
  }

  /** Makes a key that has an entry unknown, with the gaps beside it. */
  forget(key: string): void {
    this.#remove(this.#entries.get(key) as Entry);
    const before = this.#sorted.floor(key);
    if (before) before.isJoined = false;
    this.isWhole = false;
  }

  /** Notes that the span has no rows but the known ones. */
  cover({ low, high }: Span): void {
    for (const key of [low, high ?? low]) if (this.get(key) === undefined) this.set(key, null);
    for (let entry = this.#sorted.floor(low); entry; entry = this.#sorted.after(entry.key)) {
      const isInside = high === undefined || entry.key < high;
      if (isInside) entry.isJoined = true;
      this.#dropIfImplied(entry);
      if (!isInside) break;
    }
    if (low === '' && high === undefined) this.isWhole = true;
  }

  /** The first row of a range; null if it has none. If that is unknown, the span that has to be read for it. */
  first({ from, to }: KeyRange, after?: string): Row | Span | null {
    let low = after ?? from;
    let entry = this.#sorted.floor(low);
    if (after === undefined && entry?.key === from && entry.value !== null) return used(entry);
    while (entry?.isJoined) {
      entry.isUsed = true;
      entry = this.#sorted.after(low);
      if (!entry || (to !== undefined && entry.key >= to)) return null;
      if (entry.value !== null) return used(entry);
      low = entry.key;
    }
    return { low, high: to };
  }

  /** As `first`, from the other end. */
  last({ from, to }: KeyRange, before = to): Row | Span | null {
    for (let high = before; high === undefined || high > from;) {
      const entry = high === undefined ? this.#sorted.last : this.#sorted.before(high);
      if (!entry?.isJoined) return { low: from, high };
      if (entry.key >= from && entry.value !== null) return used(entry);
      entry.isUsed = true;
      high = entry.key;
    }
    return null;
  }

  /** The first keys of the known rows in a range, whatever lies between them. */
  keys({ from, to, reverse }: KeyRange, most: number): string[] {
    const sorted = this.#sorted;
    const keys: string[] = [];
    let entry = this.#ceiling(from);
    if (reverse) entry = to === undefined ? sorted.last : sorted.before(to);
    while (entry && keys.length < most && entry.key >= from && (to === undefined || entry.key < to)) {
      if (entry.value !== null) keys.push(entry.key);
      entry = reverse ? sorted.before(entry.key) : sorted.after(entry.key);
    }
    return keys;
  }

  /** Forgets entries that were not used since the last sweep, until so many bytes are free or it has passed the last. */
  sweep(bytes: number, loads: Iterable<NeededRows>, changes: ReadonlyMap<string, unknown>): void {
    const goal = this.bytes - bytes;
    const pinned = this.#pinnedBy(loads);
    let entry = this.#ceiling(this.#hand);
    for (; entry && this.bytes > goal; entry = this.#sorted.after(entry.key)) {
      if (entry.isUsed) entry.isUsed = false;
      else if (!pinned.has(entry) && !changes.has(entry.key)) this.forget(entry.key);
    }
    this.#hand = entry?.key ?? '';
  }

  /** A gap is known only with the entries at both its ends. */
  #pinnedBy(loads: Iterable<NeededRows>): Set<Entry> {
    const pinned = new Set<Entry>();
    const pin = (low: string, high: string | undefined): void => {
      let entry = this.#entries.get(low) ?? this.#sorted.floor(low) ?? this.#sorted.after(low);
      for (; entry; entry = this.#sorted.after(entry.key)) {
        pinned.add(entry);
        if (high !== undefined && entry.key >= high) return;
      }
    };
    for (const { keys, spans } of loads) {
      for (const key of keys) pin(key, key);
      for (const { low, high } of spans) pin(low, high);
    }
    return pinned;
  }

  #ceiling(key: string): Entry | undefined {
    return this.#entries.get(key) ?? this.#sorted.after(key);
  }

  #dropIfImplied(entry: Entry): void {
    if (entry.value === null && entry.isJoined && this.#sorted.before(entry.key)?.isJoined) this.#remove(entry);
  }

  #add(entry: Entry): void {
    this.#entries.set(entry.key, entry);
    this.#sorted.add(entry);
    this.bytes += rowWeight(entry.key, entry.value);
  }

  #remove({ key, value }: Entry): void {
    this.#entries.delete(key);
    this.#sorted.remove(key);
    this.bytes -= rowWeight(key, value);
  }
}

function used(entry: Entry): Row {
  entry.isUsed = true;
  return [entry.key, entry.value as Packed];
}
