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
   * Runs a job as soon as a permit is free, which may be within this call, and settles as the job does.
   *
   * A job that still waits when the signal aborts never runs, and the result rejects at once.
   */
  async run<T>(job: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    signal?.throwIfAborted();
    const turn = this.#acquire(signal);
    if (turn) await turn;
    try {
      return await job();
    } finally {
      this.#release();
    }
  }

  /**
   * Like {@link run}, but the job never begins within this call, and who awaits its result goes on before the next job
   * begins. A failure that nobody awaits is no unhandled rejection.
   */
  enqueue<T>(job: () => T | Promise<T>): Promise<T> {
    const result = (this.#acquire() ?? Promise.resolve()).then(job);
    const release = (): void => this.#release();
    result.then(release, release);
    return result;
  }

  /** Takes a permit. Gives a promise only if it has to wait for one. */
  #acquire(signal?: AbortSignal): Promise<void> | undefined {
    if (this.#free > 0) {
      this.#free -= 1;
      return undefined;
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
