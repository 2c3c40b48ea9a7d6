/** Jobs and schedules as users see them. */
import type { Codec } from '../../index.js';
import { pack, type Packed, unpack } from '../../common/packing.js';
import type { ToolLink } from '../link/link.js';
import { stackOf, type Thrown } from '../../common/thrown.js';
import type { Described } from './records.js';
import { schedulesIn } from './schedules.js';
import type { JobState, SettingsAnswer } from './state.js';
import { tickAfter } from './timing.js';
import type { JobInfo, JobSchedule } from './types.js';

/** Packs the details of a failure. */
export function packDetails(codec: Codec, thrown: Thrown): Packed {
  return pack(codec, typeof thrown === 'string' ? [thrown] : thrown);
}

/** Undefined if there are no details. */
export function unpackDetails(codec: Codec, details: Packed | undefined): Thrown | undefined {
  const thrown = details ? (unpack(codec, details) as Thrown | [string]) : undefined;
  return Array.isArray(thrown) ? thrown[0] : thrown;
}

/** The stack and the cause of a failure, as far as the queue has them. */
export function failureOf(codec: Codec, details: Packed | undefined): { stack?: string; cause?: unknown } {
  const thrown = unpackDetails(codec, details);
  if (typeof thrown !== 'object') return {};
  return { stack: stackOf(thrown), ...(thrown.cause !== undefined && { cause: thrown.cause }) };
}

/** Describes a job. */
export function infoOf({ env: { codec }, clockOffset }: ToolLink<JobState>, job: Described): JobInfo<unknown, unknown> {
  const { id, data, stage, attempt, priority, addedAt, dueAt, outcome, details, progress } = job;
  const isDone = stage === 'done';
  return {
    id,
    data: unpack(codec, data),
    state: stage,
    attempt,
    priority,
    addedAt: addedAt - clockOffset,
    dueAt: dueAt - clockOffset,
    result: isDone ? unpack(codec, outcome) : undefined,
    // a job that is done has details only if its result could not be sent: they say why
    error: (isDone ? unpackDetails(codec, details) : outcome || undefined) as string | undefined,
    ...failureOf(codec, details),
    ...(progress !== undefined && { progress: unpack(codec, progress) }),
  };
}

/** Describes the schedules of a queue. */
export function schedulesOf({ env }: ToolLink<JobState>, [settings, ticks]: SettingsAnswer): JobSchedule<unknown>[] {
  return schedulesIn(settings).flatMap(([name, schedule]) => {
    if (!schedule) return [];
    const { every, cron, timeZone, data } = schedule;
    const nextAt = ticks.get(name) ?? tickAfter(schedule, env.now());
    return [{ name, data: unpack(env.codec, data), ...(every > 0 ? { every } : { cron, timeZone }), nextAt }];
  });
}
