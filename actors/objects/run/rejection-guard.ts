/**
 * Keeps a rejection in a method from ending its process, and then each process that takes the method over.
 *
 * Code that outlives its run has to be stopped by a rejection: a promise that never settled would skip its `finally`
 * blocks, and so keep locks and connections. But nobody awaits an async callback, as in `stream.on('data', async ...)`,
 * or a helper whose `await` was forgotten.
 *
 * Invariant: an unhandled rejection of any other code has the consequences that it would have without this file.
 */
import { isBrokenInvariant } from '../model/assert.js';
import { PromiseMakers } from './promise-makers.js';
import { RejectionHook, type RejectionListener, type Treatment } from './rejection-hook.js';

/** A run, as far as the guard needs it. */
export interface Guarded {
  /** True once the library has stopped its code by an error. */
  readonly isStopped: boolean;
  /** Gets an error that nobody has awaited, and its promise again if somebody does so later. */
  reportUnhandled(error: unknown, promise: unknown): void;
  reportHandled(promise: unknown): void;
}

/** Finds the run behind each unhandled rejection of a process. */
export class RejectionGuard implements RejectionListener {
  readonly hook: RejectionHook;
  readonly #makers: PromiseMakers<Guarded>;
  /** The errors that the library has given to runs. A shared emitter calls a run's listener in another async context. */
  readonly #owners = new WeakMap<object, Guarded>();
  /** The promises that were reported to runs. */
  readonly #reported = new WeakMap<object, Guarded>();

  /** `current` gives the run that the running code belongs to. */
  constructor(current: () => Guarded | undefined) {
    this.#makers = new PromiseMakers(current);
    this.hook = new RejectionHook(this, this.#makers);
  }

  /** Notes that the library gives this error to a run. */
  cover(error: unknown, run: Guarded): void {
    this.hook.ensure();
    if (typeof error === 'object' && error !== null) this.#owners.set(error, run);
  }

  /** True if the library has given this error, or its cause, to a run. */
  isCovered(error: unknown): boolean {
    return this.#ownerOf(error) !== undefined;
  }

  /** Lets the program's listeners hear of a method's own error that the process has not reported. */
  tellProgram(error: unknown, promise: unknown): void {
    if (!this.isCovered(error)) this.hook.announce(error, promise);
  }

  /** The program hears of a method's own errors, and not of those that the library has caused. */
  onUnhandled(error: unknown, promise: unknown): Treatment {
    const owner = this.#ownerOf(error);
    const maker = this.#makers.of(promise);
    const run = owner ?? maker;
    if (!run || isBrokenInvariant(error)) return 'usual';
    if (owner !== maker || !run.isStopped) run.reportUnhandled(error, promise);
    if (typeof promise === 'object' && promise !== null) this.#reported.set(promise, run);
    return owner || run.isStopped ? 'hide' : 'tolerate';
  }

  onHandled(promise: unknown): void {
    this.#reported.get(promise as object)?.reportHandled(promise);
  }

  #ownerOf(error: unknown): Guarded | undefined {
    const cause: unknown = error instanceof Error && Object.getOwnPropertyDescriptor(error, 'cause')?.value;
    return this.#owners.get(error as object) ?? this.#owners.get(cause as object);
  }
}
