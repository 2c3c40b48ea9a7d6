/** The replicated state of one job queue. All replicas pick the same worker for a job, so that needs no message. */
import type { Codec, SummaryTable } from '../../groups/api/index.js';
import { sizeOf, unpack } from '../../storage/codec/packed.js';
import { dueMax, type Full, type Machine, nameOf, rowsOf, type Saved } from '../link/machine.js';
import { bytesOf, copyOf, type JobExtras, JobTable } from './backlog.js';
import { comeBack, endLate, takeBack, timeLosses } from './losses.js';
import {
  cancelled,
  type Described,
  type End,
  type JobNotice,
  type JobOp,
  type JobRecord,
  type QueueMachineContext,
  type Query,
  type QueueSettings,
  rowOf,
  type SentJob,
  termsOf,
  type WorkerRecord,
} from './records.js';
import { processesOf, runSuspects } from './quarantine.js';
import { addTicks, askForTicks, followSchedules, takeTick } from './schedules.js';
import { isHeldTime, timeUnder } from '../../groups/member/composing/hold-deadlines.js';

/** The answer to the operation `settings`: the settings, and the next tick of each schedule that has one. */
export type SettingsAnswer = readonly [settings: QueueSettings, ticks: ReadonlyMap<string, number | undefined>];

/** The state machine of a queue. */
export class JobState extends JobTable implements Machine<JobOp, JobNotice> {
  /** When a suspect or a schedule needs the next step. */
  #wakeAt = Infinity;

  get isWritten(): boolean {
    return this.count > 0;
  }

  contents(codec: Codec): Map<string, unknown> | undefined {
    const open = [...this.jobs].filter(([, { stage }]) => stage !== 'done');
    return open.length === 0 ? undefined : new Map(open.map(([id, { data }]) => [id, unpack(codec, data)]));
  }

  apply(op: JobOp, session: string, turn: QueueMachineContext): unknown {
    const { extras } = this;
    switch (op[0]) {
      case 'add':
        return this.add(op, [session], turn.time);
      case 'end':
      case 'late':
        return this.#end(op, session, turn);
      case 'watch':
        return this.#watch(op[1], session, turn);
      case 'remove':
        return this.jobs.get(op[1])?.stage !== 'running' && this.#remove(op[1], turn);
      case 'retry':
        return this.#retry(op[1], turn);
      case 'work':
        return this.#work(session, op[1], op[2], turn);
      case 'bound':
        return this.#set(op[1], session, turn);
      case 'get':
      case 'list':
      case 'counts':
      case 'settings':
        return this.query(op);
      case 'cancel':
        return this.#cancel(op[1], turn);
      case 'discard':
        return this.#remove(op[1], turn);
      case 'progress':
        return this.#progress(op, extras, turn);
      case 'pause':
        return this.#pause(op[1], turn);
      case 'listen':
        extras.listeners[op[1] ? 'add' : 'delete'](session);
        return true;
      case 'plan':
        return takeTick(this, extras, op);
      case 'back':
        return comeBack(this, extras, op, session, turn);
    }
  }

