/**
 * The value that the proposer proposes when Paxos leaves it free to choose: one batch of all pending joins, leaves,
 * exclusions and group changes. It leaves out what would cost the domain its quorum (`quorum.ts`) or the last copy of a
 * state (`last-copy.ts`).
 */
import type { Millis, NodeId } from '../ids.js';
import { changesPerProposalMax, configChangeBytesMax, heartbeatsHeardFor } from '../limits.js';
import { ripeJoins } from './admitting.js';
import { reasonOf } from './authorizing.js';
import { unicast, memberOf, wake, type Control } from './control.js';
import { loggedSince, covers } from './config-change-log.js';
import { applyChange, Draft } from './config-change.js';
import { domainTag } from './domain-ids.js';
import { exclusions } from './excluding.js';
import { changeBytes } from './forms.js';
import { hasEnded } from './fates.js';
import {
  inLeavingTurn,
  isOutdated,
  sparingCopies,
  sparingSuccessors,
  sparingHolders,
  sparingLastMembers,
} from './last-copy.js';
import { awaitsLeases } from './lease.js';
import type { ControlMessageOf } from './messages.js';
import { awaitsNotices } from './notices.js';
import type { ChangeRequest } from './peers.js';
import { mayFound } from './founding.js';
import type { Sender } from './outputs.js';
import { canGoOn, confirmsDeaths, keepsQuorum, roomForJoiners } from './quorum.js';
import { fitting, pendingChangesOf } from './requesting.js';
import { whyNoRoom, withinRoom } from './capacity.js';
import { hasHolder, holdsOnlyPlacements, releaseOf } from './roster.js';
import { awaitsSeat, seating } from './seating.js';
import { membershipIn, type Change, type ConfigChange, type Config, type NodeInfo } from './configuration.js';

/** If one change admits at least this many nodes, the proposer waits for their requests. */
const manyNewcomers = 4;

/** The next configuration change, or null if no waiting change can be made now. */
export function gather(m: Control, config: Config, now: Millis): ConfigChange | null {
  const founding: readonly Change[] = mayFound(m, config) ? [{ kind: 'found' }] : [];
  const requests = sparingCopies(m, config, [...founding, ...requestedChanges(m, config)], now);
  const leaves = requests.filter((change) => change.kind === 'leave');
  const joiners = ripeJoins(m, config, now);
  const ofGroups = inTurns(
    sparingSuccessors(
      config,
      requests.filter((change) => change.kind !== 'leave'),
    ),
  );
  const gone = sparingLastMembers(m, config, sparingHolders(m, config, exclusions(m, config, now), now), requests, now);
  if (requests.length + joiners.length + gone.length === 0) return null;
  if (leaves.length + gone.length === 0 && awaitsNewcomers(m, config, now)) return null;
  // Leavers can wait, and the proposer itself longest. If the nodes that stay are too few to go on without the excluded
  // ones, the leavers first have to help exclude those. If that fails too, the configuration change takes nobody away.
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
      config,
      (id) => !going.has(id),
      (node) => isHeardInside(m, config, node, now),
    );
    const crashed = departures.filter((change) => change.kind === 'exclude' && hasEnded(m, change.node));
    const callers = departures.filter(({ node }) => holdsOnlyPlacements(config, node));
    const releases = [...crashed, ...callers].map(({ node }) => releaseOf(node));
    const joins = joiners.filter((join) => !awaitsSeat(m, config, join, going)).slice(0, room);
    const ofNodes = [...departures, ...releases, ...joins];
    const seats = seating(m, config, ofNodes, (joiner) => m.admission.offers.get(joiner)?.inherits);
    const { configChange, nodes } = compose(config, [...ofNodes, ...seats, ...ofGroups]);
    const isAllowed = keepsQuorum(config, configChange);
    const stay = nodes.filter(({ joined }) => joined < configChange.number);
    if (isAllowed && leavesVoters(m, config, stay) && leavesTheLiving(m, config, stay, configChange, now)) {
      if (configChange.changes.length === 0 || awaitsLeases(m, config, configChange, now)) return null;
      // last, since a notice that no exclusion follows may cost a sole survivor its states
      return awaitsNotices(m, config, configChange, now) ? null : configChange;
    }
  }
  return null;
}

