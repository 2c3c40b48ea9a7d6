/** The replicated state of one queue of jobs. Every replica gives a job to the same worker, so that takes no message. */
import type { Codec, SummaryTable } from '../../index.js';
import { place } from '../base/heap.js';
import { unpack } from '../base/packing.js';
import { dueMax, type Full, type Machine, nameOf, type Saved, type Turn } from '../link/machine.js';
import {
  type Add,
  boundsDefault,
  type End,
  type JobRecord,
  type JobRow,
  type Notice,
  type Op,
  type Query,
  rowOf,
  type WorkerRecord,
} from './records.js';
import { bytesOf, Shelves } from './shelves.js';

/** The pause before another attempt doubles up to this, in milliseconds. */
const backoffMax = 3_600_000;
/** The most that is kept of jobs that are done, and of those that have failed. */
const keptBytesMax = 64 * 1024 * 1024;

/** See the top of this file. */
export class JobState implements Machine<Op, Notice> {
  readonly jobs = new Map<string, JobRecord>();
  readonly workers = new Map<string, WorkerRecord>();
  bounds = boundsDefault;
  count = 0;
  readonly #shelves = new Shelves();

  get isWritten(): boolean {
    return this.count > 0;
  }

  contents(codec: Codec): Map<string, unknown> | undefined {
    const open = [...this.jobs].filter(([, { stage }]) => stage !== 'done');
    return open.length === 0 ? undefined : new Map(open.map(([id, { data }]) => [id, unpack(codec, data)]));
  }

  apply(op: Op, session: string, turn: Turn<Notice>): unknown {
    switch (op[0]) {
      case 'add':
        return this.#add(op, session, turn);
      case 'end':
        return this.#end(op, turn);
      case 'watch':
        return this.#watch(op[1], session, turn);
      case 'remove':
        return this.#remove(op[1], turn);
      case 'retry':
        return this.#retry(op[1], turn);
      case 'work':
        return this.#employ(session, op[1], op[2]);
      case 'bound':
        return void (this.bounds = { ...this.bounds, ...op[1] });
      case 'get':
      case 'list':
      case 'counts':
        return this.query(op);
    }
  }

  query(op: Query): unknown {
    if (op[0] === 'counts') return this.#shelves.counts;
    if (op[0] === 'list') return this.#shelves.list(op[1], op[2], op[3]);
    const job = this.jobs.get(op[1]);
    return job && rowOf(job);
  }

  advance(turn: Turn<Notice>): void {
    const { delayed, waiting } = this.#shelves;
    for (let count = 0; count < dueMax && delayed.first && delayed.first.dueAt <= turn.time; count++) {
      this.#requeue(delayed.first);
    }
    for (let job = waiting.first; job; job = waiting.first) {
      const worker = this.#leastBusy();
      if (!worker) return;
      this.#shelves.takeOff(job);
      job.attempt += 1;
      job.worker = worker.key;
      this.#shelves.put(job, 'running');
      worker.running += 1;
      worker.served = ++this.count;
      turn.notify(worker.session, ['run', worker.number, job.id, job.data, job.attempt]);
    }
  }

  due(): number | undefined {
    return this.#shelves.delayed.first?.dueAt;
  }

  drop(sessions: ReadonlySet<string>, turn: Turn<Notice>): void {
    for (const { key, session } of this.workers.values()) if (sessions.has(session)) this.workers.delete(key);
    const stays = (session: string) => !sessions.has(session);
    for (const job of this.jobs.values()) {
      if (!job.watchers.every(stays)) job.watchers = job.watchers.filter(stays);
      if (job.stage === 'running' && !this.workers.has(job.worker)) this.#takeBack(job, turn);
    }
  }

  save(): Saved {
    const { workers, bounds, count } = this;
    return { head: structuredClone({ workers, bounds, count }), rows: [...this.jobs.values()].map(rowOf) };
  }

  loadHead(head: Pick<JobState, 'workers' | 'bounds' | 'count'>): void {
    Object.assign(this, head);
  }

  loadRow(row: JobRow): void {
    const job = row as JobRecord;
    job[place] = -1;
    this.jobs.set(job.id, job);
    this.#shelves.put(job, job.stage);
  }

  summary(now: number): SummaryTable[] {
    const rows = [...this.workers.values()].map(({ session, running, concurrency }) => [
      nameOf(session),
      running,
      concurrency,
    ]);
    return [...this.#shelves.summary(now), { title: 'Workers', columns: ['process', 'running', 'concurrency'], rows }];
  }

  /** Returns false if the id is known. */
  #add([, id, data, priority, delay, attempts, backoff]: Add, session: string, turn: Turn<Notice>): boolean | Full {
    if (this.jobs.has(id)) return false;
    const job: JobRow = {
      id,
      data,
      priority,
      attempts,
      backoff,
      addedAt: turn.time,
      number: ++this.count,
      stage: delay > 0 ? 'delayed' : 'waiting',
      dueAt: turn.time + delay,
      attempt: 0,
      failures: 0,
      crashes: 0,
      worker: '',
      watchers: [session],
      outcome: '',
    };
    const full = this.#refusal(job);
    if (!full) this.loadRow(job);
    return full ?? true;
  }

