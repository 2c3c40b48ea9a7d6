/**
 * A channel with backpressure from the chunks of a state transfer to the user's `restore`, as an async iterable. The
 * producer waits until the consumer has taken the values of a chunk and asks for more, so at most one chunk is buffered.
 */
export class Feed implements AsyncIterableIterator<unknown, undefined> {
  #values: Iterator<unknown, undefined> | undefined;
  #isOpen = true;
  #failure: { readonly error: unknown } | undefined;
  /** Source and reader take turns. These wake the one that waits. */
  #wakeReader: (() => void) | undefined;
  #wakeSource: (() => void) | undefined;
  #tellFailed!: () => void;
  /** Resolves when the feed fails, even if it has ended before. */
  readonly failed = new Promise<void>((resolve) => (this.#tellFailed = resolve));

  /** Offers values. Resolves when the reader has taken them and asks for more, or has stopped reading. */
  async offer(values: readonly unknown[]): Promise<void> {
    if (!this.#isOpen || values.length === 0) return;
    this.#values = values.values();
    this.#wakeReader?.();
    await new Promise<void>((resolve) => (this.#wakeSource = resolve));
  }

  /** Says that there are no more values, or that nobody reads them any more. */
  end(): void {
    this.#isOpen = false;
    this.#values = undefined;
    this.#wakeSource?.();
    this.#wakeReader?.();
  }

  /** Gives the reader an error at once. */
  fail(error: unknown): void {
    if (this.#isOpen) this.#failure = { error };
    this.end();
    this.#tellFailed();
  }

  async next(): Promise<IteratorResult<unknown, undefined>> {
    while (this.#isOpen) {
      const result = this.#values?.next();
      if (result?.done === false) return result;
      this.#wakeSource?.();
      await new Promise<void>((resolve) => (this.#wakeReader = resolve));
    }
    const failure = this.#failure;
    // iterators report an error only once
    this.#failure = undefined;
    if (failure) throw failure.error;
    return { done: true, value: undefined };
  }

  /** Called when the reader breaks off. */
  return(): Promise<IteratorResult<unknown, undefined>> {
    this.end();
    return Promise.resolve({ done: true, value: undefined });
  }

  [Symbol.asyncIterator](): this {
    return this;
  }
}
