/**
 * The clock of a run that gets recorded answers (rule I3). Such an answer waits for this process's watchers of its key, as
 * a new one does, for up to the timeout of a call. The method has waited for that call once already. So the clock stands
 * still meanwhile, and the wait uses up neither the run's time limit nor its patience.
 */
import type { Environment } from '../../api/index.js';
import type { InnerCall } from '../run/run.js';

/** What the order of the answers and the gate need of the time. */
export type Clock = Pick<Environment, 'after' | 'elapsed' | 'soon'>;

interface Standstill {
  readonly since: number;
  readonly most: number;
  readonly cancel: () => void;
  readonly waits: Set<{ readonly end: () => void }>;
}

/** The clock of one run. */
export class ReplayClock implements Clock {
  /** The milliseconds of the standstills that have ended. */
  #stood = 0;
  #standstill: Standstill | undefined;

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

  /** Stands still until the watchers have the effect of a call, or its timeout is over. */
  whenWatched({ client, key }: InnerCall, then: () => void): void {
    const standstill = this.#standstill ?? this.#stop(client.kind.limits.timeout);
    const wait = { end: then };
    standstill.waits.add(wait);
    client.port.whenWatched(key, () => {
      if (!standstill.waits.delete(wait)) return;
      if (standstill.waits.size === 0) this.#goOn(standstill);
      then();
    });
  }

  #stop(most: number): Standstill {
    const cancel = this.env.after(most, () => this.#goOn(standstill));
    const standstill: Standstill = { since: this.env.elapsed(), most, cancel, waits: new Set() };
    this.#standstill = standstill;
    this.extend(most);
    return standstill;
  }

  /** Watchers that still lag do not keep the run from its end: it may have had effects. */
  #goOn({ since, most, cancel, waits }: Standstill): void {
    const millis = this.env.elapsed() - since;
    const late = [...waits];
    cancel();
    waits.clear();
    this.#standstill = undefined;
    this.#stood += millis;
    this.extend(millis - most);
    for (const { end } of late) end();
  }

  get #lost(): number {
    return this.#stood + (this.#standstill ? this.env.elapsed() - this.#standstill.since : 0);
  }
}
