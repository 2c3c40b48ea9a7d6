/** What promises and errors keep of their run. A program may cache them for long, so they must not keep the run's state. */
import { stackOf, thrownOf } from '../../storage/codec/thrown.js';
import type { ObjectType } from '../model/definition.js';
import { titleOfRun } from '../model/describing.js';
import type { Guarded } from './rejection-guard.js';

type Reports = Omit<Guarded, 'isStopped'>;

/** The parts of a run's title. Only a warning joins them, because that calls the user's `label`. */
interface RunName {
  readonly type: ObjectType;
  readonly key: string;
  readonly method: string;
  /** What `forUser` gives. */
  readonly user: string;
}

/** Stands for a run, also after the run has been collected. */
export class RunMark implements Guarded {
  isStopped = false;
  /** Undefined once the run has ended. */
  #reports: Reports | undefined;
  /** Made once: a `label` that leaves a rejection behind would otherwise cause warnings without end. */
  #title: string | undefined;

  constructor(
    reports: Reports | undefined,
    private readonly name: RunName,
  ) {
    this.#reports = reports;
  }

  /** Lets go of a run that has ended. From now on its errors are only logged. */
  detach(): void {
    this.#reports = undefined;
  }

  reportUnhandled(error: unknown, promise: unknown): void {
    if (this.#reports) this.#reports.reportUnhandled(error, promise);
    else this.warn(error);
  }

  reportHandled(promise: unknown): void {
    this.#reports?.reportHandled(promise);
  }

  /** Logs an error that the run has not awaited. */
  warn(error: unknown): void {
    const { type, key, method, user } = this.name;
    this.#title ??= titleOfRun(type, key, method) + user;
    type.env.warn(
      `unawaited ${type.name} ${method}`,
      `${this.#title} has not awaited something that has failed: ${stackOf(thrownOf(error))}`,
    );
  }
}
