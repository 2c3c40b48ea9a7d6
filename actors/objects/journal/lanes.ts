/** A run's unfinished work, by the object that it concerns. Later calls of an object wait behind it. */

/** One lane for each object. */
export class Lanes {
  readonly #ends = new Map<string, Promise<void>>();

  /** Resolves when an object's work so far has settled. Undefined if it has. */
  of(address: string): Promise<void> | undefined {
    return this.#ends.get(address);
  }

  /** The same for all objects. */
  all(): Promise<unknown> | undefined {
    return this.#ends.size > 0 ? Promise.all(this.#ends.values()) : undefined;
  }

  /** Adds work to a lane. */
  add(address: string, work: Promise<unknown>): void {
    const end = Promise.allSettled([this.of(address), work]).then(() => {
      if (this.of(address) === end) this.#ends.delete(address);
    });
    this.#ends.set(address, end);
  }
}
