/**
 * Bounds the write buffers of all databases in the engine's process.
 *
 * LevelDB turns a buffer into a table only when it is full, so each database would keep up to two full ones for good.
 * Above the budget, the oldest buffers are *emptied* early. One database alone never reaches the budget.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { batchBytes, type Batch } from '../../disk/engine.js';

/** The size at which LevelDB begins a new buffer, while it writes the last one. */
export const bufferBytes = 8 * 1024 * 1024;
/** Above the first sum buffers are emptied, and above the second writes wait for that. */
const budget = { emptying: 3 * bufferBytes, waiting: 4 * bufferBytes };
/** What LevelDB adds to each key, about. */
const entryBytes = 32;
/** Each occupies a thread. */
const emptyingMax = 4;
/** A longer wait for other databases could pass for a hanging disk. */
const waitMillisMax = 3000;

/** A database, as the budget sees it. */
export interface Buffering {
  /** Resolves when the writes so far are in tables. */
  emptyBuffers(): Promise<void>;
}

/** The budget of one process. */
export class WriteBuffers {
  /** What each database has written since it was emptied, the oldest first. */
  readonly #written = new Map<Buffering, number>();
  readonly #emptying = new Map<Buffering, Promise<void>>();

  /** Resolves when there is room for a write, or after a while. */
  async room(): Promise<void> {
    if (this.#bytes() <= budget.waiting) return;
    const late = sleep(waitMillisMax, 'late', { ref: false });
    while (this.#bytes() > budget.waiting) if (await Promise.race([late, ...this.#emptying.values()])) return;
  }

  /** Counts batches that a database has written. */
  note(database: Buffering, batches: readonly Batch[]): void {
    const bytes = batches.reduce((sum, batch) => sum + batchBytes(batch) + entryBytes * batch.keys.length, 0);
    this.#written.set(database, (this.#written.get(database) ?? 0) + bytes);
    this.#review();
  }

  /** Call it when a database has closed. */
  forget(database: Buffering): void {
    this.#written.delete(database);
  }

  /** The most that the buffers hold, without those of these databases. */
  #bytes(except?: ReadonlyMap<Buffering, unknown>): number {
    let sum = 0;
    for (const [database, bytes] of this.#written) if (!except?.has(database)) sum += Math.min(bytes, 2 * bufferBytes);
    return sum;
  }

  #review(): void {
    for (const [database, bytes] of this.#written) {
      if (this.#emptying.size === emptyingMax || this.#bytes(this.#emptying) <= budget.emptying) return;
      if (!this.#emptying.has(database)) this.#emptying.set(database, this.#empty(database, bytes));
    }
  }

  async #empty(database: Buffering, bytes: number): Promise<void> {
    // a database that closes frees its buffers too, and one that fails says so at its next write
    await database.emptyBuffers().catch(() => undefined);
    const rest = (this.#written.get(database) ?? 0) - bytes;
    this.#emptying.delete(database);
    this.#written.delete(database);
    if (rest > 0) this.#written.set(database, rest);
    this.#review();
  }
}
