/**
 * Applies the items of a member's mailbox that are not messages: views, chunks of a state transfer, and reports of the
 * core (the protocol in lib/) on multicasts and membership. They are applied in order with the messages.
 */
import { assertNever } from '../../../../lib/assert.js';
import type { GroupItem } from '../../../../lib/events.js';
import { isDiscarding } from '../../../../lib/member-phase.js';
import { hasStoredShards } from '../../../../lib/membership/shards.js';
import { bootstrapTable } from '../../../storage/codec/structures.js';
import type { Taken, Undelivered } from '../../queues/mailbox.js';
import { failRest } from '../../queues/receipts.js';
import type { LocalMember } from '../../host/local-member.js';
import { emitStatus } from '../../host/member-parts/observables.js';
import { clearOmissions } from '../../host/replica/replica.js';
import { noteAway, noteUnsettled, settleFlush } from '../answering/flushes.js';
import { releaseAtLeave, releaseDurable, releaseStable } from '../answering/output-commit.js';
import { carryState } from '../merging/carried.js';
import { takeState } from '../transfer/joiner.js';
import { bootstrapState, rememberFormer } from '../lifecycle/bootstrap.js';
import { advance, enterIncarnation, finish } from '../lifecycle/lifecycle.js';
import { noteEnd, sendDispatched } from '../lifecycle/unsent-multicasts.js';
import { endDigestsOf } from '../repairing/digests.js';
import { endVerdictsOf, tellVerdicts } from '../repairing/omissions.js';
import { bootstrapWith } from './merges.js';
import { applyView } from './views.js';

/** Passes an event to the step for its kind. Returns a promise if the next item has to wait. */
export function applyEvent(
  member: LocalMember,
  item: Exclude<Taken, { kind: 'delivery' | 'direct' }>,
): Promise<void> | void {
  switch (item.kind) {
    case 'view':
      return applyView(member, item);
    case 'found':
      return bootstrapGroup(member, item);
    case 'state':
      return takeChunkOfState(member, item);
    case 'progress':
      tellVerdicts(member);
      return releaseStable(member, item.stable);
    case 'durable':
      return releaseDurable(member, item);
    case 'settled':
      return settleFlush(member, item.token);
    case 'failed':
      return noteEnd(member, item);
    case 'status':
      return takeStatus(member, item);
    case 'rest':
      member.replica.rest = item.deliveries;
      return;
    case 'restarted':
      if (!member.merging) return takeRestart(member, item);
      return carryState(member, member.merging).then(() => takeRestart(member, item));
    case 'heal':
      if (!member.merging) return;
      return carryState(member, member.merging).then(() => advance(member, { kind: 'healed', why: item.why }));
    case 'over':
      return finish(member, item.why, item.status);
    case 'task':
      return item.run();
    // durable/write-ahead.ts and arriving.ts have dealt with these
    case 'survey':
    case 'irreplaceable':
    case 'resume':
    case 'incoming':
    case 'notice':
    case 'out-of-band':
    case 'snapshot-continue':
    case 'snapshot-end':
    case 'request':
      return;
    default:
      return assertNever(item);
  }
}

/** No other member has a state, so this member supplies the group's first one. */
function bootstrapGroup(member: LocalMember, item: GroupItem & { kind: 'found' }): Promise<void> | undefined {
  const { replica, merging } = member;
  clearOmissions(replica.comparing, 0);
  if (replica.structures) bootstrapTable(replica.structures);
  // an interrupted state transfer may have left these parts of another state
  replica.systemState = replica.failed = replica.ancestry = undefined;
  if (member.settings.kind === 'plain') return undefined;
  replica.bootstrapper = true;
  sendDispatched(member);
  if (merging?.carried.length) return bootstrapWith(member, merging);
  if (item.loud && !member.life.former?.hadState && !isKeptElsewhere(member)) {
    member.log.error(
      `no member with the state of '${member.group}' is left, if there ever was one; it starts from the initial state`,
    );
  }
  return bootstrapState(member, item);
}

/**
 * True if starting from the initial state loses nothing, because the group is a shard or a placement (the table of
 * where shards live) whose data is recorded elsewhere.
 */
function isKeptElsewhere({ host, group }: LocalMember): boolean {
  const records = host.incarnation.core?.membership.ledger.groupRecords;
  return (
    host.shards.routes.get(group)?.isRecorded() === true || (records !== undefined && hasStoredShards(records, group))
  );
}

function takeChunkOfState(member: LocalMember, item: GroupItem & { kind: 'state' }): Promise<void> | undefined {
  if (isDiscarding(member)) return undefined;
  // the state includes everything that was delivered before this view
  if (item.first) clearOmissions(member.replica.comparing, item.token.view);
  return takeState(member, item);
}

/** The node has begun a new incarnation. All later items in the mailbox belong to that incarnation. */
function takeRestart(member: LocalMember, undelivered: Undelivered): void {
  const why = 'its node was excluded and has begun a new life';
  if (!member.merging) rememberFormer(member, undelivered);
  for (const multicasts of member.merging?.formerMulticasts.splice(0, 1) ?? []) failRest(multicasts, why);
  noteAway(member);
  // ends also the flushes that began since: they are about deliveries of the incarnation that is over
  enterIncarnation(member, why);
}

function takeStatus(member: LocalMember, item: GroupItem & { kind: 'status' }): void {
  if (item.unsettled) noteUnsettled(member, item.unsettled);
  if (item.stays) takeStay(member);
  if (item.status === 'left') releaseAtLeave(member);
  showStatus(member, item.status, item.why);
}

/** The member has called off its leave. Concludes the comparisons of replicas that it suspended while leaving. */
function takeStay(member: LocalMember): void {
  advance(member, { kind: 'stay' });
  const { viewInfo } = member.replica;
  if (!viewInfo) return;
  endDigestsOf(member, viewInfo);
  endVerdictsOf(member, viewInfo);
}

function showStatus(member: LocalMember, status: LocalMember['stream']['status'], why: string): void {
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
