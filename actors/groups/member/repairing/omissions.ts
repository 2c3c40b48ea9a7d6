/**
 * Makes sure that if one member leaves out (skips) a multicast, all members leave it out. A member leaves out a
 * multicast that it cannot read. A replicated actor also leaves out a multicast at which its function threw, if its
 * supervisor decided to go on with the next one.
 *
 * Usually all members do the same. Unreadable bytes are unreadable at every member, unless one has another codec or is
 * broken. A function that throws at one replica throws at all, unless it depends on more than state and message. A
 * member that differs has diverged, and nothing else would show it. So a member that leaves a multicast out tells the
 * others, and each of them answers whether it did the same (polls.ts). A member that differs in what it can read stops.
 * A replica that differs otherwise fetches the state anew.
 *
 * A view at which the `onView` of a replica threw counts as a multicast.
 *
 * The members send these answers, the *verdicts*, in total order. A causal or total multicast reaches every member
 * before the verdicts on it. A FIFO multicast may arrive after them. All members get the FIFO multicasts of one sender
 * in the same order, and all those of a view before the next view. So a member that does not have the multicast yet
 * answers as soon as it has it.
 */
import type { Delivery, ViewInfo } from '../../../../lib/events.js';
import { verdictsPerMessageMax, verdictsRememberedMax } from '../../../../lib/limits.js';
import { isJoined, isSettled } from '../../../../lib/member-phase.js';
import { decode } from '../../../storage/codec/decoder.js';
import { encode } from '../../../storage/codec/encoder.js';
import { bodyOf, kindVerdict } from '../../../storage/codec/internal.js';
import { noRefs } from '../../../storage/codec/wire-format.js';
import { GroupFull, NotDecodable } from '../../errors/errors.js';
import type { LocalMember } from '../../host/local-member.js';
import { noteOf } from '../../host/registry.js';
import { omissionsOf, type MemberPoll, type SaidVerdict, type OmissionVerdict } from '../../host/replica/replica.js';
import { sendInternal } from '../../messages/sending.js';
import { beginLeave } from '../lifecycle/lifecycle.js';
import { diverged } from './diverged.js';
import { dropGone, openPoll, resultOf, say } from './polls.js';

/** The id of a verdict by which a member abstains from all open polls about views before the verdict's. */
const allEarlier = '*';

function idOf({ from, message }: Delivery): string {
  return `${from.id}:${message}`;
}

/** Called when this member has left out a multicast and goes on. */
export function noteLeftOut(member: LocalMember, item: Delivery, why: 'unreadable' | 'thrown'): void {
  const omissions = omissionsOf(member.replica);
  const isFifo = item.order === 'fifo';
  if (why === 'thrown' && member.settings.kind === 'plain') {
    // plain members need not agree on messages that they can read
    if (isFifo) noteFifoApplied(member, item);
    return;
  }
  if (isFifo) omissions.fifoDone[item.fromRank] = item.message;
  if (!isSettled(member) || item.view.members.length === 1) return;
  const id = idOf(item);
  omissions.awaited.delete(id);
  omissions.leftOut.set(id, why);
  forgetOldest(member, omissions.leftOut);
  omissions.toTell.set(id, { view: item.view.id, verdict: 'left out', isFifo });
  tellVerdicts(member);
}

/** Called when this member has applied a FIFO multicast. Answers a poll that has been waiting for it. */
export function noteFifoApplied(member: LocalMember, item: Delivery): void {
  const { fifoDone, awaited, toTell } = omissionsOf(member.replica);
  fifoDone[item.fromRank] = item.message;
  if (awaited.size === 0) return;
  const id = idOf(item);
  if (!awaited.delete(id)) return;
  toTell.set(id, { view: item.view.id, verdict: 'applied', isFifo: true });
  tellVerdicts(member);
}

/** The id under which a view takes part in polls, as if it were a multicast. */
function idOfView(view: number): string {
  return `view:${view}`;
}

