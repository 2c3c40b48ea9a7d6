/**
 * Admission: the members' side of joining. `bootstrap.ts` has the joiner's side.
 *
 * A member answers a hello with an invitation, and forwards an offer to the proposer. The proposer refuses the offer and
 * says why, or adds the node by the next configuration change. No incarnation is ever admitted twice (D10).
 */
import { nodeId, type DomainId, type Incarnation, type Millis } from '../ids.js';
import {
  challengesMax,
  heartbeatsHeardFor,
  joinsCountedFor,
  joinsPerSecondMax,
  nodesMax,
  stateBytesMax,
} from '../limits.js';
import { reasonOf } from './authorizing.js';
import { isMember, wake, type Membership } from './control.js';
import { covers, hasJoined } from './decree-log.js';
import { domainTag } from './domain-ids.js';
import { believedProposer } from './judging.js';
import { messageBytes, type ControlMessageOf } from './messages.js';
import type { Offer } from './others.js';
import { log, unicast, type Outputs, type Sender } from './outputs.js';
import { versionFault } from './protocol.js';
import { draw } from './random.js';
import { strengthOf } from './standing.js';
import { hasPublicKeys, nodeByIncarnation, nodeOf, profileOf } from './state.js';
import type { Change, Decree, DomainState, NodeInfo } from './state.js';
import { mayMix, timesFault } from './timing.js';

/** Another node looks for a domain. */
export function onHello(
  m: Membership,
  from: Sender,
  message: ControlMessageOf<'hello'>,
  now: Millis,
  out: Outputs,
): void {
  if (!isMember(m)) return;
  // this node is the last one and is leaving: the seeker could join, but would find nobody
  if (m.leavingSince !== null && m.state.nodes.length === 1) return;
  noteClaim(m, m.state, from.incarnation, message.address, now);
  noteSought(m, now);
  const proposer = believedProposer(m, m.state);
  // one of the other nodes answers as well now and then, in case the proposer has gone
  if (proposer.id !== m.id && draw(m.random) * m.state.nodes.length >= 1) return;
  const invitation = invitationOf(m, m.state, proposer);
  // the sender may have named the address of another node: so no answer is larger than the hello
  if (m.options.challenge !== null && messageBytes(invitation) > messageBytes(message)) return;
  unicast({ id: nodeId(message.name, from.incarnation), address: message.address }, invitation, out);
}

/** The answer to a hello. */
export function invitationOf(
  m: Membership,
  state: DomainState,
  { id, address }: NodeInfo,
): ControlMessageOf<'invitation'> {
  return { kind: 'invitation', domain: state.id, number: state.number, size: strengthOf(m), proposer: id, address };
}

/** A node may be about to join. */
export function noteSought(m: Membership, now: Millis): void {
  m.admission.soughtAt = now;
}

/** A newer life claims a node's address, so the older life is most likely over. Tells the detector. */
function noteClaim(m: Membership, state: DomainState, claimant: Incarnation, address: string, now: Millis): void {
  const holder = state.nodes.find((node) => node.address === address);
  // a hello may be older than the node that has the address: then it claims nothing
  if (holder === undefined || holder.incarnation >= claimant || holder.id === m.id) return;
  const peer = m.peers.get(holder.incarnation);
  if (peer === undefined || peer.claimedAt !== null) return;
  peer.claimedAt = now;
  if (peer.brokeAt !== null) peer.goneAt ??= now;
  wake(m, now);
}

