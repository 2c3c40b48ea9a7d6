/** The time that one run may take, and the alarm that ends it. */
import type { Environment } from '../../api/index.js';

/** Where a limit takes the time from. */
export type LimitClock = Pick<Environment, 'after' | 'elapsed'>;

/** The limit of one run. All times are in milliseconds. */
export class TimeLimit {
  /** When the run has begun. */
  since = 0;
  #alarm: { readonly ring: () => void; readonly cancel: () => void } | undefined;

  constructor(
    private clock: LimitClock,
    private millis: number,
  ) {}

  /** Below 0 once the time is up. */
  get left(): number {
    return this.since + this.millis - this.clock.elapsed();
  }

  start(): void {
    this.since = this.clock.elapsed();
  }

  /** Calls `ring` when the time is up. Replaces an earlier alarm. */
  setAlarm(ring: () => void): void {
    this.cancelAlarm();
    this.#alarm = { ring, cancel: this.clock.after(Math.max(0, this.left), ring) };
  }

  cancelAlarm(): void {
    this.#alarm?.cancel();
    this.#alarm = undefined;
  }

  /** Gives back time for which the library has kept the method waiting. */
  extend(millis: number): void {
    this.millis += millis;
    if (this.#alarm) this.setAlarm(this.#alarm.ring);
  }

  /** Goes on by a clock that shows the same time now, and may stand still later. */
  follow(clock: LimitClock): void {
    if (clock === this.clock) return;
    this.clock = clock;
    if (this.#alarm) this.setAlarm(this.#alarm.ring);
  }
}