  #refusal(job: JobRow): Full | undefined {
    const { maxBacklog, maxBytes } = this.bounds;
    const { bytes, done, failed } = this.#shelves;
    if (this.jobs.size - done.size - failed.size >= maxBacklog) return { option: 'maxBacklog', limit: maxBacklog };
    const total = bytes.delayed + bytes.waiting + bytes.running + bytesOf(job);
    return total > maxBytes ? { option: 'maxBytes', limit: maxBytes } : undefined;
  }

  #watch(id: string, session: string, turn: Turn<Notice>): void {
    const job = this.jobs.get(id);
    if (!job) turn.notify(session, ['over', id, 'unknown', 'the queue never had it, or does not keep it any more']);
    else if (job.stage === 'done' || job.stage === 'failed') turn.notify(session, ['over', id, job.stage, job.outcome]);
    else if (!job.watchers.includes(session)) job.watchers = [...job.watchers, session];
  }

  /** Only the session that runs a job sends its end, and the job runs until then or until that session is over. */
  #end([, id, how, outcome]: End, turn: Turn<Notice>): void {
    const job = this.jobs.get(id);
    const worker = job && this.workers.get(job.worker);
    if (!job || !worker) return;
    worker.running -= 1;
    this.#retire(worker);
    if (how === 'interrupted') return this.#requeue(job);
    this.#shelves.takeOff(job);
    job.worker = '';
    job.outcome = outcome;
    if (how === 'done') return this.#finish(job, 'done', turn);
    if (++job.failures >= job.attempts || how === 'unsendable') return this.#finish(job, 'failed', turn);
    const pause = job.backoff * 2 ** Math.min(job.failures - 1, 32);
    job.dueAt = turn.time + Math.min(pause, Math.max(backoffMax, job.backoff));
    this.#shelves.put(job, 'delayed');
  }

  #finish(job: JobRecord, stage: 'done' | 'failed', turn: Turn<Notice>): void {
    for (const session of job.watchers) turn.notify(session, ['over', job.id, stage, job.outcome]);
    job.watchers = [];
    job.number = ++this.count;
    this.#shelves.put(job, stage);
    const kept = this.#shelves[stage];
    while (kept.size > this.bounds.keep || this.#shelves.bytes[stage] > keptBytesMax)
      this.#forget(kept.first as JobRecord);
  }

  /** A job may be what kills its processes, so it is not handed on for ever. */
  #takeBack(job: JobRecord, turn: Turn<Notice>): void {
    this.#requeue(job);
    if (++job.crashes < this.bounds.maxCrashes) return;
    this.#shelves.takeOff(job);
    job.outcome = `its process was lost ${job.crashes} times, which is maxCrashes`;
    this.#finish(job, 'failed', turn);
  }

  #requeue(job: JobRecord): void {
    this.#shelves.takeOff(job);
    job.worker = '';
    this.#shelves.put(job, 'waiting');
  }

  #remove(id: string, turn: Turn<Notice>): boolean {
    const job = this.jobs.get(id);
    if (!job || job.stage === 'running') return false;
    for (const session of job.watchers) turn.notify(session, ['over', id, 'removed', 'it was removed']);
    this.#forget(job);
    return true;
  }

  #forget(job: JobRecord): void {
    this.#shelves.takeOff(job);
    this.jobs.delete(job.id);
  }

  #retry(id: string, { time }: Turn<Notice>): boolean | Full {
    const job = this.jobs.get(id);
    if (job?.stage !== 'failed') return false;
    const full = this.#refusal(job);
    if (full) return full;
    job.failures = job.crashes = 0;
    job.dueAt = time;
    this.#requeue(job);
    return true;
  }

  #employ(session: string, number: number, concurrency: number): void {
    const key = `${session}/${number}`;
    const worker = this.workers.get(key) ?? { key, session, number, concurrency, running: 0, served: 0 };
    worker.concurrency = concurrency;
    this.workers.set(key, worker);
    this.#retire(worker);
  }

  #retire({ key, concurrency, running }: WorkerRecord): void {
    if (concurrency === 0 && running === 0) this.workers.delete(key);
  }

  /** The worker that uses the smallest share of its concurrency. Equals take turns. */
  #leastBusy(): WorkerRecord | undefined {
    let best: WorkerRecord | undefined;
    for (const worker of this.workers.values()) {
      if (worker.running >= worker.concurrency) continue;
      if (!best || (loadOf(worker) - loadOf(best) || worker.served - best.served) < 0) best = worker;
    }
    return best;
  }
}

function loadOf({ running, concurrency }: WorkerRecord): number {
  return running / concurrency;
}
