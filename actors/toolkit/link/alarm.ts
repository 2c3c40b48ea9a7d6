/** A timer for a time of a clock that may jump. Plain timers stop while the machine sleeps. */
import type { Environment } from '../../index.js';
import { ignore } from '../base/waiting.js';

/** An alarm reads its clock at least this often, in milliseconds. */
const lookMillis = 500;
/** The least wait for a time that is still to come, in milliseconds. */
const waitMillisMin = 2;

/** Rings once when its clock shows the earliest time that it was set to. It is free again after {@link Alarm.clear}. */
export class Alarm {
  #at = Infinity;
  #cancel = ignore;

  constructor(
    private readonly env: Environment,
    private readonly now: () => number,
    private readonly ring: () => void,
  ) {}

  /** Does nothing if the alarm is set to this time or an earlier one. With -Infinity it rings in the next turn. */
  set(at: number): void {
    if (at >= this.#at) return;
    this.#cancel();
    this.#at = at;
    this.#wait(at === -Infinity ? 0 : Math.max(waitMillisMin, at - this.now()));
  }

  clear(): void {
    this.#cancel();
    this.#at = Infinity;
  }

  #wait(millis: number): void {
    this.#cancel = this.env.after(Math.min(millis, lookMillis), () => {
      const left = this.#at - this.now();
      if (left > 0) this.#wait(left);
      else this.ring();
    });
  }
}
