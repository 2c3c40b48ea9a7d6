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
/** One flush never fills the room. So it never waits for itself, and a store that pauses does not stop the others. */
const bytesMax = 1.5 * flushLanes * tabletBytesMax;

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

/** The room of one node. Tablets enter in the order in which they come. */
export class FlushRoom {
  #bytes = 0;
  readonly #waiting = new Set<{ readonly bytes: number; readonly begin: () => void }>();

  /** Takes a place for a tablet with these changes. */
  enter(changes: ReadonlyMap<string, Change>): FlushPlace {
    let bytes = bytesOf(changes);
    const leave = (): void => {
      this.#bytes -= bytes;
      bytes = 0;
      this.#admit();
    };
    if (this.#waiting.size > 0 || this.#bytes + bytes > bytesMax)
      return { turn: new Promise((begin) => void this.#waiting.add({ bytes, begin })), leave };
    this.#bytes += bytes;
    return { turn: undefined, leave };
  }

  #admit(): void {
    for (const next of this.#waiting) {
      if (this.#bytes + next.bytes > bytesMax) return;
      this.#waiting.delete(next);
      this.#bytes += next.bytes;
      next.begin();
    }
  }
}
