/**
 * How nodes find each other. Seekers say hello, members answer with their domain, and the seeker offers itself
 * (`joining.ts`).
 *
 * A node that hears of no domain for a while founds one (`founding.ts`). If it hears a seeker with a smaller
 * incarnation, it leaves the founding to that one. So nodes that are started together found one domain.
 *
 * If two domains of one name meet, they become one: the nodes of the weaker domain start anew.
 */
import { nodeId } from '../ids.js';
import type { DomainId, Incarnation, Millis } from '../ids.js';
import { end, log, multicast, unicast, wake } from './control.js';
import type { Membership, Outputs, Sender, Sighting } from './control.js';
import { believedProposer } from './judging.js';
import { helloPaddingBytes, nodesMax, sightingsMax, smallDomainMax } from '../limits.js';
import { messageBytes } from './messages.js';
import type { ControlMessageOf } from './messages.js';
import { isStronger, readSeasoning, strengthOf, winsOver, readKeeping } from './strength.js';
import type { DomainState, NodeInfo } from './state.js';
import { draw } from './random.js';
import { holdsOut, voidVotes } from './restart/giving-up.js';
import { isDivisible } from './side-marks.js';

/** A silence between two heartbeats of a stronger domain counts as this share of a timeout at most (J11). */
const silenceShareMax = 2 / 3;

const nothing = new Uint8Array(0);
const padding = new Uint8Array(helloPaddingBytes);

/** Looks for members of a domain, and for other nodes that look for one. */
export function sayHello(m: Membership, now: Millis, out: Outputs): void {
  const { name, address, challenge } = m.options;
  multicast(m, { kind: 'hello', name, address, padding: challenge === null ? nothing : padding }, now, out);
}

/** True if this node has heard many others that are in no domain. Each hello then costs all of them time. */
export function isThronged({ peers }: Membership): boolean {
  return peers.size > smallDomainMax && [...peers.values()].filter(({ tag }) => tag === 0).length > smallDomainMax;
}

/** The strongest domain whose proposer is known. */
export function bestSighting(m: Membership): { id: DomainId; sighting: Sighting } | null {
  let best: { id: DomainId; sighting: Sighting } | null = null;
  for (const [id, sighting] of m.sightings) {
    if (sighting.contact === null || id !== (m.estate?.state?.id ?? id)) continue;
    if (best === null || isStronger(id, sighting.size, best.id, best.sighting.size)) best = { id, sighting };
  }
  return best;
}

/** Another node looks for a domain. */
export function onHello(
  m: Membership,
  from: Sender,
  message: ControlMessageOf<'hello'>,
  now: Millis,
  out: Outputs,
): void {
  if (m.phase.kind === 'seeking') {
    m.phase.candidates.delete(from.incarnation);
    if (m.phase.candidates.size < nodesMax) m.phase.candidates.set(from.incarnation, now);
  }
  if (m.phase.kind !== 'member' || m.state === null) return;
  // this node is the last one and is leaving: the seeker could join, but would find nobody
  if (m.leavingSince !== null && m.state.nodes.length === 1) return;
  noteClaim(m, m.state, from.incarnation, message.address, now);
  m.soughtAt = now;
  const proposer = believedProposer(m, m.state);
  // one of the other nodes answers as well now and then, in case the proposer has gone
  if (proposer.id !== m.id && draw(m.random) * m.state.nodes.length >= 1) return;
  const invitation = invitationOf(m, m.state, proposer);
  // the sender may have named the address of another node: so no answer is larger than the hello
  if (m.options.challenge !== null && messageBytes(invitation) > messageBytes(message)) return;
  unicast({ id: nodeId(message.name, from.incarnation), address: message.address }, invitation, out);
}

function invitationOf(m: Membership, state: DomainState, { id, address }: NodeInfo): ControlMessageOf<'invitation'> {
  return { kind: 'invitation', domain: state.id, number: state.number, size: strengthOf(m), proposer: id, address };
}

/** A founder invites all seekers of a throng. Otherwise each would say hello again, which all the others have to read. */
export function inviteThrong(m: Membership, now: Millis, out: Outputs): void {
  if (m.state !== null && isThronged(m)) multicast(m, invitationOf(m, m.state, believedProposer(m, m.state)), now, out);
}

/** A newer life claims a node's address, so the older life is most likely over. Tells the detector. */
export function noteClaim(
  m: Membership,
  state: DomainState,
  claimant: Incarnation,
  address: string,
  now: Millis,
): void {
  const holder = state.nodes.find((node) => node.address === address);
  // a hello may be older than the node that has the address: then it claims nothing
  if (holder === undefined || holder.incarnation >= claimant || holder.id === m.id) return;
  const peer = m.peers.get(holder.incarnation);
  if (peer === undefined || peer.claimedAt !== null) return;
  peer.claimedAt = now;
  if (peer.brokeAt !== null) peer.goneAt ??= now;
  wake(m, now);
}

