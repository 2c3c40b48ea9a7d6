/**
 * The last pages that a store's union has given. A screen that many users share thus costs the engine one read.
 *
 * Invariant: no page here was begun before the end of the last write. Until that end, tablets still have its changes.
 */
import type { UnionPage } from '../volume.js';

/** About the memory of all pages, and what an entry takes beside its key and its state. */
const bytesMax = 1024 * 1024;
const entryBytes = 100;

function bytesOf(request: string, { keys, states }: UnionPage): number {
  const stateBytes = states.reduce(
    (sum: number, state) => sum + (typeof state === 'number' ? 0 : (state?.length ?? 0)),
    0,
  );
  return keys.reduce((sum, key) => sum + key.length + entryBytes, request.length + stateBytes);
}

/** The pages of one store, the oldest first. */
export class RecentPages {
  #pages = new Map<string, UnionPage>();
  #bytes = 0;

  /** Call it when a write has ended. */
  forget(): void {
    this.#pages = new Map();
    this.#bytes = 0;
  }

  /** Calls `read` unless it has the page. */
  async pageFor(request: string, read: () => Promise<UnionPage>): Promise<UnionPage> {
    const pages = this.#pages;
    const page = pages.get(request) ?? (await read());
    if (pages !== this.#pages || pages.has(request)) return page;
    pages.set(request, page);
    this.#bytes += bytesOf(request, page);
    for (const [oldest, its] of pages) {
      if (this.#bytes <= bytesMax) break;
      this.#bytes -= bytesOf(oldest, its);
      pages.delete(oldest);
    }
    return page;
  }
}
