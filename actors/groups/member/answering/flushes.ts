/**
 * The user's calls of `flush()`, and the losses that they report. Such a flush waits until messages are stable
 * (received by every member). It is not the flush of a view change.
 *
 * A flush covers all that its member has sent and delivered before. If some of that is lost, or may be, the next flush
 * rejects, even if it begins long afterwards. It does so once: later flushes cover only later messages.
 *
 * A *membership* is one unbroken time in a group, from a join to a leave or an exclusion.
 */
import type { ViewInfo } from '../../../../lib/events.js';
import type { NodeId } from '../../../../lib/ids.js';
import { FlushFailed } from '../../errors/errors.js';
import type { Deferred } from '../../queues/deferred.js';
import type { OwnMulticasts } from '../../queues/receipts.js';
import type { LocalMember } from '../../host/local-member.js';
import type { FlushAccount } from '../../host/member-parts/flushes.js';

function accountOf({ flushes }: LocalMember): FlushAccount {
  return (flushes.account ??= {});
}

/** The token of the last flush. Tokens are unique in the process. */
let flushesBegun = 0;

/** Registers a flush and returns its token. Undefined if an earlier loss has rejected the flush. */
export function beginFlush(member: LocalMember, done: Deferred): number | undefined {
  const token = ++flushesBegun;
  if (reportLoss(member, token, done)) return undefined;
  accountOf(member).covered = { multicasts: member.multicasts, last: member.multicasts.last, isRejected: false };
  member.flushes.pending.set(token, done);
  return token;
}

/** Called when the core reports that all messages of the present membership before this flush are stable. */
export function settleFlush(member: LocalMember, token: number): void {
  const done = member.flushes.pending.get(token);
  member.flushes.pending.delete(token);
  if (done && !reportLoss(member, token, done)) done.resolve();
}

/** Rejects the flush, and all others under way, if it covers a loss. True if it does. */
function reportLoss(member: LocalMember, token: number, done: Deferred): boolean {
  const { account, pending } = member.flushes;
  const losses = [account?.loss, account?.drop].filter((each) => each && each.after < token);
  const [loss] = losses;
  if (!account || !loss) return false;
  const error = new FlushFailed(member.group, loss.why);
  // the loss is cleared a microtask later, so that flushes begun before a caller sees the rejection fail too
  void Promise.resolve().then(() => {
    if (losses.includes(account.loss)) account.loss = undefined;
    if (losses.includes(account.drop)) account.drop = undefined;
  });
  done.reject(error);
  for (const [other, flush] of pending) {
    if (other <= loss.after) continue;
    pending.delete(other);
    flush.reject(error);
  }
  return true;
}

/** A dispatch was dropped just now. Flushes that are under way do not cover it. */
export function noteDrop(member: LocalMember, why: string): void {
  accountOf(member).drop ??= { why, after: flushesBegun };
}

/** Something that the member has sent from `multicasts`, or has delivered, is lost or may be. */
export function noteLoss(member: LocalMember, why: string, multicasts?: OwnMulticasts): void {
  const account = accountOf(member);
  const { covered } = account;
  const isReported = covered?.isRejected && covered.multicasts.last === covered.last;
  if (isReported && (multicasts ?? covered.multicasts) === covered.multicasts) return;
  account.loss ??= { why, after: 0 };
}

/** The membership has ended while messages of these other members were not stable. */
export function noteUnsettled(member: LocalMember, senders: readonly NodeId[]): void {
  accountOf(member).unsettled = senders;
}

/** The member's node has begun a new incarnation. Call this before its membership ends. */
export function noteAway(member: LocalMember): void {
  const { viewInfo, position } = member.replica;
  // a partitionable group loses nothing: its state is merged later
  if (viewInfo && !member.merging && (position > 0 || member.settings.order !== 'total'))
    accountOf(member).view = viewInfo;
}

/** The member bootstraps its group with the initial state, although it had another before. */
export function noteBegunAnew(member: LocalMember): void {
  if (member.flushes.account?.view) noteLoss(member, 'its node was excluded, and the group has begun anew');
}

/**
 * The member has the first view of a membership. Notes a loss unless the view continues the history of the last one.
 */
export function noteBack(member: LocalMember, view: ViewInfo): void {
  const { account } = member.flushes;
  if (!account) return;
  const { view: former, unsettled = [] } = account;
  // a bootstrapper has kept its state, or has noted the loss
  if (former && !member.replica.bootstrapper) {
    const isOther = former.domain !== view.domain || (former.groupId !== view.groupId && !member.isDurable);
    const gone = unsettled.filter((id) => !view.members.some((each) => each.id === id));
    if (isOther && member.settings.kind === 'replicated' && member.host.incarnation.forced === undefined)
      noteLoss(member, 'the state of this member has given way to one with another history');
    else if (gone.length > 0) noteLoss(member, `the others may lack the last messages of ${gone.join(', ')}`);
  }
  account.view = account.unsettled = undefined;
  if (account.covered?.isRejected) account.covered = undefined;
}

/**
 * Rejects all flushes, including those not yet passed to the core: the member is gone, or its node has begun a new
 * incarnation.
 */
export function endFlushes(member: LocalMember, why: Error): void {
  const { pending } = member.flushes;
  for (const flush of pending.values()) flush.reject(why);
  if (pending.size > 0) noteRejected(member);
  pending.clear();
}

/** Rejects the flushes that the core knows of. Those still queued at the member go on in its next membership. */
export function endToldFlushes(member: LocalMember, why: Error): void {
  const { pending } = member.flushes;
  if (pending.size === 0) return;
  const held = new Set(member.sending.held.flatMap((event) => (event.kind === 'flush' ? [event.token] : [])));
  for (const [token, flush] of pending) {
    if (held.has(token)) continue;
    pending.delete(token);
    flush.reject(why);
  }
  if (pending.size === 0) noteRejected(member);
}

/**
 * The last flush was rejected, which reports a possible loss. Later flushes repeat that only if more was sent since.
 */
function noteRejected(member: LocalMember): void {
  const account = accountOf(member);
  const { covered } = account;
  if (!covered) return;
  covered.isRejected = true;
  const isLatest = covered.multicasts === member.multicasts && covered.multicasts.last === covered.last;
  if (isLatest) account.loss = undefined;
}
