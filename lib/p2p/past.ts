/**
 * The causal context of point-to-point messages: for each group a vector clock of what a node has sent and delivered.
 * The receiver holds a message back until it has delivered as much.
 *
 * A message carries only the entries that have changed since the last one to the same node. An index of the groups that
 * have moved avoids a scan of all groups: with 2,000 groups, a message would otherwise cost ten times as much.
 */
import type { Group, ViewState } from '../state/group.js';
import type { GroupId, NodeId, Rank, Seqno } from '../ids.js';
import { flushRepeatMax } from '../limits.js';
import { none } from '../lists.js';
import { holdersOf } from '../membership/roster.js';
import type { Config } from '../membership/configuration.js';
import type { Node } from '../state/node.js';
import type { P2pQueues, CausalPast } from '../links/p2p-queues.js';
import type { CausalContext } from '../links/messages.js';

/** The causal context of the next message to a node. It leaves out what earlier messages have told that node. */
export function contextFor(node: Node, peer: NodeId, p2pMessages: P2pQueues): CausalContext {
  const groups: CausalContext['groups'][number][] = [];
  const add = (group: GroupId, past: CausalPast): void => {
    const told = p2pMessages.told.get(group);
    if (told === past) return;
    const before = told?.view === past.view ? told.seqnos : [];
    const changed: { rank: Rank; seqno: Seqno }[] = [];
    past.seqnos.forEach((seqno, rank) => {
      if (seqno !== (before[rank] ?? 0)) changed.push({ rank, seqno });
    });
    p2pMessages.told.set(group, past);
    if (told?.view !== past.view || changed.length > 0) groups.push({ group, view: past.view, entries: changed });
  };
  if (p2pMessages.shardsLeft.size > 0) {
    for (const [name, { id, view }] of p2pMessages.shardsLeft) {
      const state = node.domain?.groups.get(name);
      const hasStayed = state?.id === id && state.members.some((each) => each.node === peer && each.joined <= view);
      if (hasStayed) add(id, { view, seqnos: none });
    }
    p2pMessages.shardsLeft.clear();
  }
  for (const { id, current, isShard, skipped } of takeUntold(node, p2pMessages)) {
    if (skipped && skipped.view >= (current?.view.id ?? 0)) {
      add(id, joined(current ? pastIn(current) : node.pasts.get(id), skipped));
      continue;
    }
    if (!current) continue;
    const told = p2pMessages.told.get(id);
    if (!isShard && !isTold(told, current)) add(id, pastIn(current));
    else if (isShard && told?.view !== current.view.id && current.view.ranks.has(peer))
      add(id, { view: current.view.id, seqnos: none });
  }
  for (const [id, past] of node.pasts) {
    const group = node.groupsById.get(id);
    if (!group?.current && !group?.skipped) add(id, past);
  }
  return { state: node.domain?.number ?? 0, groups };
}

/** The groups that may have moved since the last message to a node. They are few, even among thousands. */
function takeUntold(node: Node, p2pMessages: P2pQueues): Iterable<Group> {
  if (node.groups.size <= 1) return node.groups.values();
  const moved = [...node.moved, ...node.dirty];
  node.moved.clear();
  for (const { p2pMessages: each } of node.links.values()) {
    for (const { name } of moved) each.untold?.add(name);
    if (each.untold && each.untold.size > node.groups.size) each.untold = null;
  }
  const { untold } = p2pMessages;
  p2pMessages.untold = new Set();
  return untold ? [...untold].flatMap((name) => node.groups.get(name) ?? []) : node.groups.values();
}

function isTold(told: CausalPast | undefined, state: ViewState): boolean {
  // point-to-point messages may have told of fewer ranks than the view has, if the view was not installed here yet
  return (
    told?.view === state.view.id &&
    state.delivered.every((_, rank) => (told.seqnos[rank] ?? 0) === seqnoIn(state, rank))
  );
}

function pastIn(state: ViewState): CausalPast {
  return { view: state.view.id, seqnos: state.delivered.map((_, rank) => seqnoIn(state, rank)) };
}

/**
 * How far a sender's stream is part of this node's past: this node's own stream as it was sent, the others as they were
 * delivered.
 */
function seqnoIn(state: ViewState, rank: Rank): Seqno {
  return rank === state.rank ? state.lastOrdered : (state.delivered[rank] as number);
}

