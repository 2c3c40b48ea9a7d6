/** A queue of jobs as its users see it. */
import type { Observable } from 'rxjs';
import type { SendTarget } from '../../groups/api/index.js';
import type { Tool, ToolOptions, WaitOptions } from '../base/types.js';

/**
 * When and how often a job is tried. The process that adds the job decides.
 *
 * @example
 * ```ts
 * const patiently: JobTerms = { attempts: 5, backoff: 2000 };
 * await jobs<string>(system, 'mails').add('ann@example.org', patiently);
 * ```
 */
export interface JobTerms {
  /** The job has failed when its function has thrown so often. The loss of a process does not count. Default 1. */
  readonly attempts?: number | undefined;
  /** The pause after the first throw, in milliseconds. It doubles each time, up to an hour. Default 1000. */
  readonly backoff?: number | undefined;
  /** The job begins no sooner than after so many milliseconds. Default 0. */
  readonly delay?: number | undefined;
  /** Jobs with lower numbers begin first. Default 0. */
  readonly priority?: number | undefined;
  /**
   * An attempt that runs for so many milliseconds is aborted, and counts as a throw. On a queue it also holds for the
   * jobs of other processes that have none. Default: no limit.
   */
  readonly timeLimit?: number | undefined;
}

/**
 * Options of {@link jobs}. The terms are defaults for this object's `add`. The last process that gives a limit sets it
 * for all, and the last that gives a term sets it for the jobs of `ctx.send`.
 *
 * @example
 * ```ts
 * const options: JobsOptions = { concurrency: 4, attempts: 3, maxBacklog: 1000 };
 * jobs(system, 'mails', (to: string) => console.log(to), options);
 * ```
 */
export interface JobsOptions extends ToolOptions, JobTerms {
  /** How many jobs this process does at once. Default 1. */
  readonly concurrency?: number | undefined;
  /** Where a module runs its jobs: each in a child process (the default) or, except under Deno, in a worker thread. */
  readonly isolation?: 'process' | 'thread' | undefined;
  /** How many jobs may be unfinished. Beyond it `add` fails with {@link ToolFull}. Default 100,000. */
  readonly maxBacklog?: number | undefined;
  /** The same for the bytes of these jobs. Default 256 MiB. */
  readonly maxBytes?: number | undefined;
  /** The queue remembers so many jobs that are done, and as many that failed, each within 64 MiB. Default 10,000. */
  readonly keep?: number | undefined;
  /** A job has failed when so many processes have crashed while they ran it. Default 10. */
  readonly maxCrashes?: number | undefined;
  /** Keeps the queue in the node's `directory`. `add` resolves when the job is on all disks. Default: true with a `directory`. */
  readonly durable?: boolean | undefined;
}

/**
 * Options of `add`. The signal and the timeout end the waits for the job and for its result, not the job.
 *
 * @example
 * ```ts
 * const once: AddOptions = { id: 'welcome ann' };
 * await jobs<string>(system, 'mails').add('ann@example.org', once).done;
 * ```
 */
export interface AddOptions extends WaitOptions, JobTerms {
  /** If the queue knows this id, nothing is added, and `done` has the result of the known job. Default: a new id. */
  readonly id?: string | undefined;
}

/**
 * Options of the jobs that `ctx.send` adds: see {@link Jobs.with}.
 *
 * @example
 * ```ts
 * const tomorrow: SendJobOptions = { delay: 24 * 3_600_000 };
 * const reminders = jobs<string>(system, 'mails').with(tomorrow);
 * spawnReplicated(system, (n: number, to: string, ctx) => (ctx.send(reminders, to), n + 1), 'users', { initialState: 0 });
 * ```
 */
export interface SendJobOptions extends JobTerms {
  /** If the queue knows this id, nothing is added. Default: a new id. */
  readonly id?: string | undefined;
}

/**
 * What the function of a queue gets beside a job's data.
 *
 * @example
 * ```ts
 * jobs(system, 'hooks', async (url: string, { signal }: JobContext) => (await fetch(url, { signal })).status);
 * ```
 */
