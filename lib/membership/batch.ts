/**
 * The value that the proposer proposes when Paxos leaves it free to choose: one batch of all pending joins, leaves,
 * exclusions and group changes. It leaves out what would cost the domain its quorum (`quorum.ts`) or the last copy of a
 * state (`last-copy.ts`).
 */
import type { DecreeNumber, Millis, NodeId } from '../ids.js';
import { changesPerDecreeMax, decreeBytesMax, heartbeatsHeardFor } from '../limits.js';
import { listsBy } from '../lists.js';
import { ripeJoins } from './admitting.js';
import { reasonOf } from './authorizing.js';
import { wake, type Membership } from './control.js';
import { covers } from './decree-log.js';
import { applyChange, draftOf } from './decree.js';
import { domainTag } from './domain-ids.js';
import { exclusions } from './excluding.js';
import { changeBytes } from './forms.js';
import { isSurelyGone } from './judging.js';
import { inLeavingTurn, isOutdated, sparingHeirs, sparingHolders, sparingLastMembers } from './last-copy.js';
import type { ControlMessageOf } from './messages.js';
import type { DecreeRequest } from './others.js';
import { unicast, type Outputs, type Sender } from './outputs.js';
import { canGoOn, confirmsDeaths, keepsQuorum, keepsWeight, roomForJoiners } from './quorum.js';
import { fitting, wishesOf } from './requesting.js';
import { whyNoRoom, withinRoom } from './room.js';
import { holdersOf, releaseOf } from './roster.js';
import { membershipIn, nodeByIncarnation, type Change, type Decree, type DomainState, type NodeInfo } from './state.js';

/** The proposer waits for the requests of so many newcomers. */
const manyNewcomers = 4;

/** The next decree, or null if no waiting change can be made now. */
export function gather(m: Membership, state: DomainState, now: Millis): Decree | null {
  const requests = requestedChanges(m, state);
  const leaves = bearable(m, state, requests);
  const joiners = ripeJoins(m, state, now);
  const others = inTurns(
    sparingHeirs(
      state,
      requests.filter((change) => change.kind !== 'leave'),
    ),
  );
  const gone = sparingLastMembers(m, state, sparingHolders(m, state, exclusions(m, state, now), now), requests, now);
  if (requests.length + joiners.length + gone.length === 0) return null;
  if (leaves.length + gone.length === 0 && awaitsNewcomers(m, state, now)) return null;
  // Leavers can wait, and the proposer itself longest. If the nodes that stay are too few to go on without the excluded
  // ones, the leavers first have to help exclude those. If that fails too, the decree takes nobody away.
  const attempts = [
    [...leaves, ...gone],
    [...leaves.filter((change) => change.node !== m.id), ...gone],
    gone,
    gone.filter((change) => change.cause === 'failed'),
    [],
  ];
  for (const departures of attempts) {
    const going = new Set(departures.map(({ node }) => node));
    const room = roomForJoiners(
      state,
      (id) => !going.has(id),
      (node) => isHeardInside(m, state, node, now),
    );
    const crashed = departures.filter((change) => change.kind === 'exclude' && isSurelyGone(m, change.node));
    const releases = crashed.map(({ node }) => releaseOf(node));
    const { decree, nodes } = compose(state, [...departures, ...releases, ...joiners.slice(0, room), ...others]);
    const isAllowed = keepsQuorum(state, decree) && keepsWeight(state, nodes);
    if (isAllowed && leavesVoters(m, state, decree) && leavesTheLiving(m, state, decree, now)) {
      return decree.changes.length > 0 ? decree : null;
    }
  }
  return null;
}

/**
 * True while some of many newcomers have not shown that they are in, for two heartbeats at most (J12). Their requests are about to
 * come, and one decree can serve them all. Where deaths are confirmed, a decree would wait for their votes anyway (D14).
 */
