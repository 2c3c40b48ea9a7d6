/**
 * Guards the process against a user's function that must not be async, but is. Whoever calls it refuses the promise, and
 * nobody awaits that. So its rejection would end the process.
 */
import { types } from 'node:util';

/** Gives `result` back, and drops its rejection if it is a promise. */
export function unawaited<Result>(result: Result): Result {
  if (types.isPromise(result)) result.catch(() => undefined);
  return result;
}

/** Guards all calls of an option's function. Use it where the option comes in, unless the function's text matters. */
export function synchronous<Argument, Result>(
  f: ((argument: Argument) => Result) | undefined,
): ((argument: Argument) => Result) | undefined {
  if (!f) return f;
  // a prop that is written as a method may use its siblings
  return function (this: unknown, argument) {
    return unawaited(f.call(this, argument));
  };
}
