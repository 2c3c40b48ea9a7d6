/**
 * Installing a view: this member delivers what is left of the old view (the *base*), the same as every other member,
 * and begins the new one.
 *
 * Invariant: every member that goes from the base to the target has received exactly the cut, delivers the same
 * multicasts in the same order and ends at the same position. A member that does not has met a bug and stops.
 */
import { type Node, log, trace } from '../state/node.js';
import type { ViewInfo } from '../events.js';
import type { Position } from '../ids.js';
import { assert, must } from '../assert.js';
import type { GroupMember, LeaveCause } from '../membership/configuration.js';
import { deliverRest } from './delivery.js';
import type { InstallRecord } from '../wire/flush-messages.js';
import { replayFuture } from './receive.js';
import { emit, updateStatus } from './output.js';
import { forgetGone } from '../requests/sessions.js';
import { type Group, ViewState, selfIn } from '../state/group.js';
import { beginTransfers, replayEarly } from './transfer.js';
import { quietViewState } from './view-state.js';
import { openWindow } from './window.js';
import { type AgreedView, rankIn } from '../state/view.js';
import { openDurability } from '../durable/confirming.js';
import { infoOf } from '../durable/records.js';
import { isComponent } from '../membership/domain-ids.js';
import { continueTime, resumeTime } from './clock.js';

/**
 * Installs a target as its install record says. `position` is the position at which the cut must end; null where nobody
 * knows it yet.
 *
 * A joiner whose donor is replaced forgets the views that it held back. This view is then the first that its actor
 * gets.
 */
export function install(
  node: Node,
  group: Group,
  target: AgreedView,
  record: InstallRecord,
  position: Position | null,
): void {
  const before = group.current;
  const rank = must(rankIn(target, selfIn(node.self, group)), 'own rank in the target');
  if (before) closeView(node, group, before, target, record);
  else {
    group.position = record.position;
    group.time = record.time;
  }
  const { durable } = record;
  if (durable && record.bootstrapper !== null) {
    group.position = durable.resumed?.end.position ?? 0;
    group.time = durable.resumed?.time ?? 0;
    if (durable.resumed) resumeTime(node, group);
  }
  const origin = record.bootstrapper === rank ? node.copies.get(group.name)?.timeOrigin : undefined;
  if (origin !== undefined) continueTime(node, group, origin);
  const isSame = group.position === position && group.time === record.time;
  assert(position === null || isSame, 'members that go on together have delivered the same');
  const { nodes } = target;
  // a joiner has not served yet what it holds back: it forgets at the same place in the order as the others
  if (group.replica.kind === 'transferring') group.replica.held.push({ kind: 'nodes', nodes });
  else forgetGone(group, nodes);
  const waited = group.replica;
  const snapshots = beginTransfers(node, group, target, record);
  const isSequel = waited.kind === 'present' || waited === group.replica;
  const view = describe(group, target, record, rank, isSequel ? before : null);
  if (group.settings.kind === 'replicated')
    for (const { joiner } of snapshots) must(group.giving.get(joiner), 'a transfer').left = view.left;
  // kept with the position and the time at which the cut has ended (F10)
  group.lastInstall = { ...record, position: group.position, time: group.time };
  const isQuiet = group.future.length === 0 && group.durability === null;
  group.current = isQuiet ? quietViewState(target, view, rank) : new ViewState(target, view, rank, node.arena);
  group.targets = group.targets.filter(({ id }) => id > target.id);
  // the actor knows of those that left before this view; later departures belong to the next one
  group.departed = group.departed.filter(({ member }) => rankIn(target, member) !== undefined);
  group.flush = null;
  group.wedged = false;
  if (group.durability) openDurability(group.durability, target);
  emit(node, group, { kind: 'view', view, snapshots, ...(durable ? { durable } : {}) });
  log(node, 'info', 'view', {
    group: group.name,
    view: target.id,
    members: target.members.map((member) => member.node).join(' '),
  });
  replayFuture(node, group, target.id);
  replayEarly(node, group);
  node.asks.review = true;
  updateStatus(node, group);
  node.dirty.add(group);
}

/**
 * Ends the old view with the cut. This member has received all of the cut, so it delivers all of it, and its own
 * multicasts are stable.
 */
function closeView(node: Node, group: Group, state: ViewState, target: AgreedView, record: InstallRecord): void {
  state.streams.forEach((stream, rank) => {
    assert(stream.received === record.cut[rank], `stream ${rank} is received up to the cut`);
  });
  if (!state.isQuiet) deliverRest(node, group, state, target);
  openWindow(node, must(state.streams[state.rank], 'own stream').unstableBytes);
  noteStable(node, group, group.acceptedMessage);
}

/** Notes that this member's multicasts up to this one are stable. */
export function noteStable(node: Node, group: Group, message: number): void {
  if (node.options.trace) {
    for (let n = group.stableMessage + 1; n <= message; n++) {
      trace(node, { e: 'stable', g: group.name, id: `${node.self}:${n}` });
    }
  }
  group.stableMessage = Math.max(group.stableMessage, message);
}

function describe(
  group: Group,
  target: AgreedView,
  record: InstallRecord,
  rank: number,
  before: ViewState | null,
): ViewInfo {
  const members = target.members.map(infoOf);
  // when a group resumes, all members of the log's last view have failed, and all members of this view are new
  const departed = record.durable?.resumed ? null : group.departed;
  const causeOf = ({ node, joined }: GroupMember): LeaveCause =>
    departed?.find(({ member }) => member.node === node && member.joined === joined)?.cause ?? 'failed';
  return {
    id: target.id,
    group: group.name,
    groupId: group.id,
    domain: target.domain,
    members,
    rank,
    joined: members.filter(({ joined }) => joined > record.base || departed === null),
    left: (record.durable?.resumed?.members ?? before?.view.members ?? [])
      .filter((member) => rankIn(target, member) === undefined)
      .map((member) => ({ member: infoOf(member), cause: causeOf(member) })),
    primary: !isComponent(target.domain),
    previous: before ? before.view.id : null,
    position: group.position,
    time: group.time,
  };
}