/** True if this node has delivered the whole causal past of a message. */
export function isDue(node: Node, { state, groups }: CausalContext): boolean {
  if ((node.domain?.number ?? 0) < state) return false;
  return groups.every(({ group: id, view, entries }) => {
    const group = node.groupsById.get(id);
    if (!group || group.ended) return true;
    // multicasts in the view that a member waits for show that the wait is over
    if (isStranded(node, group) && (entries.length === 0 || view < (group.flush?.target.id ?? 0))) return true;
    const { current } = group;
    if (!current || current.view.id < view) return false;
    return current.view.id > view || entries.every(({ rank, seqno }) => (current.delivered[rank] ?? seqno) >= seqno);
  });
}

/**
 * L6: true if a member waits for a log or a holder that is away, perhaps for ever. It delivers nothing more in its view,
 * and its next view begins with a state. So no message has to wait for it.
 */
function isStranded({ domain }: Node, { name, replica, durability, flush }: Group): boolean {
  if (replica.kind === 'present' || flush === null) return false;
  if (durability) return durability.obstacle !== null;
  return flush.repeatDelay >= flushRepeatMax && holdersOf(domain).some(({ groups }) => groups.includes(name));
}

/** The least past that includes both. */
function joined(one: CausalPast | undefined, other: CausalPast): CausalPast {
  if (one?.view !== other.view) return one && one.view > other.view ? one : other;
  const length = Math.max(one.seqnos.length, other.seqnos.length);
  const seqnos = Array.from({ length }, (_, rank) => Math.max(one.seqnos[rank] ?? 0, other.seqnos[rank] ?? 0));
  return { view: one.view, seqnos };
}

/** Keeps a message's causal context for the groups for which it has not waited, to pass it on in this node's messages. */
export function passOn(node: Node, { groups }: CausalContext): void {
  for (const { group, view, entries } of groups) {
    const own = node.groupsById.get(group);
    const isMember = own?.ended === false;
    if (isMember && (own.isShard || !isStranded(node, own))) continue;
    const known = isMember ? own.skipped : node.pasts.get(group);
    if (known && known.view > view) continue;
    // no honest node tells of more groups than there are. This node forgot the groups that are gone when it followed
    // the configuration that lacks them
    if (!isMember && !known && node.pasts.size >= (node.domain?.groups.size ?? 0)) continue;
    const seqnos = known?.view === view ? [...known.seqnos] : [];
    for (const { rank, seqno } of entries) {
      while (seqnos.length < rank) seqnos.push(0);
      seqnos[rank] = Math.max(seqnos[rank] ?? 0, seqno);
    }
    if (isMember) {
      own.skipped = { view, seqnos };
      node.moved.add(own);
    } else node.pasts.set(group, { view, seqnos });
  }
}

/**
 * Follows a new configuration of the domain. If a group has a new view, point-to-point messages need to name only that
 * view, since every member installs it after all that was delivered in earlier ones. Of a group that is gone there is
 * nothing to say.
 */
export function followPasts(node: Node, config: Config): void {
  for (const name of node.lostStates.keys()) if (!config.groups.has(name)) node.lostStates.delete(name);
  for (const { p2pMessages } of node.links.values()) {
    const { shardsLeft } = p2pMessages;
    if (shardsLeft.size <= config.groups.size) continue;
    for (const name of shardsLeft.keys()) if (!config.groups.has(name)) shardsLeft.delete(name);
  }
  const tellers = [...node.links.values()].filter(({ p2pMessages }) => p2pMessages.told.size > config.groups.size);
  if (node.pasts.size === 0 && tellers.length === 0) return;
  const views = new Map([...config.groups.values()].map(({ id, view }) => [id, view]));
  for (const [id, past] of node.pasts) {
    const view = views.get(id);
    if (view === undefined) node.pasts.delete(id);
    else if (view > past.view) node.pasts.set(id, { view, seqnos: [] });
  }
  for (const { p2pMessages } of tellers) {
    for (const id of p2pMessages.told.keys()) if (!views.has(id)) p2pMessages.told.delete(id);
  }
}

/**
 * Keeps the past of a member that is about to end without a view change (X4). The messages that have waited for its
 * multicasts leave then, and no later view stands for that past.
 */
export function keepPastInView(node: Node, { id, current }: Group): void {
  if (current) node.pasts.set(id, pastIn(current));
}

/**
 * Keeps what this node delivered as a member of a group that it has just left. To be called before point-to-point
 * messages are moved, because a message of the same batch of steps must tell it.
 */
export function keepPast(node: Node, group: Group): void {
  group.skipped = null;
  const state = node.domain?.groups.get(group.name);
  if (group.isShard || state?.id !== group.id || (node.pasts.get(group.id)?.view ?? 0) >= state.view) return;
  node.pasts.set(group.id, { view: state.view, seqnos: [] });
}
