/**
 * Requesting: what a node wants from its domain. It may want to be in groups, to leave, or to end a view in which it
 * has sent a barrier.
 *
 * Each node keeps its own wants. It sends those that the state does not show yet to the node that it takes for the
 * proposer, again and again. So no request can get lost with a proposer, and a node need not withdraw any: a membership
 * that the node does not want is a wish to leave.
 */
import type { DecreeNumber, Millis, NodeId, ViewId } from '../ids.js';
import { crowdGroups, datagramsInVain, groupNameBytesMax } from '../limits.js';
import { utf8Length } from '../wire/utf8.js';
import { reasonOf } from './authorizing.js';
import {
  end,
  lastResort,
  log,
  mayTryEveryWay,
  unicast,
  wake,
  type Membership,
  type Outputs,
  type Sender,
} from './control.js';
import { believedProposer, isSurelyGone } from './judging.js';
import { isIndispensable, isInMemory, isNeedless, stopsAfter } from './last-copy.js';
import type { ControlMessageOf } from './messages.js';
import { areTooLight, fillAllSeats, isHeavy, votersLacking } from './quorum.js';
import { whyNoRoom } from './room.js';
import { holdersOf } from './roster.js';
import {
  membershipIn,
  nodeByIncarnation,
  type Change,
  type DomainState,
  type GroupSettings,
  type GroupState,
  type Holder,
  type NodeInfo,
} from './state.js';
import { fitting, hasWishes, refuseBeyondRoom, reviewGroup, wishesOf } from './wishes.js';

/**
 * Wants to be in a group. If this node is still in the group from a previous life, that life ends first. So does a life
 * of which this node has not heard, if a decree up to `after` began it.
 */
export function joinGroup(
  m: Membership,
  group: string,
  settings: GroupSettings,
  now: Millis,
  out: Outputs,
  after: DecreeNumber = 0,
): void {
  if (utf8Length(group) > groupNameBytesMax || utf8Length(settings.codec) > groupNameBytesMax) {
    out.push({
      kind: 'group-refused',
      group,
      why: `a group's name and its codec's have at most ${groupNameBytesMax} bytes`,
    });
    return;
  }
  if (m.wanted.has(group)) return;
  const held = membershipIn(m.state?.groups.get(group), m.id);
  m.wanted.set(group, { settings, after: Math.max(after, held?.joined ?? 0) });
  m.left.delete(group);
  reconsider(m, [group], now, out);
}

/**
 * Wants to be out of a group. `hasHeirs`: the member stays for nodes that join before it is out, and asks again when
 * they have its state.
 */
export function leaveGroup(m: Membership, group: string, now: Millis, out: Outputs, hasHeirs = false): void {
  const at = hasHeirs ? (m.state?.number ?? 0) : Infinity;
  if (!m.wanted.delete(group) && (m.left.get(group) ?? at) === at) return;
  m.left.set(group, at);
  reconsider(m, [group], now, out);
}

/** Wants another view to follow this view of a group, because this node has sent a barrier in it. */
export function endView(m: Membership, group: string, view: ViewId, now: Millis, out: Outputs): void {
  m.barriers.set(group, view);
  reconsider(m, [group], now, out);
}

/** Notes that this node will leave the domain, and is about to leave its groups first. */
export function prepareToLeave(m: Membership): void {
  m.isLeaving = true;
}

/** Wants to leave the domain and all its groups. */
export function leaveDomain(m: Membership, now: Millis, out: Outputs): void {
  if (m.leavingSince !== null || m.phase.kind === 'over') return;
  m.leavingSince = now;
  if (m.phase.kind === 'seeking') end(m, { kind: 'left' }, out);
  else if (m.phase.kind === 'joining') {
    m.phase.offerAt = now;
    wake(m, now);
  } else reconsider(m, [], now, out);
}

