/**
 * What a pool and its threads or processes say to each other. Values of the user cross as bytes of `node:v8`, since a
 * message to a thread would turn a `Buffer` into a `Uint8Array`.
 */
import type { Thrown } from '../../../common/thrown.js';

/** One run of a job. */
export interface PoolTask {
  /** The URL of the module. */
  readonly module: string;
  readonly id: string;
  readonly attempt: number;
  readonly data: Uint8Array;
}

/** A message to a thread or process. */
export type RunnerOrder = readonly ['run', task: PoolTask] | readonly ['abort', why: Thrown] | readonly ['exit'];

/** How a run has ended, if its thread or process is still there. A module that is `unfit` gives no function. */
export type RunOutcome =
  | readonly ['returned', result: Uint8Array, hasReadSignal: boolean]
  | readonly ['unsendable', why: string]
  | readonly ['threw', thrown: Thrown, wasString: boolean]
  | readonly ['unfit', why: string, cause?: Thrown];

/** A message to the pool. Its key sets it apart from those that a job or a loader sends on the same channel. */
export interface RunnerReport {
  readonly nactGroups:
    | RunOutcome
    | readonly ['ready']
    | readonly ['progress', value: Uint8Array]
    | readonly ['uncaught', thrown: Thrown];
}
