/** The part of a queue's state that the snapshots and logs of release 0.2.0 lack. */
import { type Packed, sizeOf } from '../../common/packing.js';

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
}

/** The added state. Entries are replaced, never changed. The keys of the first four maps are job ids. */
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
export function setDetails(extras: JobExtras, id: string, details: Packed): void {
  extras.detailBytes += sizeOf(details) - sizeOf(extras.details.get(id) ?? '');
  extras.details.delete(id);
  if (details !== '') extras.details.set(id, details);
  while (extras.detailBytes > detailBytesMax) {
    const [oldest, dropped] = extras.details.entries().next().value as [string, Packed];
    extras.details.delete(oldest);
    extras.detailBytes -= sizeOf(dropped);
  }
}
