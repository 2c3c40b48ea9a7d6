/**
 * Runs the *suspects*: the jobs that may have crashed a process (losses.ts). A suspect runs alone in its process.
 * Suspects occupy at most half of the processes, or one. They go to the last remaining process only after a wait. Once
 * a suspect has run twice as long as before its crash, its process gets other jobs again.
 */
import type { CrashSuspicion, JobTable } from './backlog.js';
import type { JobRecord, QueueMachineContext, WorkerRecord } from './records.js';

/** A suspect waits so long for a process without other jobs, in milliseconds. Those may be waiting for the suspect. */
const patienceMillis = 30_000;
/** A suspect's wait before it goes to the last process, in milliseconds. Each further loss quadruples it. */
const lastMillis = 5000;
const lastMillisMax = 300_000;

/** Which processes the suspects keep from other jobs, and until when. This is the answer if there are none. */
const noQuarantine = {
  /** The sessions that get no other job now. */
  closed: new Set<string>() as ReadonlySet<string>,
  /** The next time at which that changes by itself. */
  until: Infinity,
};

/** The processes that have workers, by session. */
export function processesOf({ workers }: JobTable) {
  const processes = new Map<string, { readonly workers: WorkerRecord[]; running: number }>();
  for (const worker of workers.values()) {
    const process = processes.get(worker.session) ?? { workers: [], running: 0 };
    processes.set(worker.session, process);
    process.workers.push(worker);
    process.running += worker.running;
  }
  return processes;
}

/** True if a job has lost too many processes. If it last ran beside other jobs, it gets one more attempt. */
export function isGuilty({ bounds, extras }: JobTable, { id, crashes }: JobRecord): boolean {
  return crashes >= bounds.maxCrashes + (extras.suspicions.get(id)?.wasAlone ? 0 : 1);
}

/** Fails a job that has lost too many processes. */
export function convict(queue: JobTable, loose: JobRecord, turn: QueueMachineContext): void {
  queue.finish(loose, 'failed', `its process was lost ${loose.crashes} times, which is maxCrashes`, '', turn);
}

/** Starts the suspects that can begin, and drains processes for those that cannot. */
export function runSuspects(queue: JobTable, turn: QueueMachineContext): Readonly<typeof noQuarantine> {
  const { extras } = queue;
  if (extras.suspicions.size === 0) return noQuarantine;
  const { time } = turn;
  const closed = new Set<string>();
  let until = Infinity;
  /** True if this time is still to come. */
  const awaits = (at: number) => at > time && (until = Math.min(until, at)) > time;
  for (const [id, { aloneMillis }] of extras.suspicions) {
    const running = extras.running.get(id);
    const worker = running && queue.workers.get((queue.jobs.get(id) as JobRecord).worker);
    if (worker && awaits(running.startedAt + aloneMillis)) closed.add(worker.session);
  }
  const processes = [...processesOf(queue)].filter(([, { workers }]) => workers.some((one) => one.concurrency > 0));
  for (const job of queue.stageIndex.suspects.firsts(processes.length + 8)) {
    if (awaits(job.dueAt)) break;
    const isOverdue = !awaits(job.dueAt + patienceMillis);
    const suspicion = extras.suspicions.get(job.id) as CrashSuspicion;
    if (suspicion.untimedSince !== undefined) continue;
    const isGuiltyNow = isGuilty(queue, job);
    // one loss is mostly bad luck, so such jobs do not hold up a queue for long. If they crash again, they are alone
    if (isGuiltyNow || (isOverdue && job.crashes === 1 && job.crashes + 1 < queue.bounds.maxCrashes)) {
      queue.loosen(job);
      extras.suspicions.delete(job.id);
      if (isGuiltyNow) convict(queue, job, turn);
      else queue.requeue(job, time);
      until = time;
      continue;
    }
    if (queue.bounds.isPaused || closed.size >= Math.max(1, processes.length >> 1)) continue;
    const wait = Math.min(lastMillis * 4 ** (job.crashes - 1), lastMillisMax);
    if (processes.length === 1 && suspicion.processes > 1 && awaits(job.dueAt + wait)) continue;
    const open = processes.filter(([session]) => !closed.has(session));
    const [session, process] = open.sort(([, one], [, other]) => one.running - other.running)[0] ?? [];
    if (session === undefined || !process) continue;
    closed.add(session);
    const worker = process.workers.find(({ running, concurrency }) => running < concurrency);
    if (!worker || (process.running > 0 && !isOverdue)) continue;
    queue.start(job, worker, turn);
    awaits(time + suspicion.aloneMillis);
  }
  return { closed, until };
}
