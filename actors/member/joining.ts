/** How a member joins its group: the first time, and again after it has left to fetch the state anew. */
import { type Member, tell } from '../host/host.js';
import { firstMembership } from '../host/membership.js';
import { emitStatus } from '../host/observables.js';
import { closeUnsent, failUnconfirmed } from '../queues/receipts.js';
import { NotAMember } from '../types/errors.js';
import { takeHeld } from './carrying.js';
import { endToldFlushes } from './flushes.js';
import { abandonState, endTransfers } from './restore.js';

/** Joins the group and sends what the member has held back. No other member of this node may be in the group. */
export function join(member: Member): void {
  const { host, group, settings } = member;
  host.members.set(group, member);
  host.faults.delete(group);
  member.phase = 'member';
  // comes first, because it reads messages that were encoded in the last membership
  const held = takeHeld(member);
  renewMembership(member);
  const after = member.outbox.last - [...held, ...member.held].filter(({ kind }) => kind === 'multicast').length;
  closeUnsent(member.outbox);
  tell(host, { kind: 'join-group', group, settings, after, waitsForHolders: member.waitsForHolders });
  for (const event of held) tell(host, event);
}

/** Leaves the group and joins it again, to get the group's state anew. Multicasts wait meanwhile. */
export function beginRejoin(member: Member): void {
  if (member.phase !== 'member') return;
  member.membership.discarding = true;
  member.membership.hasState = false;
  // the node has begun a new life, in which the member gets a new state anyway
  if (member.rebirths > 0) return;
  member.phase = 'rejoining';
  tell(member.host, { kind: 'leave-group', group: member.group, abort: true });
}

/** A member that was in its group for at least this long joins again at once. In milliseconds. */
const calmMillis = 10_000;
/** The first and the longest pause of a member that has to fetch its state again and again. In milliseconds. */
const pauseMillisMin = 250;
const pauseMillisMax = 15_000;

/**
 * Joins again after leaving to fetch the state anew. If the member had to do so shortly before, it first waits, each
 * time longer. Without the pause, a state that cannot be sent, or a function that makes the replica differ again, would
 * give the others two views for each attempt, many times a second.
 */
export function joinAgain(member: Member): void {
  const { stream, host } = member;
  const rejoins = (member.rejoins ??= { count: 0, last: 0, timer: undefined });
  const { runtime } = host;
  if (runtime.now() - rejoins.last > calmMillis) rejoins.count = 0;
  const pause = rejoins.count === 0 ? 0 : Math.min(pauseMillisMax, pauseMillisMin * 2 ** (rejoins.count - 1));
  rejoins.count += 1;
  rejoins.last = runtime.now() + pause;
  const why = 'the member has left to fetch the state anew';
  endTransfers(member, why);
  endMembership(member, why);
  const when = pause === 0 ? '' : ` in ${pause} ms, because it had to do so shortly before`;
  emitStatus(stream, 'joining', `fetches the state anew${when}`);
  if (pause === 0) return join(member);
  member.phase = 'waiting';
  rejoins.timer = runtime.after(pause, () => {
    // the member may have been stopped meanwhile, or a new life of its node may have made it join
    if (member.phase === 'waiting') join(member);
  });
}

/** Joins again at once, because this member's side of a cut has ended. */
export function comeHome(member: Member, why: string): void {
  endTransfers(member, why);
  endMembership(member, why);
  emitStatus(member.stream, 'joining', why);
  join(member);
}

/** Ends what waits for a membership that is over: a `restore`, and flushes, which spoke of what was delivered in it. */
export function endMembership(member: Member, why: string): void {
  const { membership, stream, group } = member;
  membership.view = membership.viewInfo = stream.view = undefined;
  abandonState(member, why);
  failUnconfirmed(member.outbox, why);
  // after a cut they wait for the merge instead
  if (!member.merging) endToldFlushes(member, new NotAMember(group, why));
}

/**
 * Begins a new membership with nothing from the last one. A plain member keeps its state, which is its own. A
 * replicated member keeps the old state only for `afterStop`.
 */
export function renewMembership(member: Member): void {
  const { settings, phase, membership } = member;
  const { structures, state, hasState, discarding } = membership;
  member.membership = firstMembership(structures === undefined, state, hasState && settings.kind === 'plain');
  member.membership.discarding = discarding && phase === 'leaving';
}
