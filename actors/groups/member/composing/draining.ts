/** Lets a node that leaves its domain wait for the sends of its groups: it may have their last replica. */
import { waitsForAbsent } from '../../../../lib/group/leaving.js';
import { isJoined, isLeaving, isSettled } from '../../../../lib/member-phase.js';
import { partIn } from '../../../../lib/shard-names.js';
import { internal, kindProbe } from '../../../storage/codec/internal.js';
import { probeAnswers, ProbeQuestion } from '../../../storage/codec/send-batch.js';
import { counterKey, hasPending } from '../../host/replica/system-state.js';
import type { LocalMember } from '../../host/local-member.js';
import { hold, ownCaller, ownHeld } from '../../messages/backpressure.js';
import { markSent, sentBefore } from '../../queues/receipts.js';
import type { SendLog } from '../../queues/send-log.js';
import { absenceOf, holderOf } from './obstacles.js';
import { relayRequest } from './transmitting.js';
import { LeaveProbes } from '../../host/replica/leave-probes.js';

/** The wait polls this often, in milliseconds. */
const pollMillis = 5;
/** The time between two probes of a group, in milliseconds. */
const probeMillis = 1000;

function probesOf({ replica }: LocalMember): LeaveProbes {
  return (replica.composing.leaveProbes ??= new LeaveProbes());
}

/** True if the member leaves, and may yet send to a single actor. No other replica would do that for it. */
function mayStillTell(member: LocalMember): boolean {
  return isLeaving(member) && member.replica.output.tellings !== undefined;
}

/** True once a replica has answered whose node had not begun to leave. So two nodes never count on each other. */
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
 * Resolves when the member has applied what it has now, and the targets that exist have confirmed the sends of that.
 * Undefined if there is nothing to wait for. Calls `stepped` whenever the end has come closer.
 */
export function untilConfirmed(member: LocalMember, stepped: () => void): Promise<void> | undefined {
  const { replica, host, settings, merging } = member;
  const { order } = member.settings;
  if (settings.kind === 'plain' || order !== 'total' || merging) return undefined;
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

/** Yields how much is left: of the calls that are held back, then of the messages to apply, then of their sends. */
function* remaining(member: LocalMember): Generator<number, undefined> {
  const { replica, outbox, mailbox } = member;
  const calls = { areHeld: ownHeld(member) > 0 };
  const release = () => (calls.areHeld = false);
  if (calls.areHeld) hold(member, ownCaller, { bytes: 0, run: release, fail: release });
  while (calls.areHeld) yield ownHeld(member) + unapplied(member, endsOf(member));
  const [mark, enqueued] = [markSent(outbox), isSettled(member) ? mailbox.enqueued : 0];
  while (!sentBefore(outbox, mark) || mailbox.applied < enqueued) yield -replica.position;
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

/** The sends that their targets have yet to apply. It asks them, since a confirmation may wait behind minutes of work. */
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
export function warnOfLost({ replica: { systemState, failed, view }, isDurable, group, log }: LocalMember): void {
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
