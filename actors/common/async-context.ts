/** Keeps the async context of one request from users' code that runs for another. */
import { AsyncResource } from 'node:async_hooks';

/** The context in which the library was loaded. */
const root = new AsyncResource('nact-groups');

/** Calls `action` in a new async context, which has no request's `AsyncLocalStorage` values. */
export function inEmptyContext<T>(action: () => T): T {
  // `enterWith` writes to the running resource, so each action gets its own
  return root.runInAsyncScope(() => new AsyncResource('nact-groups').runInAsyncScope(action));
}
