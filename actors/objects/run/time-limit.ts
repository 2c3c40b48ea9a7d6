/** The time that one run may take, and the alarm that ends it. */
import type { Environment } from '../../groups/api/index.js';

/** Where a limit takes the time from. */
export type LimitClock = Pick<Environment, 'after' | 'elapsed'>;

/** The reminders end when this share of the time is left. */
const lastReminder = 1 / 16;

/** `remind` is called when half of the time is left, and then half of that. `ring` is called when it is up. */
interface Alarm {
  readonly remind: () => void;
  readonly ring: () => void;
}

/** The limit of one run. All times are in milliseconds. */
export class TimeLimit {
  #since = 0;
  #extension = 0;
  #alarm: Alarm | undefined;
  #cancelTimer: (() => void) | undefined;

  constructor(
    private clock: LimitClock,
    private readonly millis: number,
  ) {}

  /** When the run has begun. */
  get since(): number {
    return this.#since;
  }

  /** Below 0 once the time is up. */
  get left(): number {
    return this.#since + this.millis + this.#extension - this.clock.elapsed();
  }

  start(): void {
    this.#since = this.clock.elapsed();
  }

  /** Replaces an earlier alarm. */
  setAlarm(alarm: Alarm, leftMost = Infinity): void {
    const left = Math.max(0, Math.min(this.left, leftMost));
    const remind = (): void => {
      // the clock of `testObject` stands still while its timers run
      this.setAlarm(alarm, left / 2);
      alarm.remind();
    };
    this.cancelAlarm();
    this.#alarm = alarm;
    this.#cancelTimer =
      left > lastReminder * this.millis ? this.clock.after(left / 2, remind) : this.clock.after(left, alarm.ring);
  }

  cancelAlarm(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    this.#alarm = undefined;
  }

  /** Gives back time for which the library has kept the method waiting. */
  extend(millis: number): void {
    this.#extension += millis;
    if (this.#alarm) this.setAlarm(this.#alarm);
  }

  /** Goes on by a clock that shows the same time now, and may stand still later. */
  follow(clock: LimitClock): void {
    if (clock === this.clock) return;
    this.clock = clock;
    if (this.#alarm) this.setAlarm(this.#alarm);
  }
}
