/**
 * What a member does with each item of its mailbox. deliveries.ts handles the messages, and runs.ts the usual ones of
 * a burst. If a function of the user throws, the supervisor sees that one item, not the rest of the batch.
 */
import { assertNever } from '../../../../lib/assert.js';
import type { Delivery } from '../../../../lib/events.js';
import { hasState, isCurrent, isDiscarding, isJoined, isLeaving } from '../../../../lib/member-phase.js';
import { hasStoredShards } from '../../../../lib/membership/shards.js';
import {
  kindCarried,
  kindClose,
  kindDigest,
  kindFire,
  kindOf,
  kindRelayed,
  kindRepair,
  kindVerdict,
  kindVersions,
} from '../../../storage/codec/internal.js';
import { bootstrapTable, openTable } from '../../../storage/codec/structures.js';
import { messageOfThrown, summaryOf } from '../../../storage/codec/thrown.js';
import { isPromise } from '../../host/callbacks/calls.js';
import type { LocalMember } from '../../host/local-member.js';
import { clearOmissions } from '../../host/replica/replica.js';
import { emitStatus } from '../../host/member-parts/observables.js';
import { noteOf } from '../../host/registry.js';
import { isInternal } from '../../messages/payload.js';
import { excuse, querierOf } from '../../messages/unanswered.js';
import type { Taken, Undelivered } from '../../queues/mailbox.js';
import { failRest, noteStable, noteDurable } from '../../queues/receipts.js';
import { noteEnd, sendDispatched } from '../lifecycle/carrying.js';
import { endDigestsOf, takeDigest, takeRepair } from '../repairing/digests.js';
import { endVerdictsOf, noteLeftOut, noteViewThrown, takeVerdicts, tellVerdicts } from '../repairing/omissions.js';
import { delayDeadline } from '../composing/alarm.js';
import { abortCall } from '../composing/effects.js';
import { keepIfStopped } from '../composing/failed.js';
import { answerBatch, isIndirect, noMessage } from '../composing/receiving.js';
import { markerApplied, noteSynced } from '../composing/relay.js';
import { tellUpTo } from '../composing/telling.js';
import { warnOfEndedTimer } from '../composing/warnings.js';
import { applyInternal, messageIn } from '../calling/replaying.js';
import { account, deliver, direct } from './delivering.js';
import { noteAway, noteBack, noteUnsettled, settleFlush } from '../answering/flushes.js';
import { bootstrapState, rememberFormer } from '../lifecycle/bootstrap.js';
import { advance, beginLeave, catchUp, finish } from '../lifecycle/lifecycle.js';
import { takeState } from '../transfer/joiner.js';
import { installState } from '../../host/member-phase.js';
import { faulted } from '../lifecycle/supervision.js';
import { takeView, viewTaken } from './views.js';
import { giveStates } from '../durable/catching-up.js';
import { releaseReads } from '../answering/held-reads.js';
import { noteThrown } from '../durable/recovering.js';
import { takeCarried, bootstrapWith } from './merges.js';
import { carryState } from '../merging/carried.js';
import { noteView } from '../merging/ancestry.js';
import { GroupRefused } from '../../errors/errors.js';
import { DiskFailed } from '../../../storage/disk/disk-failed.js';
import { snapshotSoon } from '../compaction/snapshots.js';
import { rolloutOf } from '../versions/rollout.js';
import { applySwitch, isSwitch, noteFailedUpgrade } from '../versions/switching.js';

/**
 * Handles one item. An error goes to the supervisor, and the returned promise resolves when the supervisor has decided.
 */
export function attempt(member: LocalMember, item: Taken): Promise<void> | undefined {
  let message: unknown;
  try {
    if (item.kind === 'delivery' || item.kind === 'direct') {
      if (isDiscarding(member)) {
        if (item.kind === 'delivery') discard(member, item);
        return undefined;
      }
      if (member.merging && item.kind === 'delivery' && isInternal(item) && kindOf(item.payload) === kindCarried)
        return crashIfRejected(member, item, undefined, takeCarried(member, member.merging, item));
      if (item.kind === 'delivery' && !isIndirect(item) && (isInternal(item) || item.request?.repeated)) {
        if (isSwitch(item)) return takeSwitch(member, item);
        account(member, item);
        if (item.request === null && kindOf(item.payload) === kindRepair) return takeRepair(member, item);
        if (!item.request?.repeated) handleInternal(member, item);
        return undefined;
      }
      try {
        message = item.kind === 'delivery' ? messageIn(member, item) : member.codec.decode(item.payload);
      } catch (error) {
        return void leaveOutUnreadable(member, item, error);
      }
      if (item.kind === 'delivery' && message === noMessage) return void account(member, item);
      const pending = item.kind === 'delivery' ? deliver(member, item, message) : direct(member, item, message);
      return pending && crashIfRejected(member, item, message, pending);
    }
    const pending = apply(member, item);
    return pending && crashIfRejected(member, item, undefined, pending);
  } catch (error) {
    return crash(member, item, message, error);
  }
}

