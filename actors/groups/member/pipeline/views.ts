/**
 * Gives a new view to a member: runs the actor's `onView`, informs subscribers, and writes a digest of the state to the
 * trace.
 */
import type { ViewInfo } from '../../../../lib/events.js';
import { hasState } from '../../../../lib/member-phase.js';
import { digestWith } from '../../../storage/codec/digest.js';
import { sizeOf } from '../../../storage/codec/snapshot.js';
import { call, isPromise } from '../../host/callbacks/calls.js';
import type { LocalMember } from '../../host/local-member.js';
import { emitView } from '../../host/member-parts/observables.js';
import { memberMaker } from '../../messages/references.js';
import { copyWith, isStored } from '../../../storage/store/keeping/stored-state.js';
import { noteViewApplied } from '../repairing/omissions.js';
import { withSystemState, traceDigest } from '../repairing/digests.js';
import { endCall, enterView } from '../composing/effects.js';
import { contextOf } from '../calling/context.js';
import { viewOf } from '../calling/views.js';
import { offerInTurn } from '../lifecycle/offering.js';
import { followView } from '../versions/rollout.js';
import { beginRounds } from '../comparing/rounds.js';
import { holdText, isHeld } from '../composing/hold.js';

/** Makes the view the current one and calls `onView`. Returns a promise if `onView` does. */
export function takeView(member: LocalMember, info: ViewInfo): Promise<void> | undefined {
  const { host } = member;
  const before = new Map(member.replica.view?.members.map((one) => [one.id, one]));
  const make = memberMaker(host, member.group);
  const view = viewOf(info, (one) => before.get(one.id) ?? make(one), member.replica.ancestry?.missing);
  member.replica.view = view;
  member.replica.viewInfo = info;
  member.replica.me = view.members[view.rank];
  member.replica.position = info.position;
  member.replica.time = Math.max(member.replica.time, info.time);
  enterView(member, info);
  beginRounds(member, info);
  const { onView } = member.behavior;
  const ctx = contextOf(member, info, view.coordinator, view.rank === 0);
  const result = onView ? call(member, onView, member.replica.state, view, ctx) : undefined;
  const adopt = (state: unknown): undefined => {
    if (state !== undefined) member.replica.state = state;
    if (state !== undefined || member.replica.staged) noteViewApplied(member, info);
    endCall(member);
    viewTaken(member);
  };
  return isPromise(result) ? result.then(adopt) : adopt(result);
}

/** Called when `onView` has ended, even if it threw: only then do subscribers see the view. */
export function viewTaken(member: LocalMember): void {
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

/** Of a tablet, replicas agree only on the version. */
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
