/**
 * The tombstones of a map's latest deletions. A merge needs one only if the other side has written the same key
 * meanwhile. So if a deletion is forgotten, that write wins, but the deleted value never comes back.
 */
import type { Knowledge, WriteOrigin } from './knowledge.js';

/** Above this weight the older half is forgotten. Half of it holds 10,000 keys of 100 characters. */
const weightMax = 4_000_000;
const weightOf = (key: string): number => 100 + key.length;

/** The tombstones of a map, bounded in size. */
export class Deletions {
  /** Oldest first. */
  readonly byKey = new Map<string, WriteOrigin>();
  /** The last `clear`, which is a deletion of every key. */
  ofAll: WriteOrigin | undefined = undefined;
  #weight = 0;

  add(key: string, origin: WriteOrigin): void {
    this.forget(key);
    this.byKey.set(key, origin);
    this.#weight += weightOf(key);
    if (this.#weight <= weightMax) return;
    for (const oldest of this.byKey.keys()) if (this.#weight > weightMax / 2) this.forget(oldest);
  }

  addAll(origin: WriteOrigin): void {
    this.byKey.clear();
    this.#weight = 0;
    this.ofAll = origin;
  }

  forget(key: string): void {
    if (this.byKey.delete(key)) this.#weight -= weightOf(key);
  }

  /** The last deletion of a key that another side has not seen. */
  unseenBy(other: Knowledge, key: string): WriteOrigin | undefined {
    const unseen = (origin: WriteOrigin | undefined) => (origin && !other.hasSeen(origin) ? origin : undefined);
    return later(unseen(this.byKey.get(key)), unseen(this.ofAll));
  }

  /** Adds the deletions of another side, except for keys that have entries. */
  learn(other: Deletions, entries: ReadonlyMap<string, unknown>): void {
    this.ofAll = later(this.ofAll, other.ofAll);
    for (const [key, origin] of other.byKey)
      if (!entries.has(key) && later(this.byKey.get(key), origin) === origin) this.add(key, origin);
  }
}

function later(one: WriteOrigin | undefined, other: WriteOrigin | undefined): WriteOrigin | undefined {
  return (other?.at ?? -1) > (one?.at ?? -1) ? other : one;
}