function awaitsNewcomers(m: Membership, state: DomainState, now: Millis): boolean {
  if (!confirmsDeaths(state) || state.nodes.at(-manyNewcomers)?.joined !== state.number) return false;
  const { heartbeat } = m.options;
  const until = (m.peers.get(state.nodes.at(-1)?.incarnation ?? 0)?.watchedAt ?? -Infinity) + 2 * heartbeat;
  // a request follows the first sign of life, but this node may read it a moment later
  const hasSpoken = (node: NodeInfo): boolean =>
    m.requests.has(node.id) ||
    (isInside(m, state, node) && now - (m.peers.get(node.incarnation)?.heardAt ?? -Infinity) >= heartbeat / 2);
  if (now >= until || state.nodes.every((node) => node.joined < state.number || hasSpoken(node))) return false;
  wake(m, now + heartbeat / 10);
  return true;
}

/** True if this node has just heard the given one, and that one has shown that it knows that it is in the domain. */
function isHeardInside(m: Membership, state: DomainState, node: NodeInfo, now: Millis): boolean {
  if (node.id === m.id) return true;
  const heardAt = m.peers.get(node.incarnation)?.heardAt ?? -Infinity;
  return isInside(m, state, node) && now - heardAt <= heartbeatsHeardFor * m.options.heartbeat;
}

/** True if a node has shown that it knows that it is in the domain. Until then it cannot vote. */
function isInside(m: Membership, state: DomainState, { id, incarnation }: NodeInfo): boolean {
  return id === m.id || m.peers.get(incarnation)?.tag === domainTag(state.id);
}

/** The nodes of a state that a decree does not take away. */
function stayersOf(state: DomainState, { changes }: Decree): readonly NodeInfo[] {
  const gone = new Set(changes.map((change) => (change.kind === 'leave' || change.kind === 'exclude') && change.node));
  return state.nodes.filter(({ id }) => !gone.has(id));
}

/**
 * True if a decree takes nobody away, or if a quorum of the nodes that stay know that they are in the domain (J10).
 *
 * A newcomer that has missed its welcome goes on offering itself, so nobody suspects it. But it cannot vote, and may
 * never learn that it is in. To wait for it costs nothing: the next state could decide nothing without it either.
 */
function leavesVoters(m: Membership, state: DomainState, decree: Decree): boolean {
  const stay = stayersOf(state, decree);
  if (stay.length === state.nodes.length) return true;
  const voters = new Set(stay.filter((node) => isInside(m, state, node)).map(({ id }) => id));
  return canGoOn(state, stay, (id) => voters.has(id));
}

/** The requests to leave the domain, as many as keep the minimum weight. The proposer's own comes last. */
function bearable(
  m: Membership,
  state: DomainState,
  requests: readonly Change[],
): readonly (Change & { kind: 'leave' })[] {
  const leaves = requests.filter((change) => change.kind === 'leave');
  if (state.rules.minimumWeight === 0) return leaves;
  const chosen: (Change & { kind: 'leave' })[] = [];
  for (const leave of [...leaves.filter(({ node }) => node !== m.id), ...leaves.filter(({ node }) => node === m.id)]) {
    if (keepsWeight(state, compose(state, [...chosen, leave]).nodes)) chosen.push(leave);
  }
  return chosen;
}

/**
 * True if this node has heard a quorum of the nodes that stay just now, and since the leavers asked to leave. If not,
 * some of those nodes may be dead without being suspected yet. Without the leavers, too few nodes would be left to
 * exclude them.
 */
function leavesTheLiving(m: Membership, state: DomainState, decree: Decree, now: Millis): boolean {
  const leavers = decree.changes.flatMap((change) => (change.kind === 'leave' ? [change.node] : []));
  if (leavers.length === 0) return true;
  const askedAt = leavers.map((id) => (id === m.id ? m.leavingSince : m.requests.get(id)?.leavingSince) ?? -Infinity);
  const stay = stayersOf(state, decree);
  const recently = Math.max(now - heartbeatsHeardFor * m.options.heartbeat, ...askedAt);
  const heard = new Set(
    stay.filter((node) => (m.peers.get(node.incarnation)?.heardAt ?? now) >= recently).map(({ id }) => id),
  );
  return canGoOn(state, stay, (id) => heard.has(id));
}

