/**
 * How nodes find each other. Seekers say hello, members answer with their domain, and the seeker offers itself
 * (`joining.ts`).
 *
 * A node that hears of no domain for a while founds one (`founding.ts`). If it hears a seeker with a smaller
 * incarnation, it leaves the founding to that one. So nodes that are started together found one domain.
 */
import { nodeId, type DomainId, type Incarnation, type Millis } from '../ids.js';
import { helloPaddingBytes, nodesMax, smallDomainMax } from '../limits.js';
import { multicast, unicast, wake, type Membership, type Outputs, type Sender, type Sighting } from './control.js';
import { believedProposer } from './judging.js';
import { sight } from './meeting.js';
import { messageBytes, type ControlMessageOf } from './messages.js';
import { draw } from './random.js';
import { isStronger, outranks, strengthOf } from './standing.js';
import type { DomainState, NodeInfo } from './state.js';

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
    // a directory that is ahead of the running nodes could never enter their state
    if (m.estate?.isOnDisk && sighting.strongerSince !== null && id === m.estate.state?.id) continue;
    if (best === null || isBetter(id, sighting, best.id, best.sighting)) best = { id, sighting };
  }
  return best;
}

/**
 * True if this node is a voter, and all domains that it hears have never had their majority. Such a domain may be a single
 * node that hears nobody. It has nothing to lose, so it must not keep a majority from founding (Q6).
 */
export function hearsOnlyForming({ profile, sightings }: Membership): boolean {
  if (!profile.capabilities.voters || sightings.size === 0) return false;
  return [...sightings.values()].every(
    ({ standing }) => standing !== null && !standing.isMajority && !standing.isComplete && !standing.isWritten,
  );
}

function isBetter(a: DomainId, ofA: Sighting, b: DomainId, ofB: Sighting): boolean {
  return ofA.standing && ofB.standing
    ? outranks(a, ofA.standing, b, ofB.standing)
    : isStronger(a, ofA.size, b, ofB.size);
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