/**
 * True while some of many newcomers have not shown that they are in, for two heartbeats at most (J12). Their requests
 * are about to come, and one configuration change can serve them all. With verified deaths, a change would wait for
 * their votes anyway (D14).
 */
function awaitsNewcomers(m: Control, config: Config, now: Millis): boolean {
  if (!confirmsDeaths(config) || config.nodes.at(-manyNewcomers)?.joined !== config.number) return false;
  const { heartbeat } = m.options;
  const until = (m.peers.get(config.nodes.at(-1)?.incarnation ?? 0)?.watchedAt ?? -Infinity) + 2 * heartbeat;
  // a request follows the first sign of life, but this node may read it a moment later
  const hasSpoken = (node: NodeInfo): boolean =>
    m.requests.has(node.id) ||
    (isInside(m, config, node) && now - (m.peers.get(node.incarnation)?.heardAt ?? -Infinity) >= heartbeat / 2);
  if (now >= until || config.nodes.every((node) => node.joined < config.number || hasSpoken(node))) return false;
  wake(m, now + heartbeat / 10);
  return true;
}

/** True if this node has just heard the given one, and that one has shown that it knows that it is in the domain. */
function isHeardInside(m: Control, config: Config, node: NodeInfo, now: Millis): boolean {
  if (node.id === m.id) return true;
  const heardAt = m.peers.get(node.incarnation)?.heardAt ?? -Infinity;
  return isInside(m, config, node) && now - heardAt <= heartbeatsHeardFor * m.options.heartbeat;
}

/** True if a node has shown that it knows that it is in the domain. Until then it cannot vote. */
function isInside(m: Control, config: Config, { id, incarnation }: NodeInfo): boolean {
  return id === m.id || m.peers.get(incarnation)?.tag === domainTag(config.id);
}

/**
 * True if a configuration change takes nobody away, or if a quorum of the nodes that stay know that they are in the
 * domain (J10).
 *
 * A newcomer that has missed its welcome goes on offering itself, so nobody suspects it. But it cannot vote, and may
 * never learn that it is in. To wait for it costs nothing: the next configuration could decide nothing without it
 * either.
 */
function leavesVoters(m: Control, config: Config, stay: NodeInfo[]): boolean {
  if (stay.length === config.nodes.length) return true;
  const voters = new Set(stay.filter((node) => isInside(m, config, node)).map(({ id }) => id));
  return canGoOn(config, stay, (id) => voters.has(id));
}

/**
 * True if this node has heard a quorum of the remaining nodes, both recently and since the leavers asked to leave. If
 * not, some of those nodes may be dead without being suspected yet. Without the leavers, too few nodes would be left to
 * exclude them.
 */
function leavesTheLiving(m: Control, config: Config, stay: NodeInfo[], change: ConfigChange, now: Millis): boolean {
  const leavers = change.changes.flatMap((one) => (one.kind === 'leave' ? [one.node] : []));
  if (leavers.length === 0) return true;
  const askedAt = leavers.map((id) => (id === m.id ? m.leavingSince : m.requests.get(id)?.leavingSince) ?? -Infinity);
  const recently = Math.max(now - heartbeatsHeardFor * m.options.heartbeat, ...askedAt);
  const heard = new Set(
    stay.filter((node) => (m.peers.get(node.incarnation)?.heardAt ?? now) >= recently).map(({ id }) => id),
  );
  return canGoOn(config, stay, (id) => heard.has(id));
}

/** Builds a configuration change of the changes that have an effect and fit. Also returns the nodes after it. */
function compose(
  config: Config,
  changes: readonly Change[],
): { configChange: ConfigChange; nodes: readonly NodeInfo[] } {
  const draft = new Draft(config);
  const chosen: Change[] = [];
  let bytes = 0;
  for (const change of changes) {
    bytes += changeBytes(change);
    if (chosen.length >= changesPerProposalMax || bytes > configChangeBytesMax) break;
    if (applyChange(draft, change)) chosen.push(change);
  }
  return { configChange: { number: draft.number, changes: chosen }, nodes: draft.nodes };
}

