/**
 * A promise that tells when it rejects without a handler, as the process does for any promise, but whatever the program
 * has done to the process. `await` calls the `then` of a subclass, so that sees every handler.
 */

/** Who watches such promises. */
export interface PromiseWatcher {
  reportUnhandled(error: unknown, promise: unknown): void;
  reportHandled(promise: unknown): void;
}

/** The promises that derive from it by `then`, `catch` and `finally` are watched too. The process hears of none. */
export class WatchedPromise<Value> extends Promise<Value> {
  #watcher: PromiseWatcher | undefined;
  #isHandled = false;

  static override get [Symbol.species](): PromiseConstructor {
    return Promise;
  }

  /** A promise that settles as `source` does. */
  static of<Value>(source: Promise<Value>, watcher: PromiseWatcher): Promise<Value> {
    const promise = new WatchedPromise<Value>((resolve, reject) => void source.then(resolve, reject));
    promise.#watcher = watcher;
    void Promise.prototype.then.call(promise, undefined, (error) => {
      if (!promise.#isHandled) watcher.reportUnhandled(error, promise);
    });
    return promise;
  }

  override then<Result = Value, Recovered = never>(
    onResolved?: ((value: Value) => Result | PromiseLike<Result>) | null,
    onRejected?: ((error: unknown) => Recovered | PromiseLike<Recovered>) | null,
  ): Promise<Result | Recovered> {
    const derived = super.then(onResolved, onRejected);
    this.#isHandled = true;
    this.#watcher?.reportHandled(this);
    return this.#watcher ? WatchedPromise.of(derived, this.#watcher) : derived;
  }
}
