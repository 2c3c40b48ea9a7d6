/** A promise together with the functions that settle it. */
export interface Deferred<T = void> {
  readonly promise: Promise<T>;
  readonly resolve: (value: T) => void;
  readonly reject: (error: Error) => void;
}

/** Creates a pending promise. */
export function deferred<T = void>(): Deferred<T> {
  return Promise.withResolvers<T>();
}

/** Creates a pending promise that nobody needs to watch: an unhandled rejection does no harm. */
export function unwatched(): Deferred {
  const made = deferred();
  made.promise.catch(() => undefined);
  return made;
}