  takeSent([, data, options = {}]: SentJob, { time }: QueueMachineContext): void {
    const terms = termsOf(options, termsOf(this.bounds));
    this.add(['add', options.id ?? this.#newId(time), data, ...terms], [], time, true);
  }

  query(op: Query): unknown {
    if (op[0] === 'counts') return this.stageIndex.counts;
    if (op[0] === 'settings')
      return [this.bounds, new Map([...this.extras.plans].map(([name, { next }]) => [name, next?.tick]))];
    if (op[0] === 'get') {
      const job = this.jobs.get(op[1]);
      return job && this.#describe(job);
    }
    const [, stages, limit, sizeMax] = op;
    let size = 0;
    const fits = (job: Described) =>
      (size += bytesOf(job) + sizeOf(job.details ?? '') + sizeOf(job.progress ?? '') + 100) <= sizeMax;
    // only the very first job may exceed the size
    const first = this.stageIndex.list(stages, limit).map((job) => this.#describe(job));
    return first.filter((job, at) => fits(job) || at === 0);
  }

  advance(turn: QueueMachineContext): void {
    const { extras } = this;
    const { delayed, waiting } = this.stageIndex;
    const { isPaused } = this.bounds;
    const nextTick = extras.plans.size > 0 && !isPaused ? addTicks(this, extras, turn) : Infinity;
    for (let count = 0; count < dueMax && delayed.first && delayed.first.dueAt <= turn.time; count++) {
      const job = delayed.first;
      this.loosen(job);
      this.requeue(job, turn.time);
    }
    if (extras.suspicions.size > 0 && !turn.isView) timeLosses(this, extras, turn.time);
    const { closed, until } = runSuspects(this, turn);
    this.#wakeAt = Math.min(nextTick, until);
    for (let job = waiting.first; job && !isPaused; job = waiting.first) {
      const worker = this.#leastBusy(closed);
      if (!worker) return;
      this.start(job, worker, turn);
    }
  }

  due(): number | undefined {
    const due = Math.min(this.stageIndex.delayed.first?.dueAt ?? Infinity, this.#wakeAt);
    return due === Infinity ? undefined : due;
  }

  drop(sessions: ReadonlySet<string>, turn: QueueMachineContext): void {
    takeBack(this, this.extras, sessions, turn.time);
    for (const session of sessions) this.extras.listeners.delete(session);
    for (const { key, session } of this.workers.values()) if (sessions.has(session)) this.workers.delete(key);
    const stays = (session: string) => !sessions.has(session);
    for (const job of this.jobs.values()) if (!job.watchers.every(stays)) job.watchers = job.watchers.filter(stays);
  }

  hold(isHeld: boolean): void {
    const { extras } = this;
    for (const job of this.jobs.values()) {
      if (job.stage === 'done' || job.stage === 'failed' || isHeldTime(job.dueAt) === isHeld) continue;
      this.loosen(job);
      extras.suspicions.delete(job.id);
      job.dueAt = timeUnder(isHeld, job.dueAt);
      this.stageIndex.put(job, 'delayed');
    }
    for (const [name, plan] of extras.plans) extras.plans.set(name, { ...plan, isHeld });
    this.#wakeAt = 0;
  }

  save(): Saved {
    const { workers, bounds, count, extras } = this;
    const head = structuredClone({ workers, bounds, count });
    // `rowOf` is too slow for all jobs at once
    const copies = [...this.jobs.values()].map((job) => ({ ...job }));
    return { head, rows: rowsOf(copies, rowOf), extras: copyOf(extras) };
  }

  loadHead(head: Pick<JobState, 'workers' | 'bounds' | 'count'>, extras: JobExtras | undefined): void {
    Object.assign(this, head, extras && { extras });
  }

  summary(now: number): SummaryTable[] {
    const rows = [...this.workers.values()].map(({ session, running, concurrency }) => [
      nameOf(session),
      running,
      concurrency,
    ]);
    const title = this.bounds.isPaused ? 'Workers (the queue is paused)' : 'Workers';
    return [...this.stageIndex.summary(now), { title, columns: ['process', 'running', 'concurrency'], rows }];
  }

  /** The time sets it apart from the ids of a state that was lost. A user may have chosen any id. */
  #newId(time: number): string {
    while (this.jobs.has(`sent.${time}.${this.count}`)) this.count += 1;
    return `sent.${time}.${this.count}`;
  }

  #pause(isPaused: boolean, turn: QueueMachineContext): true {
    this.bounds = { ...this.bounds, isPaused };
    // the workers hand back the jobs that they have not begun
    for (const worker of this.workers.values()) turn.notify(worker.session, ['paused', worker.number]);
    return true;
  }

  #describe(job: JobRecord): Described {
    const { details, running } = this.extras;
    return {
      ...rowOf(job),
      dueAt: timeUnder(false, job.dueAt),
      details: details.get(job.id),
      progress: running.get(job.id)?.progress,
    };
  }

  /** Nobody reads the result. But a client's results are replicated state, so a replay must give the same. */
  #set(settings: Partial<QueueSettings>, session: string, turn: QueueMachineContext): true {
    const before = this.bounds;
    this.bounds = { ...before, ...settings };
    followSchedules(this, this.extras, before);
    askForTicks(this, this.extras, [session, ...processesOf(this).keys()], turn);
    return true;
  }

