/** A promise together with the functions that settle it. */
export interface Deferred<T = void> {
  readonly promise: Promise<T>;
  readonly resolve: (value: T) => void;
  readonly reject: (error: Error) => void;
}

/** What settles the promise that was made last. A closure for each promise would take as much memory as the promise. */
let lastResolve: unknown;
let lastReject: unknown;

function keepSettlers(resolve: unknown, reject: unknown): void {
  lastResolve = resolve;
  lastReject = reject;
}

/** Creates a pending promise. */
export function deferred<T = void>(): Deferred<T> {
  const promise = new Promise<T>(keepSettlers);
  const made = { promise, resolve: lastResolve, reject: lastReject } as Deferred<T>;
  lastResolve = lastReject = undefined;
  return made;
}

/** Creates a pending promise that nobody needs to watch: an unhandled rejection does no harm. */
export function unwatched(): Deferred {
  const made = deferred();
  made.promise.catch(() => undefined);
  return made;
}
