/**
 * Gives a run its answers in the order in which an earlier run got them, so that each race has the same winner (rule I3).
 * Each answer has a turn of the event loop to itself: the method reacts to one before it gets the next.
 *
 * The order only spares the run a conflict; rule I4 keeps it safe. So a run that leaves the script, as one does whose
 * cache is warm by now, gets its answers after a while all the same.
 */
import type { Entry } from '../replica/records/journals.js';
import type { Cue } from './plan.js';
import type { Clock } from './replay-clock.js';

/** Once a run has left its script, it is waited for only so many milliseconds at a time. */
const shortPatience = 10;

/** The order of one run's answers. */
export class AnswerOrder {
  readonly #made = new Set<Entry>();
  readonly #waiting = new Map<Entry, () => void>();
  /** The places of the answers in the script. Any other answer comes after its end. */
  readonly #places = new Map<Entry, number>();
  #next = 0;
  #stall: { readonly since: number; readonly millis: number; readonly cancel: () => void } | undefined;

  /** It holds answers back for `patience` milliseconds, and gives the run that time by `extend`. */
  constructor(
    private readonly env: Clock,
    private readonly script: readonly Cue[],
    private patience: number,
    private readonly extend: (millis: number) => void,
  ) {
    for (const [place, { event, entry }] of script.entries()) if (event === 'answered') this.#places.set(entry, place);
  }

  /** Notes that the method has asked for an entry. */
  made(entry: Entry): void {
    if (this.#next === this.script.length) return;
    this.#made.add(entry);
    this.#advance();
  }

  /** Calls `deliver` when it is this entry's turn. */
  offer(entry: Entry, deliver: () => void): void {
    if ((this.#places.get(entry) ?? Infinity) < this.#next) return this.env.soon(deliver);
    this.#waiting.set(entry, deliver);
    this.#advance();
  }

  /** Skips the rest of the script. */
  abandon(): void {
    this.#next = this.script.length;
    this.#advance();
  }

  #advance(): void {
    const from = this.#next;
    for (let cue = this.script[this.#next]; cue; cue = this.script[this.#next]) {
      const hasHappened = cue.event === 'made' ? this.#made.has(cue.entry) : this.#deliver(cue.entry);
      if (!hasHappened) break;
      this.#next += 1;
    }
    if (this.#next === this.script.length) this.#deliverAll();
    if (this.#next > from || this.#waiting.size === 0) this.#endStall();
    if (this.#waiting.size === 0 || this.#stall) return;
    const millis = this.patience;
    this.#stall = { since: this.env.elapsed(), millis, cancel: this.env.after(millis, () => this.#skip()) };
    this.extend(millis);
  }

  /** The run keeps only the time that it has waited. */
  #endStall(): void {
    if (!this.#stall) return;
    const { since, millis, cancel } = this.#stall;
    this.#stall = undefined;
    cancel();
    this.extend(this.env.elapsed() - since - millis);
  }

  /** Goes on with the first answer that waits. The rest of the script still holds. */
  #skip(): void {
    this.#endStall();
    this.patience = shortPatience;
    let first = Infinity;
    for (const entry of this.#waiting.keys()) first = Math.min(first, this.#places.get(entry) ?? Infinity);
    if (first === Infinity) this.#deliverAll();
    else this.#next = first;
    this.#advance();
  }

  #deliverAll(): void {
    for (const entry of this.#waiting.keys()) this.#deliver(entry);
  }

  #deliver(entry: Entry): boolean {
    const deliver = this.#waiting.get(entry);
    if (deliver) this.env.soon(deliver);
    return this.#waiting.delete(entry);
  }
}
