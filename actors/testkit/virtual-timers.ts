/**
 * The timers of all simulated nodes, and the time that was skipped.
 *
 * The agenda goes by the protocol's clock, which stands still in a skip. So packets, disks and the cores' ticks keep
 * their places. Every other timer counts the skipped time, and moves forward on the agenda.
 */
import { type EventQueue, schedule, takeAll } from '../../transport/simulation/event-queue.js';
import type { TimerKind } from '../groups/host/runtime/runtime.js';

/** A timer of a simulated node. */
export interface VirtualTimer {
  readonly kind: TimerKind | undefined;
  /** Its place on the agenda. */
  at: number;
  cancelled: boolean;
  /** True if it was cancelled, or its process has ended. */
  readonly isVoid: () => boolean;
}

/** Puts timers on an agenda, and moves them when time is skipped. */
export class VirtualTimers {
  /** The whole milliseconds that were skipped so far. */
  skipped = 0;
  readonly #moving = new WeakMap<() => void, VirtualTimer>();

  constructor(private readonly agenda: EventQueue) {}

  /** Schedules a timer. Each one needs a function of its own. */
  add(timer: VirtualTimer, run: () => void): void {
    if (timer.kind !== 'tick') this.#moving.set(run, timer);
    schedule(this.agenda, timer.at, run);
  }

  /** The place of the first timer that must not be late; Infinity if there is none. */
  get nextDeadline(): number {
    let first = Infinity;
    for (const { at, run } of this.agenda.heap.items) {
      const timer = at < first ? this.#moving.get(run) : undefined;
      if (timer && timer.kind !== 'background' && !timer.isVoid()) first = at;
    }
    return first;
  }

  /** Skips whole milliseconds. A background timer that is passed over fires next. */
  skip(millis: number): void {
    this.skipped += millis;
    for (const { at, run } of takeAll(this.agenda)) {
      const timer = this.#moving.get(run);
      if (!timer?.isVoid()) schedule(this.agenda, timer ? (timer.at -= millis) : at, run);
    }
  }
}