/** Works out which changes this node wants, after a new state or a new want that touches these groups; null: all. */
export function reconsider(m: Membership, touched: Iterable<string> | null, now: Millis, out: Outputs): void {
  if (m.state === null || m.phase.kind !== 'member') return;
  m.complete ||= m.state.groups.size > 0 || hasMinimum(m, m.state, now);
  const names =
    touched ??
    new Set([...m.wanted.keys(), ...m.state.groups.keys(), ...m.left.keys(), ...m.barriers.keys(), ...m.wishes.leaves]);
  const { joins, leaves } = m.wishes;
  const before = joins.size + leaves.size;
  for (const name of names) reviewGroup(m, m.state, name, out);
  refuseBeyondRoom(m, m.state, out);
  // a request that was granted in part was not in vain
  if (joins.size + leaves.size < before) m.requestTries = 0;
  // a long request is not sent again for each decree that serves other nodes
  const isSame = touched !== null && before > crowdGroups && joins.size + leaves.size === before;
  if (isSame && m.barriers.size === 0 && m.leavingSince === null) return;
  if (hasWishes(m)) {
    m.requestAt = now;
    wake(m, now);
  }
}

/**
 * True if groups may form. A bare majority of voters first listens for the others, since those may hold a history that
 * the majority has forgotten or missed (Q6). Only a founding that a roll call has just begun need not listen.
 */
function hasMinimum(m: Membership, state: DomainState, now: Millis): boolean {
  const { nodes } = state;
  if (nodes.length < m.options.minimumNodes || !isHeavy(state, nodes) || votersLacking(m, nodes) > 0) return false;
  if (fillAllSeats(nodes, m.profile.capabilities.voters)) return true;
  if (!m.quorate) return false;
  const isOutranked = [...m.sightings.values()].some(({ strongerAt }) => now - strongerAt <= m.options.timeout);
  const continues = m.options.former?.founds === true && now - m.bornAt < m.options.timeout;
  return !isOutranked && (continues || now - m.movedAt >= m.options.discoveryMax);
}

/** Tells the node that can propose it which changes this node wants. */
export function request(m: Membership, now: Millis, out: Outputs): void {
  if (m.state === null || m.phase.kind !== 'member') return;
  if (!m.complete && hasMinimum(m, m.state, now)) reconsider(m, [], now, out);
  if (m.isLeaving && isIndispensable(m, m.state) && isDone(m, m.state)) leaveDomain(m, now, out);
  if (m.leavingSince !== null && leaveAlone(m, m.state, m.leavingSince, now, out)) return;
  const proposer = believedProposer(m, m.state);
  if (!hasWishes(m) || proposer.id === m.id) {
    m.requestTries = 0;
    return;
  }
  if (now >= m.requestAt) {
    const changes = wishesOf(m);
    m.requestTries += 1;
    const isAgain = m.requestTries > datagramsInVain && mayTryEveryWay(m, m.state);
    unicast(proposer, { kind: 'request', domain: m.state.id, at: m.state.number, changes }, out, isAgain);
    m.requestAt = now + m.options.heartbeat;
  }
  wake(m, m.requestAt);
}

/** True if this node has nothing left to do in its groups, or lacks a quorum because other nodes have ended. */
function isDone(m: Membership, state: DomainState): boolean {
  if (!m.quorate) return m.wanted.size === 0 || [...m.suspects].every((id) => isSurelyGone(m, id));
  const holds = (group: GroupState) => isInMemory(state, group.name) && membershipIn(group, m.id) !== undefined;
  return m.wanted.size === 0 && ![...state.groups.values()].some(holds);
}

