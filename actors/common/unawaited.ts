/** Guards the process against a user's function that must not be async, but is. */
import { types } from 'node:util';

/** Gives `result` back. If that is a promise, the caller refuses it and nobody awaits it, so its rejection is dropped. */
export function unawaited<Result>(result: Result): Result {
  if (types.isPromise(result)) result.catch(() => undefined);
  return result;
}