export interface JobContext {
  readonly id: string;
  /** 1 at first. It grows when the function has thrown, and when its process was lost. */
  readonly attempt: number;
  /**
   * Aborts when the job is cancelled, removed or over its time limit, and when this process is cut off or leaves. Stop
   * the work then, and throw.
   */
  readonly signal: AbortSignal;
  /** Tells how far the job has come, by any value that a message can hold. {@link Jobs.events} and `get` show it. */
  readonly progress: (value: unknown) => void;
}

/**
 * The result of `add`: a promise that resolves when the queue has the job.
 *
 * @example
 * ```ts
 * const job: AddedJob<number> = jobs(system, 'squares', (n: number) => n * n).add(7);
 * console.log(job.id, (await job).isNew, await job.done);
 * ```
 */
export interface AddedJob<Result> extends Promise<{
  readonly id: string;
  readonly isNew: boolean;
  readonly done: Promise<Result>;
}> {
  readonly id: string;
  /** Resolves with what the function returned. Rejects with {@link JobFailed}, or if the job could not be added. */
  readonly done: Promise<Result>;
}

/**
 * A job as the queue knows it.
 *
 * @example
 * ```ts
 * const failed: JobInfo<string, unknown>[] = await jobs<string>(system, 'mails').failed();
 * for (const { data, error } of failed) console.log(data, error);
 * ```
 */
export interface JobInfo<Data, Result> {
  readonly id: string;
  readonly data: Data;
  readonly state: 'delayed' | 'waiting' | 'running' | 'done' | 'failed';
  /** How often it has begun. */
  readonly attempt: number;
  readonly priority: number;
  /** In milliseconds since 1970, like `dueAt`. */
  readonly addedAt: number;
  readonly dueAt: number;
  readonly result: Result | undefined;
  /** What it last threw, unless it is done. For a job that is done: why its result could not be sent. */
  readonly error: string | undefined;
  /** The stack of that error, followed by the stacks of its causes. */
  readonly stack?: string;
  /** The `cause` of that error. Errors among the causes are plain objects with `name`, `message`, `code` and so on. */
  readonly cause?: unknown;
  /** What a running job has last given to `progress`. */
  readonly progress?: unknown;
}

/**
 * What has become of a job. `retrying` follows a throw after which the job has attempts left.
 *
 * @example
 * ```ts
 * jobs(system, 'mails').events.subscribe((event: JobEvent<unknown>) => {
 *   if (event.kind === 'failed') console.log(event.id, event.stack);
 * });
 * ```
 */
export type JobEvent<Result> = { readonly id: string; readonly attempt: number } & (
  | { readonly kind: 'progress'; readonly progress: unknown }
  | { readonly kind: 'completed'; readonly result: Result }
  | { readonly kind: 'retrying' | 'failed'; readonly error: string; readonly stack?: string; readonly cause?: unknown }
);

/**
 * When a job repeats. Give `every` or `cron`.
 *
 * @example
 * ```ts
 * const atNight: RepeatOptions = { cron: '30 2 * * *', timeZone: 'Europe/Berlin', attempts: 3 };
 * await jobs<string>(system, 'reports').repeat('sales', 'yesterday', atNight);
 * ```
 */
export interface RepeatOptions extends WaitOptions, JobTerms {
  /** The ticks are the multiples of so many milliseconds since 1970. */
  readonly every?: number | undefined;
  /** A cron expression of five fields, or of six with the seconds first. */
  readonly cron?: string | undefined;
  /** The time zone of `cron`, such as `Europe/Berlin`. Default: that of this process, if a name for it is known. */
  readonly timeZone?: string | undefined;
  /** Skips the ticks that come while the job of the last one is unfinished, so that none pile up. Default false. */
  readonly skipStale?: boolean | undefined;
}

/**
 * A job that repeats, as the queue knows it.
 *
 * @example
 * ```ts
 * const all: JobSchedule<unknown>[] = await jobs(system, 'reports').schedules();
 * for (const { name, nextAt } of all) console.log(name, nextAt);
 * ```
 */
export interface JobSchedule<Data> extends Pick<RepeatOptions, 'every' | 'cron' | 'timeZone' | 'skipStale'> {
  readonly name: string;
  readonly data: Data;
  /** The next tick, in milliseconds since 1970; undefined if there is none. */
  readonly nextAt: number | undefined;
}

