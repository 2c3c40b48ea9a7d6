/** The records, operations and notices of a job queue's state machine. */
import { place } from '../../../lib/heap.js';
import type { Packed } from '../../storage/codec/packed.js';
import type { MachineContext } from '../link/machine.js';
import { checkCount, checkMillis, invalid } from '../../groups/errors/checks.js';
import type { JobTerms, SendJobOptions } from './types.js';

/** Where a job stands. */
export type Stage = 'delayed' | 'waiting' | 'running' | 'done' | 'failed';

/** All stages, in the order in which a job passes them. */
export const stageNames: readonly Stage[] = ['delayed', 'waiting', 'running', 'done', 'failed'];

/** A job as it is added. Snapshots have its fields in this order. */
export function newJob(op: AddJob, number: number, watchers: readonly string[], time: number) {
  const [, id, data, priority, delay, attempts, backoff] = op;
  return {
    id,
    data,
    priority,
    attempts,
    backoff,
    addedAt: time,
    /** Orders jobs by when they were added, and ended ones by when they ended. */
    number,
    stage: (delay > 0 ? 'delayed' : 'waiting') as Stage,
    /** When the job could, or can, begin its next attempt. */
    dueAt: time + delay,
    /** How often it has begun, and how often it has thrown. */
    attempt: 0,
    failures: 0,
    /** How often its process was lost. */
    crashes: 0,
    /** The key of the worker that runs it, or ''. */
    worker: '',
    /** The sessions that wait for its end. */
    watchers,
    /** The result if it is done; otherwise what it last threw, or ''. */
    outcome: '' as Packed,
  };
}

/** A job in a message. */
export type JobMessage = ReturnType<typeof newJob>;

/** A job in a queue. */
export type JobRecord = JobMessage & { [place]: number };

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

/** How much a queue may hold, if no process gives a limit. */
export const boundsDefault = {
  maxBacklog: 100_000,
  maxBytes: 256 * 1024 * 1024,
  keep: 10_000,
  maxCrashes: 10,
};

/** The options of a job. A time limit of 0 is none. Old logs lack the optional fields, here and below. */
export type TermList = readonly [priority: number, delay: number, attempts: number, backoff: number, limit?: number];

/** Checks the given terms, and completes them by the queue's defaults. */
export function termsOf(given: JobTerms, usual: TermList = [0, 0, 1, 1000]): TermList {
  const { priority = usual[0], delay = usual[1], attempts = usual[2], backoff = usual[3], timeLimit } = given;
  checkCount('attempts', attempts);
  checkMillis('backoff', backoff, 0);
  checkMillis('delay', delay, 0);
  if (!Number.isFinite(priority)) throw invalid('priority', 'a finite number', priority);
  if (timeLimit !== undefined && timeLimit !== Infinity) checkMillis('timeLimit', timeLimit);
  return [priority, delay, attempts, backoff, timeLimit ?? usual[4] ?? 0];
}

/**
 * When a job repeats: by `every` if that is positive, or else by `cron`. With `skipStale` the unused one of the two is
 * -1 or '-', not 0 or ''.
 */
export interface Timing {
  readonly every: number;
  readonly cron: string;
  readonly timeZone: string;
}

/** A job that repeats. */
export interface Schedule extends Timing {
  readonly data: Packed;
  readonly terms: TermList;
  /** When it was given, by the caller's clock. */
  readonly since: number;
}

/** The prefix of a schedule's key in the settings. */
export const scheduleMark = 'repeat ';

/** The settings of a whole queue. Its terms are the defaults of the jobs that `ctx.send` adds. */
export interface QueueSettings extends Readonly<typeof boundsDefault>, JobTerms {
  readonly isPaused?: boolean;
  readonly [key: `${typeof scheduleMark}${string}`]: Schedule | undefined;
}

/** Adds a job. */
export type AddJob = readonly ['add', id: string, data: Packed, ...TermList];

/**
 * A job of `ctx.send`. It must be equal at all replicas of its source, whose processes may open the queue with different
 * options. So the queue's state machine adds the defaults, and the id.
 */
export type SentJob = readonly ['sent', data: Packed, options?: SendJobOptions];

/** Names one attempt. Its ticket is 0 if an old log has begun it. */
export type AttemptId = readonly [id: string, ticket: number, addedAt: number];

/**
 * Reports the end of an attempt. One that was `interrupted` does not count as a failure. The report is `late` if the
 * worker knows that the group has taken the job from it. `details` is a packed `Thrown`: what the function threw, or
 * why a result cannot be sent.
 */
export type End = readonly [
  'end' | 'late',
  id: string,
  how: 'done' | 'threw' | 'unsendable' | 'interrupted',
  outcome: Packed,
  ticket?: number,
  addedAt?: number,
  details?: Packed,
];

/** A read-only operation. */
export type Query =
  | readonly ['get', id: string]
  | readonly ['list', stages: readonly Stage[], limit: number, sizeMax: number]
  | readonly ['counts']
  | readonly ['settings'];

/** An operation of a queue. `work` sets a worker's concurrency; with 0 it gets no more jobs. */
export type JobOp =
  | AddJob
  | End
  | Query
  | readonly ['cancel' | 'discard', id: string]
  | readonly ['progress', id: string, ticket: number, progress: Packed]
  | readonly ['pause' | 'listen', isOn: boolean]
  | readonly ['plan', name: string, last: number, tick: number, dueAt: number, timing: Timing]
  | readonly ['back', worker: number, sessions: readonly string[], running: readonly AttemptId[]]
  | readonly ['watch' | 'remove' | 'retry', id: string]
  | readonly ['work', worker: number, concurrency: number]
  | readonly ['bound', settings: Partial<QueueSettings>];

/** Gives a job to a worker. */
export type RunJob = readonly [
  'run',
  worker: number,
  id: string,
  data: Packed,
  attempt: number,
  ticket: number,
  addedAt: number,
  timeLimit: number,
];

/** What listeners hear of a job. `value` is its progress, its result, or what it threw. */
export type Event = readonly [
  'event',
  kind: 'progress' | 'completed' | 'retrying' | 'failed',
  id: string,
  attempt: number,
  value: Packed,
  details: Packed,
];

/** `abort`, `paused` and `plan` go to workers, and `over` to those who wait for a job. */
export type JobNotice =
  | RunJob
  | Event
  | readonly ['abort', worker: number, ticket: number, id: string, why: 'cancelled' | 'removed' | 'taken']
  | readonly ['plan', name: string, last: number, timing: Timing]
  | readonly ['paused', worker: number]
  | readonly ['over', id: string, how: 'done' | 'failed' | 'removed' | 'unknown', outcome: Packed, details?: Packed];

/** The context in which a queue applies a message or a view. */
export type QueueMachineContext = MachineContext<JobNotice>;

/** A job as a query returns it. */
export interface Described extends JobMessage {
  readonly details?: Packed | undefined;
  readonly progress?: Packed | undefined;
}

/** The `outcome` of a job that was cancelled. */
export const cancelled = 'it was cancelled';

/** A copy of a job as it is now. */
export function rowOf({ [place]: _, ...row }: JobRecord): JobMessage {
  return row;
}
