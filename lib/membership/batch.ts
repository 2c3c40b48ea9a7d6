/**
 * What the proposer proposes when it is free to choose: every change that is waiting, in one decree.
 */
import type { Millis } from '../ids.js';
import {
  changesPerDecreeMax,
  decreeBytesMax,
  heartbeatsHeardFor,
  joinsCountedFor,
  joinsPerSecondMax,
} from '../limits.js';
import { wake, type Membership } from './control.js';
import { changedSince, covers } from './decree-log.js';
import { applyChange, draftOf } from './decree.js';
import { domainTag } from './domain-ids.js';
import { changeBytes } from './forms.js';
import { exclusions, isSurelyGone } from './judging.js';
import { sparingHeirs, sparingHolders, sparingLastMembers } from './last-copy.js';
import type { Offer } from './others.js';
import { isHeardByAll } from './probation.js';
import { canGoOn, confirmsDeaths, keepsQuorum, keepsWeight, roomForJoiners } from './quorum.js';
import { inTurns, requestedChanges } from './requested.js';
import { releaseOf } from './roster.js';
import { hasPublicKeys, profileOf, type Change, type Decree, type DomainState, type NodeInfo } from './state.js';
import { mayMix } from './timing.js';

/** The proposer waits for the requests of so many newcomers. */
const manyNewcomers = 4;

/** The next decree, or null if no waiting change can be made now. */
export function gather(m: Membership, state: DomainState, now: Millis): Decree | null {
  const requests = requestedChanges(m, state);
  const leaves = bearable(m, state, requests);
  const joiners = joins(m, state, now);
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

/**
 * The requests to leave the domain, as many as it can grant before the rest weighs too little. The proposer's own comes
 * last.
 */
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

/**
 * The joins for the next decree. The proposer waits a moment after the first offer, so that nodes that are started
 * together join together. It also waits a moment after the last nodes that were let in: once it hears these, more can
 * follow by one decree.
 */
function joins(m: Membership, state: DomainState, now: Millis): readonly Change[] {
  const moment = m.options.heartbeat / 10;
  let ripeAt = Infinity;
  for (const [incarnation, offer] of m.offers) {
    if (now - offer.lastAt > m.options.timeout) m.offers.delete(incarnation);
    else if (mayJoin(m, state, offer, now)) ripeAt = Math.min(ripeAt, offer.firstAt + moment);
  }
  const youngest = m.peers.get(state.nodes.at(-1)?.incarnation ?? 0);
  if (ripeAt < Infinity && youngest !== undefined) ripeAt = Math.max(ripeAt, youngest.watchedAt + moment);
  if (ripeAt > now) {
    wake(m, ripeAt);
    return [];
  }
  const room = roomForJoins(m, now);
  return [...m.offers.values()]
    .filter((offer) => mayJoin(m, state, offer, now))
    .slice(0, room)
    .filter((_, i, all) => mayMix(state, all.slice(0, i + 1)))
    .map((offer) => ({ kind: 'join', ...profileOf(offer) }));
}

/** How many nodes may join now. If none may, this node looks again when some may. */
function roomForJoins(m: Membership, now: Millis): number {
  const { since, count } = m.joins;
  if (now - since >= joinsCountedFor) return joinsPerSecondMax;
  if (count >= joinsPerSecondMax && m.offers.size > 0) wake(m, since + joinsCountedFor);
  return Math.max(0, joinsPerSecondMax - count);
}

function mayJoin(m: Membership, state: DomainState, offer: Offer, now: Millis): boolean {
  // another proposer may have refused this node for its keys, while this proposer still holds the offer
  if (hasPublicKeys(state) !== (offer.publicKey !== '') || !isRenewed(m, offer, now)) return false;
  return isNew(m, state, offer) && isHeardByAll(m, state, offer, now);
}

/**
 * True if a node still wants to join, which it says again and again. A process that stood still may read offers that
 * are long out of date. So after a standstill only the next offer counts.
 */
function isRenewed({ options, detector }: Membership, { lastAt }: Offer, now: Millis): boolean {
  const { heartbeat } = options;
  return now - lastAt <= heartbeatsHeardFor * heartbeat && lastAt >= detector.awakeSince + heartbeat / 4;
}

/**
 * True if this incarnation has certainly not been in the domain before. No identity is ever used twice: the second life
 * would not know what the first one has promised.
 */
export function isNew(
  m: Membership,
  state: DomainState,
  { seen, incarnation }: Pick<Offer, 'seen' | 'incarnation'>,
): boolean {
  const joined = (change: Change) => change.kind === 'join' && change.incarnation === incarnation;
  return covers(m.log, seen, state.number) && !changedSince(m.log, seen, joined);
}