/**
 * Drops a multicast, because the member gives its state up. The source of a batch of sends still learns how far it has
 * come: otherwise the send at which all members have stopped would stop each of their successors too.
 */
function discard(member: LocalMember, item: Delivery): void {
  account(member, item);
  if (item.request?.repeated === false && kindOf(item.payload) === kindClose) answerBatch(member, item);
}

/** A function of its own, because a closure in {@link attempt} would take memory at each call. */
export function crashIfRejected(
  member: LocalMember,
  item: Taken,
  message: unknown,
  pending: Promise<void>,
): Promise<void> {
  return pending.catch((error: unknown) => crash(member, item, message, error));
}

/** Handles a message that members send each other without the user: digests, verdicts and the like. */
function handleInternal(member: LocalMember, item: Delivery): void {
  try {
    const kind = kindOf(item.payload);
    if (kind === kindDigest) takeDigest(member, item);
    else if (kind === kindVerdict) takeVerdicts(member, item);
    else if (kind === kindClose) answerBatch(member, item);
    else if (kind === kindVersions) rolloutOf(member).hear(item);
    else applyInternal(member, item);
    if (kind === kindRelayed) markerApplied(member, item);
  } catch (error) {
    const what = `a message from ${item.from.name} to the members of '${member.group}' cannot be understood: ${summaryOf(error)}`;
    noteOf(member, 'error', 'internal', what);
  }
}

/** A switch whose upgrade throws is left out like a message. No supervisor sees it, since one might stop all replicas. */
async function takeSwitch(member: LocalMember, item: Delivery): Promise<void> {
  const { replica, group, log } = member;
  const before = replica.version;
  try {
    await applySwitch(member, item).finally(() => account(member, item));
  } catch (error) {
    if (error instanceof GroupRefused) return beginLeave(member, error.why);
    noteFailedUpgrade(member, error);
    noteThrown(member, item);
    return noteLeftOut(member, item, 'thrown');
  }
  if (replica.version === before) return;
  replica.rehearsal = undefined;
  log.info(`'${group}' runs version ${replica.version} from position ${item.position} on`);
  snapshotSoon(member);
}

