/**
 * The clock of a run that gets recorded answers (rule I3). Such an answer waits for this process's watchers of its key, as
 * a new one does, for up to the timeout of a call. The method has waited for that call once already. So the clock stands
 * still meanwhile, and the wait uses up neither the run's time limit nor its patience.
 */
import type { Environment } from '../../api/index.js';
import type { InnerCall } from '../run/run.js';

/** What the order of the answers and the gate need of the time. */
export type Clock = Pick<Environment, 'after' | 'elapsed' | 'soon'>;

/** The clock of one run. */
export class ReplayClock implements Clock {
  /** The number of answers that wait, and when it last changed. */
  #waits = 0;
  #since = 0;
  /** The milliseconds that it has stood still until then. */
  #stood = 0;

  /** It gives the run time by `extend`. */
  constructor(
    private readonly env: Clock,
    private readonly extend: (millis: number) => void,
  ) {}

  elapsed(): number {
    return this.env.elapsed() - this.#lost;
  }

  after(millis: number, then: () => void): () => void {
    const before = this.#lost;
    let cancel = this.env.after(millis, () => {
      const left = this.#lost - before;
      if (left > 0) cancel = this.after(Math.max(1, left), then);
      else then();
    });
    return () => cancel();
  }

  soon(then: () => void): void {
    this.env.soon(then);
  }

  /**
   * Stands still until the watchers have the effect of a call, or its timeout is over. Watchers that still lag do not keep
   * the run from its end: it may have had effects.
   */
  whenWatched({ client, key }: InnerCall, then: () => void): void {
    const { timeout } = client.kind.limits;
    let isWaiting = true;
    const end = (): void => {
      if (!isWaiting) return;
      isWaiting = false;
      cancel();
      this.#count(-1, timeout);
      then();
    };
    const cancel = this.env.after(timeout, end);
    this.#count(1, timeout);
    client.port.whenWatched(key, end);
  }

  /** A wait begins or ends. The run gets the time that the clock has stood still, and borrows each open wait's timeout. */
  #count(change: 1 | -1, timeout: number): void {
    const millis = this.#lost - this.#stood;
    this.#stood += millis;
    this.#since = this.env.elapsed();
    this.#waits += change;
    this.extend(millis + change * timeout);
  }

  get #lost(): number {
    return this.#stood + (this.#waits > 0 ? this.env.elapsed() - this.#since : 0);
  }
}