/** A node outside the domain wants to join. */
export function onOffer(m: Membership, message: ControlMessageOf<'offer'>, now: Millis, out: Outputs): void {
  if (!isMember(m) || nodeByIncarnation(m.state, message.incarnation)) return;
  noteClaim(m, m.state, message.incarnation, message.address, now);
  const proposer = believedProposer(m, m.state);
  if (isOver(m, m.state, message)) return;
  const joiner = { id: nodeId(message.name, message.incarnation), address: message.address };
  const { challenge } = m.options;
  if (challenge !== null) {
    // the proposer finds out whether the joiner is at the address that it names: until then the domain tells it nothing
    // else, and remembers nothing of it
    if (proposer.id !== m.id) {
      unicast(proposer, message, out);
      return;
    }
    const number = numberFor(m, challenge, message);
    if (message.proof !== number) {
      unicast(joiner, { kind: 'challenge', domain: m.state.id, number }, out);
      return;
    }
  }
  if (isWithdrawal(message)) {
    m.admission.offers.delete(message.incarnation);
    if (m.admission.withdrawn.size < nodesMax) m.admission.withdrawn.set(message.incarnation, now);
    if (proposer.id !== m.id) unicast(proposer, message, out);
    // a node that is being let in withdraws its offer once more, and is in the domain by then
    else if (!isBeingLetIn(m, message))
      unicast(joiner, { kind: 'refusal', domain: m.state.id, why: 'it has taken its offer back' }, out);
    return;
  }
  const denial = m.options.authorize({ ...joiner, kind: 'join', name: message.name, metadata: message.metadata });
  if (denial !== null) {
    m.admission.offers.delete(message.incarnation);
    unicast(joiner, { kind: 'refusal', domain: m.state.id, why: reasonOf(denial) }, out);
    return;
  }
  const known = m.admission.offers.get(message.incarnation);
  const hears = new Set(message.hears);
  if (known !== undefined) {
    known.lastAt = now;
    known.hears = hears;
  } else if (m.admission.offers.size < nodesMax) {
    m.admission.offers.set(message.incarnation, {
      ...profileOf(message),
      seen: message.seen,
      hears,
      firstAt: now,
      lastAt: now,
    });
    if (!m.suspicion.quorate) log(out, 'warn', 'a node waits to be let in, which takes a quorum', { from: joiner.id });
  }
  if (proposer.id !== m.id) {
    unicast(proposer, message, out);
    return;
  }
  const refusal = whyNot(m, m.state, message, known?.firstAt ?? now) ?? whyFull(m, m.state);
  if (!isNew(m, m.state, message)) unicast(joiner, { kind: 'expired', domain: m.state.id }, out);
  else if (refusal !== null) unicast(joiner, { kind: 'refusal', domain: m.state.id, why: refusal }, out);
  else return;
  m.admission.offers.delete(message.incarnation);
}

/** True if an offer withdraws the earlier ones of its sender. */
function isWithdrawal({ least, version }: ControlMessageOf<'offer'>): boolean {
  return least > version;
}

/**
 * True if an offer came late, from a life that has ended: if the domain let that life in, it would be missing at once.
 * The life has ended if it has withdrawn its offer, or if a newer life is at its address. Also forgets the offers of
 * older lives at the address.
 */
function isOver(
  { admission: { offers, withdrawn } }: Membership,
  { nodes }: DomainState,
  message: ControlMessageOf<'offer'>,
): boolean {
  const { address, incarnation } = message;
  if (withdrawn.has(incarnation) && !isWithdrawal(message)) return true;
  for (const other of offers.values()) {
    if (other.address === address && other.incarnation < incarnation) offers.delete(other.incarnation);
  }
  const isNewer = (other: { address: string; incarnation: Incarnation }) =>
    other.address === address && other.incarnation > incarnation;
  return nodes.some(isNewer) || [...offers.values()].some(isNewer);
}

/** True if the domain may already have decided a decree that lets this node in. */
function isBeingLetIn({ instance }: Membership, { incarnation }: ControlMessageOf<'offer'>): boolean {
  const changes = instance.acceptor.accepted?.decree.changes ?? [];
  return changes.some((change) => change.kind === 'join' && change.incarnation === incarnation);
}

/** The number that a joiner at this address has to repeat. */
export function numberFor(
  { admission: { challenges } }: Membership,
  draw: () => number,
  { incarnation, address }: Sender,
): number {
  const known = challenges.get(incarnation);
  if (known?.address === address) return known.number;
  const [oldest] = challenges.keys();
  if (oldest !== undefined && challenges.size >= challengesMax) challenges.delete(oldest);
  const number = draw();
  challenges.set(incarnation, { address, number });
  return number;
}

