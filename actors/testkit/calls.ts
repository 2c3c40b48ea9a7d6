/**
 * Finds two kinds of calls by a function that is {@link watched}, also those after an `await`.
 *
 * *Ambient* calls have results that differ between replicas: random numbers, clocks, and the name of the machine. Such a
 * result may change the state once in a thousand times, or never because of a rounding. So each call is reported, with
 * its line, whatever its effect.
 *
 * *Outward* calls are what a function does outside of its state, and each replica would do again: a `dispatch`, a
 * `multicast`, or a timer that outlasts the call. Only those by the user's own code count.
 *
 * This module must load neither nact nor the library: an ES module sees nact's exports as they are at its first import.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import crypto from 'node:crypto';
import { createRequire, syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import timers from 'node:timers';
import promises from 'node:timers/promises';

/** A call that was found. */
export interface Call {
  /** Such as `Math.random` or `dispatch`. */
  readonly name: string;
  /** The function, file and line of the caller. */
  readonly where: string;
}

/** The calls of one run of a function. */
export interface Calls {
  /** The first of each kind, with what to use instead. */
  readonly ambient: (Call & { readonly instead: string })[];
  /** A message has its receiver. A timer `isOver` once it has fired or was cleared. */
  readonly outward: (Call & { readonly target?: unknown; readonly isOver?: () => boolean })[];
}

type Callable = (...args: never[]) => unknown;

const chance = 'ctx.random()';
const time = 'ctx.time';
const random = ['randomUUID', 'randomBytes', 'randomInt', 'randomFill', 'randomFillSync'];
/**
 * Objects with the names that users know them by, their functions, and what to use instead. `Date` is handled where the
 * clock is stopped.
 */
const sources: readonly (readonly [object, string, readonly string[], string])[] = [
  [Math, 'Math', ['random'], chance],
  [crypto, 'crypto', random, chance],
  [crypto.webcrypto, 'crypto', ['randomUUID', 'getRandomValues'], chance],
  [performance, 'performance', ['now'], time],
  [process.hrtime, 'process.hrtime', ['bigint'], time],
  [process, 'process', ['hrtime', 'uptime'], time],
  [os, 'os', ['hostname'], 'a name that the message brings'],
];

/** The calls of the running function. Ambient ones are noticed only while {@link wrapSources} is in force. */
export const watched = new AsyncLocalStorage<Calls>();

/** Notes a call if a watched function made it. `wrapper` is the function that replaces the original. */
export function noteCall(name: string, instead: string, wrapper: Callable): void {
  const calls = watched.getStore()?.ambient;
  if (!calls || calls.some((call) => call.name === name)) return;
  calls.push({ name, instead, where: callerOf(wrapper) });
}

/** Wraps all sources but `Date`. The result removes the wrappers. */
export function wrapSources(): () => void {
  const undone = sources.flatMap(([object, of, names, instead]) =>
    names.map((name) =>
      wrap(object, name, (wrapper, call) => {
        noteCall(`${of}.${name}`, instead, wrapper);
        return call();
      }),
    ),
  );
  // named imports such as `import { randomUUID } from 'node:crypto'` see the wrappers only after this
  syncBuiltinESMExports();
  return () => {
    for (const undo of undone) undo();
    syncBuiltinESMExports();
  };
}

/** Notes a call of `called`, unless Node.js or a package makes it for its own purposes. */
export function noteOutward(called: Callable, call: Omit<Calls['outward'][number], 'where'>): void {
  const calls = watched.getStore()?.outward;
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

/** Runs in the place of a function. `call` calls the original. */
type Around = (wrapper: Callable, call: () => unknown, args: readonly unknown[]) => unknown;

/** Replaces a function of an object until the result is called. */
function wrap(object: object, key: string, around: Around): () => void {
  const own = Object.getOwnPropertyDescriptor(object, key);
  const apply = (target: (...args: unknown[]) => unknown, self: unknown, args: unknown[]): unknown =>
    around(apply, () => Reflect.apply(target, self, args), args);
  const value = new Proxy(Reflect.get(object, key) as (...args: unknown[]) => unknown, { apply });
  Object.defineProperty(object, key, { configurable: true, enumerable: true, writable: true, value });
  return () => void (own ? Object.defineProperty(object, key, own) : Reflect.deleteProperty(object, key));
}

/** The lines of the stack from the caller of a running function outwards. */
function framesOf(wrapper: Callable): string[] {
  const at: { stack?: string } = {};
  Error.captureStackTrace(at, wrapper);
  return (at.stack ?? '').split('\n').slice(1);
}

/** The innermost caller in the user's code, or else the innermost one outside of Node.js. */
function callerOf(wrapper: Callable): string {
  const outside = framesOf(wrapper).filter((frame) => !/\(node:|at node:/.test(frame));
  const frame = outside.find((each) => !each.includes('/node_modules/')) ?? outside[0] ?? '';
  return frame.trim().replace(/^at (Object\.)?/, '');
}
