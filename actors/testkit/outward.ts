/**
 * Finds what a function does outside of its state, and each replica would do again: a `dispatch`, a `multicast`, or a
 * timer that outlasts the call. Only calls by the user's own code inside {@link watchedOutward} count.
 *
 * This module must load neither nact nor the library: an ES module sees nact's exports as they are at its first import.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { createRequire, syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers';
import promises from 'node:timers/promises';
import { callerOf, framesOf, wrap } from './ambient.js';

/** A call that was found. */
export interface OutwardCall {
  readonly name: 'dispatch' | 'multicast' | 'setTimeout' | 'setInterval';
  /** The function, file and line of the caller. */
  readonly where: string;
  /** The receiver of a message. */
  readonly target?: unknown;
  /** Only for a timer: true once it has fired or was cleared. */
  readonly isOver?: () => boolean;
}

type Callable = (...args: never[]) => unknown;

/** The list for the calls of the running function. */
export const watchedOutward = new AsyncLocalStorage<OutwardCall[]>();

/** Notes a call of `called`, unless Node.js or a package makes it for its own purposes. */
export function noteOutward(called: Callable, call: Omit<OutwardCall, 'where'>): void {
  const calls = watchedOutward.getStore();
  if (calls && !/\(node:|at node:|[/\\]node_modules[/\\]/.test(framesOf(called)[0] ?? ''))
    calls.push({ ...call, where: callerOf(called) });
}

/** Wraps nact's `dispatch` and the timers for the rest of this process's life. */
export function wrapOutward(): void {
  wrap(createRequire(import.meta.url)('nact') as object, 'dispatch', (wrapper, call, [target]) => {
    // first, because nact throws if the module has no ref in this process
    noteOutward(wrapper, { name: 'dispatch', target });
    return call();
  });
  for (const owner of [globalThis, timers]) {
    for (const name of ['setTimeout', 'setInterval'] as const) {
      wrap(owner, name, (wrapper, call) => {
        const timer = call() as { readonly _destroyed?: boolean };
        noteOutward(wrapper, { name, isOver: () => timer._destroyed === true });
        return timer;
      });
    }
  }
  wrap(promises, 'setTimeout', (wrapper, call) => {
    let isOver = false;
    noteOutward(wrapper, { name: 'setTimeout', isOver: () => isOver });
    return (call() as Promise<unknown>).finally(() => (isOver = true));
  });
  syncBuiltinESMExports();
}