/** Requests of which nothing counts any more. The proposer need not compare them with the log again. */
const lapsed = new WeakSet<ChangeRequest>();

/** The changes that the nodes want, by the nodes' age. */
function requestedChanges(m: Control, config: Config): readonly Change[] {
  const wanted = config.nodes.flatMap(({ id }) => {
    if (id === m.id) return inLeavingTurn(m, config, id, pendingChangesOf(m));
    const request = m.requests.get(id);
    if (request === undefined || lapsed.has(request)) return [];
    const changes = request.at >= config.number ? request.changes : stillMeant(m, config, id, request);
    if (changes.length === 0) lapsed.add(request);
    return inLeavingTurn(m, config, id, changes, request.changes);
  });
  return withinRoom(m, config, wanted);
}

/**
 * The changes of a request that still count. A change lapses if a later configuration change has settled the same
 * matter: then the request came late, or twice.
 */
function stillMeant(m: Control, config: Config, id: NodeId, { at, changes }: ChangeRequest): readonly Change[] {
  if (!covers(m.log, at, config.number)) return [];
  const moves = loggedSince(m.log, at).flatMap((logged) => logged.changes.filter(isMove));
  const settled = new Set(moves.filter(({ node }) => node === id).map(({ group }) => group));
  return changes.filter((pendingChange) => {
    if (pendingChange.kind === 'group-leave' && isOutdated(config.groups.get(pendingChange.group), at)) return false;
    if (pendingChange.kind === 'exclude') return hasHolder(config, pendingChange.node);
    return !isMove(pendingChange) || !settled.has(pendingChange.group);
  });
}

function isMove(change: Change): change is Change & { kind: 'group-join' | 'group-leave' } {
  return change.kind === 'group-join' || change.kind === 'group-leave';
}

/**
 * Orders changes of groups that are too many for one configuration change. The nodes take turns, so that none waits for
 * another's thousands. A node's turn brings all changes of its next group, so that the group has one new view and not
 * one for each member.
 */
function inTurns(changes: readonly Change[]): readonly Change[] {
  if (fitting(changes).length === changes.length) return changes;
  const ofGroups = changes.filter((change) => 'group' in change);
  const byGroup = Map.groupBy(ofGroups, ({ group }) => group);
  const queues = new Set(Map.groupBy(ofGroups.toReversed(), ({ node }) => node).values());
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

/** Keeps the latest request of each node. A node may ask only for itself, for the release of holders, and for the founding. */
export function takeRequest(m: Control, from: Sender, message: ControlMessageOf<'request'>, now: Millis): void {
  const node = memberOf(m, from.incarnation);
  const isOwn = (one: Change): boolean => {
    if (one.kind === 'exclude') return hasHolder(m.config, one.node);
    return 'node' in one ? one.node === node?.id : one.kind === 'found';
  };
  if (node === undefined || !message.changes.every(isOwn)) return;
  // no node of this protocol asks for more at a time than one configuration change takes
  if (fitting(message.changes).length < message.changes.length) return;
  const before = m.requests.get(node.id);
  if (before !== undefined && before.at > message.at) return;
  const changes = message.changes.filter((change) => isAllowed(m, node, change));
  const isLeaving = changes.some(({ kind }) => kind === 'leave');
  m.requests.set(node.id, { at: message.at, changes, leavingSince: isLeaving ? (before?.leavingSince ?? now) : null });
}

/** True if a node may have the change that it asks for. If not, tells the node so. */
function isAllowed(m: Control, node: NodeInfo, change: Change): boolean {
  if (change.kind !== 'group-join' || m.config === null) return true;
  const { id, name, address, metadata } = node;
  const { group, settings } = change;
  const isIn = membershipIn(m.config.groups.get(group), id) !== undefined;
  const denial =
    m.options.authorize({ kind: 'group', id, name, address, metadata, group }) ??
    (isIn ? null : whyNoRoom(m, m.config, group, settings));
  if (denial === null) return true;
  unicast(m, node, { kind: 'group-refusal', domain: m.config.id, group, why: reasonOf(denial) });
  return false;
}