/**
 * Options of `remove`.
 *
 * @example
 * ```ts
 * const evenIfRunning: RemoveOptions = { force: true };
 * await jobs(system, 'mails').remove('welcome ann', evenIfRunning);
 * ```
 */
export interface RemoveOptions extends WaitOptions {
  /**
   * Removes a running job too, and aborts its signal. By default that happens only if this object has given up waiting
   * for the job, by a `timeout` or a `signal`.
   */
  readonly force?: boolean | undefined;
}

/**
 * Options of a list of jobs.
 *
 * @example
 * ```ts
 * const few: ListOptions = { limit: 10 };
 * console.log(await jobs(system, 'mails').waiting(few));
 * ```
 */
export interface ListOptions extends WaitOptions {
  /** The list has so many jobs at most; without a replica, no more than a quarter of a message holds. Default 1000. */
  readonly limit?: number | undefined;
}

/**
 * A queue of jobs. `close` waits for the jobs that this process runs; its signal or timeout aborts them.
 * In a replicated actor, `ctx.send(queue, data)` adds one job.
 *
 * @example
 * ```ts
 * const mails: Jobs<string, unknown> = jobs(system, 'mails');
 * for (const { id } of await mails.failed()) await mails.retry(id);
 * ```
 */
export interface Jobs<Data, Result> extends Tool, SendTarget<Data> {
  /** Adds a job. Throws at once if the data or the options are invalid. */
  add(data: Data, options?: AddOptions): AddedJob<Result>;
  /** A target for `ctx.send` whose jobs have these options. Throws `InvalidOption`. */
  with(options: SendJobOptions): SendTarget<Data>;
  /** Waits for the result of a job that any process has added. Rejects with {@link JobFailed}. */
  result(id: string, options?: WaitOptions): Promise<Result>;
  /** Lets an unfinished job fail, and aborts its signal if it runs. Resolves with false for any other job. */
  cancel(id: string, options?: WaitOptions): Promise<boolean>;
  /** Removes a job. Resolves with false if it is unknown, or is running and stays. */
  remove(id: string, options?: RemoveOptions): Promise<boolean>;
  /** Gives a failed job its attempts anew. Resolves with false for any other job. */
  retry(id: string, options?: WaitOptions): Promise<boolean>;
  /** Looks at one job. */
  get(id: string, options?: WaitOptions): Promise<JobInfo<Data, Result> | undefined>;
  /** The jobs that wait, the next one first, and then the delayed ones. */
  waiting(options?: ListOptions): Promise<JobInfo<Data, Result>[]>;
  /** The jobs that have failed, the oldest first. */
  failed(options?: ListOptions): Promise<JobInfo<Data, Result>[]>;
  /** The jobs in one state: unfinished ones as they come next, ended ones the oldest first. */
  list(state: JobInfo<Data, Result>['state'], options?: ListOptions): Promise<JobInfo<Data, Result>[]>;
  /** How many jobs the queue holds in each state. */
  counts(options?: WaitOptions): Promise<Record<JobInfo<Data, Result>['state'], number>>;
  /** What becomes of the jobs of all processes, from the subscription on. A process that is excluded misses events. */
  readonly events: Observable<JobEvent<Result>>;
  /** No process begins a job until `resume`. Running jobs go on, and `add` works as before. */
  pause(options?: WaitOptions): Promise<void>;
  /** Ends a pause. */
  resume(options?: WaitOptions): Promise<void>;
  /** True from `pause` until `resume`. */
  isPaused(options?: WaitOptions): Promise<boolean>;
  /** Adds one job at each tick, however many processes call this. A second call with the name changes the schedule. */
  repeat(name: string, data: Data, options: RepeatOptions): Promise<void>;
  /** Ends a schedule. The jobs that it has added stay. Resolves with false if the queue has none of this name. */
  stopRepeating(name: string, options?: WaitOptions): Promise<boolean>;
  /** The jobs that repeat. */
  schedules(options?: WaitOptions): Promise<JobSchedule<Data>[]>;
}
