/** A queue's data, and the transitions of a job between stages. state.ts decides when to make them. */
import { backoff } from '../../../lib/backoff.js';
import { Heap, place } from '../../../lib/heap.js';
import { type Packed, sizeOf } from '../../storage/codec/packed.js';
import { type Full, nameOf, secondsSince } from '../link/machine.js';
import type { SummaryTable } from '../../groups/api/index.js';
import {
  type AddJob,
  boundsDefault,
  type Event,
  type JobMessage,
  type JobNotice,
  type JobRecord,
  type QueueMachineContext,
  newJob,
  type QueueSettings,
  type Stage,
  stageNames,
  type WorkerRecord,
} from './records.js';

/** The pause before another attempt doubles up to this, in milliseconds. */
const backoffMax = 3_600_000;
/** The most bytes that a queue keeps of done jobs, and again of failed ones. */
const keptBytesMax = 64 * 1024 * 1024;

/** The current attempt of a running job. */
export interface Running {
  /** Grows from attempt to attempt, over all jobs. */
  readonly ticket: number;
  readonly startedAt: number;
  readonly progress?: Packed;
}

/** Why a job may have crashed a process. */
export interface CrashSuspicion {
  /** The attempts whose workers were lost, and have not come back. */
  readonly lost: readonly (readonly [ticket: number, worker: string])[];
  /** The largest number of processes that had workers when one of these attempts was lost. */
  readonly processes: number;
  /** The next attempt has its process to itself for so long, in milliseconds. */
  readonly aloneMillis: number;
  /** When the lost attempt began. Set until a message has shown the time of the loss. */
  readonly untimedSince: number | undefined;
  /** True if the process that was lost last ran no other job of this queue. */
  readonly wasAlone: boolean;
}

/** A schedule's last and next tick. Ticks are times of the workers' clocks; `dueAt` is a time of the group. */
export interface SchedulePlan {
  readonly last: number;
  /** Undefined until a worker has worked it out. */
  readonly next?: { readonly tick: number; readonly dueAt: number };
  /** True during the hold of a restored copy. */
  readonly isHeld?: boolean;
}

/** What a queue keeps beside its jobs. Entries are replaced, never changed. The keys of the first four maps are job ids. */
export interface JobExtras {
  readonly running: Map<string, Running>;
  readonly timeLimits: Map<string, number>;
  readonly suspicions: Map<string, CrashSuspicion>;
  /** The stack and the causes of what a job last threw, the oldest first. */
  readonly details: Map<string, Packed>;
  detailBytes: number;
  readonly plans: Map<string, SchedulePlan>;
  /** The sessions that get events. */
  readonly listeners: Set<string>;
}

/** Beyond this the oldest failures keep only their messages. */
const detailBytesMax = 32 * 1024 * 1024;

/** Returns a copy, or empty extras. */
export function copyOf(extras?: JobExtras): JobExtras {
  return {
    running: new Map(extras?.running),
    timeLimits: new Map(extras?.timeLimits),
    suspicions: new Map(extras?.suspicions),
    details: new Map(extras?.details),
    detailBytes: extras?.detailBytes ?? 0,
    plans: new Map(extras?.plans),
    listeners: new Set(extras?.listeners),
  };
}

/** Replaces the details of a job. '' stands for none. */
function setDetails(extras: JobExtras, id: string, details: Packed): void {
  extras.detailBytes += sizeOf(details) - sizeOf(extras.details.get(id) ?? '');
  extras.details.delete(id);
  if (details !== '') extras.details.set(id, details);
  while (extras.detailBytes > detailBytesMax) {
    const [oldest, dropped] = extras.details.entries().next().value as [string, Packed];
    extras.details.delete(oldest);
    extras.detailBytes -= sizeOf(dropped);
  }
}

const by = (rank: (job: JobRecord) => number) =>
  new Heap<JobRecord>(place, (one, other) => (rank(one) - rank(other) || one.number - other.number) < 0);

/** What a job counts towards a limit of bytes. */
export function bytesOf({ id, data, outcome }: JobMessage): number {
  return id.length + sizeOf(data) + sizeOf(outcome);
}

/** The jobs by stage, each stage in the order in which its jobs are taken. `takeOff` a job before you change it. */
class StageIndex {
  readonly delayed = by(({ dueAt }) => dueAt);
  /** The delayed jobs that may have crashed a process. They do not go on to `waiting` when they are due. */
  readonly suspects = by(({ dueAt }) => dueAt);
  readonly waiting = by(({ priority }) => priority);
  readonly running = by(() => 0);
  readonly done = by(() => 0);
  readonly failed = by(() => 0);
  readonly bytes: Record<Stage, number> = { delayed: 0, waiting: 0, running: 0, done: 0, failed: 0 };

