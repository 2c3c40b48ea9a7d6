/** `jobs`, and the object that it returns. That turns a user's calls into operations of the queue's state machine. */
import type { Ref } from 'nact';
import type { Observable } from 'rxjs';
import { domain, environment, NotAMember, type SendTarget, sendTo } from '../../groups/api/index.js';
import { extensionsOf } from '../../groups/api/extensions.js';
import { checkChoice, checkCount, checkName, checkOptions, invalid, onlyGiven } from '../../groups/errors/checks.js';
import { nextNumber } from '../base/numbers.js';
import { pack, unpack } from '../../storage/codec/packed.js';
import type { WaitOptions } from '../base/types.js';
import { checkWait, ignore, limited, none, type Settler, waitNames } from '../base/waiting.js';
import { Handle, toolNames } from '../link/handle.js';
import type { Full } from '../link/machine.js';
import { serveJobs } from '../operating/jobs.js';
import type { JobWork } from './attempt.js';
import { eventsOf, infoOf, Results } from './results.js';
import {
  type AddJob,
  boundsDefault,
  type Described,
  type Query,
  type QueueSettings,
  scheduleMark,
  type SentJob,
  type Stage,
  stageNames,
  type TermList,
  termsOf,
} from './records.js';
import { JobPool } from './pool/pool.js';
import { JobState, type SettingsAnswer } from './state.js';
import { planFor, skipsStale, tickAfter, timingOf } from './timing.js';
import type {
  AddedJob,
  AddOptions,
  JobContext,
  JobEvent,
  JobInfo,
  Jobs,
  JobSchedule,
  JobsOptions,
  ListOptions,
  RemoveOptions,
  RepeatOptions,
  SendJobOptions,
} from './types.js';
import { Worker } from './worker.js';
import { schedulesIn } from './schedules.js';

const kind = { noun: 'jobs', create: () => new JobState(), suitsDisk: true };
/** The names in {@link JobTerms}. */
const termNames = ['attempts', 'backoff', 'delay', 'priority', 'timeLimit'] as const;
/** The options that limit a queue. */
const boundNames = ['maxBacklog', 'maxBytes', 'keep', 'maxCrashes'] as const;
const optionNames = [...toolNames, ...termNames, ...boundNames, 'concurrency', 'isolation', 'durable'];
const sendNames = [...termNames, 'id'] as const;
const addNames = [...waitNames, ...sendNames];
const repeatNames = [...waitNames, ...termNames, 'every', 'cron', 'timeZone', 'skipStale'];
/** The most jobs for which an object remembers that it has given up waiting. */
const givenUpMax = 10_000;

/** With the option `reload`: the latest workers of one node. */
class LatestWorkers {
  /** What ends each, by the name of its queue. */
  readonly ends = new Map<string, () => void>();
}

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
/**
 * Opens a queue of jobs, and does its share of them in child processes or threads. `module` is the URL or the absolute
 * path of a file whose default export is the function. Such a job may compute for long, hang or crash.
 *
 * @example
 * ```ts
 * jobs<string, Buffer>(system, 'thumbnails', new URL('./thumbnail.js', import.meta.url), { timeLimit: 60_000 });
 * ```
 */
export function jobs<Data = unknown, Result = unknown>(
  parent: Ref<never>,
  name: string,
  module: URL | string,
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
  const isModule = typeof f === 'string' || f instanceof URL;
  if (typeof f === 'object' && !isModule && options === none) return jobs(parent, name, undefined, f as JobsOptions);
  if (f !== undefined && typeof f !== 'function' && !isModule)
    throw invalid('the third argument of jobs', 'a function, or the URL of a module', f);
  checkOptions('jobs', options, optionNames);
  const queue = new JobQueue(parent, name, f as JobWork | URL | string | undefined, options);
  if (queue.hasReplica) serveJobs(queue);
  return queue;
}

/** What `jobs` returns. */
class JobQueue extends Handle<JobState> implements Jobs<unknown, unknown> {
  readonly #terms: TermList;
  readonly #results = new Results(this.link);
  readonly #worker: Worker | undefined;
  /** No other object makes ids that begin like this. */
  readonly #idStart = `${domain(this.env.system).self}.${nextNumber(this.env)}.`;
  #added = 0;

  readonly #pool: JobPool | undefined;
  readonly #givenUp = new Set<string>();

