/**
 * What becomes of a job whose worker is lost. The group cannot tell a crash from a process that only computes. So the
 * job becomes a *suspect*: it may have crashed its process. A worker that rejoins clears its suspects. quarantine.ts
 * runs the suspects.
 */
import type { CrashSuspicion, JobExtras, JobTable } from './backlog.js';
import { isGuilty, processesOf } from './quarantine.js';
import {
  cancelled,
  type AttemptId,
  type End,
  type JobOp,
  type JobRecord,
  type QueueMachineContext,
} from './records.js';

type BackOp = Extract<JobOp, { 0: 'back' }>;
type LostAttempt = CrashSuspicion['lost'][number];

/** The pause after a loss grows by this with each one, up to three times as much. In milliseconds. */
const pauseMillis = 1000;
/** After the last loss that a job may have, its worker has this long to come back. In milliseconds. */
const verdictMillis = 5000;
/** A suspect has its process to itself for ten minutes at most. */
const aloneMillisMax = 600_000;

/** Takes back the jobs of sessions that have ended. Call it while the queue still has their workers. */
export function takeBack(queue: JobTable, extras: JobExtras, sessions: ReadonlySet<string>, time: number): void {
  const processes = processesOf(queue);
  for (const job of queue.stageIndex.list(['running'], Infinity)) {
    const worker = queue.workers.get(job.worker);
    if (!worker || !sessions.has(worker.session)) continue;
    const { ticket = 0, startedAt = time } = extras.running.get(job.id) ?? {};
    const { concurrency, session, key } = worker;
    queue.loosen(job);
    // a worker that shuts down gracefully has said that it wants no more jobs
    if (concurrency === 0) {
      queue.requeue(job, time);
      continue;
    }
    const before = extras.suspicions.get(job.id);
    const wasAlone = processes.get(session)?.running === 1;
    extras.suspicions.set(job.id, {
      lost: [...(before?.lost.slice(-15) ?? []), [ticket, key]],
      processes: Math.max(processes.size, before?.processes ?? 0),
      aloneMillis: pauseMillis,
      untimedSince: startedAt,
      wasAlone,
    });
    job.crashes += 1;
    job.dueAt = time + pauseMillis;
    queue.stageIndex.put(job, 'delayed');
  }
}

/** Starts the pauses of the jobs that were lost since the last message. A view has no current time to count from. */
export function timeLosses(queue: JobTable, { suspicions }: JobExtras, time: number): void {
  for (const [id, suspicion] of suspicions) {
    if (suspicion.untimedSince === undefined) continue;
    const job = queue.jobs.get(id) as JobRecord;
    const aloneMillis = Math.min(2 * (time - suspicion.untimedSince) + pauseMillis, aloneMillisMax);
    suspicions.set(id, { ...suspicion, aloneMillis, untimedSince: undefined });
    if (job.stage !== 'delayed') continue;
    queue.loosen(job);
    job.dueAt = time + (isGuilty(queue, job) ? verdictMillis : Math.min(job.crashes, 3) * pauseMillis);
    queue.stageIndex.put(job, 'delayed');
  }
}

/** Applies the report of an attempt that the group has taken back. A result counts if the job has no other. */
export function endLate(queue: JobTable, extras: JobExtras, op: End, turn: QueueMachineContext): void {
  const [, id, how, outcome, ticket = 0, addedAt = 0, details = ''] = op;
  const job = jobOf(queue, [id, ticket, addedAt]);
  if (!job) return;
  if (how === 'done') {
    if (job.stage === 'done' || (job.stage === 'failed' && job.outcome === cancelled)) return;
    queue.abort(job, 'taken', turn);
    return queue.finish(job, 'done', outcome, details, turn);
  }
  const isLost = ([lost]: LostAttempt) => lost === ticket;
  if (how !== 'threw' || !extras.suspicions.get(id)?.lost.some(isLost)) return;
  clear(queue, job, isLost, turn.time);
  job.failures += 1;
  // a job that always stalls its process and then throws must not go from worker to worker for ever
  if (job.stage === 'running' && job.failures < job.attempts) return;
  queue.abort(job, 'taken', turn);
  queue.retryOrFail(job, outcome, details, turn);
}

/**
 * Handles a worker that was excluded but has not crashed. Clears its suspects, and gives it back the jobs that it still
 * runs. Of two attempts at a job the earlier one goes on: otherwise a job that stalls one worker after the other would
 * never end. Returns the tickets of the attempts that go on.
 */
export function comeBack(
  queue: JobTable,
  extras: JobExtras,
  op: BackOp,
  session: string,
  turn: QueueMachineContext,
): number[] {
  const [, number, former, claims] = op;
  const keys = former.map((each) => `${each}/${number}`);
  for (const id of [...extras.suspicions.keys()]) {
    clear(queue, queue.jobs.get(id) as JobRecord, ([, key]) => keys.includes(key), turn.time);
  }
  return claims.flatMap((claim) => {
    const [id, ticket] = claim;
    const job = jobOf(queue, claim);
    if (!job || job.stage === 'done' || job.stage === 'failed') return [];
    if (job.stage === 'running' && (extras.running.get(id)?.ticket ?? 0) < ticket) return [];
    queue.abort(job, 'taken', turn);
    queue.assign(job, queue.employ(session, number), ticket, turn.time);
    return [ticket];
  });
}

/** The job of an attempt. A job that was removed and added again, or failed and was retried, is another one. */
function jobOf({ jobs }: JobTable, [id, ticket, addedAt]: AttemptId): JobRecord | undefined {
  const job = jobs.get(id);
  return job?.addedAt === addedAt && (ticket > job.number || job.stage === 'failed') ? job : undefined;
}

/** Strikes the chosen losses from a job's record. A job with none left is no longer a suspect. */
function clear(queue: JobTable, job: JobRecord, isChosen: (loss: LostAttempt) => boolean, time: number): void {
  const { suspicions } = queue.extras;
  const suspicion = suspicions.get(job.id);
  const lost = suspicion?.lost.filter((loss) => !isChosen(loss)) ?? [];
  if (!suspicion || lost.length === suspicion.lost.length) return;
  job.crashes -= suspicion.lost.length - lost.length;
  if (lost.length > 0) return void suspicions.set(job.id, { ...suspicion, lost });
  const isWaiting = job.stage === 'delayed';
  if (isWaiting) queue.loosen(job);
  suspicions.delete(job.id);
  if (isWaiting) queue.requeue(job, time);
}