/** The changes that have an effect, within the limits of a decree, and the nodes after them. */
function compose(state: DomainState, changes: readonly Change[]): { decree: Decree; nodes: readonly NodeInfo[] } {
  const draft = draftOf(state);
  const chosen: Change[] = [];
  let bytes = 0;
  for (const change of changes) {
    bytes += changeBytes(change);
    if (chosen.length >= changesPerDecreeMax || bytes > decreeBytesMax) break;
    if (applyChange(draft, change)) chosen.push(change);
  }
  return { decree: { number: draft.number, changes: chosen }, nodes: draft.nodes };
}

/** Requests of which nothing counts any more. The proposer need not compare them with the log again. */
const lapsed = new WeakSet<DecreeRequest>();

/** The changes that the nodes want, by the nodes' age. */
function requestedChanges(m: Membership, state: DomainState): readonly Change[] {
  const wanted = state.nodes.flatMap(({ id }) => {
    if (id === m.id) return inLeavingTurn(m, state, id, wishesOf(m));
    const request = m.requests.get(id);
    if (request === undefined || lapsed.has(request)) return [];
    const changes = request.at >= state.number ? request.changes : stillMeant(m, state, id, request);
    if (changes.length === 0) lapsed.add(request);
    return inLeavingTurn(m, state, id, changes, request.changes);
  });
  return withinRoom(m, state, wanted);
}

/**
 * The changes of a request that still count. A change lapses if a later decree has settled the same matter: then the
 * request came late, or twice.
 */
function stillMeant(m: Membership, state: DomainState, id: NodeId, { at, changes }: DecreeRequest): readonly Change[] {
  if (!covers(m.log, at, state.number)) return [];
  const settled = settledSince(m, id, at);
  return changes.filter((wish) => {
    if (wish.kind === 'group-leave' && isOutdated(state.groups.get(wish.group), at)) return false;
    if (wish.kind === 'exclude') return holdersOf(state).some((holder) => holder.id === wish.node);
    return !isMove(wish) || !settled.has(wish.group);
  });
}

/** The groups that a node has joined or left by the decrees after this number. */
function settledSince({ log }: Membership, id: NodeId, at: DecreeNumber): ReadonlySet<string> {
  const groups = new Set<string>();
  for (const { changes } of log.slice(at + 1 - (log[0]?.number ?? 0))) {
    for (const change of changes) if (isMove(change) && change.node === id) groups.add(change.group);
  }
  return groups;
}

function isMove(change: Change): change is Change & { kind: 'group-join' | 'group-leave' } {
  return change.kind === 'group-join' || change.kind === 'group-leave';
}

/**
 * Orders changes of groups that are too many for one decree. The nodes take turns, so that none waits for another's
 * thousands. A node's turn brings all changes of its next group, so that the group has one new view and not one for
 * each member.
 */
function inTurns(changes: readonly Change[]): readonly Change[] {
  if (fitting(changes).length === changes.length) return changes;
  const ofGroups = changes.filter((change) => 'group' in change);
  const byGroup = listsBy(ofGroups, ({ group }) => group);
  const queues = new Set(listsBy(ofGroups.toReversed(), ({ node }) => node).values());
  const ordered: Change[] = [];
  while (queues.size > 0) {
    for (const queue of queues) {
      let next = queue.pop();
      while (next && !byGroup.has(next.group)) next = queue.pop();
      if (next === undefined) queues.delete(queue);
      else {
        ordered.push(...(byGroup.get(next.group) ?? []));
        byGroup.delete(next.group);
      }
    }
  }
  return ordered;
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

function concernsOnly({ state }: Membership, change: Change, id: NodeId): boolean {
  if (change.kind === 'exclude') return holdersOf(state).some((holder) => holder.id === change.node);
  return change.kind !== 'join' && change.node === id;
}
