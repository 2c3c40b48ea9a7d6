/**
 * Bounds the garbage that the cache leaves. Its rows die old, and V8 lets old garbage grow to three times the live
 * data. Node.js has no call that asks for a collection. But V8 begins an incremental one for each 64 MiB of new
 * buffers, and a buffer that nobody writes takes no memory.
 */
import { getHeapSpaceStatistics } from 'node:v8';

const hintBytes = 65 * 1024 * 1024;
/** Garbage may take so much, or as much as the live data. So a large heap is not collected often. */
const garbageBytesMin = 112 * 1024 * 1024;
const isNode = !process.versions.bun && !process.versions.deno;

function oldBytes(): number {
  const spaces = getHeapSpaceStatistics().filter(({ space_name: name }) => !name.startsWith('new_'));
  return spaces.reduce((sum, space) => sum + space.space_used_size, 0);
}

/** Watches the heap for one cache. */
export class GarbageWatch {
  /** The least that the heap has held since the last hint. */
  #liveBytes = Infinity;

  /** Call it when rows were dropped or replaced. */
  review(): void {
    if (!isNode) return;
    const bytes = oldBytes();
    this.#liveBytes = Math.min(this.#liveBytes, bytes);
    if (bytes < this.#liveBytes + Math.max(this.#liveBytes, garbageBytesMin)) return;
    this.#liveBytes = bytes;
    try {
      Buffer.allocUnsafeSlow(hintBytes);
    } catch {
      // V8 has collected before it gave up
    }
  }
}