/**
 * Why the domain cannot let a node in, or null if it can. If another node of the same name has been silent since the
 * offer came, the domain gets the time to exclude it: most likely the joiner is the same program, restarted.
 */
function whyNot(
  m: Membership,
  state: DomainState,
  { name, address, rules, least, version, publicKey, capabilities }: ControlMessageOf<'offer'>,
  firstAt: Millis,
): string | null {
  const fault = versionFault(state, { least, most: version });
  if (fault !== null) return fault;
  if (state.nodes.length >= nodesMax) return `the domain has its maximum of ${nodesMax} nodes`;
  const { quorum, minimumWeight } = state.rules;
  if (rules.quorum !== quorum || rules.minimumWeight !== minimumWeight) {
    return `the domain's quorum is '${quorum}', its minimum weight ${minimumWeight}: all nodes have to say the same`;
  }
  const mismatch = timesFault(state, { capabilities }, rules);
  if (mismatch !== null) return mismatch;
  if (hasPublicKeys(state) !== (publicKey !== '')) {
    return hasPublicKeys(state)
      ? 'the domain draws a new group key whenever a node goes, and this node takes no part in that: give it the option rekey: true'
      : 'the domain draws no group keys, as this node would: leave out its option rekey, or give it to all nodes';
  }
  // a node of the same name and address is an earlier life of the joiner
  const holder = state.nodes.find((node) => node.name === name && node.address !== address);
  if (holder === undefined) return null;
  const heardAt = m.peers.get(holder.incarnation)?.heardAt ?? -Infinity;
  // late packets of the dead do not count
  const { heartbeat, timeout } = m.options;
  if (holder.id !== m.id && heardAt <= firstAt + Math.max(2 * heartbeat, timeout / 2)) return null;
  return `a living node of this name exists: ${holder.id} at ${holder.address}`;
}

/** The size of each state on the wire: every offer needs it. */
const stateSizes = new WeakMap<DomainState, number>();

/** The reason to refuse all joiners if the state is too large to be sent to them; null if it is not. */
function whyFull({ ledger }: Membership, state: DomainState): string | null {
  const bytes = stateSizes.get(state) ?? messageBytes({ kind: 'legacy', state, decrees: [], ledger });
  stateSizes.set(state, bytes);
  if (bytes <= stateBytesMax) return null;
  return `the list of the domain's ${state.groups.size} groups has ${bytes} bytes, and a joiner can get ${stateBytesMax}: use fewer groups or shorter names`;
}

/**
 * The joins for the next decree. The proposer waits a moment after the first offer, so that nodes that are started
 * together join together. It also waits a moment after the last nodes that were let in: once it hears these, more can
 * follow by one decree.
 */
export function ripeJoins(m: Membership, state: DomainState, now: Millis): readonly Change[] {
  const moment = m.options.heartbeat / 10;
  let ripeAt = Infinity;
  for (const [incarnation, offer] of m.admission.offers) {
    if (now - offer.lastAt > m.options.timeout) m.admission.offers.delete(incarnation);
    else if (mayJoin(m, state, offer, now)) ripeAt = Math.min(ripeAt, offer.firstAt + moment);
  }
  const youngest = m.peers.get(state.nodes.at(-1)?.incarnation ?? 0);
  if (ripeAt < Infinity && youngest !== undefined) ripeAt = Math.max(ripeAt, youngest.watchedAt + moment);
  if (ripeAt > now) {
    wake(m, ripeAt);
    return [];
  }
  const room = roomForJoins(m, now);
  return [...m.admission.offers.values()]
    .filter((offer) => mayJoin(m, state, offer, now))
    .slice(0, room)
    .filter((_, i, all) => mayMix(state, all.slice(0, i + 1)))
    .map((offer) => ({ kind: 'join', ...profileOf(offer) }));
}

