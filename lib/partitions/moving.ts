/** Moves groups with `whenCut: 'both'`, and requests to them, between a node's own core and that of its component. */
import { fillWindow, openWindow } from '../group/window.js';
import { splitsMax } from '../limits.js';
import { domainTag, leaveGroup } from '../membership/membership.js';
import { isPartitionable } from '../membership/group-modes.js';
import { carryOut } from '../node/outputs.js';
import { retire } from '../node/serving.js';
import { failSentRequests } from '../requests/answers.js';
import { addRequest, type OpenRequest, removeRequest, takeBack } from '../state/asks.js';
import type { Group } from '../state/group.js';
import { type Node, trace } from '../state/node.js';
import { must } from '../assert.js';
import type { Component } from '../state/partition.js';

/** The partitionable groups in which the core has a member, or wants one. */
export function partitionableGroups({ groups }: Node): Group[] {
  return [...groups.values()].filter(({ settings, ended }) => !ended && isPartitionable(settings));
}

/** True if the core knows of a partitionable group of this name. */
function hasPartitionable({ domain, groups }: Node, name: string): boolean {
  const group = groups.get(name) ?? domain?.groups.get(name);
  return group !== undefined && isPartitionable(group.settings);
}

/** Remembers the last configuration that this node knew of a core's lineage. */
export function noteSplitOff({ partition: { splitOff } }: Node, { domain }: Node): void {
  if (domain === null) return;
  splitOff.set(domainTag(domain.id), domain.number);
  // the first one may be the node's own domain
  const [, oldest = 0] = splitOff.keys();
  if (splitOff.size > splitsMax) splitOff.delete(oldest);
}

/** True if a request moves into a component together with the partitionable groups of its core. */
export function followsGroups(core: Node, { group }: OpenRequest): boolean {
  return core.options.lineage !== undefined || hasPartitionable(core, group);
}

/** Moves all partitionable groups with everything that they hold. The old core asks to leave them. */
export function moveGroups(from: Node, to: Node): void {
  moveAsks(from, to, (ask) => followsGroups(from, ask));
  for (const group of partitionableGroups(from)) {
    const { name, current } = group;
    movePendingChanges(from, to, group);
    const unstable = current?.streams[current.rank]?.unstableBytes ?? 0;
    from.window.waiting.delete(group);
    openWindow(from, unstable);
    fillWindow(to, unstable);
    from.dirty.delete(group);
    retire(from, group);
    trace(from, {
      e: 'excluded',
      g: name,
      v: String(current?.view.id ?? 0),
      why: 'it goes on at its side of a cut',
      to: must(to.options.lineage, 'the id of a side'),
    });
    forgetTheOthers(group, group.id === 0 ? 0 : (from.domain?.number ?? 0));
    to.groups.set(name, group);
    to.queueing.add(group);
    to.dirty.add(group);
  }
  carryOut(from);
}

function movePendingChanges({ membership: old, now }: Node, { membership }: Node, { name }: Group): void {
  const copy = <T>(from: Map<string, T>, to: Map<string, T>) => from.has(name) && to.set(name, from.get(name) as T);
  copy(old.pendingChanges.wanted, membership.pendingChanges.wanted);
  copy(old.pendingChanges.left, membership.pendingChanges.left);
  copy(old.pendingChanges.barriers, membership.pendingChanges.barriers);
  old.lastCopy.lacking.delete(name);
  leaveGroup(old, name, now);
}

/** Drops what came early from the old lineage, whose later views have the same numbers as the component's (X3). */
function forgetTheOthers(group: Group, number: number): void {
  group.splitOffAt = number;
  group.future = [];
  group.futureBytes = 0;
  group.early = [];
  group.earlyBytes = 0;
}

/**
 * The core for the next request to a group. All open requests to the group are in that core afterwards (X3): a group
 * takes a request for a duplicate if it has served a later one of that node.
 */
export function gatherRequests(node: Node, { core, closing }: Component<Node>, group: string): Node {
  const isToGroup = (ask: OpenRequest): boolean => ask.group === group && ask.payload !== null;
  if (core.asks.queues.has(group)) return core;
  if (closing || !(hasPartitionable(core, group) || hasPartitionable(node, group))) return node;
  failSentRequests(node, isToGroup);
  moveAsks(node, core, isToGroup);
  return core;
}

/** Moves open requests. Those that went through a contact are sent again, since the new core has new links. */
export function moveAsks(from: Node, { asks }: Node, isMoved: (ask: OpenRequest) => boolean): void {
  const moved = [...from.asks.open.values()].filter(isMoved);
  for (const ask of moved) {
    removeRequest(from.asks, ask);
    from.asks.contacts.delete(ask.group);
    from.asks.unsent.delete(ask.group);
    asks.due = Math.min(asks.due, ask.until);
    if (ask.payload) takeBack(ask);
  }
  const all = [...asks.open.values(), ...moved].sort((a, b) => a.number - b.number);
  asks.open.clear();
  asks.queues.clear();
  for (const ask of all) addRequest(asks, ask);
  for (const contact of asks.contacts.values()) contact.windowEnd = 0;
  asks.review = from.asks.resend = true;
}
