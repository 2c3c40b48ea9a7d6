/**
 * What a pool and its threads or processes say to each other. Values of the user cross as bytes of `node:v8`, since a
 * message to a thread would turn a `Buffer` into a `Uint8Array`.
 */
import type { Thrown } from '../../../storage/codec/thrown.js';
import type { Lineage } from './kill.js';

/** One run of a job. */
export interface PoolTask {
  readonly id: string;
  readonly attempt: number;
  readonly data: Uint8Array;
}

/** A message to a thread or process. */
export type RunnerOrder = ['load', url: string] | ['run', PoolTask, Lineage | undefined] | ['abort', Thrown] | ['exit'];

/** How a load or a run has ended, if its thread or process is still there. A module that is `unfit` gives no function. */
export type RunOutcome =
  | readonly ['loaded']
  | readonly ['returned', result: Uint8Array, hasReadSignal: boolean]
  | readonly ['unsendable', why: string]
  | readonly ['threw', thrown: Thrown, wasString: boolean]
  | readonly ['unfit', why: string, cause?: Thrown];

/** A message to the pool. */
export type RunnerReport = RunOutcome | ['ready', task?: string] | ['progress', Uint8Array] | ['uncaught', Thrown];

/** The key sets these messages apart from those of a loader on the same channel. */
export type Envelope<Message> = { readonly nactGroups?: Message } | null | undefined;
