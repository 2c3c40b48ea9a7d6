/**
 * The *hold* suspends the stored timers and sends of a backup that was restored under another domain name, so that the
 * copy does not repeat the original's work. The restore appends a multicast that begins the hold to each log, and an
 * operator's release is another multicast. So the hold is replicated state.
 */
import type { Delivery } from '../../../../lib/events.js';
import { bodyOf } from '../../../storage/codec/internal.js';
import type { SendLog } from '../../queues/send-log.js';
import { PendingTimer } from '../../queues/timers.js';
import type { LocalMember } from '../../host/local-member.js';
import { unnumbered, type SystemState } from '../../host/replica/system-state.js';
import { systemStateOf } from './effects.js';
import { timeUnder } from './hold-deadlines.js';
import { traceHold, traceTimer } from './tracing.js';

/** True while this member's group is held. */
export function isHeld(member: LocalMember | undefined): boolean {
  return member?.replica.systemState?.held !== undefined;
}

/** The number of a group's outgoing sends that are held. */
export function heldSendsIn(systemState: SystemState | undefined): number {
  return [...(systemState?.held?.values() ?? [])].flat().reduce((sum, log) => sum + log.count, 0);
}

/**
 * True if the hold suspends the user's `deadline`, because it may stand for work from the backup. Later deadlines are
 * suspended too, since their messages could trigger that work.
 */
export function holdsDeadline(member: LocalMember): boolean {
  const { systemState, version } = member.replica;
  return isHeld(member) && !member.behavior.onHold && systemState?.idleVersion !== version;
}

/** What the log and `explain` say of a hold. */
export const holdText =
  'the timers, sends, calls and jobs from the backup are held, since this domain is a copy: see nact-groups hold show';

/** Applies a multicast that begins or ends the hold. */
export function takeHold(member: LocalMember, item: Delivery): void {
  const begins = bodyOf(item.payload)[0] === 1;
  if (item.request !== null || (!begins && !isHeld(member))) return;
  const systemState = systemStateOf(member);
  moveTimers(member, begins, item);
  // a release numbers some sends, so they are traced afterwards
  const moved = [...((begins ? systemState.outboxes : systemState.held) ?? [])];
  if (begins) holdSends(systemState);
  else releaseSends(systemState, item);
  for (const [to, logs] of moved) for (const log of logs) traceHold(member, begins, to, log, item);
  systemState.idleVersion = begins && isIdle(member) ? member.replica.version : undefined;
  member.behavior.onHold?.(member.replica.state, begins, `${item.time}/${item.position}`);
}

/** True if the user's `deadline` finds nothing to do. */
function isIdle({ behavior: { deadline, onHold }, replica }: LocalMember): boolean {
  try {
    return !onHold && deadline !== undefined && deadline(replica.state) === undefined;
  } catch {
    // the alarm reports it after the release
    return false;
  }
}

function moveTimers(member: LocalMember, begins: boolean, item: Delivery): void {
  const { timers } = systemStateOf(member);
  for (const timer of timers.all().toSorted((one, other) => one.number - other.number)) {
    const moved = new PendingTimer(timeUnder(begins, timer.at), ++timers.made, timer.name, timer.message, timer.every);
    timers.remove(timer);
    traceTimer(member, 'cancel', timer, item);
    timers.add(moved);
    traceTimer(member, 'set', moved, item);
  }
}

/**
 * Moves all unconfirmed sends out of the outbox. The next view begins a new epoch, so later sends are numbered afresh.
 */
function holdSends(systemState: SystemState): void {
  const held = (systemState.held ??= new Map<string, SendLog[]>());
  for (const [target, logs] of systemState.outboxes) held.set(target, [...(held.get(target) ?? []), ...logs]);
  for (const counter of [...systemState.counters.values()].flat()) counter.isOfBackup = true;
  systemState.outboxes.clear();
  systemState.unconfirmed = 0;
  systemState.unconfirmedWeight = 0;
}

/** Sends keep their numbers, since a target may have taken some just before the backup. */
function releaseSends(systemState: SystemState, { position }: Delivery): void {
  const { held = [], outboxes, epoch, view } = systemState;
  systemState.held = undefined;
  for (const [target, logs] of held) {
    outboxes.set(target, [...logs, ...(outboxes.get(target) ?? [])]);
    for (const [i, log] of logs.entries()) {
      if (log.epoch === unnumbered) log.epoch = `${epoch}/${position}/${i}`;
      log.end ??= { view: view.id, successor: epoch };
      log.isOfBackup = true;
      systemState.unconfirmed += log.count;
      systemState.unconfirmedWeight += log.weight;
    }
  }
}
