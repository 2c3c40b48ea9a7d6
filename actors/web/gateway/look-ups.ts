/**
 * The calls of `authenticate` and `allow` that requests wait for. No heartbeat can go out meanwhile: the program may still
 * set cookies, and servers and proxies drop the body of a request whose answer has begun.
 */
import { inEmptyContext } from '../../groups/host/runtime/async-context.js';
import type { Exchange } from './exchange.js';
import { unavailable } from './problem.js';

/** The time between two sweeps, and after which a look-up hangs. In milliseconds. */
const sweepMillis = 500;
const hungMillis = 12_000;

interface LookUp {
  readonly since: number;
  readonly exchange: Exchange;
  readonly reject: (error: Error) => void;
}

/** Those of one gateway. */
export class LookUps {
  /** With the oldest first. */
  readonly #open = new Set<LookUp>();
  #timer: NodeJS.Timeout | undefined;

  /** Settles as the work does. If that hangs and the client has left, it rejects, so that the request holds and does nothing. */
  time<Result>(exchange: Exchange, work: Result | Promise<Result>): Promise<Result> {
    this.#timer ??= inEmptyContext(() => setInterval(this.#sweep, sweepMillis).unref());
    return new Promise((resolve, reject) => {
      const lookUp = { since: performance.now(), exchange, reject };
      this.#open.add(lookUp);
      void Promise.resolve(work)
        .then(resolve, reject)
        .then(() => this.#open.delete(lookUp));
    });
  }

  readonly #sweep = (): void => {
    for (const each of this.#open) {
      if (performance.now() - each.since < hungMillis) break;
      if (each.exchange.isClosed && this.#open.delete(each)) each.reject(unavailable());
    }
    if (this.#open.size === 0) this.#timer = void clearInterval(this.#timer);
  };
}
