/** Promises for the timers of a node. Unlike those of `node:timers/promises`, they follow the test kit's virtual time. */

/** A source of timers, such as a node's runtime or its environment. */
interface Timers {
  after(millis: number, run: () => void, kind?: 'background'): unknown;
}

/** Resolves after so many milliseconds. A runtime's timer keeps the process alive, unless its kind is `background`. */
export function sleep(timers: Timers, millis: number, kind?: 'background'): Promise<void> {
  return new Promise((resolve) => timers.after(millis, resolve, kind));
}

/** Resolves when the event loop has had a turn. */
export function nextTurn(env: { soon(run: () => void): void }): Promise<void> {
  return new Promise((resolve) => env.soon(resolve));
}
