/** The jobs of a queue by stage, each stage in the order in which its jobs are taken. */
import type { SummaryTable } from '../../index.js';
import { Heap, place } from '../base/heap.js';
import { sizeOf } from '../../common/packing.js';
import { nameOf, secondsSince } from '../link/machine.js';
import { type JobRecord, type JobMessage, type Stage, stageNames } from './records.js';

const by = (rank: (job: JobRecord) => number) =>
  new Heap<JobRecord>(place, (one, other) => (rank(one) - rank(other) || one.number - other.number) < 0);

/** What a job counts towards a limit of bytes. */
export function bytesOf({ id, data, outcome }: JobMessage): number {
  return id.length + sizeOf(data) + sizeOf(outcome);
}

/** An index of jobs. Remove a job with `takeOff` before you change it. */
export class StageIndex {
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
