/**
 * Answers reads. A read waits until the state has what its caller has sent and what was delivered when it was called.
 */
import { hasReached, placed, type ReadIndex } from '../../lib/group/leased-reads.js';
import { wedgedFor } from '../../lib/inspection/inspect.js';
import { hasState } from '../../lib/member/phase.js';
import type { LocalMember, Waiter } from '../host/host.js';
import type { Deferred } from '../queues/deferred.js';
import { sentBefore } from '../queues/receipts.js';
import { NotAMember } from '../types/errors.js';

/** Runs the reads that need not wait any more. */
export function answerReads(member: LocalMember): void {
  if (member.waiters.length === 0 || !hasState(member)) return;
  // until the merge, the state lacks what this member has seen in its component
  if (member.merging && member.merging.carried.length > 0) return;
  const waiters = member.waiters;
  member.waiters = [];
  for (const waiter of waiters) {
    if (waiter.index?.held) place(member, waiter, waiter.index);
    const isThere = (!waiter.isHeld && sentBefore(waiter.outbox, waiter.mark)) || (waiter.isLocal && isWedged(member));
    const isApplied = member.mailbox.applied >= waiter.enqueued && isThere && isAtIndex(member, waiter);
    if (waiter.seen ? isSettled(member, waiter.seen) : isApplied) waiter.run();
    else member.waiters.push(waiter);
  }
}

/** True once the state that a read has seen is on all disks, or its membership has ended. */
function isSettled({ membership }: LocalMember, seen: NonNullable<Waiter['seen']>): boolean {
  return membership !== seen.membership || membership.durablePosition >= seen.position;
}

/**
 * N6: resolves when all members have this replica's present state on disk. A durable group resumes from any log of its
 * last view, so until then a crash of the others can take that state back. Unlike a flush, this reports no lost multicast.
 */
export function settleOnDisks(
  member: LocalMember,
  { resolve, reject }: Pick<Deferred<void>, 'resolve' | 'reject'>,
): void {
  const { membership, group, outbox } = member;
  const seen = { membership, position: membership.position };
  if (isSettled(member, seen)) return resolve();
  const why = 'its node was excluded before all members had the state of the read on disk';
  const run = () => (member.membership === membership ? resolve() : reject(new NotAMember(group, why)));
  const unordered = { mark: [], isHeld: false, outbox, marker: 0, enqueued: 0, index: null, isLocal: false };
  member.waiters.push({ ...unordered, seen, run, reject });
}

/** Once the core has delivered what it held at the call, the read waits for the mailbox as it is then. */
function place({ host, group, mailbox }: LocalMember, waiter: Waiter, index: ReadIndex): void {
  if (host.incarnation.core) waiter.index = placed(host.incarnation.core, group, index);
  if (waiter.index !== index) waiter.enqueued = mailbox.enqueued;
}

function isAtIndex({ membership: { viewInfo, position } }: LocalMember, { index }: Waiter): boolean {
  return index === null || (viewInfo !== undefined && hasReached(index, viewInfo, position));
}

/** Notes the state with which the member answers a read under a lease. */
export function traceLeasedRead({ host, group, membership: { viewInfo, position } }: LocalMember, since: number): void {
  host.incarnation.trace?.record({ e: 'leased', g: group, v: String(viewInfo?.id), pos: position, since });
}

/** True if the member is cut off. Reads do not wait for what it has sent, because that may never be delivered. */
export function isWedged({ host, group }: LocalMember): boolean {
  const { core } = host.incarnation;
  return core !== undefined && wedgedFor(core, group) !== null;
}
