/**
 * How long a connection that brings a presence may stay open. No write tells a gateway that a network has gone, but the
 * next request stays away. So the gateway renews such a stream soon.
 *
 * That would make all riders of a carrier ask again, and so many requests can block a browser's connections. So a carrier
 * stays while its browser opens or ends rides on it, and the gateway asks for such a request with a `ping`.
 */

/** A lease lasts so many milliseconds at most. */
export const presentMillis = 9000;
/** The rest of the lease is for the answer, whose first tries may meet a frozen server. */
const pingMillis = 2500;
/** A stream is polled at least so often, in milliseconds. */
const pollMillis = 250;

/** The times are milliseconds of `performance.now`. */
export class Lease {
  #endAt: number;
  #pingAt = Infinity;

  constructor(since: number) {
    // streams that have begun together end apart
    this.#endAt = since + presentMillis * (1 - Math.random() / 4) - pollMillis;
  }

  /** Call it when a request opens or ends a ride. */
  extend(now: number): void {
    this.#endAt = now + presentMillis - pollMillis;
    this.#pingAt = now + pingMillis;
  }

  /** True if the stream must be renewed. */
  isOver(now: number): boolean {
    return now >= this.#endAt;
  }

  /** True once after each extension, when it is time to ask for the next. */
  takePing(now: number): boolean {
    if (now < this.#pingAt) return false;
    this.#pingAt = Infinity;
    return true;
  }
}
