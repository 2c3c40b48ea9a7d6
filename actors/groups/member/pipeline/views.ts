/**
 * Gives a new view to a member: sends the state to joiners, runs the actor's `onView`, informs subscribers, and writes
 * a digest of the state to the trace.
 */
import type { GroupItem, ViewInfo } from '../../../../lib/events.js';
import { hasState, isCurrent, isDiscarding } from '../../../../lib/member-phase.js';
import { digestWith } from '../../../storage/codec/digest.js';
import { sizeOf } from '../../../storage/codec/snapshot.js';
import { openTable } from '../../../storage/codec/structures.js';
import { copyWith, isStored } from '../../../storage/store/keeping/stored-state.js';
import { isPromise, call } from '../../host/callbacks/calls.js';
import type { LocalMember } from '../../host/local-member.js';
import { emitView } from '../../host/member-parts/observables.js';
import { installState } from '../../host/member-phase.js';
import { clearOmissions } from '../../host/replica/replica.js';
import { memberMaker } from '../../messages/references.js';
import { followView } from '../versions/rollout.js';
import { beginRounds } from '../comparing/rounds.js';
import { enterView } from '../composing/effects.js';
import { holdText, isHeld } from '../composing/hold.js';
import { noteBack } from '../answering/flushes.js';
import { contextOf } from '../calling/context.js';
import { commitCall } from '../calling/outcome.js';
import { viewOf } from '../calling/views.js';
import { noteView } from '../merging/ancestry.js';
import { offerInTurn } from '../lifecycle/offering.js';
import { endDigestsOf, withSystemState, traceDigest } from '../repairing/digests.js';
import { endVerdictsOf, noteViewApplied } from '../repairing/omissions.js';
import { giveStates } from '../durable/catching-up.js';

/** Takes the next view of the group. Returns a promise if the next item has to wait. */
export function applyView(member: LocalMember, item: GroupItem & { kind: 'view' }): Promise<void> | undefined {
  if (isDiscarding(member)) return undefined;
  if (member.settings.kind === 'plain' && !hasState(member)) {
    // a plain member waits for its initial state before its first view
    const { state } = member.replica;
    if (isPromise(state)) return state.then((own) => installState(member, own)).then(() => applyView(member, item));
    installState(member, state);
  }
  endLastView(member, item.view);
  if (isDiscarding(member)) return undefined;
  // joiners get the state from before this view. None is waiting if the view is from a former incarnation
  const isDonor = hasState(member) && isCurrent(member) && item.snapshots.length > 0;
  const copied = isDonor ? giveStates(member, item) : undefined;
  return copied ? copied.then(() => enterNewView(member, item.view)) : enterNewView(member, item.view);
}

/** Finishes the work of the previous view. A comparison of replicas that ends here may discard this member's state. */
function endLastView(member: LocalMember, next: ViewInfo): void {
  const { comparing, structures, viewInfo } = member.replica;
  if (!viewInfo) noteBack(member, next);
  if (structures) openTable(structures, next.id);
  if (member.merging) noteView(member, next);
  endDigestsOf(member, next);
  // a plain member gets all messages from its first view on
  if (member.settings.kind === 'plain' && !viewInfo) clearOmissions(comparing, next.id);
  if (!isDiscarding(member)) endVerdictsOf(member, next);
}

/** Makes the view the current one and calls `onView`. Returns a promise if `onView` does. */
function enterNewView(member: LocalMember, info: ViewInfo): Promise<void> | undefined {
  const { host, replica } = member;
  const before = new Map(replica.view?.members.map((one) => [one.id, one]));
  const make = memberMaker(host, member.group);
  const view = viewOf(info, (one) => before.get(one.id) ?? make(one), replica.ancestry?.missing);
  replica.enterView(info, view);
  enterView(member, info);
  beginRounds(member, info);
  const { onView } = member.behavior;
  const ctx = contextOf(member, info, view.coordinator, view.rank === 0);
  const result = onView ? call(member, onView, member.replica.state, view, ctx) : undefined;
  const adopt = (state: unknown): undefined => {
    if (state !== undefined || member.replica.staged) noteViewApplied(member, info);
    commitCall(member, state === undefined ? member.replica.state : state);
    publishView(member);
  };
  return isPromise(result) ? result.then(adopt) : adopt(result);
}

/** Called when `onView` has ended, even if it threw: only then do subscribers see the view. */
export function publishView(member: LocalMember): void {
  const { view } = member.replica;
  if (!view) return;
  traceState(member);
  if (view.previous === null && isHeld(member)) member.host.notes.note('warn', 'hold', holdText, {});
  followView(member);
  emitView(member.stream, view);
  if (member.merging) offerInTurn(member, member.merging);
}

/** A larger state gets no digest in the trace, because the digest would hold up the view for too long. In bytes. */
const digestBytesMax = 1024 * 1024;

/**
 * The part of the state that is equal at all replicas. Of a tablet (a shard's stored rows), that is only the version.
 */
function commonStateOf({ host, group, replica: { state } }: LocalMember): unknown {
  return host.shards.routes.has(group) && isStored(state) ? copyWith(state, ({ version }) => ({ version })) : state;
}

function traceState(member: LocalMember): void {
  const { host, settings } = member;
  const { viewInfo, position } = member.replica;
  if (!host.incarnation.trace || !viewInfo || !hasState(member) || settings.kind !== 'replicated') return;
  const state = commonStateOf(member);
  if (sizeOf(state, digestBytesMax) > digestBytesMax) return;
  traceDigest(member, viewInfo, position, withSystemState(member, digestWith(host.refs, state).slice(0, 16)));
}