  constructor(parent: Ref<never>, name: string, work: JobWork | URL | string | undefined, options: JobsOptions) {
    const { concurrency = 1, isolation } = options;
    checkCount('concurrency', concurrency);
    const terms = termsOf(options);
    const bounds = { ...boundsDefault, ...options };
    for (const bound of boundNames)
      if (bounds[bound] !== undefined) checkCount(bound, bounds[bound], bound === 'keep' ? 0 : 1);
    // only the given ones, so that those of other processes stay
    const settings = onlyGiven<QueueSettings>(options, [...boundNames, ...termNames]);
    if (typeof work === 'function' && isolation !== undefined)
      throw invalid(
        'isolation',
        'left out beside a function, which runs in this thread; give a module instead',
        isolation,
      );
    const pool =
      work === undefined || typeof work === 'function'
        ? undefined
        : new JobPool(work, isolation ?? 'process', concurrency, () => environment(parent).isLeaving());
    super(kind, parent, name, options);
    this.#terms = terms;
    this.#pool = pool;
    if (settings) this.listen({ opened: () => this.link.tell(['bound', settings]) });
    this.listen(this.#results);
    planFor(this.link);
    const f = pool ?? (work as JobWork | undefined);
    if (f && !this.env.isScript) this.#worker = new Worker(this.link, f, concurrency, options.timeLimit ?? 0);
    if (this.#worker) this.listen(this.#worker);
    if (this.#worker && this.env.reload) this.#replaceEarlier(this.#worker);
  }

  get events(): Observable<JobEvent<unknown>> {
    return this.observe(eventsOf(this.link));
  }

  add(value: unknown, options: AddOptions = none): AddedJob<unknown> {
    checkWait('add', options, addNames);
    const { id = `${this.#idStart}${++this.#added}` } = options;
    checkName('id', id);
    const op: AddJob = ['add', id, pack(this.env.codec, value), ...termsOf(options, this.#terms)];
    const since = this.env.now();
    let result!: Settler<unknown>;
    const done = new Promise((resolve, reject) => (result = { resolve, reject }));
    const added = new Promise<Awaited<AddedJob<unknown>>>((resolve, reject) => {
      // the wait for the result begins with the group's answer, ahead of any notice that follows
      const answered = (isNew: boolean | Full) => {
        if (typeof isNew !== 'boolean') return reject(this.fullError(isNew));
        this.#results.add(id, this.#limited(id, options, result, Math.max(0, this.env.now() - since)), isNew);
        resolve({ id, isNew, done });
      };
      this.send(op, options, { resolve: answered, reject });
    });
    added.catch((error) => result.reject(error));
    // a caller awaits either promise, or none: the log has what it misses
    done.catch(ignore);
    added.catch((error) =>
      this.env.warn('add', `adding to ${this.title} has failed: ${String(error)}; await add to handle that`),
    );
    return Object.assign(added, { id, done });
  }

  [sendTo](value: unknown, options?: SendJobOptions): { group: string; message: SentJob } {
    const data = pack(this.env.codec, value);
    return { group: this.link.group, message: options ? ['sent', data, options] : ['sent', data] };
  }

  with(options: SendJobOptions): SendTarget<unknown> {
    checkOptions('with', options, sendNames);
    if (options.id !== undefined) checkName('id', options.id);
    termsOf(options);
    // only the given options, and always in the same order
    const given = onlyGiven<SendJobOptions>(options, sendNames);
    return { [sendTo]: (value) => this[sendTo](value, given) };
  }

  result(id: string, options: WaitOptions = none): Promise<unknown> {
    return new Promise((resolve, reject) => {
      checkId('result', id, options);
      this.admit('queue');
      this.#results.addInTurn(id, this.#limited(id, options, { resolve, reject }));
    });
  }

  async cancel(id: string, options: WaitOptions = none): Promise<boolean> {
    checkId('cancel', id, options);
    return this.call(['cancel', id], options);
  }

  async remove(id: string, options: RemoveOptions = none): Promise<boolean> {
    checkName('id', id);
    checkWait('remove', options, [...waitNames, 'force']);
    const { force } = options;
    if (force !== undefined) checkChoice('force', force);
    const isForced = force ?? this.#givenUp.has(id);
    const isRemoved = await this.call<boolean>([isForced ? 'discard' : 'remove', id], options);
    this.#givenUp.delete(id);
    return isRemoved;
  }

  async retry(id: string, options: WaitOptions = none): Promise<boolean> {
    checkId('retry', id, options);
    return this.unlessFull(await this.call<boolean | Full>(['retry', id], options));
  }

  async get(id: string, options: WaitOptions = none): Promise<JobInfo<unknown, unknown> | undefined> {
    checkId('get', id, options);
    const row = await this.#query<Described | undefined>(['get', id], options);
    return row && infoOf(this.link, row);
  }

  waiting(options: ListOptions = none): Promise<JobInfo<unknown, unknown>[]> {
    return this.#list(['waiting', 'delayed'], options);
  }

  failed(options: ListOptions = none): Promise<JobInfo<unknown, unknown>[]> {
    return this.#list(['failed'], options);
  }

  async list(state: Stage, options: ListOptions = none): Promise<JobInfo<unknown, unknown>[]> {
    checkChoice('the state of a list', state, stageNames);
    return this.#list([state], options);
  }

  async counts(options: WaitOptions = none): Promise<Record<Stage, number>> {
    checkWait('counts', options);
    return this.#query(['counts'], options);
  }

  async pause(options: WaitOptions = none): Promise<void> {
    checkWait('pause', options);
    await this.call(['pause', true], options);
  }

  async resume(options: WaitOptions = none): Promise<void> {
    checkWait('resume', options);
    await this.call(['bound', { isPaused: false }], options);
  }

  async isPaused(options: WaitOptions = none): Promise<boolean> {
    checkWait('isPaused', options);
    return (await this.#query<SettingsAnswer>(['settings'], options))[0].isPaused === true;
  }

  async repeat(name: string, value: unknown, options: RepeatOptions): Promise<void> {
    checkName('the name of a schedule', name);
    checkWait('repeat', options, repeatNames);
    // the rest is room for the time in the ids of its jobs
    if (name.length > 990) throw invalid('the name of a schedule', 'at most 990 characters long', name);
    const since = this.env.now();
    const terms = termsOf(options, this.#terms);
    const schedule = { ...timingOf(options, since), data: pack(this.env.codec, value), terms, since };
    await this.call(['bound', { [`${scheduleMark}${name}`]: schedule }], options);
  }

  async stopRepeating(name: string, options: WaitOptions = none): Promise<boolean> {
    checkName('the name of a schedule', name);
    checkWait('stopRepeating', options);
    const key = `${scheduleMark}${name}` as const;
    const before = this.call<SettingsAnswer>(['settings'], options);
    const [[settings]] = await Promise.all([before, this.call(['bound', { [key]: undefined }], options)]);
    return settings[key] !== undefined;
  }

  async schedules(options: WaitOptions = none): Promise<JobSchedule<unknown>[]> {
    checkWait('schedules', options);
    const [settings, ticks] = await this.#query<SettingsAnswer>(['settings'], options);
    return schedulesIn(settings).flatMap(([name, schedule]) => {
      if (!schedule) return [];
      const { every, cron, timeZone, data } = schedule;
      const nextAt = ticks.get(name) ?? tickAfter(schedule, this.env.now());
      const timing = {
        ...(every > 0 ? { every } : { cron, timeZone }),
        ...(skipsStale(schedule) && { skipStale: true }),
      };
      return [{ name, data: unpack(this.env.codec, data), ...timing, nextAt }];
    });
  }

  override async ready(options: WaitOptions = none): Promise<void> {
    const loaded = this.#worker?.loaded && this.within(options, this.#worker.loaded);
    const [, why] = await Promise.all([super.ready(options), loaded]);
    if (why) throw why;
  }

  override async close(options?: WaitOptions): Promise<void> {
    await super.close(options).catch((error: Error) => {
      if (this.status.state === 'left') this.#worker?.abort(error);
      throw error;
    });
  }

  protected override get isFinishing(): boolean {
    return this.#worker?.isIdle === false;
  }

  protected override parentStopped(why: Error): void {
    super.parentStopped(why);
    this.#worker?.abort(why);
    void this.#pool?.close();
  }

  protected override async settled(): Promise<void> {
    await this.#worker?.retire();
    this.#worker?.unwatch();
    await Promise.all([this.link.drained(), this.#pool?.close()]);
    this.#results.ended(new NotAMember(this.link.group, `${this.title} was closed; the job goes on without it`));
  }

  /** The earlier object stays open, since modules that were not loaded again still use it. */
  #replaceEarlier(worker: Worker): void {
    const { ends } = extensionsOf(this.env).get(LatestWorkers);
    ends.get(this.name)?.();
    ends.set(this.name, () => void worker.giveWay().then(() => this.#pool?.close()));
  }

  #limited(id: string, options: WaitOptions, caller: Settler<unknown>, waited = 0): Settler<unknown> {
    const giveUp = () => {
      this.#results.delete(id, settler);
      if (this.#givenUp.add(id).size > givenUpMax) this.#givenUp.delete(this.#givenUp.values().next().value as string);
      return true;
    };
    const settler = limited(this, options, caller, giveUp, waited);
    return settler;
  }

  async #list(stages: readonly [Stage, ...Stage[]], options: ListOptions): Promise<JobInfo<unknown, unknown>[]> {
    checkWait(stages[0], options, [...waitNames, 'limit']);
    const { limit = 1000 } = options;
    checkCount('limit', limit);
    const sizeMax = this.hasReplica ? Infinity : this.env.messageBytesMax / 4;
    const rows = await this.#query<Described[]>(['list', stages, limit, sizeMax], options);
    return rows.map((row) => infoOf(this.link, row));
  }

  /** Runs a query. It goes through the group, to keep its place among the calls. A replica that is cut off reads locally. */
  async #query<T>(op: Query, options: WaitOptions): Promise<T> {
    if (!this.link.cutOff || !this.link.machine) return this.call(op, options);
    this.admit('queue');
    return this.link.machine.query(op) as T;
  }
}

function checkId(owner: string, id: string, options: WaitOptions): void {
  checkName('id', id);
  checkWait(owner, options);
}