  #watch(id: string, session: string, turn: QueueMachineContext): void {
    const job = this.jobs.get(id);
    if (!job) turn.notify(session, ['over', id, 'unknown', 'the queue never had it, or does not keep it any more']);
    else if (job.stage === 'done' || job.stage === 'failed') turn.notify(session, this.over(job));
    else if (!job.watchers.includes(session)) job.watchers = [...job.watchers, session];
  }

  #end(op: End, session: string, turn: QueueMachineContext): void {
    const [kind, id, how, outcome, ticket, , details = ''] = op;
    const { extras } = this;
    const job = this.jobs.get(id);
    const worker = job && this.workers.get(job.worker);
    // the group may have taken the job from the worker while the report was on its way. An attempt in an old log has no ticket
    const known = extras.running.get(id)?.ticket;
    const isOwn = worker?.session === session && (known === undefined ? kind === 'end' : !ticket || known === ticket);
    if (!isOwn) return endLate(this, extras, op, turn);
    if (!job) return;
    this.loosen(job);
    if (how === 'interrupted') return this.requeue(job, turn.time);
    if (how === 'done') return this.finish(job, 'done', outcome, details, turn);
    job.failures += 1;
    if (how === 'threw') this.retryOrFail(job, outcome, details, turn);
    else this.finish(job, 'failed', outcome, details, turn);
  }

  #progress([, id, ticket, progress]: JobOp & { 0: 'progress' }, extras: JobExtras, turn: QueueMachineContext): void {
    const running = extras.running.get(id);
    if (running?.ticket !== ticket) return;
    extras.running.set(id, { ...running, progress });
    this.announce('progress', this.jobs.get(id) as JobRecord, progress, '', turn);
  }

  #cancel(id: string, turn: QueueMachineContext): boolean {
    const job = this.jobs.get(id);
    if (!job || job.stage === 'done' || job.stage === 'failed') return false;
    this.abort(job, 'cancelled', turn);
    this.finish(job, 'failed', cancelled, '', turn);
    return true;
  }

  #remove(id: string, turn: QueueMachineContext): boolean {
    const job = this.jobs.get(id);
    if (job) this.remove(job, turn);
    return job !== undefined;
  }

  #retry(id: string, { time }: QueueMachineContext): boolean | Full {
    const job = this.jobs.get(id);
    if (job?.stage !== 'failed') return false;
    const full = this.exceeded(1, bytesOf(job));
    if (full) return full;
    this.loosen(job);
    job.failures = job.crashes = 0;
    job.dueAt = time;
    this.requeue(job, time);
    return true;
  }

  #work(session: string, number: number, concurrency: number, turn: QueueMachineContext): void {
    const worker = this.employ(session, number);
    worker.concurrency = concurrency;
    this.retire(worker);
    askForTicks(this, this.extras, [session], turn);
  }

  /** The worker that uses the smallest share of its concurrency. Equals take turns. */
  #leastBusy(closed: ReadonlySet<string>): WorkerRecord | undefined {
    let best: WorkerRecord | undefined;
    for (const worker of this.workers.values()) {
      if (worker.running >= worker.concurrency || closed.has(worker.session)) continue;
      if (!best || (loadOf(worker) - loadOf(best) || worker.served - best.served) < 0) best = worker;
    }
    return best;
  }
}

function loadOf({ running, concurrency }: WorkerRecord): number {
  return running / concurrency;
}
