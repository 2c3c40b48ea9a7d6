/**
 * Jobs that repeat, as the replicated state sees them. Replicas may have different time zone data, so they compute no
 * tick themselves. They ask the workers, take the first answer, and add one job when that tick is due.
 */
import type { JobExtras, JobTable } from './backlog.js';
import { processesOf } from './quarantine.js';
import {
  type JobOp,
  type QueueMachineContext,
  type Schedule,
  scheduleMark,
  type QueueSettings,
  type Timing,
} from './records.js';

/** The schedules of a queue, by name. */
export function schedulesIn(settings: Partial<QueueSettings>): [name: string, schedule: Schedule | undefined][] {
  const keys = Object.keys(settings).filter((key) => key.startsWith(scheduleMark));
  return keys.map((key) => key.slice(scheduleMark.length)).map((name) => [name, settings[`${scheduleMark}${name}`]]);
}

/** Follows a change of the settings. A schedule that keeps its timing keeps its next tick. */
export function followSchedules(queue: JobTable, { plans }: JobExtras, before: Partial<QueueSettings>): void {
  for (const [name, schedule] of schedulesIn(queue.bounds)) {
    const key = `${scheduleMark}${name}` as const;
    const { last, isHeld } = plans.get(name) ?? {};
    if (!schedule) {
      const { [key]: _gone, ...rest } = queue.bounds;
      queue.bounds = rest;
      plans.delete(name);
    } else if (last === undefined || !isSameTiming(schedule, before[key])) {
      plans.set(name, { last: Math.max(last ?? 0, schedule.since), ...(isHeld && { isHeld }) });
    }
  }
}

/** Asks these sessions for the ticks that are not known. */
export function askForTicks(
  queue: JobTable,
  { plans }: JobExtras,
  sessions: Iterable<string>,
  turn: QueueMachineContext,
): void {
  const asked = new Set(sessions);
  for (const [name, { last, next }] of plans) if (!next) ask(queue, name, last, asked, turn);
}

/** Takes a worker's answer, unless another one was quicker or the schedule has changed. */
export function takeTick(queue: JobTable, { plans }: JobExtras, op: JobOp & { 0: 'plan' }): void {
  const [, name, last, tick, dueAt, timing] = op;
  const plan = plans.get(name);
  if (plan?.last !== last || plan.next || !isSameTiming(timing, queue.bounds[`${scheduleMark}${name}`])) return;
  plans.set(name, { ...plan, next: { tick, dueAt } });
}

/** Adds the jobs of the ticks that are due. Returns when the next one is. A full queue misses the tick. */
export function addTicks(queue: JobTable, { plans }: JobExtras, turn: QueueMachineContext): number {
  let due = Infinity;
  for (const [name, { next, isHeld }] of plans) {
    if (!next || isHeld) continue;
    if (next.dueAt > turn.time) {
      due = Math.min(due, next.dueAt);
      continue;
    }
    const { data, terms } = queue.bounds[`${scheduleMark}${name}`] as Schedule;
    queue.add(['add', idOfTick(name, next.tick), data, ...terms], [], turn.time);
    plans.set(name, { last: next.tick });
    ask(queue, name, next.tick, processesOf(queue).keys(), turn);
  }
  return due;
}

/** The id of the job that a tick adds. */
export function idOfTick(name: string, tick: number): string {
  return `${name}@${new Date(tick).toISOString()}`;
}

function ask(
  { bounds }: JobTable,
  name: string,
  last: number,
  sessions: Iterable<string>,
  turn: QueueMachineContext,
): void {
  const { every, cron, timeZone } = bounds[`${scheduleMark}${name}`] as Schedule;
  for (const session of sessions) turn.notify(session, ['plan', name, last, { every, cron, timeZone }]);
}

function isSameTiming(one: Timing, other: Timing | undefined): boolean {
  return one.every === other?.every && one.cron === other.cron && one.timeZone === other.timeZone;
}
