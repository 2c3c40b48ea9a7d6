/**
 * Follows the index of a shard's timers, or of its sends, with one timer. So a letter costs nothing until it is due.
 *
 * Invariant: the key of each mark before `#from` has been reported, once the index's floor is known.
 */
import type { Coordinator } from '../coordinator/coordinator.js';
import { type Mark, markAfter, type TimeIndex } from '../replica/rows/rows.js';

/** After so many marks it lets the event loop go on, and waits for the promises that `onDue` has returned. */
const marksMax = 128;

/** Reports the keys whose letters become due during one term. */
export class Alarm {
  /** True until it has reported the letters that were overdue when the term began. */
  isCatchingUp = true;
  /** True while it looks for the index's floor. A ring for a new letter then skips the older ones. */
  #isSeeking = false;
  #from: Mark = { at: -Infinity, name: '' };
  /** When it rings next. Minus infinity while it reads the index. */
  #at = Infinity;
  #cancel: (() => void) | undefined;

  constructor(
    private readonly coordinator: Coordinator,
    private readonly index: TimeIndex,
    private readonly onDue: (key: string) => unknown,
  ) {
    coordinator.onEnd(() => this.#cancel?.());
  }

  /** As the first `ring`, but it begins behind the letters that have gone. */
  seek(): void {
    if (!this.index.findFloor) return this.ring();
    this.#from = { at: Infinity, name: '' };
    this.#isSeeking = true;
    void this.index.findFloor().then((at) => {
      this.#isSeeking = false;
      this.isCatchingUp = at <= this.coordinator.env.now();
      if (!this.coordinator.isOver) this.expect(at);
    });
  }

  /** Makes sure that it rings for the letters of this time. It may have passed them, if the clock has gone back. */
  expect(at: number): void {
    const { env } = this.coordinator;
    if (at <= this.#from.at) this.#from = { at, name: '' };
    if (at >= this.#at) return;
    this.#cancel?.();
    this.#at = at;
    this.#cancel = env.after(Math.max(1, at - env.now()), () => this.ring());
  }

  /** Rings if its time has come, as after a jump of the clock. Gives up its timer if no letter is left. */
  check(isEmpty: boolean): void {
    if (!Number.isFinite(this.#at)) return;
    if (this.#at <= this.coordinator.env.now() || isEmpty) this.ring();
  }

  /** Reports all that is due now, and waits for the rest. */
  ring(): void {
    const now = this.coordinator.env.now();
    this.#cancel?.();
    this.#cancel = undefined;
    this.#at = -Infinity;
    const read = (): DueMarks => this.#pageUpTo(now);
    void this.coordinator.load(read, () => this.#report(read()));
  }

  #pageUpTo(now: number): DueMarks {
    const due = this.index.upTo(now, this.#from, marksMax);
    const end = markAfter(due) ?? this.#from;
    const [next] = this.index.upTo(Infinity, end, 1);
    return { due, end, nextAt: next?.at ?? Infinity };
  }

  #report({ due, end, nextAt }: DueMarks): void {
    this.#from = end;
    const open = due.map(({ name }) => this.onDue(name)).filter((each) => each instanceof Promise);
    const goOn = (): void => this.coordinator.env.soon(() => this.ring());
    if (due.length === marksMax) return open.length > 0 ? void Promise.all(open).then(goOn) : goOn();
    this.#at = Infinity;
    this.isCatchingUp = this.#isSeeking;
    this.expect(nextAt);
  }
}

/** Some marks that are due, the place just behind them, and the time of the next. */
interface DueMarks {
  readonly due: readonly Mark[];
  readonly end: Mark;
  readonly nextAt: number;
}
