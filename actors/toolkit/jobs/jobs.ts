/** `jobs`. */
import type { Ref } from 'nact';
import { domain, NotAMember } from '../../index.js';
import { checkCount, checkFunction, checkMillis, checkName, checkOptions, invalid, onlyGiven } from '../base/checks.js';
import { nextNumber } from '../base/numbers.js';
import { pack, sizeOf, unpack } from '../base/packing.js';
import type { WaitOptions } from '../base/types.js';
import { checkWait, ignore, limited, none, type Settler, waitNames } from '../base/waiting.js';
import { Handle, toolNames } from '../link/handle.js';
import type { Full } from '../link/machine.js';
import { type Add, type Bounds, boundsDefault, type JobRow, type Query, type Stage } from './records.js';
import { Results } from './results.js';
import { JobState } from './state.js';
import type { AddedJob, AddOptions, JobContext, JobInfo, Jobs, JobsOptions, JobTerms, ListOptions } from './types.js';
import { Worker } from './worker.js';

const kind = { noun: 'jobs', create: () => new JobState() };
const termNames = ['attempts', 'backoff', 'delay', 'priority'];
const boundNames = ['maxBacklog', 'maxBytes', 'keep', 'maxCrashes'];
const optionNames = [...toolNames, ...termNames, ...boundNames, 'concurrency', 'durable'];
const addNames = [...waitNames, ...termNames, 'id'];

type Terms = Readonly<Record<keyof JobTerms, number>>;

/**
 * Opens a queue of jobs, and does its share of them with `f`. The least busy process gets each job. If that process
 * dies, another one does the job, so a job is done at least once.
 *
 * @example
 * ```ts
 * const squares = jobs(system, 'squares', async (n: number) => n * n, { concurrency: 4 });
 * console.log(await squares.add(7).done); // 49, from whichever process did it
 * ```
 */
export function jobs<Data, Result = unknown>(
  parent: Ref<never>,
  name: string,
  f: ((data: Data, context: JobContext) => Result | Promise<Result>) | undefined,
  options?: JobsOptions,
): Jobs<Data, Result>;
/** Opens a queue whose jobs other processes do. */
export function jobs<Data = unknown, Result = unknown>(
  parent: Ref<never>,
  name: string,
  options?: JobsOptions,
): Jobs<Data, Result>;
export function jobs(
  parent: Ref<never>,
  name: string,
  f?: unknown,
  options: JobsOptions = none,
): Jobs<unknown, unknown> {
  if (typeof f === 'object' && options === none) return jobs(parent, name, undefined, f as JobsOptions);
  if (f !== undefined) checkFunction('the third argument of jobs', f);
  checkOptions('jobs', options, optionNames);
  return new Queue(parent, name, f as (() => unknown) | undefined, options);
}

class Queue<Data, Result> extends Handle<JobState> implements Jobs<Data, Result> {
  readonly #terms: Terms;
  readonly #results = new Results(this.link);
  readonly #worker: Worker | undefined;
  /** No other object makes ids that begin like this. */
  readonly #idStart = `${domain(this.env.system).self}.${nextNumber(this.env)}.`;
  #added = 0;

