/**
 * The clock of a run that gets recorded answers (rule I3). Such an answer waits for this process's watchers of its key, as
 * a new one does. The method has waited for that call once already. So the clock stands still meanwhile, for up to the
 * timeout of a call, and the wait uses up neither the run's time limit nor its patience.
 */
import type { Environment } from '../../api/index.js';
import type { InnerCall } from '../run/run.js';

/** What the order of the answers and the gate need of the time. */
export type Clock = Pick<Environment, 'after' | 'elapsed' | 'soon'>;

/** The clock of one run. */
export class ReplayClock implements Clock {
  /** The milliseconds of the standstills that have ended. */
  #stood = 0;
  #standstill: { readonly since: number; readonly most: number; waits: number } | undefined;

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

  /** Stands still until the watchers have the effect of a call. */
  whenWatched({ client, key }: InnerCall, then: () => void): void {
    const standstill = this.#standstill ?? { since: this.env.elapsed(), most: client.kind.limits.timeout, waits: 0 };
    if (standstill.waits === 0) this.extend(standstill.most);
    this.#standstill = standstill;
    standstill.waits += 1;
    client.port.whenWatched(key, () => {
      standstill.waits -= 1;
      if (standstill.waits === 0) {
        this.extend(this.#standing - standstill.most);
        this.#stood = this.#lost;
        this.#standstill = undefined;
      }
      then();
    });
  }

  get #standing(): number {
    return this.#standstill ? Math.min(this.#standstill.most, this.env.elapsed() - this.#standstill.since) : 0;
  }

  get #lost(): number {
    return this.#stood + this.#standing;
  }
}
