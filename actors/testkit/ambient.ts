/**
 * Finds calls whose results differ between replicas: random numbers, clocks, and the name of the machine.
 *
 * Such a result may change the state once in a thousand times, or never because of a rounding. So each call is
 * reported, with its line, whatever its effect. Only calls by a function that is {@link watched} count, also those
 * after an `await`.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';

/** A call that was found. */
export interface AmbientCall {
  /** Such as `Math.random`. */
  readonly name: string;
  /** The function, file and line of the caller. */
  readonly where: string;
  /** What to use instead. */
  readonly instead: string;
}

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

/** The list for the calls of the running function. They are noticed only while {@link wrapSources} is in force. */
export const watched = new AsyncLocalStorage<AmbientCall[]>();

/** Notes a call if a watched function made it. `wrapper` is the function that replaces the original. */
export function noteCall(name: string, instead: string, wrapper: (...args: never[]) => unknown): void {
  const calls = watched.getStore();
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

/** Runs in the place of a function. `call` calls the original. */
type Around = (wrapper: (...args: never[]) => unknown, call: () => unknown, args: readonly unknown[]) => unknown;

/** Replaces a function of an object until the result is called. */
export function wrap(object: object, key: string, around: Around): () => void {
  const own = Object.getOwnPropertyDescriptor(object, key);
  const apply = (target: (...args: unknown[]) => unknown, self: unknown, args: unknown[]): unknown =>
    around(apply, () => Reflect.apply(target, self, args), args);
  const value = new Proxy(Reflect.get(object, key) as (...args: unknown[]) => unknown, { apply });
  Object.defineProperty(object, key, { configurable: true, enumerable: true, writable: true, value });
  return () => void (own ? Object.defineProperty(object, key, own) : Reflect.deleteProperty(object, key));
}

/** The lines of the stack from the caller of a running function outwards. */
export function framesOf(wrapper: (...args: never[]) => unknown): string[] {
  const at: { stack?: string } = {};
  Error.captureStackTrace(at, wrapper);
  return (at.stack ?? '').split('\n').slice(1);
}

/** The innermost caller in the user's code, or else the innermost one outside of Node.js. */
export function callerOf(wrapper: (...args: never[]) => unknown): string {
  const outside = framesOf(wrapper).filter((frame) => !/\(node:|at node:/.test(frame));
  const frame = outside.find((each) => !each.includes('/node_modules/')) ?? outside[0] ?? '';
  return frame.trim().replace(/^at (Object\.)?/, '');
}
