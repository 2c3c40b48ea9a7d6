/**
 * Makes a recorded answer wait for this process's watchers of its key, as a new answer does (rule I3). The method has
 * waited for that call once already, so its run gets the time back, up to the timeout of a call.
 */
import type { Environment } from '../../api/index.js';
import type { InnerCall } from '../run/run.js';

/** The waits of one run. */
export class WatcherWaits {
  #count = 0;
  #since = 0;
  #millis = 0;

  /** It gives the run time by `extend`. */
  constructor(
    private readonly env: Environment,
    private readonly extend: (millis: number) => void,
  ) {}

  /** Calls `then` once the watchers have the effect of a call. */
  after({ client, key }: InnerCall, then: () => void): void {
    if (this.#count === 0) {
      this.#since = this.env.elapsed();
      this.#millis = client.kind.limits.timeout;
      this.extend(this.#millis);
    }
    this.#count += 1;
    client.port.whenWatched(key, () => {
      this.#count -= 1;
      if (this.#count === 0) this.extend(Math.min(0, this.env.elapsed() - this.#since - this.#millis));
      then();
    });
  }
}
