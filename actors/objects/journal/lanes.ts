/** A run's unfinished work, by the object that it concerns. Later calls of an object wait behind it. */
import type { Environment } from '../../groups/api/index.js';

/** One lane for each object. */
export class Lanes {
  readonly #ends = new Map<string, Promise<void>>();
  readonly #waiting = new Set<() => void>();

  /** Resolves when an object's work so far has settled. Undefined if it has. */
  of(address: string): Promise<void> | undefined {
    return this.#ends.get(address);
  }

  /** The same for all objects. */
  all(): Promise<unknown> | undefined {
    return this.#ends.size > 0 ? Promise.all(this.#ends.values()) : undefined;
  }

  /** Adds work to a lane, and returns it. */
  add<Result>(address: string, work: Promise<Result>): Promise<Result> {
    const end = new Promise<void>((resolve) => {
      this.#waiting.add(resolve);
      void Promise.allSettled([this.of(address), work]).then(() => {
        if (this.of(address) === end) this.#ends.delete(address);
        this.#waiting.delete(resolve);
        resolve();
      });
    });
    this.#ends.set(address, end);
    return work;
  }

  /** Lets nobody wait for the work so far any more. */
  clear(): void {
    for (const resolve of this.#waiting) resolve();
  }
}

/** Resolves when some work has, or after so many milliseconds. */
export function within(env: Environment, millis: number, work: Promise<unknown>): Promise<void> {
  return new Promise((resolve) => {
    void work.then(env.after(Math.max(1, millis), resolve)).then(resolve);
  });
}
