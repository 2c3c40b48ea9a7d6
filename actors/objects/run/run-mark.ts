/** What promises and errors keep of their run. A program may cache them for long, so they must not keep the run's state. */
import { stackOf, thrownOf } from '../../common/thrown.js';
import type { ObjectType } from '../model/definition.js';
import type { Guarded } from './rejection-guard.js';

type Reports = Omit<Guarded, 'isStopped'>;

/** Stands for a run, also after the run has been collected. */
export class RunMark implements Guarded {
  isStopped = false;
  readonly #reports: WeakRef<Reports>;

  constructor(
    reports: Reports,
    private readonly type: ObjectType,
    private readonly title: string,
  ) {
    this.#reports = new WeakRef(reports);
  }

  reportUnhandled(error: unknown, promise: unknown): void {
    const reports = this.#reports.deref();
    if (reports) reports.reportUnhandled(error, promise);
    else this.warn(error);
  }

  reportHandled(promise: unknown): void {
    this.#reports.deref()?.reportHandled(promise);
  }

  /** Logs an error that the run has not awaited. */
  warn(error: unknown): void {
    const { env, name } = this.type;
    env.warn(
      `unawaited ${name}`,
      `${this.title} has not awaited something that has failed: ${stackOf(thrownOf(error))}`,
    );
  }
}
