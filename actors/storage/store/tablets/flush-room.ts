/**
 * Bounds what all flushes of a node have under way. A row on its way into a store has several copies, here and in the
 * engine's process, and many groups flush at the same moment.
 *
 * Invariant: tablets wait only while others are inside, and those wait for nothing but their store.
 */
import type { Change } from '../volume.js';
import { rowSize } from './weights.js';

/** So many tablets of one flush are written at once, which lets them share the store's syncs. */
export const flushLanes = 16;
/** A larger tablet is written piece by piece, and counts no more than this. */
const tabletBytesMax = 256 * 1024;
/** One flush fits, so it never waits for itself. */
const storeBytesMax = flushLanes * tabletBytesMax;
/** One store never fills the room. So a store that pauses does not stop the others. */
const bytesMax = 1.5 * storeBytesMax;

/** The place of one tablet. */
export interface FlushPlace {
  /** Only if the tablet has to wait. */
  readonly turn: Promise<void> | undefined;
  /** Call it after the turn has come. A second call does nothing. */
  readonly leave: () => void;
}

function bytesOf(changes: ReadonlyMap<string, Change>): number {
  let bytes = 0;
  for (const [key, [value]] of changes) {
    bytes += rowSize(key, value);
    if (bytes >= tabletBytesMax) return tabletBytesMax;
  }
  return bytes;
}

/** The room of one node. Tablets enter in the order in which they come, but pass those whose store has its share. */
export class FlushRoom {
  #bytes = 0;
  readonly #bytesByStore = new Map<string, number>();
  readonly #waiting = new Set<{ readonly store: string; readonly bytes: number; begin?: () => void }>();

  /** Takes a place for a tablet with these changes. `store` is the same for all groups of a type. */
  enter(changes: ReadonlyMap<string, Change>, store: string): FlushPlace {
    let bytes = bytesOf(changes);
    const leave = (): void => {
      this.#count(store, -bytes);
      bytes = 0;
      this.#admit();
    };
    const place: { store: string; bytes: number; begin?: () => void } = { store, bytes };
    this.#waiting.add(place);
    this.#admit();
    return { turn: this.#waiting.has(place) ? new Promise((begin) => (place.begin = begin)) : undefined, leave };
  }

  #count(store: string, bytes: number): void {
    const own = (this.#bytesByStore.get(store) ?? 0) + bytes;
    if (own > 0) this.#bytesByStore.set(store, own);
    else this.#bytesByStore.delete(store);
    this.#bytes += bytes;
  }

  #admit(): void {
    const full = new Set<string>();
    for (const next of this.#waiting) {
      if ((this.#bytesByStore.get(next.store) ?? 0) + next.bytes > storeBytesMax) full.add(next.store);
      if (full.has(next.store)) continue;
      if (this.#bytes + next.bytes > bytesMax) return;
      this.#waiting.delete(next);
      this.#count(next.store, next.bytes);
      next.begin?.();
    }
  }
}
