/**
 * Fires a group's timers. The group's clock advances only with its messages, so the oldest member multicasts when a
 * deadline has come: one `kindFire` for each timer of `ctx.after` that is due, or the message that the prop `deadline`
 * names.
 *
 * The alarm only sends messages. The replicas decide from a message's timestamp what is due, so a duplicate or early
 * message does no harm, and the next oldest member can take over without any handover.
 */
import { backoff } from '../../../../lib/backoff.js';
import type { Delivery } from '../../../../lib/events.js';
import { hasState, isSending, isSettled } from '../../../../lib/member-phase.js';
import { internal, kindFire } from '../../../storage/codec/internal.js';
import { messageOfThrown } from '../../../storage/codec/thrown.js';
import type { Deadline } from '../../types/composing.js';
import { GroupFull, GroupWedged } from '../../errors/errors.js';
import { classOf } from '../../queues/receipts.js';
import type { LocalMember } from '../../host/local-member.js';
import { isFenced } from '../../host/node-parts/shard-route.js';
import { noteOf } from '../../host/registry.js';
import { Alarm } from '../../host/replica/effect-state.js';
import { roomOf, send, sendInMembership } from '../../messages/sending.js';
import { groupTimeOf } from './group-time.js';
import { holdsDeadline } from './hold.js';
import { later } from './relay.js';

/** The alarm reads the clock at least this often, in milliseconds: timers stop while a machine sleeps. */
const pollMillis = 500;
/** The least wait for a time that is still to come, and the wait after a full queue, in milliseconds. */
const waitMillisMin = 2;
const retryMillis = 20;
/** The longest pause before a `deadline` at which the function has thrown comes again, in milliseconds. */
const backOffMillisMax = 10_000;
/** The most timers that are fired at once. The next ones wait until these have been applied. */
const firesMax = 1000;

/** Sets the alarm to the next deadline. Called after each batch of the member. */
export function keepTime(member: LocalMember): void {
  const { replica, multicasts } = member;
  if (!hasState(member) || replica.view?.rank !== 0) return;
  // most batches bring no earlier deadline, so that is checked first
  const own = dueOf(member, deadlineOf(member));
  const at = replica.systemState ? Math.min(nextTimerOf(member), own) : own;
  if (at >= (replica.composing.alarm?.at ?? Infinity) || !isSettled(member) || !isSending(member)) return;
  const alarm = (replica.composing.alarm ??= new Alarm());
  if (alarm.sent > (multicasts.deliveredByClass[classOf('total', true)] ?? 0)) return;
  setAlarm(member, alarm, at, at <= replica.time ? 0 : Math.max(waitMillisMin, at - groupTimeOf(member)));
}

function setAlarm(member: LocalMember, alarm: Alarm, at: number, millis: number): void {
  member.host.runtime.cancel(alarm.timer);
  alarm.at = at;
  alarm.timer = later(member, Math.min(millis, pollMillis), () => ring(member, alarm));
}

/** The deadline of the next timer, if it is up to this member. */
function nextTimerOf(member: LocalMember): number {
  const { systemState, view } = member.replica;
  const at = view?.rank === 0 ? systemState?.timers.first?.at : undefined;
  return at === undefined || isFenced(member) ? Infinity : at;
}

function dueOf({ replica }: LocalMember, own: Deadline<unknown> | undefined): number {
  return Math.max(own?.at ?? Infinity, replica.composing.alarm?.retryAt ?? -Infinity);
}

/** Called when a message is skipped. If this member sent it for a `deadline`, the next attempt backs off. */
export function delayDeadline(member: LocalMember, { from, message }: Delivery): void {
  const { alarm } = member.replica.composing;
  if (alarm?.attempt !== message || from.id !== member.multicasts.node) return;
  alarm.attempt = 0;
  alarm.retryAt = groupTimeOf(member) + backoff(retryMillis, backOffMillisMax, alarm.failures++);
}

function sendDeadline(member: LocalMember, alarm: Alarm, { message }: Deadline<unknown>): void {
  if (alarm.attempt > 0) alarm.failures = 0;
  alarm.sent = alarm.attempt = send(member, message, 'total', true);
}

/** The result of the user's `deadline` for the present state. */
function deadlineOf(member: LocalMember): Deadline<unknown> | undefined {
  const { behavior, replica, group } = member;
  if (holdsDeadline(member)) return undefined;
  try {
    const next = behavior.deadline?.(replica.state);
    if (next === undefined) return undefined;
    if (typeof next.at !== 'number' || Number.isNaN(next.at)) throw new TypeError(`'at' is ${String(next.at)}`);
    return next;
  } catch (error) {
    noteFault(member, `deadline of '${group}' must return { at, message } or undefined`, error);
    return undefined;
  }
}

function noteFault(member: LocalMember, what: string, error: unknown): void {
  noteOf(member, 'error', 'deadline', `${what}: ${messageOfThrown(error)}`);
}

function ring(member: LocalMember, alarm: Alarm): void {
  alarm.at = Infinity;
  // the state may be half changed; the end of the batch sets the alarm again
  if (member.batch.state === 'running' || !isSettled(member) || !isSending(member)) return;
  const now = groupTimeOf(member);
  const own = deadlineOf(member);
  const at = Math.min(nextTimerOf(member), dueOf(member, own));
  try {
    if (nextTimerOf(member) <= now) return fireDue(member, alarm, now);
    if (own && at <= now) return sendDeadline(member, alarm, own);
  } catch (error) {
    if (error instanceof GroupFull || error instanceof GroupWedged)
      return setAlarm(member, alarm, -Infinity, retryMillis);
    noteFault(member, `the message for a deadline of '${member.group}' cannot be sent`, error);
  }
  if (at < Infinity) setAlarm(member, alarm, at, at <= now ? pollMillis : Math.max(waitMillisMin, at - now));
}

function fireDue(member: LocalMember, alarm: Alarm, now: number): void {
  // half of the send queue stays free for the user's multicasts
  const most = Math.min(firesMax, Math.ceil(roomOf(member) / 2));
  const fire = internal(kindFire, new Uint8Array(0));
  for (let left = member.replica.systemState?.timers.countDue(now, most) ?? 0; left > 0; left--)
    alarm.sent = sendInMembership(member, fire);
}
