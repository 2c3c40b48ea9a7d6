/**
 * Answers local reads. A read waits until the state includes the multicasts that this member had sent (read your
 * writes), and those that had been delivered to it, when the read was called.
 */
import { hasReached, placed, type ReadIndex } from '../../../../lib/group/leased-reads.js';
import { wedgedFor } from '../../../../lib/inspection/inspect.js';
import { hasState } from '../../../../lib/member-phase.js';
import { sentBefore } from '../../queues/receipts.js';
import type { LocalMember } from '../../host/local-member.js';
import type { Waiter } from '../../host/member-parts/reads.js';

/** Runs the reads that need not wait any more. */
export function answerReads(member: LocalMember): void {
  if (member.reads.waiting.length === 0 || !hasState(member)) return;
  // until the merge, the state lacks what this member has seen in its component
  if (member.merging && member.merging.carried.length > 0) return;
  for (const waiter of member.reads.takeAll()) {
    if (waiter.index?.held) place(member, waiter, waiter.index);
    const isThere =
      (!waiter.isHeld && sentBefore(waiter.multicasts, waiter.mark)) || (waiter.isLocal && isWedged(member));
    if (member.mailbox.applied >= waiter.enqueued && isThere && isAtIndex(member, waiter)) waiter.run();
    else member.reads.add(waiter);
  }
}

/**
 * Resolves a leased read's index once the core has delivered the multicasts that it was buffering at the call. The read
 * then waits for all that is in the mailbox at that moment.
 */
function place({ host, group, mailbox }: LocalMember, waiter: Waiter, index: ReadIndex): void {
  if (host.incarnation.core) waiter.index = placed(host.incarnation.core, group, index);
  if (waiter.index !== index) waiter.enqueued = mailbox.enqueued;
}

function isAtIndex({ replica }: LocalMember, { index }: Waiter): boolean {
  return index === null || (replica.viewInfo !== undefined && hasReached(index, replica.viewInfo, replica.position));
}

/** Notes the state with which the member answers a read under a lease. */
export function traceLeasedRead({ host, group, replica }: LocalMember, since: number): void {
  const { viewInfo, position } = replica;
  host.incarnation.trace?.record({ e: 'leased', g: group, v: String(viewInfo?.id), pos: position, since });
}

/** True if the member is cut off. Reads do not wait for what it has sent, because that may never be delivered. */
export function isWedged({ host, group }: LocalMember): boolean {
  const { core } = host.incarnation;
  return core !== undefined && wedgedFor(core, group) !== null;
}
