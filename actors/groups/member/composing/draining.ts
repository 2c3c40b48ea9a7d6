/**
 * Graceful shutdown: lets a leaving node wait until the targets have confirmed its groups' `ctx.send` messages. The
 * node may have the last replica of their outboxes.
 */
import { waitsForAbsent } from '../../../../lib/group/leaving.js';
import { isJoined, isLeaving, isSettled } from '../../../../lib/member-phase.js';
import { partIn } from '../../../../lib/shard-names.js';
import { internal, kindProbe } from '../../../storage/codec/internal.js';
import { probeAnswers, ProbeQuestion } from '../../../storage/codec/send-batch.js';
import { markSent, sentBefore } from '../../queues/receipts.js';
import type { SendLog } from '../../queues/send-log.js';
import type { LocalMember } from '../../host/local-member.js';
import { LeaveProbes } from '../../host/replica/leave-probes.js';
import { counterKey, hasPending } from '../../host/replica/system-state.js';
import { hold, ownCaller, ownHeld } from '../../messages/backpressure.js';
import { absenceOf, holderOf } from './obstacles.js';
import { relayRequest } from './transmitting.js';

/** The wait polls this often, in milliseconds. */
const pollMillis = 5;
/** The time between two probes of a group, in milliseconds. */
const probeMillis = 1000;

function probesOf({ replica }: LocalMember): LeaveProbes {
  return (replica.composing.leaveProbes ??= new LeaveProbes());
}

/** True if the member is leaving, and may still send to an ordinary actor. No other replica would do that for it. */
function mayStillTell(member: LocalMember): boolean {
  return isLeaving(member) && member.replica.output.tellings !== undefined;
}

/** True once a replica has confirmed that its node is not leaving. So two leaving nodes never rely on each other. */
export function hasStayer(member: LocalMember): boolean {
  const { view } = member.replica;
  if (!view) return false;
  const { stayers } = probesOf(member);
  if (!stayers.has(view)) {
    stayers.set(view, false);
    ask(member, member.group, [ProbeQuestion.stays], (answer) => {
      if (answer === probeAnswers.stays) stayers.set(view, true);
      else member.host.runtime.after(probeMillis, () => stayers.delete(view), 'background');
    });
  }
  return stayers.get(view) === true;
}

function ask(member: LocalMember, group: string, body: readonly number[], take: (answer: string) => void): void {
  try {
    relayRequest(member, group, internal(kindProbe, Uint8Array.from(body)), ({ why }) => take(why));
  } catch {
    // the node has no room for a request
    take('');
  }
}

/**
 * Resolves when the member has applied all messages that it has now, and every reachable target has confirmed the
 * resulting sends. Undefined if there is nothing to wait for. Calls `stepped` at each sign of progress.
 */
export function untilConfirmed(member: LocalMember, stepped: () => void): Promise<void> | undefined {
  const { replica, host, settings, merging } = member;
  if (settings.kind === 'plain' || settings.order !== 'total' || merging) return undefined;
  const stages = remaining(member);
  let last: number | undefined;
  const isDone = (): boolean => {
    if (member.replica !== replica || host.life.phase !== 'running') return true;
    if (!isJoined(member) && !mayStillTell(member)) return true;
    const { core } = host.incarnation;
    const group = core?.groups.get(member.group);
    if (core?.quorate !== true || (group && waitsForAbsent(core, group))) return true;
    const { done = false, value } = stages.next();
    if (last !== undefined && (value ?? 0) < last) stepped();
    last = value;
    return done;
  };
  if (isDone()) return undefined;
  return new Promise((resolve) => {
    const poll = (): void => (isDone() ? resolve() : void host.runtime.after(pollMillis, poll, 'background'));
    poll();
  });
}

/** Yields a measure of the remaining work: calls delayed by backpressure, then unapplied messages, then their sends. */
function* remaining(member: LocalMember): Generator<number, undefined> {
  const { replica, multicasts, mailbox } = member;
  const calls = { areHeld: ownHeld(member) > 0 };
  const release = () => (calls.areHeld = false);
  if (calls.areHeld) hold(member, ownCaller, { bytes: 0, run: release, fail: release });
  while (calls.areHeld) yield ownHeld(member) + unapplied(member, endsOf(member));
  const [mark, enqueued] = [markSent(multicasts), isSettled(member) ? mailbox.enqueued : 0];
  while (!sentBefore(multicasts, mark) || mailbox.applied < enqueued) yield -replica.position;
  const ends = endsOf(member);
  while (isSettled(member)) {
    const open = ends.filter(
      ({ target, log, last }) => log.confirmed < last && absenceOf(member, target) === undefined,
    );
    if (open.length === 0) return;
    yield unapplied(member, open);
  }
  while (mayStillTell(member)) yield -replica.position;
}

function endsOf({ replica: { systemState } }: LocalMember): { target: string; log: SendLog; last: number }[] {
  return [...(systemState?.outboxes ?? [])].flatMap(([target, logs]) =>
    logs.map((log) => ({ target, log, last: log.last })),
  );
}

/**
 * Counts the sends that their targets have yet to apply. Probes the targets, since a confirmation may be queued behind
 * minutes of work.
 */
function unapplied(member: LocalMember, ends: ReturnType<typeof endsOf>): number {
  const { runtime } = member.host;
  let sum = 0;
  for (const { target, log, last } of ends) {
    const probe = probesOf(member).progressOf(log, runtime.now() + probeMillis);
    sum += Math.max(0, last - Math.max(log.confirmed, probe.applied));
    if (runtime.now() < probe.at) continue;
    probe.at = Infinity;
    const holder = holderOf(member.host, target);
    const key = counterKey({ source: member.group, part: partIn(holder, target) });
    ask(member, holder, [ProbeQuestion.applied, ...Buffer.from(`${key}\n${log.epoch}`)], (answer) => {
      probe.applied = Math.max(probe.applied, Number(answer) || 0);
      probe.at = runtime.now() + probeMillis;
    });
  }
  return sum;
}

/** Called when a member ends. Logs what is lost with the last replica of a group in memory. */
export function warnOfLost({ replica, isDurable, group, log }: LocalMember): void {
  const { systemState, failed, view } = replica;
  if (isDurable || view?.members.length !== 1) return;
  if (failed?.messages.size)
    log.error(
      `the last member of '${group}' leaves with ${failed.messages.size} failed messages; a durable group would keep them on disk`,
    );
  if (!systemState || !hasPending(systemState)) return;
  const targets = systemState.unconfirmed > 0 ? ` (to ${[...systemState.outboxes.keys()].slice(0, 5).join(', ')})` : '';
  log.warn(
    `the last member of '${group}' leaves with ${systemState.timers.size} pending timers and ${systemState.unconfirmed} ` +
      `unconfirmed sends${targets}; a durable group would keep them on disk`,
  );
}