/** A domain has answered this node's hello. */
export function onInvitation(m: Membership, message: ControlMessageOf<'invitation'>, now: Millis): void {
  if (m.phase.kind !== 'seeking' && m.phase.kind !== 'joining') return;
  const sighting = sight(m, message, now);
  if (sighting === null) return;
  sighting.contact = { kind: 'node', id: message.proposer, address: message.address, again: false };
  // leaves others a moment to answer: there may be a stronger domain
  wake(m, now + m.options.heartbeat / 4);
}

/** Notes a sign of life of a domain that this node is not in. */
export function sight(
  m: Membership,
  { domain, number, size }: { domain: DomainId; number: number; size: number },
  now: Millis,
  strangers: readonly Incarnation[] = [],
): Sighting | null {
  m.domainHeardAt = now;
  let sighting = m.sightings.get(domain);
  if (sighting === undefined) {
    if (m.sightings.size >= sightingsMax) return null;
    sighting = {
      size: 0,
      number,
      contact: null,
      heardAt: now,
      strongerSince: null,
      strongerAt: -Infinity,
      isSeasoned: null,
      isKeeping: false,
    };
    m.sightings.set(domain, sighting);
  }
  sighting.heardAt = now;
  sighting.number = Math.max(sighting.number, number);
  // nodes that are cut off from the rest of their domain say 0, which tells nothing of the rest
  if (size > 0) sighting.size = size;
  sighting.isSeasoned = readSeasoning(strangers, sighting.isSeasoned);
  sighting.isKeeping ||= readKeeping(strangers);
  // a domain with a quorum needs no roll call
  if (m.state === null && size > 0 && domain === m.estate?.state?.id) m.quietUntil = now + m.options.timeout;
  if (m.state === null) return sighting;
  const stronger = size > 0 && winsOver(m, m.state.id, domain, sighting, now);
  if (!stronger && size > 0) sighting.strongerSince = null;
  else if (stronger) noteStronger(m, sighting, now);
  return sighting;
}

/** A heartbeat shows that another domain has a quorum, and is stronger than this node's own. */
function noteStronger(m: Membership, sighting: Sighting, now: Millis): void {
  const { timeout } = m.options;
  const uncounted = Math.max(0, now - sighting.strongerAt - silenceShareMax * timeout);
  sighting.strongerSince = sighting.strongerSince === null ? now : sighting.strongerSince + uncounted;
  sighting.strongerAt = now;
  if (isLastinglyStronger(sighting, timeout)) wake(m, now);
}

/**
 * True if a domain's heartbeats have shown for a timeout that it is stronger (J11). Time that has passed since the last
 * of them proves nothing: they may be late packets of a domain that has ended.
 */
function isLastinglyStronger({ strongerSince, strongerAt }: Sighting, timeout: Millis): boolean {
  return strongerSince !== null && strongerAt >= strongerSince + timeout;
}

/**
 * Gives way to a domain of the same name that has been stronger for a while, so that the two never both go on. This
 * node asks that domain for no answer: it has to give way even if that domain cannot hear it.
 */
export function yieldToStronger(m: Membership, now: Millis, out: Outputs): void {
  if (m.state === null || m.phase.kind !== 'member') return;
  const { timeout } = m.options;
  for (const [id, sighting] of m.sightings) {
    const { strongerAt, size } = sighting;
    if (!isLastinglyStronger(sighting, timeout) || strongerAt < now - timeout) continue;
    if (!winsOver(m, m.state.id, id, sighting, now) || holdsOut(m, m.state.id, id, now)) continue;
    const why = `the domain ${id} of the same name, with ${size} nodes, goes on instead of ${m.state.id}`;
    const loses =
      m.state.groups.size === 0 || [...m.state.groups.values()].some(({ settings }) => !isDivisible(settings));
    log(out, 'warn', loses ? `${why}; of a group that both have, the state of ${m.state.id} is dropped` : why);
    voidVotes(m, m.state, 'ended');
    out.push({ kind: 'excluded', why, state: m.state });
    end(m, m.leavingSince === null ? { kind: 'restart', why } : { kind: 'left' }, out);
    return;
  }
}

/** Forgets domains that have not been heard of for long. */
export function forgetSightings(m: Membership, now: Millis): void {
  for (const [id, { heardAt }] of m.sightings) {
    if (now - heardAt > 3 * m.options.timeout) m.sightings.delete(id);
  }
}