  constructor(private readonly isSuspect: (id: string) => boolean) {}

  get counts(): Record<Stage, number> {
    const counts = Object.fromEntries(stageNames.map((stage) => [stage, this[stage].size])) as Record<Stage, number>;
    counts.delayed += this.suspects.size;
    return counts;
  }

  put(job: JobRecord, stage: Stage): void {
    job.stage = stage;
    this.#heapOf(job).add(job);
    this.bytes[stage] += bytesOf(job);
  }

  takeOff(job: JobRecord): void {
    this.#heapOf(job).remove(job);
    this.bytes[job.stage] -= bytesOf(job);
  }

  /** The first jobs of these stages. */
  list(stages: readonly Stage[], limit: number): JobRecord[] {
    const heaps = stages.flatMap((stage) => (stage === 'delayed' ? [this.suspects, this.delayed] : [this[stage]]));
    return heaps.flatMap((heap) => heap.firsts(limit)).slice(0, limit);
  }

  summary(now: number): SummaryTable[] {
    const { counts } = this;
    const next = [...this.running.firsts(10), ...this.waiting.firsts(10)];
    const rows = next.map(({ number, stage, worker, attempt, dueAt }) => [
      number,
      stage,
      nameOf(worker),
      attempt,
      secondsSince(dueAt, now),
    ]);
    const waited = secondsSince(this.waiting.first?.dueAt, now);
    return [
      {
        title: 'Jobs',
        columns: [...Object.keys(counts), 'next has waited'],
        rows: [[...Object.values(counts), waited]],
      },
      {
        title: 'Current jobs',
        columns: ['number', 'state', 'process', 'attempt', 'due for'],
        rows,
        total: counts.running + counts.waiting,
      },
    ];
  }

  #heapOf({ id, stage }: JobRecord): Heap<JobRecord> {
    return stage === 'delayed' && this.isSuspect(id) ? this.suspects : this[stage];
  }
}

/** The data of a queue's state machine. A parameter `loose` is a job that {@link JobTable.loosen} has detached. */
export class JobTable {
  readonly jobs = new Map<string, JobRecord>();
  readonly workers = new Map<string, WorkerRecord>();
  bounds: QueueSettings = { ...boundsDefault };
  count = 0;
  extras = copyOf();
  readonly #stageIndex = new StageIndex((id) => this.extras.suspicions.has(id));

  get stageIndex(): StageIndex {
    return this.#stageIndex;
  }

  /** Returns false if the id is known. A job that `isAdmitted` already may exceed the limits. */
  add(op: AddJob, watchers: readonly string[], time: number, isAdmitted = false): boolean | Full {
    const [, id, , , , , , timeLimit] = op;
    if (this.jobs.has(id)) return false;
    const job = newJob(op, ++this.count, watchers, time);
    const full = isAdmitted ? undefined : this.exceeded(1, bytesOf(job));
    if (full) return full;
    this.loadRow(job);
    if (timeLimit) this.extras.timeLimits.set(id, timeLimit);
    return true;
  }

  loadRow(row: JobMessage): void {
    const job = row as JobRecord;
    job[place] = -1;
    this.jobs.set(job.id, job);
    this.#stageIndex.put(job, job.stage);
  }

  /** An empty queue takes one send of any size, since that would hold up all later ones for ever. */
  hasRoom(count: number, bytes: number): boolean {
    return this.#unfinished + count === 1 || this.exceeded(count, bytes) === undefined;
  }

