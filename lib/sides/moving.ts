/** Moves divisible groups, and the requests to them, from one core of a node to another. */
import { fillWindow, openWindow } from '../group/window.js';
import { partingsMax } from '../limits.js';
import { domainTag, leaveGroup } from '../membership/membership.js';
import { isDivisible } from '../wire/capabilities.js';
import { carryOut } from '../node/outputs.js';
import { retire } from '../node/serving.js';
import type { Asking } from '../state/asks.js';
import type { Group } from '../state/group.js';
import { trace } from '../state/node.js';
import type { Node } from '../state/node.js';
import { must } from '../assert.js';
import type { Side } from '../state/cut.js';

/** The divisible groups in which the core has a member, or wants one. */
export function divisibleGroups({ groups }: Node): Group[] {
  return [...groups.values()].filter(({ settings, ended }) => !ended && isDivisible(settings));
}

/** True if the core knows of a divisible group of this name. */
function hasDivisible({ domain, groups }: Node, name: string): boolean {
  const group = groups.get(name) ?? domain?.groups.get(name);
  return group !== undefined && isDivisible(group.settings);
}

/** Remembers the last state that this node knew of a core's founding. */
export function noteParted({ cut: { parted } }: Node, { domain }: Node): void {
  if (domain === null) return;
  parted.set(domainTag(domain.id), domain.number);
  // the first one may be the node's own domain
  const [, oldest = 0] = parted.keys();
  if (parted.size > partingsMax) parted.delete(oldest);
}

/** Moves all divisible groups with everything that they hold. The old core asks to leave them. */
export function moveGroups(from: Node, to: Node): void {
  const isOfSide = from.options.founding !== undefined;
  moveAsks(from, to, ({ group }) => isOfSide || hasDivisible(from, group));
  for (const group of divisibleGroups(from)) {
    const { name, current } = group;
    moveWishes(from, to, group);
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
      to: must(to.options.founding, 'the id of a side'),
    });
    forgetTheOthers(group, group.id === 0 ? 0 : (from.domain?.number ?? 0));
    to.groups.set(name, group);
    to.queueing.add(group);
    to.dirty.add(group);
  }
  carryOut(from);
}

function moveWishes({ membership: old, now, outputs }: Node, { membership }: Node, { name }: Group): void {
  const [want, left, barrier] = [old.wishes.wanted.get(name), old.wishes.left.get(name), old.wishes.barriers.get(name)];
  if (want) membership.wishes.wanted.set(name, want);
  if (left !== undefined) membership.wishes.left.set(name, left);
  if (barrier !== undefined) membership.wishes.barriers.set(name, barrier);
  old.lastCopy.lacking.delete(name);
  leaveGroup(old, name, now, outputs);
}

/** Drops what came early from the old founding, whose later views have the same numbers as those of the side (X3). */
function forgetTheOthers(group: Group, number: number): void {
  group.partedAt = number;
  group.future = [];
  group.futureBytes = 0;
  group.early = [];
  group.earlyBytes = 0;
}

/**
 * The core for the next request to a group. All open requests to the group are in that core afterwards (X3): a group
 * takes a request for a repetition if it has served a later one of that node.
 */
export function gatherRequests(node: Node, { core, closing }: Side<Node>, group: string): Node {
  const isToGroup = (ask: Asking): boolean => ask.group === group && ask.payload !== null;
  for (const ask of core.asks.open.values()) if (isToGroup(ask)) return core;
  if (closing || !(hasDivisible(core, group) || hasDivisible(node, group))) return node;
  moveAsks(node, core, isToGroup);
  return core;
}

/** Moves open requests. Those that went through a contact are sent again, since the new core has new links. */
export function moveAsks(from: Node, { asks }: Node, isMoved: (ask: Asking) => boolean): void {
  const moved = [...from.asks.open.values()].filter(isMoved);
  for (const ask of moved) {
    from.asks.open.delete(ask.number);
    from.asks.contacts.delete(ask.group);
    asks.due = Math.min(asks.due, ask.until);
    if (ask.payload === null) continue;
    ask.mayBeIn ||= ask.contact !== null || ask.expected !== null;
    ask.contact = ask.expected = null;
  }
  const all = [...asks.open.values(), ...moved].sort((a, b) => a.number - b.number);
  asks.open.clear();
  for (const ask of all) asks.open.set(ask.number, ask);
  asks.review = from.asks.resend = true;
}
