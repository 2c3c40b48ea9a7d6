/**
 * Keeps a later run from new effects until it has repeated the old ones (rules I4 and I8).
 *
 * A debt holds back every write. A leftover of a lenient retry only holds back a new call of the same object and method,
 * which may be the same call with other arguments.
 */
import type { Entry } from '../replica/records/journals.js';
import type { Plan } from './plan.js';
import type { Clock } from './replay-clock.js';

/** The gate of one run. */
export class WriteGate {
  readonly debts: Set<Entry>;
  readonly leftovers: Set<Entry>;
  /** The first write that had to wait, and has not passed. */
  stopped: Entry | undefined;
  readonly #waiting = new Map<Entry, (mayWrite: boolean) => void>();
  #cancelAlarm: (() => void) | undefined;
  #isImpatient = false;
  #isClosed = false;

  /** Writes wait for leftovers for `patience` milliseconds at a time. */
  constructor(
    private readonly env: Clock,
    plan: Plan | undefined,
    private readonly patience: number,
  ) {
    this.debts = plan?.debts ?? new Set();
    this.leftovers = plan?.leftovers ?? new Set();
  }

  /** Notes that the method has asked for an entry. */
  made(entry: Entry): void {
    if (!this.leftovers.delete(entry) && !this.debts.delete(entry)) return;
    if (this.debts.size === 0) this.#poll();
  }

  /** Turns the leftovers into debts. */
  tighten(): void {
    for (const entry of this.leftovers) this.debts.add(entry);
    this.leftovers.clear();
  }

  /** True if an entry may have an effect now. */
  admits({ address, method, sentIn = -1 }: Entry): boolean {
    if (this.debts.size > 0) return false;
    for (const old of this.leftovers)
      if (old.address === address && old.method === method && sentIn < (old.sentIn ?? old.attempt)) return false;
    return true;
  }

  /** Resolves with true when an entry may have an effect, or with false when it never will. */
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
    const isHopeless = this.#isClosed || (this.#isImpatient && this.debts.size === 0);
    for (const [entry, resolve] of this.#waiting) {
      const mayWrite = this.admits(entry);
      if (!mayWrite && !isHopeless) continue;
      if (!mayWrite) this.stopped ??= entry;
      this.#waiting.delete(entry);
      resolve(mayWrite);
    }
    if (this.#waiting.size === 0 || this.debts.size > 0) {
      this.#cancelAlarm?.();
      this.#cancelAlarm = undefined;
      return;
    }
    this.#cancelAlarm ??= this.env.after(this.patience, () => {
      this.#isImpatient = true;
      this.#poll();
    });
  }
}