/** Called when `onView` threw and the member goes on with the state that it had. */
export function noteViewThrown(member: LocalMember, view: ViewInfo): void {
  const { settings, behavior, replica } = member;
  const omissions = omissionsOf(replica);
  // an `onCrash` of the user may decide differently at each member
  if (settings.kind === 'plain' || behavior.isSupervised || !isSettled(member) || view.members.length === 1) return;
  const id = idOfView(view.id);
  omissions.leftOut.set(id, 'thrown');
  forgetOldest(member, omissions.leftOut);
  omissions.toTell.set(id, { view: view.id, verdict: 'left out', isFifo: false });
  tellVerdicts(member);
}

/**
 * Called when `onView` has returned a state. If it returns none, the state stays as it was, just as at a member where
 * it threw.
 */
export function noteViewApplied({ replica }: LocalMember, view: ViewInfo): void {
  const { viewsApplied } = omissionsOf(replica);
  viewsApplied.push(idOfView(view.id));
  if (viewsApplied.length > viewsRememberedMax) viewsApplied.shift();
}

/** This is enough, because members report an `onView` that threw right after its view. */
const viewsRememberedMax = 64;

function forgetOldest(member: LocalMember, map: Map<string, unknown>): void {
  if (map.size <= verdictsRememberedMax) return;
  map.delete(map.keys().next().value as string);
  noteOf(
    member,
    'warn',
    'verdicts',
    `'${member.group}' leaves out too many messages to compare them all: correct its function or their sender`,
  );
}

/** Sends the waiting verdicts, if none are under way and the queue has room. */
export function tellVerdicts(member: LocalMember): void {
  const { group, replica } = member;
  const { omissions } = replica.comparing;
  if (!omissions || omissions.isTelling || omissions.toTell.size === 0 || !isJoined(member)) return;
  const told = [...omissions.toTell].slice(0, verdictsPerMessageMax);
  const body = told.map(([id, { view, verdict, isFifo }]) => [id, view, verdict, isFifo]);
  try {
    sendInternal(member, kindVerdict, encode(body, noRefs), false);
  } catch (error) {
    if (!(error instanceof GroupFull)) throw error;
    // the next delivery makes another attempt
    member.log.debug(`'${group}' cannot tell the other members yet what it left out: ${error.message}`);
    return;
  }
  omissions.isTelling = true;
  for (const [id] of told) omissions.toTell.delete(id);
}

/**
 * Takes the verdicts of a member: what it did with multicasts that some member left out. Throws {@link NotDecodable}.
 */
export function takeVerdicts(member: LocalMember, item: Delivery): void {
  const omissions = omissionsOf(member.replica);
  const said = decode(bodyOf(item.payload), noRefs);
  if (!Array.isArray(said)) throw new NotDecodable('malformed verdicts');
  for (const each of said as unknown[]) {
    const [id, view, verdict, isFifo] = Array.isArray(each) ? (each as unknown[]) : [];
    if (typeof id !== 'string' || typeof view !== 'number' || !isVerdict(verdict) || typeof isFifo !== 'boolean')
      throw new NotDecodable('malformed verdict');
    if (id === allEarlier) abstain(member, item, view);
    else takeVerdict(member, item, id, { view, verdict, isFifo });
  }
  if (item.from.id === member.multicasts.node) omissions.isTelling = false;
  tellVerdicts(member);
}

function abstain(member: LocalMember, { from }: Delivery, since: number): void {
  for (const [id, poll] of omissionsOf(member.replica).polls)
    if (poll.view < since && say(poll, from, 'not there')) conclude(member, id, poll);
}

function isVerdict(said: unknown): said is OmissionVerdict {
  return said === 'left out' || said === 'applied' || said === 'not there';
}

