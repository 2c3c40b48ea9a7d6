/**
 * One flipped bit can hide all of a table. That fools a witness only in the few *mixed* tables, whose keys begin with
 * different characters. So those are checked at each open, and again and again while the database is read.
 */
import { tablesOf, verifyTables } from './level-files.js';

/** The checks take a hundredth of the time. */
const pauseFactor = 100;
/** A read waits for a check that is as quick as this. */
const quickMillis = 10;

/** The checks of one database. */
export class MixedTables {
  #millis = 0;
  #dueAt = 0;
  #failure: Error | undefined;

  constructor(private readonly path: string) {}

  async check(): Promise<void> {
    const start = performance.now();
    this.#dueAt = Infinity;
    const mixed = (await tablesOf(this.path)).filter(({ first, last }) => first[0] !== last[0]);
    await verifyTables(this.path, mixed);
    this.#millis = performance.now() - start;
    this.#dueAt = start + pauseFactor * this.#millis;
  }

  /** Begins a check if one is due. Rejects if one has failed. */
  async beforeRead(): Promise<void> {
    if (performance.now() >= this.#dueAt) {
      const checking = this.check().catch((error: Error) => void (this.#failure = error));
      if (this.#millis <= quickMillis) await checking;
    }
    if (this.#failure) throw this.#failure;
  }
}