/** How many nodes may join now. If none may, this node looks again when some may. */
function roomForJoins(m: Membership, now: Millis): number {
  const { since, count } = m.admission.joins;
  if (now - since >= joinsCountedFor) return joinsPerSecondMax;
  if (count >= joinsPerSecondMax && m.admission.offers.size > 0) wake(m, since + joinsCountedFor);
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
function isNew(m: Membership, state: DomainState, { seen, incarnation }: Pick<Offer, 'seen' | 'incarnation'>): boolean {
  return covers(m.log, seen, state.number) && !hasJoined(m.log, seen, incarnation);
}

/** The nodes of a domain that this node, which is outside, hears. */
export function membersHeard(m: Membership, domain: DomainId, now: Millis): readonly Incarnation[] {
  const tag = domainTag(domain);
  return heardLately(m, now, (peer) => peer.tag === tag);
}

/** The nodes that this one hears and that look for a domain, or offer themselves to one. */
export function strangersHeard(m: Membership, now: Millis): readonly Incarnation[] {
  const { state } = m;
  return heardLately(m, now, ({ tag }, incarnation) => {
    return tag === 0 && (state === null || nodeByIncarnation(state, incarnation) === undefined);
  });
}

function heardLately(
  m: Membership,
  now: Millis,
  fits: (peer: { readonly tag: number }, incarnation: Incarnation) => boolean,
): readonly Incarnation[] {
  const heard: Incarnation[] = [];
  for (const [incarnation, peer] of m.peers) {
    if (heard.length < nodesMax && now - peer.heardToAllAt <= m.options.timeout && fits(peer, incarnation)) {
      heard.push(incarnation);
    }
  }
  return heard;
}

/**
 * The readmission check (E8). An excluded node comes back as a new incarnation, and a link that is broken for good would
 * exclude it again and again. So a node at the address of an excluded one is admitted only once it and all members hear
 * each other's multicasts. Its offer names the members that it hears, and their heartbeats name the strangers.
 */
function isHeardByAll(m: Membership, state: DomainState, offer: Offer, now: Millis): boolean {
  if (!m.admission.excludedFrom.has(offer.address)) return true;
  return state.nodes.every(({ id, incarnation }) => {
    if (m.suspects.has(id)) return true;
    if (!offer.hears.has(incarnation)) return false;
    if (id !== m.id) return m.peers.get(incarnation)?.strangers.includes(offer.incarnation);
    return now - (m.peers.get(offer.incarnation)?.heardToAllAt ?? -Infinity) <= m.options.timeout;
  });
}

/** Follows a decree: counts its joins, and remembers the addresses that it excludes, the latest {@link nodesMax}. */
export function followInAdmission(
  { admission }: Membership,
  before: DomainState,
  decree: Decree,
  count: number,
  now: Millis,
): void {
  const { joins, excludedFrom } = admission;
  admission.joins =
    now - joins.since < joinsCountedFor ? { ...joins, count: joins.count + count } : { since: now, count };
  for (const change of decree.changes) {
    const node = change.kind === 'exclude' ? nodeOf(before, change.node) : undefined;
    if (node === undefined) continue;
    excludedFrom.delete(node.address);
    const [oldest] = excludedFrom.add(node.address);
    if (oldest !== undefined && excludedFrom.size > nodesMax) excludedFrom.delete(oldest);
  }
}

/** Forgets the offer of a node that is in. */
export function noteAdmitted({ admission }: Membership, { incarnation }: NodeInfo): void {
  admission.offers.delete(incarnation);
  admission.challenges.delete(incarnation);
}

/** Forgets the withdrawals whose earlier offers can no longer arrive. */
export function forgetWithdrawals({ admission: { withdrawn }, options }: Membership, now: Millis): void {
  for (const [incarnation, at] of withdrawn) if (now - at > options.timeout) withdrawn.delete(incarnation);
}
