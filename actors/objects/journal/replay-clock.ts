/**
 * The clock of a run that gets recorded answers (rule I3). Such an answer waits for this process's watchers of its key, as
 * a new one does, for up to the timeout of a call. The method has waited for that call once already. So the clock stands
 * still meanwhile, and the wait uses up neither the run's time limit nor its patience.
 *
 * Invariant: while an answer waits, none of the clock's timers runs.
 */
import type { Environment } from '../../groups/api/index.js';
import type { InnerCall } from '../run/inner-calls.js';

/** What the order of the answers and the gate need of the time. */
export type Clock = Pick<Environment, 'after' | 'elapsed' | 'soon'>;

interface Timer {
  /** When it fires, by this clock. */
  readonly at: number;
  readonly fire: () => void;
  cancel?: () => void;
}

/** The clock of one run. */
export class ReplayClock implements Clock {
  readonly #timers = new Set<Timer>();
  /** The number of answers that wait. */
  #waits = 0;
  /** The time that it shows while any does. */
  #stoppedAt = 0;
  /** The milliseconds of the standstills that have ended. */
  #lost = 0;

  constructor(private readonly env: Clock) {}

  elapsed(): number {
    return this.#waits > 0 ? this.#stoppedAt : this.env.elapsed() - this.#lost;
  }

  after(millis: number, fire: () => void): () => void {
    const timer: Timer = { at: this.elapsed() + millis, fire };
    this.#timers.add(timer);
    if (this.#waits === 0) this.#start(timer, millis);
    return () => {
      if (this.#timers.delete(timer)) timer.cancel?.();
    };
  }

  soon(then: () => void): void {
    this.env.soon(then);
  }

  /**
   * Stands still until the watchers have the effect of a call, or its timeout is over. Watchers that still lag do not keep
   * the run from its end: it may have had effects.
   */
  whenWatched({ client, key }: InnerCall, then: () => void): void {
    let isWaiting = true;
    const end = (): void => {
      if (!isWaiting) return;
      isWaiting = false;
      cancel();
      this.#endWait();
      then();
    };
    const cancel = this.env.after(client.type.limits.timeout, end);
    this.#beginWait();
    client.port.whenWatched(key, end);
  }

  #beginWait(): void {
    this.#stoppedAt = this.elapsed();
    this.#waits += 1;
    if (this.#waits === 1) for (const { cancel } of this.#timers) cancel?.();
  }

  #endWait(): void {
    this.#waits -= 1;
    if (this.#waits > 0) return;
    this.#lost = this.env.elapsed() - this.#stoppedAt;
    for (const timer of this.#timers) this.#start(timer, Math.max(0, timer.at - this.#stoppedAt));
  }

  #start(timer: Timer, millis: number): void {
    timer.cancel = this.env.after(millis, () => {
      this.#timers.delete(timer);
      timer.fire();
    });
  }
}
