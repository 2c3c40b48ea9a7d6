/**
 * Gives a run its answers in the order in which an earlier run got them, so that each race has the same winner (rule I3).
 * Each answer has a turn of the event loop to itself: the method reacts to one before it gets the next.
 *
 * The order only spares the run a conflict; rule I4 keeps it safe. So a run that leaves the script, as one does whose
 * cache is warm by now, gets its answers after a while all the same.
 */
import type { Environment } from '../../index.js';
import type { Cue } from './plan.js';
import type { Entry } from './records.js';

/** The order of one run's answers. */
export class AnswerOrder {
  readonly #made = new Set<Entry>();
  readonly #waiting = new Map<Entry, () => void>();
  #next = 0;
  #cancelAlarm: (() => void) | undefined;

  /** It holds answers back for `patience` milliseconds in all, and calls `onStall` when it first has to. */
  constructor(
    private readonly env: Environment,
    private readonly script: readonly Cue[],
    private readonly patience: number,
    private readonly onStall: () => void,
  ) {}

  /** True if no answer has to wait for another any more. */
  get isOver(): boolean {
    return this.#next === this.script.length;
  }

  /** Notes that the method has asked for an entry. */
  made(entry: Entry): void {
    if (this.isOver) return;
    this.#made.add(entry);
    this.#advance();
  }

  /** Calls `deliver` when it is this entry's turn. An answer that the script lacks comes after its end. */
  offer(entry: Entry, deliver: () => void): void {
    this.#waiting.set(entry, deliver);
    this.#advance();
  }

  /** Skips the rest of the script. */
  abandon(): void {
    for (const { event, entry } of this.script.slice(this.#next)) if (event === 'answered') this.#deliver(entry);
    this.#next = this.script.length;
    for (const entry of this.#waiting.keys()) this.#deliver(entry);
    this.#cancelAlarm?.();
  }

  #advance(): void {
    for (let cue = this.script[this.#next]; cue; cue = this.script[this.#next]) {
      const hasHappened = cue.event === 'made' ? this.#made.has(cue.entry) : this.#deliver(cue.entry);
      if (!hasHappened) return this.#stall();
      this.#next += 1;
    }
    this.abandon();
  }

  #stall(): void {
    if (this.#waiting.size === 0 || this.#cancelAlarm) return;
    this.#cancelAlarm = this.env.after(this.patience, () => this.abandon());
    this.onStall();
  }

  #deliver(entry: Entry): boolean {
    const deliver = this.#waiting.get(entry);
    if (deliver) this.env.soon(deliver);
    return this.#waiting.delete(entry);
  }
}
