/** The steps by which an item from the core (the protocol in lib/) enters a member's mailbox. See pipeline.ts. */
import { assertNever } from '../../../../lib/assert.js';
import type { GroupItem } from '../../../../lib/events.js';
import type { Undelivered } from '../../queues/mailbox.js';
import { noteAccepted } from '../../queues/receipts.js';
import { type LocalMember, schedule } from '../../host/local-member.js';
import { takeRequest } from '../../messages/admission.js';
import { takeOutOfBand } from '../comparing/rounds.js';
import { continueSnapshot, endSnapshot } from '../transfer/donor.js';
import { advance } from '../lifecycle/lifecycle.js';
import { takeRelief } from '../lifecycle/slow-members.js';
import { noteQuickDisk, tryOwnDisk } from '../durable/stalls.js';
import { applyEvent } from './events.js';
import { noteMessagesOfUsers } from './first-write.js';

/**
 * Handles an item that must not wait in the mailbox, because a slow actor would hold up a joiner or another member.
 * False for any other item.
 */
export function serveAtOnce(member: LocalMember, item: GroupItem): boolean {
  if (item.kind === 'snapshot-continue') continueSnapshot(member, item.token);
  else if (item.kind === 'snapshot-end') endSnapshot(member, item.token);
  else if (item.kind === 'request') takeRequest(member, item);
  else if (item.kind === 'notice') takeNotice(member, item);
  else if (item.kind === 'out-of-band') takeOutOfBand(member, item);
  else return false;
  return true;
}

/** Handles another member's notice about a slow disk or a slow actor. */
function takeNotice(member: LocalMember, { notice, from }: GroupItem & { kind: 'notice' }): void {
  switch (notice) {
    case 'disk-stalls':
      return tryOwnDisk(member, from);
    case 'disk-works':
      return noteQuickDisk(member);
    case 'relief':
      return takeRelief(member);
    default:
      return assertNever(notice);
  }
}

/** Does the bookkeeping for an item that cannot wait until a busy actor takes the item from the mailbox. */
export function noteArrival(member: LocalMember, item: GroupItem): void {
  if (item.kind === 'deliveries') noteMessagesOfUsers(member, item);
  // `queueLengthMax` counts the multicasts that the core has not accepted yet
  else if (item.kind === 'progress') noteAccepted(member.multicasts, item.accepted);
  else if (item.kind === 'failed') noteAccepted(member.multicasts, item.first - 1 + item.maybeDelivered);
  // a partition has healed: the core accepts no more multicasts until the member has rejoined
  else if (item.kind === 'heal') advance(member, { kind: 'heal' });
}

/** False for a progress report that changes nothing for the actor. Dropping the report saves a batch. */
export function isForActor({ multicasts, replica }: LocalMember, item: GroupItem): boolean {
  if (item.kind !== 'progress') return true;
  return item.stable > multicasts.stable || (replica.comparing.omissions?.toTell.size ?? 0) > 0;
}

/**
 * Marks in the mailbox that the node has begun a new incarnation: all later items belong to that incarnation. Call
 * {@link takeLastWords} first.
 */
export function enqueueRestarted(member: LocalMember, undelivered: Undelivered): void {
  member.mailbox.put({ kind: 'restarted', ...undelivered });
  schedule(member);
}

/** Called when the node is out of its domain: the member ends when its mailbox is empty. */
export function enqueueOver(member: LocalMember, status: 'left' | 'excluded', why: Error): void {
  member.mailbox.put({ kind: 'over', status, why });
  schedule(member);
}

/** Applies the core's reports on this member's own multicasts at once, ahead of everything else in the mailbox. */
export function takeLastWords(
  member: LocalMember,
  kinds: readonly ('progress' | 'failed')[] = ['progress', 'failed'],
): void {
  for (const item of member.mailbox.takeKinds(kinds)) void applyEvent(member, item);
}