/** Leaves without a decree if this node is the last one, or if nobody has answered it for long. True if it has left. */
function leaveAlone(m: Membership, state: DomainState, since: Millis, now: Millis, out: Outputs): boolean {
  // a node that has just had an answer is about to offer itself
  const soughtUntil = m.soughtAt + m.options.heartbeat;
  const last = state.nodes.length === 1 && m.offers.size === 0 && now >= soughtUntil;
  if (now < soughtUntil) wake(m, soughtUntil);
  const rest = state.nodes.filter(({ id }) => id !== m.id);
  // the domain decides no leave that makes it too light
  const light = areTooLight(state, rest) && now - since >= 2 * m.options.timeout;
  const stops = isIndispensable(m, state) && now - since >= stopsAfter(m, state);
  const inVain = light || stops || now - since >= lastResort(m);
  if (!last && !inVain) return false;
  if (stops) log(out, 'info', 'stops in its seat: the voters that stay are no majority', { number: state.number });
  else if (!last) {
    const why = light ? 'the others weigh too little to go on' : 'no quorum answered';
    log(out, 'warn', `left without a decree: ${why}`, { number: state.number });
  }
  end(m, { kind: 'left' }, out);
  return true;
}

/** Keeps the latest request of each node. A node may ask only for itself, and for the release of holders. */
export function takeRequest(
  m: Membership,
  from: Sender,
  message: ControlMessageOf<'request'>,
  now: Millis,
  out: Outputs,
): void {
  const node = m.state === null ? undefined : nodeByIncarnation(m.state, from.incarnation);
  if (node === undefined || !message.changes.every((change) => concernsOnly(m, change, node.id))) return;
  // no node of this protocol asks for more at a time than one decree takes
  if (fitting(message.changes).length < message.changes.length) return;
  const before = m.requests.get(node.id);
  if (before !== undefined && before.at > message.at) return;
  const changes = message.changes.filter((change) => isAllowed(m, node, change, out));
  const isLeaving = changes.some(({ kind }) => kind === 'leave');
  m.requests.set(node.id, { at: message.at, changes, leavingSince: isLeaving ? (before?.leavingSince ?? now) : null });
}

/** True if a node may have the change that it asks for. If not, tells the node so. */
function isAllowed(m: Membership, node: NodeInfo, change: Change, out: Outputs): boolean {
  if (change.kind !== 'group-join' || m.state === null) return true;
  const { id, name, address, metadata } = node;
  const { group, settings } = change;
  const isIn = membershipIn(m.state.groups.get(group), id) !== undefined;
  const denial =
    m.options.authorize({ kind: 'group', id, name, address, metadata, group }) ??
    (isIn ? null : whyNoRoom(m, m.state, group, settings));
  if (denial === null) return true;
  const refusal = { kind: 'group-refusal', domain: m.state.id, group, why: reasonOf(denial) } as const;
  unicast(node, refusal, out);
  return false;
}

/** The domain does not let this node into a group. */
export function onGroupRefusal(
  m: Membership,
  { group, why }: ControlMessageOf<'group-refusal'>,
  now: Millis,
  out: Outputs,
): void {
  if (!m.wanted.has(group) || membershipIn(m.state?.groups.get(group), m.id) !== undefined) return;
  m.wanted.delete(group);
  out.push({ kind: 'group-refused', group, why });
  reconsider(m, [group], now, out);
}

function concernsOnly({ state }: Membership, change: Change, id: NodeId): boolean {
  if (change.kind === 'exclude') return holdersOf(state).some((holder) => holder.id === change.node);
  return change.kind !== 'join' && change.node === id;
}

/** Asks to release the holders for which no group has to wait any more. */
export function reviewHolders(m: Membership, now: Millis, out: Outputs): void {
  const { state } = m;
  if (m.phase.kind !== 'member' || state === null) return;
  for (const holder of holdersOf(state)) {
    if (!m.wishes.releases.has(holder.id) && isNeedless(m, state, holder, now, out)) release(m, holder, now);
  }
}

/** Asks the domain to release a holder. */
export function release(m: Membership, { id }: Holder, now: Millis): void {
  m.wishes.releases.add(id);
  m.requestAt = now;
  wake(m, now);
}