function takeVerdict(member: LocalMember, { from, view: now }: Delivery, id: string, said: SaidVerdict): void {
  const omissions = omissionsOf(member.replica);
  const { view, verdict, isFifo } = said;
  let poll = omissions.polls.get(id);
  if (!poll) {
    if (verdict !== 'left out') return;
    if (view < member.replica.comparing.since) {
      // the others may have begun this poll before this member joined, so it takes no part
      omissions.toTell.set(id, { ...said, verdict: 'not there' });
      return;
    }
    poll = Object.assign(openPoll<OmissionVerdict>(now), { view });
    omissions.polls.set(id, poll);
    forgetOldest(member, omissions.polls);
    if (isFifo && isYetToCome(member, id, view)) {
      omissions.awaited.set(id, view);
      forgetOldest(member, omissions.awaited);
    } else if (!omissions.leftOut.has(id)) {
      // if this member left it out, it has already said so or is about to
      const isUnchanged = id === idOfView(view) && !omissions.viewsApplied.includes(id);
      omissions.toTell.set(id, { ...said, verdict: isUnchanged ? 'left out' : 'applied' });
    }
  }
  say(poll, from, verdict);
  conclude(member, id, poll);
}

/** True if this member has not received this FIFO multicast of this view yet. */
function isYetToCome({ replica }: LocalMember, id: string, view: number): boolean {
  const { viewInfo } = replica;
  // all multicasts of earlier views have arrived
  if (viewInfo === undefined || view < viewInfo.id) return false;
  const at = id.lastIndexOf(':');
  const rank = viewInfo.members.findIndex((one) => one.id === id.slice(0, at));
  return Number(id.slice(at + 1)) > (omissionsOf(replica).fifoDone[rank] ?? 0);
}

/**
 * Called when a view begins: all multicasts of the view before it have arrived, and polls go on without the members
 * that are gone.
 */
export function endVerdictsOf(member: LocalMember, view: ViewInfo): void {
  const { viewInfo, comparing } = member.replica;
  const { since } = comparing;
  // a joiner whose state transfer restarted has missed polls that wait for its answer. It abstains from them, since
  // open polls would block `ctx.send` for ever
  if (!viewInfo && member.settings.kind === 'replicated' && (view.members[view.rank]?.joined ?? view.id) < since)
    omissionsOf(member.replica).toTell.set(allEarlier, { view: since, verdict: 'not there', isFifo: false });
  const { omissions } = comparing;
  if (!omissions) return;
  const { polls, awaited, toTell } = omissions;
  omissions.fifoDone = [];
  // a multicast that has not arrived by now does not exist
  for (const [id, named] of awaited) toTell.set(id, { view: named, verdict: 'not there', isFifo: true });
  awaited.clear();
  tellVerdicts(member);
  if (polls.size === 0) return;
  dropGone(polls.values(), view);
  for (const [id, poll] of polls) conclude(member, id, poll);
}

function conclude(member: LocalMember, id: string, poll: MemberPoll<OmissionVerdict>): void {
  if (!isSettled(member)) return;
  const { group, replica } = member;
  const result = resultOf(poll, replica.viewInfo, 'not there');
  if (!result) return;
  const omissions = omissionsOf(replica);
  const why = omissions.leftOut.get(id);
  omissions.polls.delete(id);
  omissions.leftOut.delete(id);
  const { own, agreed, others } = result;
  if (others.length === 0 || own === undefined) return;
  if (own === agreed) {
    const what = `other members of '${group}' differ in multicast ${id}, which was ${agreed} here: ${others.join(', ')}. See their logs`;
    noteOf(member, 'warn', 'verdicts', what);
  } else if (why === 'unreadable') {
    member.log.error(
      `this member of '${group}' cannot read multicast ${id}, which the others can: it stops. Give all nodes the same program and codec`,
    );
    beginLeave(member, `it could not read multicast ${id}, which the others could`);
  } else if (member.settings.kind === 'plain') {
    member.log.error(
      `this member of '${group}' has read multicast ${id}, which the others cannot: it stops. Give all nodes the same program and codec`,
    );
    beginLeave(member, `it had read multicast ${id}, which the others could not`);
  } else diverged(member, `in multicast ${id}, which was ${own} here only`);
}
