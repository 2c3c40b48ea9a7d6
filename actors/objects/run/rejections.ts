/** What becomes of the errors in a run's code that nothing handles. In a transaction they fail the run (rule Y3). */
import { InvalidOption } from '../../groups/api/index.js';
import type { ObjectType } from '../model/definition.js';
import { forUser } from '../model/describing.js';
import type { Origin } from '../model/origin.js';
import type { InnerCalls } from './inner-calls.js';
import type { RejectionGuard } from './rejection-guard.js';
import { RunMark } from './run-mark.js';
import type { TimeLimit } from './time-limit.js';
import type { Wait } from './waits.js';
import { WatchedPromise } from './watched-promise.js';

/** What this file reads of a `Run`. */
interface RunState {
  readonly runner: { readonly type: ObjectType };
  readonly title: string;
  readonly key: string;
  readonly method: string;
  readonly origin: Origin;
  readonly phase: string;
  readonly isOpen: boolean;
  readonly isAtomic: boolean;
  readonly hasFailed: boolean;
  readonly error: unknown;
  readonly inner: InnerCalls | undefined;
  readonly timeLimit: TimeLimit;
}

/** The unhandled rejections of one run. */
export class Rejections {
  #mark: RunMark | undefined;
  /** See `RejectionHook.ensure`. */
  #hookAtStart: number | undefined;
  /** In a transaction: what was open when the method returned. */
  #unawaited: Wait | undefined;

  constructor(
    private readonly run: RunState,
    private readonly guard: RejectionGuard,
  ) {}

  /** Made at its first use, so that a method without promises pays nothing. */
  get mark(): RunMark {
    if (this.#mark) return this.#mark;
    const { runner, key, method, origin, isOpen } = this.run;
    this.#mark = new RunMark(isOpen ? this : undefined, { type: runner.type, key, method, user: forUser(origin.user) });
    return this.#mark;
  }

  /** Call it before the method begins. */
  noteStart(): void {
    this.#hookAtStart = this.guard.hook.ensure();
  }

  /** Call it when the run has ended. */
  noteEnd(): void {
    this.#mark?.detach();
  }

  /** Notes that the run's code gets this error from the library. */
  cover(error: unknown): void {
    if (this.run.hasFailed) this.mark.isStopped = true;
    this.guard.cover(error, this.mark);
  }

  /** Gives a promise that tells by itself if it rejects without a handler. */
  watch<Result>(promise: Promise<Result>): Promise<Result> {
    return WatchedPromise.of(promise, {
      reportHandled: (watched) => this.reportHandled(watched),
      reportUnhandled: (error, watched) =>
        this.run.isOpen ? this.reportUnhandled(error, watched) : this.#reportLate(error, watched),
    });
  }

  reportHandled(promise: unknown): void {
    this.run.inner?.looseEnds?.unhandled.delete(promise);
  }

  reportUnhandled(error: unknown, promise: unknown): void {
    const { run } = this;
    if (run.isAtomic && run.isOpen) run.inner?.looseEnds?.unhandled.set(promise, error);
    else this.mark.warn(error);
  }

  /** Call it when the method has returned, with what it has left open. Gives an error if the run must not commit. */
  objectionToReturn(open: Wait | undefined): Error | undefined {
    const { run } = this;
    // also for an ordinary method, whose code may go on
    const isHeard = this.guard.hook.ensure() === (this.#hookAtStart ?? NaN);
    if (run.isAtomic) this.#unawaited ??= open;
    if (!run.isOpen || !this.#unawaited || isHeard) return undefined;
    const why = 'this process may not tell whether that fails';
    return new InvalidOption(
      `${run.title} has returned while ${this.#unawaited.describe()} is open, and ${why}: add the await that it lacks`,
    );
  }

  /** Call it when the run has failed. */
  noteFailure(): void {
    const { run } = this;
    // one of them may be why the method has hung
    const hasHung = run.phase === 'aborted' && run.timeLimit.left <= 0;
    for (const [promise, error] of run.inner?.looseEnds?.unhandled ?? []) {
      if (hasHung || (error !== run.error && !this.guard.isCovered(error))) this.reportUnhandled(error, promise);
      if (promise instanceof WatchedPromise) this.guard.tellProgram(error, promise);
    }
  }

  /** The caller of a run that has failed has the library's errors already. */
  #reportLate(error: unknown, promise: unknown): void {
    if (this.mark.isStopped || (this.run.hasFailed && this.guard.isCovered(error))) return;
    this.reportUnhandled(error, promise);
    this.guard.tellProgram(error, promise);
  }
}
