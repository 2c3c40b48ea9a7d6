/** Keeps the writes to each key in the order of their calls, although `update` and `setMany` take several steps. */

/** Sends a write. Returns a promise, which never rejects, if later writes have to wait. */
export type WriteTask = () => Promise<void> | undefined;

/** The writes of one map object that are not sent as a whole yet. */
export class Sequence {
  /** The end of the last write by key; under undefined, that of the last write to any keys. */
  readonly #tails = new Map<string | undefined, Promise<void>>();

  get isEmpty(): boolean {
    return this.#tails.size === 0;
  }

  /** What a write to this key, or to any keys, has to wait for. */
  before(key?: string): Promise<unknown> | undefined {
    if (key !== undefined) return this.#tails.get(key) ?? this.#tails.get(undefined);
    return this.isEmpty ? undefined : Promise.all(this.#tails.values());
  }

  /** Runs a task in its turn: at once if it can. */
  add(key: string | undefined, task: WriteTask): void {
    const tail = this.before(key)?.then(task) ?? task();
    if (!tail) return;
    if (key === undefined) this.#tails.clear();
    this.#tails.set(key, tail);
    void tail.then(() => this.#tails.get(key) === tail && this.#tails.delete(key));
  }
}
