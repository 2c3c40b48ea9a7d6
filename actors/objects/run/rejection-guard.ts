/**
 * Keeps a rejection in a method from ending its process, and then each process that takes the method over.
 *
 * Code that outlives its run has to be stopped by a rejection: a promise that never settled would skip its `finally`
 * blocks, and so keep locks and connections. But nobody awaits an async callback, as in `stream.on('data', async ...)`,
 * or a helper whose `await` was forgotten.
 *
 * Invariant: an unhandled rejection of any other code has the consequences that it would have without this file.
 */
import { BrokenInvariant } from '../model/assert.js';

/** A run, as far as the guard needs it. */
export interface Guarded {
  /** True once the library has stopped its code by an error. */
  readonly isStopped: boolean;
  /** Gets an error that nobody has awaited, and its promise again if somebody does so later. */
  reportUnhandled(error: unknown, promise: unknown): void;
  reportHandled(promise: unknown): void;
}

/** The guard of a process. */
export class RejectionGuard {
  /** The errors that the library has given to runs. A shared emitter calls a run's listener in another async context. */
  readonly #owners = new WeakMap<object, Guarded>();
  /** The promises of which the program's listeners have not heard. */
  readonly #hidden = new WeakSet<object>();
  /** The promises that were reported to runs. */
  readonly #reported = new WeakMap<object, Guarded>();
  #isInstalled = false;

  /** `current` gives the run that the running code belongs to. */
  constructor(private readonly current: () => Guarded | undefined) {}

  /** Notes that the library gives this error to a run. */
  cover(error: unknown, run: Guarded): void {
    if (typeof error === 'object' && error !== null) this.#owners.set(error, run);
  }

  /** Call it before a method runs. */
  install(): void {
    if (this.#isInstalled) return;
    this.#isInstalled = true;
    if ('bun' in process.versions || 'deno' in process.versions) this.#listen();
    else this.#intercept();
  }

  /** Who has caused a rejection: the library, a method's own code, or code outside of methods. Reports the first two. */
  #blame(error: unknown, promise: unknown): 'library' | 'method' | 'other' {
    const cause: unknown = error instanceof Error && Object.getOwnPropertyDescriptor(error, 'cause')?.value;
    const owner = this.#owners.get(error as object) ?? this.#owners.get(cause as object);
    const run = owner ?? this.current();
    if (!run || error instanceof BrokenInvariant) return 'other';
    if (owner !== this.current() || !run.isStopped) run.reportUnhandled(error, promise);
    if (typeof promise === 'object' && promise !== null) this.#reported.set(promise, run);
    return owner || run.isStopped ? 'library' : 'method';
  }

  /** A listener would turn off Node.js's default for all code, and could not keep an error from one that exits. */
  #intercept(): void {
    const emit = process.emit.bind(process) as (event: string, ...args: unknown[]) => boolean;
    const guarded: typeof emit = (event, ...args) => {
      if (event === 'rejectionHandled') this.#reported.get(args[0] as object)?.reportHandled(args[0]);
      if (event === 'rejectionHandled' && this.#hidden.has(args[0] as object)) return true;
      if (event !== 'unhandledRejection') return emit(event, ...args);
      const [error, promise] = args;
      const culprit = this.#blame(error, promise);
      if (culprit !== 'library') return emit(event, ...args) || culprit === 'method';
      if (typeof promise === 'object' && promise !== null) this.#hidden.add(promise);
      return true;
    };
    process.emit = guarded as typeof process.emit;
  }

  /** Bun and Deno emit nothing without a listener. */
  #listen(): void {
    process.on('rejectionHandled', (promise) => this.#reported.get(promise)?.reportHandled(promise));
    process.on('unhandledRejection', (error, promise) => {
      if (this.#blame(error, promise) === 'other' && process.listenerCount('unhandledRejection') === 1) throw error;
    });
  }
}
