/** The end of a batch of steps: runs each group that has work, and collects the output for the members' actors. */
import type { Effect } from '../events.js';
import { groupDue, serveGroup } from '../group/group.js';
import type { Group } from '../state/group.js';
import { keepPast } from '../p2p/past.js';
import { keepViewOfShard } from '../p2p/sending.js';
import { reviewAsks } from '../requests/asking.js';
import { forgetCopy } from './former.js';
import { moveP2pMessages, noteLostState } from './point-to-point.js';
import { carryOut } from './outputs.js';
import type { Node } from '../state/node.js';
import { wakeNext } from '../group/window.js';
import type { Millis } from '../ids.js';
import { crowdGroups, groupsLeftMax } from '../limits.js';
import { setRecent } from '../lists.js';

/** Has the groups do what the steps allow. Returns the items for the members' actors. */
export function serveGroups(node: Node): Effect[] {
  const deliveries: Effect[] = [];
  for (const group of serveAll(node)) {
    noteLack(node, group);
    if (node.copies.size > 0) forgetCopy(node, group);
    if (group.giving.size > 0) node.donors.add(group);
    else if (node.donors.size > 0) node.donors.delete(group);
    if (group.items.length > 0) {
      deliveries.push({ kind: 'deliver', group: group.name, items: group.items });
      group.items = [];
    }
    if (group.ended) retire(node, group);
  }
  return deliveries;
}

/** Tells the control plane whether this member lacks its state. It then spares the nodes that may give the state. */
function noteLack({ membership }: Node, { name, settings, replica, id, ended }: Group): void {
  const { lacking } = membership.lastCopy;
  if (settings.kind === 'replicated' && replica.kind !== 'present' && id !== 0 && !ended) lacking.add(name);
  else if (lacking.size > 0) lacking.delete(name);
}

/** Serves all groups that have work. Point-to-point messages follow the multicasts, both outgoing and incoming. */
function serveAll(node: Node): ReadonlySet<Group> {
  const served = new Set<Group>();
  do {
    for (const group of node.dirty) {
      node.dirty.delete(group);
      serveGroup(node, group);
      if (node.membership.outputs.length > 0) carryOut(node);
      if (group.ended) {
        keepPast(node, group);
        keepViewOfShard(node, group);
      }
      noteDue(node, group);
      node.moved.add(group);
      served.add(group);
      if (node.dirty.size === 0) wakeNext(node);
    }
    reviewAsks(node);
  } while (moveP2pMessages(node) || node.dirty.size > 0);
  return served;
}

function noteDue(node: Node, group: Group): void {
  const due = groupDue(group);
  if (due === Infinity) node.timed.delete(group);
  else node.timed.add(group);
  node.timedFrom = Math.min(node.timedFrom, due);
}

/** Gives work to the groups whose time has come. */
export function wakeTimed(node: Node, now: Millis): void {
  if (node.timed.size > crowdGroups && now < node.timedFrom) return;
  node.timedFrom = Infinity;
  for (const group of node.timed) {
    const due = groupDue(group);
    if (due <= now) node.dirty.add(group);
    else node.timedFrom = Math.min(node.timedFrom, due);
  }
}

/** When the first group is due. With many timers it may be too early: a needless tick costs less than a scan. */
export function firstDue({ timed, timedFrom }: Node): Millis {
  if (timed.size > crowdGroups) return timedFrom;
  let due = Infinity;
  for (const group of timed) due = Math.min(due, groupDue(group));
  return due;
}

/** Takes a group out of the node. */
export function retire(node: Node, group: Group): void {
  for (const { message } of group.early) noteLostState(node, message);
  setRecent(node.lastMessages, group.name, group.lastMessage, groupsLeftMax);
  node.chains.delete(group);
  node.timed.delete(group);
  node.donors.delete(group);
  node.moved.delete(group);
  node.queueing.delete(group);
  node.handingOff.delete(group);
  node.lastReplies.delete(group);
  if (node.groupsById.get(group.id) === group) node.groupsById.delete(group.id);
  if (node.groups.get(group.name) === group) node.groups.delete(group.name);
}
