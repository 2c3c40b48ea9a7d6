/**
 * Keeps the end of a run from ending its process.
 *
 * Code that outlives its run has to be stopped by a rejection: a promise that never settled would skip its `finally`
 * blocks, and so keep locks and connections. But nobody awaits an async callback, as in `stream.on('data', async ...)`,
 * and Node.js ends at an unhandled rejection. So for a while after such a rejection, the promises of that code count as
 * handled. Those of all other code do not.
 */
import { clearTimeout, setTimeout } from 'node:timers';
import v8 from 'node:v8';

const hasHooks = !('bun' in process.versions || 'deno' in process.versions);

const ignore = (): void => undefined;

/** The guard of a process. It costs nothing while it covers no error. */
export class RejectionGuard {
  readonly #errors = new WeakSet<object>();
  /** The promises that the guard itself has made. */
  readonly #own = new WeakSet<object>();
  #unhook: (() => void) | undefined;
  #unlisten: (() => void) | undefined;
  #coversAll = false;
  #timer: NodeJS.Timeout | undefined;
  #until = 0;

  /** `isInside` says whether the running code has outlived its run. */
  constructor(private readonly isInside: () => boolean) {}

  /** Covers what follows from an error for so many milliseconds. */
  cover(error: unknown, millis: number): void {
    if (typeof error === 'object' && error !== null) this.#errors.add(error);
    const isElsewhere = !this.isInside();
    if (hasHooks) this.#unhook ??= this.#hook();
    if (!hasHooks || isElsewhere) this.#unlisten ??= this.#listen();
    if (isElsewhere) this.#coverTurn();
    this.#until = Math.max(this.#until, performance.now() + Math.min(Math.max(millis, 10_000), 600_000));
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#end(), this.#until - performance.now()).unref();
  }

  #end(): void {
    this.#unhook?.();
    this.#unlisten?.();
    this.#unhook = undefined;
    this.#unlisten = undefined;
  }

  /** A shared emitter calls a run's listener in its own async context. There only the time tells what the error rejects. */
  #coverTurn(): void {
    this.#coversAll = true;
    queueMicrotask(() =>
      process.nextTick(() => {
        this.#coversAll = false;
      }),
    );
  }

  #hook(): () => void {
    return v8.promiseHooks.onSettled((promise) => {
      if ((this.#coversAll || this.isInside()) && !this.#own.has(promise))
        this.#own.add(Promise.prototype.then.call(promise, ignore, ignore));
    }) as () => void;
  }

  /** Where the hook does not reach, only the covered errors themselves are known, and the program's own listeners hear of them. */
  #listen(): () => void {
    const listener = (error: Error | undefined): void => {
      const isCovered = this.#errors.has(error as object) || this.#errors.has(error?.cause as object);
      if (!isCovered && process.listenerCount('unhandledRejection') === 1) throw error as Error;
    };
    process.on('unhandledRejection', listener);
    return () => process.off('unhandledRejection', listener);
  }
}
