/** A promise together with the functions that settle it. */
export interface Deferred<T = void> {
  readonly promise: Promise<T>;
  readonly resolve: (value: T) => void;
  readonly reject: (error: Error) => void;
}

/** Creates a pending promise. */
export function deferred<T = void>(): Deferred<T> {
  let resolve!: (value: T) => void;
  let reject!: (error: Error) => void;
  const promise = new Promise<T>((yes, no) => {
    resolve = yes;
    reject = no;
  });
  return { promise, resolve, reject };
}

/** Creates a pending promise that nobody needs to watch: an unhandled rejection does no harm. */
export function unwatched(): Deferred {
  const made = deferred();
  made.promise.catch(() => undefined);
  return made;
}

/** As {@link unwatched}, but it makes its promise on first use. */
export class LateDeferred implements Deferred {
  #made: Deferred | undefined;

  get promise(): Promise<void> {
    return this.#whole().promise;
  }

  get resolve(): () => void {
    return this.#whole().resolve;
  }

  get reject(): (error: Error) => void {
    return this.#whole().reject;
  }

  #whole(): Deferred {
    return (this.#made ??= unwatched());
  }
}
