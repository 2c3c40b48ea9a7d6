/**
 * A limit on the asynchronous jobs that run at a time. It needs no timer, so it works in virtual time too.
 *
 * Invariant: jobs wait only while no permit is free.
 */

/** Lets so many jobs run at a time, in the order in which they come. With one permit they run one after the other. */
export class Semaphore {
  #free: number;
  /** Each hands a permit to a job that waits. */
  readonly #waiting = new Set<() => void>();

  constructor(permits: number) {
    this.#free = permits;
  }

  /**
   * Runs a job when a permit is free, but never within this call, and settles as the job does. A failed job does not
   * stop the next, and only who awaits the result learns of the failure.
   *
   * A job that still waits when the signal aborts never runs, and the result rejects at once.
   */
  run<T>(job: () => T | Promise<T>, signal?: AbortSignal): Promise<T> {
    if (signal?.aborted) return Promise.reject(signal.reason as Error);
    let hasPermit = false;
    const result = this.#acquire(signal).then(() => {
      hasPermit = true;
      return job();
    });
    const end = (): void => {
      if (hasPermit) this.#release();
    };
    result.then(end, end);
    return result;
  }

  #acquire(signal: AbortSignal | undefined): Promise<void> {
    if (this.#free > 0) {
      this.#free -= 1;
      return Promise.resolve();
    }
    return new Promise((resolve, reject) => {
      const giveUp = (): void => {
        this.#waiting.delete(begin);
        reject(signal?.reason as Error);
      };
      const begin = (): void => {
        this.#waiting.delete(begin);
        signal?.removeEventListener('abort', giveUp);
        resolve();
      };
      this.#waiting.add(begin);
      signal?.addEventListener('abort', giveUp);
    });
  }

  #release(): void {
    const [next] = this.#waiting;
    if (next) next();
    else this.#free += 1;
  }
}
