/** Keeps the async context of one request from users' code that runs for another. */
import { AsyncResource } from 'node:async_hooks';

/** An async context. It keeps no process alive, and says so to tools that look for open handles, such as Jest. */
export class Scope extends AsyncResource {
  hasRef(): boolean {
    return false;
  }
}

/** The context in which the library was loaded. */
const root = new Scope('nact-groups');

/** Calls `action` in a new async context, which has no request's `AsyncLocalStorage` values. */
export function inEmptyContext<T>(action: () => T): T {
  // `enterWith` writes to the running resource, so each action gets its own
  return root.runInAsyncScope(() => new Scope('nact-groups').runInAsyncScope(action));
}
