/** Tells `explain`, the metrics and the inspector about pending timers and unconfirmed sends. */
import type { Explanation, PendingSends, PendingTimers } from '../../types/domain.js';
import type { LocalMember } from '../../host/local-member.js';
import type { SystemState } from '../../host/replica/system-state.js';
import { type PendingReport, targetsMax } from '../../host/reports/pending-report.js';
import { groupTimeOf } from './group-time.js';
import { timeUnder } from './hold-deadlines.js';
import { holdText } from './hold.js';
import { obstacleBefore } from './obstacles.js';

/** A target counts as slow if it has confirmed nothing for this long, in milliseconds. */
const slowMillis = 1000;

/** The group's timers and sends, as far as it has any. */
export function pendingOf(member: LocalMember): Pick<Explanation, 'timers' | 'sends' | 'inbox' | 'failed'> {
  const timers = timersOf(member);
  const sends = sendsOf(member);
  const { messages, bytes = 0, dropped = 0 } = member.replica.failed ?? {};
  const failed = { count: messages?.size ?? 0, bytes, dropped };
  return {
    ...(timers && { timers }),
    ...(sends.length > 0 && { sends }),
    ...(failed.count + dropped > 0 && { failed }),
    ...member.host.shards.routes.get(member.group)?.backlog()?.pending(),
  };
}

/**
 * The same for observers. Undefined if the group has no system state (timers or sends), and is no shard with a backlog.
 */
export function reportOf(member: LocalMember): PendingReport | undefined {
  const { systemState, view } = member.replica;
  const backlog = member.host.shards.routes.get(member.group)?.backlog();
  if (!systemState && !backlog) return undefined;
  const { timers, inbox, failed, sends: unconfirmed = [] } = pendingOf(member);
  const retries = (backlog?.retries() ?? []).map(({ title, bytes, why }) => ({ target: title, count: 1, bytes, why }));
  const sends = [...(inbox ? [{ target: '(inbox)', ...inbox }] : []), ...unconfirmed, ...retries];
  const why = 'see nact-groups failed list';
  if (failed?.count) sends.unshift({ target: '(failed)', count: failed.count, bytes: failed.bytes, why });
  if (systemState?.held) sends.unshift(heldIn(systemState.held));
  return {
    ...(timers && { timers: { count: timers.count, bytes: timers.bytes, nextIn: timers.nextIn } }),
    sends: sends.slice(0, targetsMax),
    targetsOmitted: Math.max(0, sends.length - targetsMax),
    isRelay: view?.rank === 0,
  };
}

function heldIn(held: SystemState['outboxes']): PendingSends {
  const logs = [...held.values()].flat();
  const count = logs.reduce((sum, log) => sum + log.count, 0);
  return { target: '(held)', count, bytes: logs.reduce((sum, log) => sum + log.weight, 0), why: holdText };
}

function timersOf(member: LocalMember): PendingTimers | undefined {
  const timers = member.replica.systemState?.timers;
  if (!timers?.first) return undefined;
  const { name } = timers.first;
  const at = timeUnder(false, timers.first.at);
  const nextIn = Math.round(at < 0 ? -1 - at : at - groupTimeOf(member));
  return { count: timers.size, bytes: timers.weight, nextIn, ...(name !== undefined && { nextName: name }) };
}

/** The group's unconfirmed sends, the target with the most first. */
export function sendsOf(member: LocalMember): PendingSends[] {
  const { systemState, composing } = member.replica;
  const all = [...(systemState?.outboxes ?? [])].map(([target, logs]): PendingSends => {
    const link = logs[0] && composing.relay?.progress.get(logs[0]);
    const waited = link ? member.host.runtime.now() - link.since : 0;
    const silence = waited >= slowMillis ? `it has confirmed nothing for ${Math.floor(waited / 1000)} s` : undefined;
    const why = obstacleBefore(member, target) ?? link?.why ?? silence;
    const count = logs.reduce((sum, log) => sum + log.count, 0);
    const bytes = logs.reduce((sum, log) => sum + log.weight, 0);
    return { target, count, bytes, ...(why !== undefined && { why }) };
  });
  return all.sort((one, other) => other.count - one.count);
}
