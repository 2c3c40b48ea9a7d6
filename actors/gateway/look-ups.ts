/**
 * The calls of `authenticate` and `allow` that requests wait for. No heartbeat can go out meanwhile: the program may still
 * set cookies, and servers and proxies drop the body of a request whose answer has begun. So a client that hears nothing
 * asks whether the gateway is busy with these.
 */

/** A look-up is slow after so many milliseconds, and hangs after so many. */
const slowMillis = 500;
const hungMillis = 30_000;

/** Those of one gateway. */
export class LookUps {
  /** With the oldest first. */
  readonly #open = new Set<{ readonly since: number }>();

  get isBusy(): boolean {
    return this.#longestWait() > slowMillis;
  }

  /** Settles as the work does. */
  async time<Result>(work: Result | Promise<Result>): Promise<Result> {
    const lookUp = { since: performance.now() };
    this.#longestWait();
    this.#open.add(lookUp);
    try {
      return await work;
    } finally {
      this.#open.delete(lookUp);
    }
  }

  /** Also forgets those that hang. */
  #longestWait(): number {
    for (const each of this.#open) {
      const wait = performance.now() - each.since;
      if (wait < hungMillis) return wait;
      this.#open.delete(each);
    }
    return 0;
  }
}
