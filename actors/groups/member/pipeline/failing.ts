/**
 * The steps after a function of the user has thrown, or a message could not be decoded. The member skips that one item.
 * If a function threw, the supervisor sees that item, not the rest of the batch.
 */
import type { Delivery } from '../../../../lib/events.js';
import { hasState, isDiscarding, isJoined, isLeaving } from '../../../../lib/member-phase.js';
import { kindFire, kindOf } from '../../../storage/codec/internal.js';
import { messageOfThrown, summaryOf } from '../../../storage/codec/thrown.js';
import { DiskFailed } from '../../../storage/disk/disk-failed.js';
import type { Taken } from '../../queues/mailbox.js';
import type { LocalMember } from '../../host/local-member.js';
import { noteOf } from '../../host/registry.js';
import { excuse, querierOf } from '../../messages/unanswered.js';
import { delayDeadline } from '../composing/alarm.js';
import { keepIfStopped } from '../composing/failed-messages.js';
import { isIndirect } from '../composing/receiving.js';
import { warnOfEndedTimer } from '../composing/warnings.js';
import { dropCall } from '../calling/outcome.js';
import { beginLeave } from '../lifecycle/lifecycle.js';
import { faulted } from '../lifecycle/supervision.js';
import { noteLeftOut, noteViewThrown } from '../repairing/omissions.js';
import { noteThrown } from '../durable/recovering.js';
import { discard, markApplied } from './delivering.js';
import { publishView } from './views.js';

/** Ends an item at which a function has thrown. Resolves when the supervisor's decision has been carried out. */
export function failItem(member: LocalMember, item: Taken, message: unknown, error: unknown): Promise<void> {
  if (item.kind === 'delivery') return failDelivery(member, item, message, error);
  dropCall(member);
  if (item.kind === 'view') noteThrown(member, item.view);
  return supervise(member, item, message, error, () => {
    // the view counts even though `onView` threw
    if (item.kind !== 'view' || member.replica.viewInfo !== item.view || isDiscarding(member)) return;
    noteViewThrown(member, item.view);
    publishView(member);
  });
}

/** {@link failItem} for an asynchronous function. Separate, so that its callers allocate no closure. */
export function failIfRejected(
  member: LocalMember,
  item: Taken,
  message: unknown,
  pending: Promise<void>,
): Promise<void> {
  return pending.catch((error: unknown) => failItem(member, item, message, error));
}

function failDelivery(member: LocalMember, item: Delivery, message: unknown, error: unknown): Promise<void> {
  // the local disk has failed, which is no fault of the message: the other replicas apply and answer it
  if (error instanceof DiskFailed && isDiscarding(member)) {
    dropCall(member);
    discard(member, item);
    return Promise.resolve();
  }
  const kept = keepIfStopped(member, item) ? '; the message is kept as failed' : '';
  dropCall(member);
  const threw = `its function threw: ${messageOfThrown(error)}${kept}`;
  noteThrown(member, item);
  // with an `onCrash`, that function may still answer the query
  const rejectQuery = member.behavior.isSupervised ? undefined : querierOf(member, item);
  markApplied(member, item);
  excuse(member, item, threw);
  if (isIndirect(item) && kindOf(item.payload) === kindFire) warnOfEndedTimer(member, message);
  delayDeadline(member, item);
  return supervise(member, item, message, error, () => {
    rejectQuery?.(threw);
    noteLeftOut(member, item, 'thrown');
  });
}

/** Lets the supervisor decide, and calls `conclude` once the decision is carried out. */
function supervise(
  member: LocalMember,
  item: Taken,
  message: unknown,
  error: unknown,
  conclude: () => void,
): Promise<void> {
  const { comparing } = member.replica;
  comparing.isDeciding = true;
  const decided = faulted(member, item, message, error).then(() => {
    comparing.isDeciding = false;
    conclude();
  });
  if (hasState(member)) return decided;
  return decided.then(() => {
    // a member without a state cannot go on, whatever the supervisor decided
    if (member.phase.replica === 'awaited' && (isJoined(member) || isLeaving(member)))
      beginLeave(member, `it has no state: ${summaryOf(error)}`);
  });
}

/** Drops a message that cannot be decoded. The same bytes fail at every replica, so this keeps them equal. */
export function leaveOutUnreadable(
  member: LocalMember,
  item: Extract<Taken, { kind: 'delivery' | 'direct' }>,
  error: unknown,
): void {
  member.dropped += 1;
  const what = `a message to '${member.group}' cannot be decoded and is dropped: ${summaryOf(error)}`;
  noteOf(member, 'error', 'undecodable', what);
  if (item.kind === 'direct') return;
  markApplied(member, item);
  noteThrown(member, item);
  excuse(member, item, 'it cannot read the message');
  delayDeadline(member, item);
  noteLeftOut(member, item, 'unreadable');
}
