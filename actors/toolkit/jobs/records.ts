/** What the state of a queue of jobs holds, and what it tells the processes. */
import type { place } from '../base/heap.js';
import type { Packed } from '../base/packing.js';

/** Where a job stands. */
export type Stage = 'delayed' | 'waiting' | 'running' | 'done' | 'failed';

/** One job. */
export interface JobRecord {
  readonly id: string;
  readonly data: Packed;
  readonly priority: number;
  readonly attempts: number;
  readonly backoff: number;
  readonly addedAt: number;
  /** Orders jobs by when they were added, and ended ones by when they ended. */
  number: number;
  stage: Stage;
  /** When the job could, or can, begin its next attempt. */
  dueAt: number;
  /** How often it has begun, and how often it has thrown. */
  attempt: number;
  failures: number;
  /** How often its process was lost. */
  crashes: number;
  /** The key of the worker that runs it, or ''. */
  worker: string;
  /** The sessions that wait for its end. */
  watchers: readonly string[];
  /** The result if it is done; otherwise what it last threw, or ''. */
  outcome: Packed;
  [place]: number;
}

/** A job in a message. */
export type JobRow = Omit<JobRecord, typeof place>;

/** One function that does jobs. */
export interface WorkerRecord {
  readonly key: string;
  readonly session: string;
  /** Its number within its process. */
  readonly number: number;
  concurrency: number;
  running: number;
  /** Orders workers by when they last got a job. */
  served: number;
}

/** How much a queue may hold. */
export interface Bounds {
  readonly maxBacklog: number;
  readonly maxBytes: number;
  readonly keep: number;
  readonly maxCrashes: number;
}

/** The limits of a queue for which no process gives any. */
export const boundsDefault: Bounds = { maxBacklog: 100_000, maxBytes: 256 * 1024 * 1024, keep: 10_000, maxCrashes: 10 };

/** Adds a job. */
export type Add = readonly [
  'add',
  id: string,
  data: Packed,
  priority: number,
  delay: number,
  attempts: number,
  backoff: number,
];

/** Reports the end of an attempt. One that was `interrupted` does not count as a failure. */
export type End = readonly ['end', id: string, how: 'done' | 'threw' | 'unsendable' | 'interrupted', outcome: Packed];

/** Asks without changing anything. */
export type Query =
  | readonly ['get', id: string]
  | readonly ['list', stages: readonly Stage[], limit: number, sizeMax: number]
  | readonly ['counts'];

/** A worker with a concurrency of 0 gets no more jobs. */
export type Op =
  | Add
  | End
  | Query
  | readonly ['watch' | 'remove' | 'retry', id: string]
  | readonly ['work', worker: number, concurrency: number]
  | readonly ['bound', bounds: Partial<Bounds>];

/** `run` goes to a worker, `over` to those who wait for a job. */
export type Notice =
  | readonly ['run', worker: number, id: string, data: Packed, attempt: number]
  | readonly ['over', id: string, how: 'done' | 'failed' | 'removed' | 'unknown', outcome: Packed];

/** A copy of a job as it is now. */
export function rowOf(job: JobRecord): JobRow {
  const {
    id,
    data,
    priority,
    attempts,
    backoff,
    addedAt,
    number,
    stage,
    dueAt,
    attempt,
    failures,
    crashes,
    worker,
    watchers,
    outcome,
  } = job;
  return {
    id,
    data,
    priority,
    attempts,
    backoff,
    addedAt,
    number,
    stage,
    dueAt,
    attempt,
    failures,
    crashes,
    worker,
    watchers,
    outcome,
  };
}