  constructor(parent: Ref<never>, name: string, f: (() => unknown) | undefined, options: JobsOptions) {
    const { concurrency = 1, durable = false, attempts = 1, backoff = 1000, delay = 0, priority = 0 } = options;
    checkCount('concurrency', concurrency);
    const terms = termsOf({ attempts, backoff, delay, priority }, {});
    const bounds = boundsOf(options);
    super(kind, parent, name, options, durable);
    this.#terms = terms;
    if (bounds) this.listen({ opened: () => this.link.tell(['bound', bounds], 0) });
    this.listen(this.#results);
    this.#worker = f && new Worker(this.link, f, concurrency);
    if (this.#worker) this.listen(this.#worker);
  }

  add(value: Data, options: AddOptions = none): AddedJob<Result> {
    checkWait('add', options, addNames);
    const { id = `${this.#idStart}${++this.#added}` } = options;
    checkName('id', id);
    const { priority, delay, attempts, backoff } = options === none ? this.#terms : termsOf(this.#terms, options);
    const op: Add = ['add', id, pack(this.env.codec, value), priority, delay, attempts, backoff];
    let added!: Promise<Awaited<AddedJob<Result>>>;
    const done: Promise<Result> = new Promise((resolve, reject) => {
      added = this.#submit(op, options, { resolve, reject }).then((isNew) => ({ id, isNew, done }));
    });
    // a caller awaits either promise, or none: the log has what it misses
    done.catch(ignore);
    added.catch((error) => this.env.warn('add', `adding to ${this.title} has failed: ${String(error)}`));
    return Object.assign(added, { id, done });
  }

  result(id: string, options: WaitOptions = none): Promise<Result> {
    return new Promise((resolve, reject) => {
      checkId('result', id, options);
      this.admit('queue');
      this.#await(id, options, { resolve, reject }, false);
    });
  }

  async remove(id: string, options: WaitOptions = none): Promise<boolean> {
    checkId('remove', id, options);
    return this.call(['remove', id], id.length, options);
  }

  async retry(id: string, options: WaitOptions = none): Promise<boolean> {
    checkId('retry', id, options);
    return this.unlessFull(await this.call<boolean | Full>(['retry', id], id.length, options));
  }

  async get(id: string, options: WaitOptions = none): Promise<JobInfo<Data, Result> | undefined> {
    checkId('get', id, options);
    const row = await this.#query<JobRow | undefined>(['get', id], id.length, options);
    return row && this.#describe(row);
  }

  waiting(options: ListOptions = none): Promise<JobInfo<Data, Result>[]> {
    return this.#list(['waiting', 'delayed'], options);
  }

  failed(options: ListOptions = none): Promise<JobInfo<Data, Result>[]> {
    return this.#list(['failed'], options);
  }

  async counts(options: WaitOptions = none): Promise<Record<Stage, number>> {
    checkWait('counts', options);
    return this.#query(['counts'], 0, options);
  }

  override async close(options?: WaitOptions): Promise<void> {
    await super.close(options).catch((error: Error) => {
      if (this.status.state === 'left') this.#worker?.cut(error);
      throw error;
    });
  }

  protected override parentStopped(why: Error): void {
    super.parentStopped(why);
    this.#worker?.cut(why);
  }

  protected override async settled(): Promise<void> {
    await this.#worker?.retire();
    await this.link.drained();
    this.#results.end(new NotAMember(this.link.group, `${this.title} was closed; the job goes on without it`));
  }

  /** Sends a job. The wait for its result begins with the group's answer, ahead of any notice that follows. */
  #submit(op: Add, options: WaitOptions, result: Settler<Result>): Promise<boolean> {
    const id = op[1];
    const since = options.timeout === undefined ? 0 : this.env.now();
    const submitted = new Promise<boolean>((resolve, reject) => {
      const answered = (isNew: boolean | Full) => {
        if (typeof isNew !== 'boolean') return reject(this.fullError(isNew));
        this.#await(id, options, result, isNew, since && Math.max(0, this.env.now() - since));
        resolve(isNew);
      };
      this.send(op, id.length + sizeOf(op[2]), options, { resolve: answered, reject });
    });
    submitted.catch((error) => result.reject(error));
    return submitted;
  }

  #await(id: string, options: WaitOptions, caller: Settler<Result>, isWatched: boolean, waited = 0): void {
    const giveUp = () => {
      this.#results.delete(id, settler);
      return true;
    };
    const settler = limited(this, options, caller, giveUp, waited);
    this.#results.add(id, settler, isWatched);
  }

  async #list(stages: readonly [Stage, ...Stage[]], options: ListOptions): Promise<JobInfo<Data, Result>[]> {
    checkWait(stages[0], options, [...waitNames, 'limit']);
    const { limit = 1000 } = options;
    checkCount('limit', limit);
    const sizeMax = this.hasReplica ? Infinity : this.env.messageBytesMax / 4;
    return (await this.#query<JobRow[]>(['list', stages, limit, sizeMax], 0, options)).map((row) =>
      this.#describe(row),
    );
  }

  /** A replica answers by itself, after all that the group has done so far; if it is cut off, at once. */
  async #query<T>(op: Query, size: number, options: WaitOptions): Promise<T> {
    if (!this.hasReplica) return this.call(op, size, options);
    this.admit('queue');
    if (!this.link.cutOff || !this.link.machine) await this.call(null, 0, options);
    return this.link.machine?.query(op) as T;
  }

  #describe({ id, data, stage, attempt, priority, addedAt, dueAt, outcome }: JobRow): JobInfo<Data, Result> {
    const { codec } = this.env;
    const result = stage === 'done' ? (unpack(codec, outcome) as Result) : undefined;
    const error = stage === 'done' || outcome === '' ? undefined : String(outcome);
    const { lead } = this.link;
    const times = { addedAt: addedAt - lead, dueAt: dueAt - lead };
    return { id, data: unpack(codec, data) as Data, state: stage, attempt, priority, ...times, result, error };
  }
}

function checkId(owner: string, id: string, options: WaitOptions): void {
  checkName('id', id);
  checkWait(owner, options);
}

function termsOf(usual: Terms, given: JobTerms): Terms {
  const { attempts = usual.attempts, backoff = usual.backoff, delay = usual.delay, priority = usual.priority } = given;
  checkCount('attempts', attempts);
  checkMillis('backoff', backoff, 0);
  checkMillis('delay', delay, 0);
  if (!Number.isFinite(priority)) throw invalid('priority', 'a finite number', priority);
  return { attempts, backoff, delay, priority };
}

/** Undefined if the options give no limit, so that those of other processes stay. */
function boundsOf(options: JobsOptions): Partial<Bounds> | undefined {
  const {
    maxBacklog = boundsDefault.maxBacklog,
    maxBytes = boundsDefault.maxBytes,
    maxCrashes = boundsDefault.maxCrashes,
    keep = boundsDefault.keep,
  } = options;
  checkCount('maxBacklog', maxBacklog);
  checkCount('maxBytes', maxBytes);
  checkCount('keep', keep, 0);
  checkCount('maxCrashes', maxCrashes);
  return onlyGiven({ maxBacklog, maxBytes, keep, maxCrashes }, options);
}
