/** Keeps a later run from new effects until it has repeated the old ones, its *debts* (rule I4). */
import type { Entry } from '../replica/records/journals.js';

/** The gate of one run. */
export class WriteGate {
  /** The first write that had to wait, and has not passed. */
  stopped: Entry | undefined;
  readonly #waiting = new Map<Entry, (mayWrite: boolean) => void>();
  #isClosed = false;

  constructor(readonly debts: Set<Entry> = new Set()) {}

  /** True if the run may have a new effect now. */
  get admits(): boolean {
    return this.debts.size === 0;
  }

  /** Notes that the method has asked for an entry. */
  made(entry: Entry): void {
    if (this.debts.delete(entry)) this.#poll();
  }

  /** Resolves with true when an entry may have an effect, or with false if the run ends before that. */
  pass(entry: Entry): Promise<boolean> {
    return new Promise((resolve) => {
      this.#waiting.set(entry, resolve);
      this.#poll();
    });
  }

  /** The method asks for nothing more. */
  close(): void {
    this.#isClosed = true;
    this.#poll();
  }

  #poll(): void {
    const mayWrite = this.admits;
    if (!mayWrite && !this.#isClosed) return;
    for (const [entry, resolve] of this.#waiting) {
      if (!mayWrite) this.stopped ??= entry;
      resolve(mayWrite);
    }
    this.#waiting.clear();
  }
}
