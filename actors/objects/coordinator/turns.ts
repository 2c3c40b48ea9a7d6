/** Shares each turn of the event loop among the coordinators of one type. One process may have those of all shards. */
import type { Environment } from '../../groups/api/index.js';

/** After so many milliseconds the event loop goes on. */
export const turnMillis = 5;

/** The coordinators that have work, in their order. */
export class Turns {
  readonly #waiting: ((until: number) => void)[] = [];

  constructor(private readonly env: Environment) {}

  /** Calls `work` soon, with the time by which it should end. */
  take(work: (until: number) => void): void {
    if (this.#waiting.push(work) === 1) this.env.beforeSend(this.#turn);
  }

  readonly #turn = (): void => {
    const { env } = this;
    const waiting = this.#waiting;
    const { length } = waiting;
    const since = env.elapsed();
    let done = 0;
    for (let now = since; done < length && now < since + turnMillis; now = env.elapsed()) {
      waiting[done]?.(now + turnMillis);
      done += 1;
    }
    waiting.splice(0, done);
    if (waiting.length > 0) env.beforeSend(this.#turn);
  };
}