/** Hands an error to the supervisor. Resolves when that has decided. */
export function crash(member: LocalMember, item: Taken, message: unknown, error: unknown): Promise<void> {
  // its store has failed, which is no fault of the message: the other replicas apply and answer that
  if (item.kind === 'delivery' && error instanceof DiskFailed && isDiscarding(member)) {
    abortCall(member);
    discard(member, item);
    return Promise.resolve();
  }
  const kept = item.kind === 'delivery' && keepIfStopped(member, item) ? '; the message is kept as failed' : '';
  abortCall(member);
  const threw = `its function threw: ${messageOfThrown(error)}${kept}`;
  if (item.kind === 'delivery' || item.kind === 'view') noteThrown(member, item.kind === 'view' ? item.view : item);
  // with an `onCrash`, that function may still answer the query
  const refuse = item.kind === 'delivery' && !member.behavior.isSupervised ? querierOf(member, item) : undefined;
  if (item.kind === 'delivery') {
    account(member, item);
    excuse(member, item, threw);
    if (isIndirect(item) && kindOf(item.payload) === kindFire) warnOfEndedTimer(member, message);
    delayDeadline(member, item);
  }
  const { comparing } = member.replica;
  comparing.isDeciding = true;
  const decided = faulted(member, item, message, error).then(() => {
    comparing.isDeciding = false;
    refuse?.(threw);
    if (item.kind === 'delivery') noteLeftOut(member, item, 'thrown');
    // the view counts even though `onView` threw
    else if (item.kind === 'view' && member.replica.viewInfo === item.view && !isDiscarding(member)) {
      noteViewThrown(member, item.view);
      viewTaken(member);
    }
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
  account(member, item);
  noteThrown(member, item);
  excuse(member, item, 'it cannot read the message');
  delayDeadline(member, item);
  noteLeftOut(member, item, 'unreadable');
}

/** True if the group loses nothing by its initial state: a shard on record, or the placement of shards on disk. */
function isKeptElsewhere({ host, group }: LocalMember): boolean {
  const records = host.incarnation.core?.membership.ledger.groupRecords;
  return (
    host.shards.routes.get(group)?.isRecorded() === true || (records !== undefined && hasStoredShards(records, group))
  );
}

/** Handles every item that is not a message. */
export function apply(
  member: LocalMember,
  item: Exclude<Taken, { kind: 'delivery' | 'direct' }>,
): Promise<void> | undefined {
  const { comparing, structures } = member.replica;
  switch (item.kind) {
    case 'view':
      if (isDiscarding(member)) return undefined;
      if (member.settings.kind === 'plain' && !hasState(member)) {
        // a plain member waits for its initial state before its first view
        const { state } = member.replica;
        if (isPromise(state)) return state.then((own) => installState(member, own)).then(() => apply(member, item));
        installState(member, state);
      }
      if (!member.replica.viewInfo) noteBack(member, item.view);
      if (structures) openTable(structures, item.view.id);
      if (member.merging) noteView(member, item.view);
      endDigestsOf(member, item.view);
      // a plain member gets all messages from its first view on
      if (member.settings.kind === 'plain' && !member.replica.viewInfo) clearOmissions(comparing, item.view.id);
      if (!isDiscarding(member)) endVerdictsOf(member, item.view);
      if (isDiscarding(member)) return undefined;
      // nobody waits for a state from an incarnation that is over
      if (hasState(member) && isCurrent(member) && item.snapshots.length > 0) {
        const copied = giveStates(member, item);
        if (copied) return copied.then(() => takeView(member, item.view));
      }
      return takeView(member, item.view);
    case 'found':
      clearOmissions(comparing, 0);
      if (structures) bootstrapTable(structures);
      // a transfer that broke off may have brought that of another state
      member.replica.systemState = member.replica.failed = undefined;
      if (member.settings.kind === 'plain') return undefined;
      member.replica.bootstrapper = true;
      // a transfer that broke off may have brought the ancestry of another state
      member.replica.ancestry = undefined;
      sendDispatched(member);
      if (member.merging?.carried.length) return bootstrapWith(member, member.merging);
      if (item.loud && !member.life.former?.hadState && !isKeptElsewhere(member)) {
        member.log.error(
          `no member with the state of '${member.group}' is left, if there ever was one; it starts from the initial state`,
        );
      }
      return bootstrapState(member, item);
    case 'rest':
      member.replica.rest = item.deliveries;
      return undefined;
    case 'state':
      if (isDiscarding(member)) return undefined;
      // the state includes everything that was delivered before this view
      if (item.first) clearOmissions(comparing, item.token.view);
      return takeState(member, item);
    case 'status':
      if (item.unsettled) noteUnsettled(member, item.unsettled);
      if (item.stays) takeStay(member);
      // no other replica sends these, and this one learns of no more syncs
      if (item.status === 'left') tellUpTo(member, Infinity);
      takeStatus(member, item.status, item.why);
      return undefined;
    case 'progress':
      tellVerdicts(member);
      if (item.stable <= member.outbox.stable) return undefined;
      noteStable(member.outbox, item.stable);
      if (member.stream.readers > 0) {
        member.stream.subject.next({ kind: 'stable', id: `${member.outbox.node}:${item.stable}` });
      }
      return undefined;
    case 'settled':
      settleFlush(member, item.token);
      return undefined;
    case 'failed':
      noteEnd(member, item);
      return undefined;
    case 'restarted':
      if (member.merging) return carryState(member, member.merging).then(() => takeRestart(member, item));
      takeRestart(member, item);
      return undefined;
    case 'heal':
      return (
        member.merging &&
        carryState(member, member.merging).then(() => advance(member, { kind: 'healed', why: item.why }))
      );
    case 'over':
      finish(member, item.why, item.status);
      return undefined;
    case 'task':
      return item.run();
    case 'durable':
      releaseReads(member, item);
      noteDurable(member.outbox, item.position);
      noteSynced(member, item.position);
      tellUpTo(member, item.position);
      return undefined;
    case 'survey':
    case 'irreplaceable':
    case 'resume':
    case 'incoming':
    case 'notice':
    case 'out-of-band':
    case 'snapshot-continue':
    case 'snapshot-end':
    case 'request':
      return undefined;
    default:
      return assertNever(item);
  }
}

/** The node has begun a new incarnation. All later items in the mailbox belong to that incarnation. */
function takeRestart(member: LocalMember, undelivered: Undelivered): void {
  const why = 'its node was excluded and has begun a new life';
  if (!member.merging) rememberFormer(member, undelivered);
  for (const outbox of member.merging?.outboxes.splice(0, 1) ?? []) failRest(outbox, why);
  noteAway(member);
  // ends also the flushes that began since: they are about deliveries of the incarnation that is over
  catchUp(member, why);
}

/** A member that leaves concludes no poll, so one that stays after all does that now. */
function takeStay(member: LocalMember): void {
  advance(member, { kind: 'stay' });
  const { viewInfo } = member.replica;
  if (!viewInfo) return;
  endDigestsOf(member, viewInfo);
  endVerdictsOf(member, viewInfo);
}

function takeStatus(member: LocalMember, status: LocalMember['stream']['status'], why: string): void {
  const { merging, host } = member;
  if (status === 'left') {
    if (merging) merging.status = undefined;
    return advance(member, { kind: 'left', why: host.life.diskFailure?.message ?? (why || 'it has left') });
  }
  // the member is about to leave because its state is wrong, so it must not appear as ready
  if (status === 'active' && isDiscarding(member)) return;
  const awaitsMerge =
    merging !== undefined && merging.carried.length > 0 && (status === 'active' || status === 'changing');
  if (merging) merging.status = awaitsMerge ? { status, why } : undefined;
  if (awaitsMerge) emitStatus(member.stream, 'transferring', 'the state of its side waits for the merge');
  else emitStatus(member.stream, status, why);
}
