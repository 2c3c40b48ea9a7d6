/**
 * A channel with backpressure from the chunks of a state transfer to the user's `restore`, as an async iterable. The
 * producer waits until the consumer has taken the values of a chunk and asks for more, so at most one chunk is buffered.
 */

/** An async iterable that its source feeds. It ends or fails when the source says so. */
export class Feed implements AsyncIterableIterator<unknown, undefined> {
  #values: readonly unknown[] = [];
  #at = 0;
  #outcome: { readonly error: unknown } | 'open' | 'ended' | 'closed' = 'open';
  /** Wakes the reader, if it waits. */
  #wake: (() => void) | undefined;
  /** Wakes the source, if it waits for the reader. */
  #emptied: (() => void) | undefined;
  #tellFailed!: () => void;
  /** Resolves when the feed fails, even if it has ended before. */
  readonly failed = new Promise<void>((resolve) => (this.#tellFailed = resolve));

  /** Offers values. Resolves when the reader has taken them and asks for more, or has stopped reading. */
  async offer(values: readonly unknown[]): Promise<void> {
    if (this.#outcome !== 'open' || values.length === 0) return;
    this.#values = values;
    this.#at = 0;
    const emptied = new Promise<void>((resolve) => (this.#emptied = resolve));
    this.#wakeReader();
    await emptied;
  }

  /** Says that there are no more values. */
  end(): void {
    this.#conclude('ended');
  }

  /** Gives the reader an error at once. */
  fail(error: unknown): void {
    this.#conclude({ error });
    this.#tellFailed();
  }

  /** Says that nobody reads any more. */
  close(): void {
    this.#conclude('closed');
  }

  #conclude(outcome: 'ended' | 'closed' | { readonly error: unknown }): void {
    if (this.#outcome !== 'open') return;
    this.#outcome = outcome;
    this.#values = [];
    this.#at = 0;
    this.#emptied?.();
    this.#wakeReader();
  }

  #wakeReader(): void {
    this.#wake?.();
    this.#wake = undefined;
  }

  async next(): Promise<IteratorResult<unknown, undefined>> {
    while (this.#at === this.#values.length && this.#outcome === 'open') {
      this.#values = [];
      this.#at = 0;
      this.#emptied?.();
      await new Promise<void>((resolve) => (this.#wake = resolve));
    }
    if (this.#at < this.#values.length) return { done: false, value: this.#values[this.#at++] };
    const outcome = this.#outcome;
    // iterators report an end or an error only once
    this.#outcome = 'closed';
    if (typeof outcome === 'object') throw outcome.error;
    return { done: true, value: undefined };
  }

  /** Called when the reader breaks off. */
  return(): Promise<IteratorResult<unknown, undefined>> {
    this.close();
    return Promise.resolve({ done: true, value: undefined });
  }

  [Symbol.asyncIterator](): this {
    return this;
  }
}
