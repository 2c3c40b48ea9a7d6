/**
 * Guards the process against a user's function that must not be async, but is. The caller refuses the promise and does
 * not await it, so an unhandled rejection would end the process.
 */
import { types } from 'node:util';

/** Gives `result` back, and drops its rejection if it is a promise. */
export function unawaited<Result>(result: Result): Result {
  if (types.isPromise(result)) result.catch(() => undefined);
  return result;
}

/**
 * Wraps a user's function in {@link unawaited}. Use it where the option is read, unless the function's source text is
 * needed.
 */
export function synchronous<Argument, Result>(
  f: ((argument: Argument) => Result) | undefined,
): ((argument: Argument) => Result) | undefined {
  if (!f) return f;
  // a prop that is written as a method may reach the other props through `this`
  return function (this: unknown, argument) {
    return unawaited(f.call(this, argument));
  };
}
