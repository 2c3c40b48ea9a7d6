/**
 * A queue under the rules of release 0.2.0. It had no tickets, time limits, suspects, details, schedules, events or pauses.
 *
 * Invariants: the queue's `extras` are empty between two steps. Results and notices have the weights that they had, since the
 * group dismisses a client whose unconfirmed ones weigh too much.
 */
import { copyOf } from '../../toolkit/jobs/backlog.js';
import { convict, processesOf } from '../../toolkit/jobs/quarantine.js';
import type { Described, JobNotice, JobOp, QueueMachineContext } from '../../toolkit/jobs/records.js';
import { askForTicks, followSchedules } from '../../toolkit/jobs/schedules.js';
import type { JobState } from '../../toolkit/jobs/state.js';
import type { Steps, MachineContext } from '../../toolkit/link/machine.js';

/** See rules.ts. */
export class OldQueue implements Steps<JobOp, JobNotice> {
  constructor(private readonly queue: JobState) {}

  /** The suspects become delayed jobs like any other. */
  begin(): void {
    const { queue } = this;
    const suspects = queue.stageIndex.suspects.firsts(Infinity);
    for (const job of suspects) queue.loosen(job);
    queue.extras = copyOf();
    for (const job of suspects) queue.stageIndex.put(job, 'delayed');
  }

  end(sessions: readonly string[], turn: MachineContext<unknown>): void {
    const { queue } = this;
    followSchedules(queue, queue.extras, {});
    for (const session of sessions) turn.notify(session, ['upgraded']);
    askForTicks(queue, queue.extras, processesOf(queue).keys(), turn);
  }

  apply(op: JobOp, session: string, turn: QueueMachineContext): unknown {
    const { queue } = this;
    switch (op[0]) {
      case 'add':
        return queue.apply(['add', op[1], op[2], op[3], op[4], op[5], op[6]], session, turn);
      case 'end': {
        // a report counted whoever had sent it
        const worker = queue.workers.get(queue.jobs.get(op[1])?.worker ?? '');
        return worker && queue.apply(['end', op[1], op[2], op[3]], worker.session, turn);
      }
      case 'bound':
        queue.bounds = { ...queue.bounds, ...op[1] };
        return undefined;
      case 'get': {
        const job = queue.query(op) as Described | undefined;
        return job && plain(job);
      }
      case 'list':
        return (queue.query(op) as Described[]).map(plain);
      case 'counts':
      case 'watch':
      case 'remove':
      case 'retry':
      case 'work':
        return queue.apply(op, session, turn);
      case 'late':
      case 'settings':
      case 'cancel':
      case 'discard':
      case 'progress':
      case 'pause':
      case 'listen':
      case 'plan':
      case 'back':
        // a later release in the same view has sent it
        return undefined;
    }
  }

  advance(turn: QueueMachineContext): void {
    const { queue } = this;
    const { bounds } = queue;
    const notify: QueueMachineContext['notify'] = (session, notice) =>
      turn.notify(session, notice[0] === 'run' ? (notice.slice(0, 5) as unknown as JobNotice) : notice);
    queue.bounds = { ...bounds, isPaused: false };
    queue.advance({ time: turn.time, emit: undefined, notify });
    queue.bounds = bounds;
    queue.extras.running.clear();
  }

  /** The job of a lost worker began again at once. */
  drop(sessions: ReadonlySet<string>, turn: QueueMachineContext): void {
    const { queue } = this;
    for (const { key, session } of queue.workers.values()) if (sessions.has(session)) queue.workers.delete(key);
    queue.drop(sessions, turn);
    for (const job of queue.jobs.values()) {
      if (job.stage !== 'running' || queue.workers.has(job.worker)) continue;
      queue.loosen(job);
      if (++job.crashes < queue.bounds.maxCrashes) queue.requeue(job, turn.time);
      else convict(queue, job, turn);
    }
  }
}

function plain({ details: _details, progress: _progress, ...job }: Described): Described {
  return job;
}