  get #unfinished(): number {
    return this.jobs.size - this.#stageIndex.done.size - this.#stageIndex.failed.size;
  }

  /** The limit that so many more unfinished jobs would exceed, if any. */
  protected exceeded(count: number, bytes: number): Full | undefined {
    const { maxBacklog, maxBytes } = this.bounds;
    if (this.#unfinished + count > maxBacklog) return { option: 'maxBacklog', limit: maxBacklog };
    const { delayed, waiting, running } = this.#stageIndex.bytes;
    return delayed + waiting + running + bytes > maxBytes ? { option: 'maxBytes', limit: maxBytes } : undefined;
  }

  /** Returns the record of a worker, and creates it if there is none. */
  employ(session: string, number: number): WorkerRecord {
    const key = `${session}/${number}`;
    const worker = this.workers.get(key) ?? { key, session, number, concurrency: 0, running: 0, served: 0 };
    this.workers.set(key, worker);
    return worker;
  }

  /** Forgets a worker that has no job and wants none. */
  retire({ key, concurrency, running }: WorkerRecord): void {
    if (concurrency === 0 && running === 0) this.workers.delete(key);
  }

  /** Detaches a job from the stage index and from its worker. */
  loosen(job: JobRecord): void {
    this.#stageIndex.takeOff(job);
    if (job.stage !== 'running') return;
    const worker = this.workers.get(job.worker);
    job.worker = '';
    this.extras.running.delete(job.id);
    if (!worker) return;
    worker.running -= 1;
    this.retire(worker);
  }

  /** Like {@link loosen}, and tells the worker of the job to stop, if it has one. */
  abort(job: JobRecord, why: 'cancelled' | 'removed' | 'taken', turn: QueueMachineContext): void {
    const worker = this.workers.get(job.worker);
    const ticket = this.extras.running.get(job.id)?.ticket ?? 0;
    if (worker) turn.notify(worker.session, ['abort', worker.number, ticket, job.id, why]);
    this.loosen(job);
  }

  /** Begins the next attempt. */
  start(job: JobRecord, worker: WorkerRecord, turn: QueueMachineContext): void {
    const { id, data, addedAt } = job;
    const ticket = (worker.served = ++this.count);
    this.loosen(job);
    job.attempt += 1;
    this.assign(job, worker, ticket, turn.time);
    const { session, number } = worker;
    turn.notify(session, ['run', number, id, data, job.attempt, ticket, addedAt, this.extras.timeLimits.get(id) ?? 0]);
  }

  assign(loose: JobRecord, worker: WorkerRecord, ticket: number, startedAt: number): void {
    loose.worker = worker.key;
    worker.running += 1;
    this.extras.running.set(loose.id, { ticket, startedAt });
    this.#stageIndex.put(loose, 'running');
  }

  /** Queues a job again, to begin as soon as possible. */
  requeue(loose: JobRecord, time: number): void {
    const isSuspect = this.extras.suspicions.has(loose.id);
    if (isSuspect) loose.dueAt = time;
    this.#stageIndex.put(loose, isSuspect ? 'delayed' : 'waiting');
  }

  /** Schedules a retry after a throw, or fails the job. `failures` already includes that throw. */
  retryOrFail(loose: JobRecord, outcome: Packed, details: Packed, turn: QueueMachineContext): void {
    if (loose.failures >= loose.attempts) return this.finish(loose, 'failed', outcome, details, turn);
    const most = Math.max(backoffMax, loose.backoff);
    loose.dueAt = turn.time + backoff(loose.backoff, most, Math.min(loose.failures - 1, 32));
    this.#conclude(loose, 'retrying', outcome, details, turn);
    this.#stageIndex.put(loose, 'delayed');
  }

  finish(
    loose: JobRecord,
    stage: 'done' | 'failed',
    outcome: Packed,
    details: Packed,
    turn: QueueMachineContext,
  ): void {
    this.#conclude(loose, stage === 'done' ? 'completed' : 'failed', outcome, details, turn);
    loose.number = ++this.count;
    this.#stageIndex.put(loose, stage);
    for (const session of loose.watchers) turn.notify(session, this.over(loose));
    loose.watchers = [];
    const kept = this.#stageIndex[stage];
    while (kept.size > this.bounds.keep || this.#stageIndex.bytes[stage] > keptBytesMax)
      this.remove(kept.first as JobRecord, turn);
  }

  /** The notice for the sessions that wait for a job that has ended. */
  over({ id, stage, outcome }: JobRecord): JobNotice {
    const details = this.extras.details.get(id);
    const how = stage === 'done' ? 'done' : 'failed';
    return details === undefined ? ['over', id, how, outcome] : ['over', id, how, outcome, details];
  }

  /** Forgets a job, and tells those who run it or wait for it. */
  remove(job: JobRecord, turn: QueueMachineContext): void {
    const { id } = job;
    this.abort(job, 'removed', turn);
    for (const session of job.watchers) turn.notify(session, ['over', id, 'removed', 'it was removed']);
    this.jobs.delete(id);
    this.extras.timeLimits.delete(id);
    this.extras.suspicions.delete(id);
    setDetails(this.extras, id, '');
  }

  /** Tells all listeners. */
  announce(
    kind: Event[1],
    { id, attempt }: JobRecord,
    value: Packed,
    details: Packed,
    turn: QueueMachineContext,
  ): void {
    for (const session of this.extras.listeners) turn.notify(session, ['event', kind, id, attempt, value, details]);
  }

  #conclude(loose: JobRecord, kind: Event[1], outcome: Packed, details: Packed, turn: QueueMachineContext): void {
    loose.outcome = outcome;
    this.extras.suspicions.delete(loose.id);
    setDetails(this.extras, loose.id, details);
    this.announce(kind, loose, outcome, details, turn);
  }
}
