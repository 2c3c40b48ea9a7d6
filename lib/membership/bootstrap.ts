/**
 * Bootstrap: the first two phases of an incarnation (`phase.ts`). Both end when the node has its first configuration.
 *
 * - **Discovering.** The node says hello, and members answer with an invitation. If none does, the node with the smallest
 *   incarnation bootstraps a domain of its own. So nodes that start together form one domain.
 * - **Joining.** The node repeats its offer to the proposer until the domain admits it, refuses it or is gone.
 *
 * Silence alone is no reason to bootstrap (J3). The process that has the state may be stalled and answer a second later.
 * Then there would be two domains, and one would lose writes that it has confirmed. So the node probes its machine, and
 * waits for any process that has the domain open and has not read its packets. Where the system cannot tell, the node
 * waits for longer than a living process is silent.
 */
import { assertNever } from '../assert.js';
import type { DomainId, Millis } from '../ids.js';
import {
  datagramsInVain,
  heartbeatsHeardFor,
  helloPaddingBytes,
  joiningToldAfter,
  nodesMax,
  smallDomainMax,
} from '../limits.js';
import { invitationOf, membersHeard } from './admitting.js';
import { jittered, multicast, wake, type Membership } from './control.js';
import { noteFirstOffer } from './detector.js';
import { domainTag } from './domain-ids.js';
import type { Found } from './found.js';
import { believedProposer } from './judging.js';
import { enter } from './learning.js';
import { sight } from './meeting.js';
import type { ControlMessageOf } from './messages.js';
import { rulesOf } from './options.js';
import type { Sighting } from './others.js';
import { log, unicast, type Outputs, type Sender } from './outputs.js';
import { becomeJoining, end, endOrLeave, isOutside, type Joining, type Seeking } from './phase.js';
import { versionMax } from './protocol.js';
import { statedBy } from './quorum.js';
import { takeLegacy } from './restart/answering.js';
import { createLedger } from './restart/ledger.js';
import { keepsRoster, rosterOf } from './roster.js';
import { isStronger, outranks } from './standing.js';
import { isInGroup, nodeOf, type DomainState } from './state.js';

const nothing = new Uint8Array(0);
const padding = new Uint8Array(helloPaddingBytes);
/** In a throng, only one in so many offers goes by every way and comes with a hello. */
const crowdedOffers = 16;

// Discovering -----------------------------------------------------------------------------------------------------

/** The tick of a discovering node: it says hello, bootstraps a domain, or begins to join one. */
export function seek(m: Membership, phase: Seeking, now: Millis, out: Outputs): void {
  if ((m.options.founds || m.options.former?.founds) && !m.estate?.state) {
    // the operator knows which other nodes there are
    m.complete = m.options.founds;
    return foundDomain(m, now, out);
  }
  const found = bestSighting(m);
  if (found !== null) return join(m, becomeJoining(m, phase, found.id, found.sighting.number, now), now, out);
  // a process that stands still hears nobody, and nobody hears it: so that time does not count, and afterwards the
  // process first reads what it has missed
  const { heartbeat } = m.options;
  const discovery = discoveryOf(m, phase);
  const late = Math.max(0, now - phase.lookAt);
  phase.since += late;
  if (late > heartbeat / 4) phase.since = Math.max(phase.since, now + heartbeat / 4 - discovery);
  const heardAt = hearsOnlyForming(m)
    ? Math.min(phase.domainHeardAt, phase.since + m.options.timeout)
    : phase.domainHeardAt;
  const foundAt = Math.max(phase.since, heardAt) + discovery;
  const elderUntil = elderCandidateUntil(m, phase);
  // a node that knows of a domain waits for that one (J13, P8)
  const isBound = m.estate !== null && (m.estate.state !== null || m.estate.heldElsewhereSince !== null);
  if (!isBound && now >= foundAt && now >= elderUntil && !isSomebodyThere(m, phase, now)) {
    foundDomain(m, now, out);
    inviteThrong(m, now, out);
    return;
  }
  if (now >= phase.helloAt) {
    // in a throng only the eldest speaks: otherwise some process always has a hello to read, and nobody founds (J3)
    const listens = elderUntil > now + 3 * heartbeat && m.sightings.size === 0 && isThronged(m);
    if (!listens) {
      // probes the machine first: a process that has not read the last hello by now is stalled
      out.push({ kind: 'look' });
      sayHello(m, now, out);
    }
    phase.helloAt = now + jittered(m, m.options.heartbeat / 2);
  }
  const mayFoundAt = Math.max(foundAt, elderUntil);
  phase.lookAt = mayFoundAt > now ? Math.min(phase.helloAt, mayFoundAt) : phase.helloAt;
  wake(m, phase.lookAt);
}

/** Until when this node takes a seeker with a smaller incarnation to be alive: for a few hellos. */
function elderCandidateUntil(m: Membership, phase: Seeking): Millis {
  let until = -Infinity;
  for (const [incarnation, heardAt] of phase.candidates) {
    if (incarnation < m.options.incarnation) until = Math.max(until, heardAt + 5 * m.options.heartbeat);
  }
  return until;
}

/**
 * How long a node that hears nothing looks for a domain. It looks for longer unless its machine shows that no process
 * merely stands still.
 */
export function discoveryOf({ options }: Membership, { sight }: Seeking): Millis {
  return sight.found === 'nobody' ? options.discovery : Math.max(options.discovery, options.discoveryMax);
}

/** True if the machine may have a stalled process with the domain open. */
function isSomebodyThere({ options }: Membership, { sight }: Seeking, now: Millis): boolean {
  if (sight.found === 'somebody') return true;
  // a process that read one hello and then stood still has not read the next
  return sight.found === 'nobody' && now < sight.since + options.heartbeat;
}

/** Bootstraps a domain whose only node is this one. */
function foundDomain(m: Membership, now: Millis, out: Outputs): void {
  const { version } = m.profile;
  const founder = { id: m.id, ...m.profile, joined: 1 };
  const id = m.options.founding ?? (m.id as string as DomainId);
  const state: DomainState = { id, number: 1, rules: rulesOf(m), version, nodes: [founder], groups: new Map() };
  const roster = keepsRoster(state)
    ? rosterOf({ voters: statedBy(state.nodes, 0), vacant: [], holders: m.options.former?.holders ?? [] })
    : undefined;
  enter(m, roster ? { ...state, roster } : state, [], now, out);
}

/** A founder invites all seekers of a throng. Otherwise each would say hello again, which all the others have to read. */
function inviteThrong(m: Membership, now: Millis, out: Outputs): void {
  if (m.state !== null && isThronged(m)) multicast(m, invitationOf(m, m.state, believedProposer(m, m.state)), now, out);
}

/** Looks for members of a domain, and for other nodes that look for one. */
function sayHello(m: Membership, now: Millis, out: Outputs): void {
  const { name, address, challenge } = m.options;
  multicast(m, { kind: 'hello', name, address, padding: challenge === null ? nothing : padding }, now, out);
}

/** True if this node has heard many others that are in no domain. Each hello then costs all of them time. */
function isThronged({ peers }: Membership): boolean {
  return peers.size > smallDomainMax && [...peers.values()].filter(({ tag }) => tag === 0).length > smallDomainMax;
}

/** The strongest domain whose proposer is known. */
function bestSighting(m: Membership): { id: DomainId; sighting: Sighting } | null {
  let best: { id: DomainId; sighting: Sighting } | null = null;
  for (const [id, sighting] of m.sightings) {
    if (sighting.contact === null || id !== (m.estate?.state?.id ?? id)) continue;
    // a directory that is ahead of the running nodes could never enter their state
    if (m.estate?.isOnDisk && sighting.strongerSince !== null && id === m.estate.state?.id) continue;
    if (best === null || isBetter(id, sighting, best.id, best.sighting)) best = { id, sighting };
  }
  return best;
}

function isBetter(a: DomainId, ofA: Sighting, b: DomainId, ofB: Sighting): boolean {
  return ofA.standing && ofB.standing
    ? outranks(a, ofA.standing, b, ofB.standing)
    : isStronger(a, ofA.size, b, ofB.size);
}

/**
 * True if this node is a voter, and all domains that it hears have never had their majority. Such a domain may be a single
 * node that hears nobody. It has nothing to lose, so it must not keep a majority from founding (Q6).
 */
function hearsOnlyForming({ profile, sightings }: Membership): boolean {
  if (!profile.capabilities.voters || sightings.size === 0) return false;
  return [...sightings.values()].every(
    ({ standing }) => standing !== null && !standing.isMajority && !standing.isComplete && !standing.isWritten,
  );
}

/** Another node looks for a domain too. */
export function noteCandidate({ candidates }: Seeking, { incarnation }: Sender, now: Millis): void {
  candidates.delete(incarnation);
  if (candidates.size < nodesMax) candidates.set(incarnation, now);
}

/** Takes in a probe of the machine. `somebody`: a process has the domain open and has not read the earlier packets. */
export function noteLocalProbe(m: Membership, phase: Seeking, found: Found, now: Millis, out: Outputs): void {
  const { sight } = phase;
  if (sight.found !== found) phase.sight = { found, since: now, isTold: false };
  else if (found === 'somebody' && !sight.isTold && now - sight.since >= m.options.timeoutMax) {
    sight.isTold = true;
    log(
      out,
      'warn',
      'a process of this machine has the domain open and reads nothing: this node waits for it; if it hangs, end it',
    );
  }
  wake(m, now);
}

/** A domain has answered this node's hello. */
export function onInvitation(m: Membership, message: ControlMessageOf<'invitation'>, now: Millis): void {
  const sighting = isOutside(m) ? sight(m, message, now) : null;
  if (sighting === null) return;
  sighting.contact = { id: message.proposer, address: message.address };
  // leaves others a moment to answer: there may be a stronger domain
  wake(m, now + m.options.heartbeat / 4);
}

// Joining ---------------------------------------------------------------------------------------------------------

/** The tick of a joining node: it repeats its offer, until it is admitted or the domain has gone. */
export function join(m: Membership, phase: Joining, now: Millis, out: Outputs): void {
  if (m.leavingSince !== null) return withdraw(m, phase, m.leavingSince, now, out);
  const sighting = m.sightings.get(phase.domain);
  const deadline = sighting === undefined ? -Infinity : goneFrom(m, phase, sighting);
  if (sighting === undefined || now >= deadline) {
    end(m, { kind: 'restart', why: `the domain that this node was joining fell silent` }, out);
    return;
  }
  if (phase.offers > 0 && now >= m.detector.offeredAt + 2 * m.options.timeout && hearsOnlyForming(m)) {
    end(m, { kind: 'restart', why: 'the domain that this node was joining has no majority, and does not answer' }, out);
    return;
  }
  lookAtContact(m, phase, sighting, now, out);
  if (now >= phase.offerAt) {
    if (phase.offers === 0) noteFirstOffer(m.detector, m.estate === null, now);
    phase.offers += 1;
    const crowding = isThronged(m) ? crowdedOffers : 1;
    // a hello now and then: the answers name the current proposer
    if (phase.offers % 4 === 0 && (phase.offers % crowding === 0 || phase.contact.found === 'nobody'))
      sayHello(m, now, out);
    if (sighting.contact !== null) {
      // among many seekers an offer waits for its turn, and each one by every way would wake all of them
      const isAgain = phase.offers > datagramsInVain && phase.offers % crowding === 0;
      // and the proposer has to read them all
      if (isAgain || crowding === 1 || phase.offers % 2 === 1)
        unicast(sighting.contact, offerOf(m, phase, now), out, isAgain);
    }
    const pause = m.options.heartbeat / 2;
    phase.offerAt = now + jittered(m, pause);
    if (phase.offers === Math.ceil(joiningToldAfter / pause)) {
      log(out, 'warn', whyNotIn(m, phase), {
        founding: phase.domain,
        peer: sighting.contact?.id ?? '',
      });
    }
  }
  wake(m, Math.min(phase.offerAt, deadline));
}

/** A node never enters an earlier state than its folder has voted in. */
function whyNotIn({ estate }: Membership, { domain, seen }: Joining): string {
  return estate?.state?.id === domain && estate.state.number > seen
    ? 'not let in yet: the running nodes are behind this directory. If they run on a copy of it, such as a backup, stop them'
    : 'not let in yet: the domain may have no quorum';
}

function offerOf(m: Membership, { domain, seen, proof }: Joining, now: Millis): ControlMessageOf<'offer'> {
  const who = { ...m.profile, least: m.options.versions.least };
  return { kind: 'offer', domain, ...who, rules: rulesOf(m), seen, hears: membersHeard(m, domain, now), proof };
}

/**
 * The time from which a silent domain counts as gone. That is soon if nobody listens at its proposer's address, and
 * later while the proposer's process merely stands still. The process does not stand still if another life speaks from
 * its address, or if this node hears of another domain.
 */
function goneFrom(
  m: Membership,
  { contact, domainHeardAt }: Joining,
  { heardAt, contact: proposer }: Sighting,
): Millis {
  const { heartbeat, timeout } = m.options;
  const usual = heardAt + 3 * timeout;
  if (contact.at <= heardAt || proposer === null) return usual;
  if (contact.found === 'nobody') return Math.min(usual, contact.at + 2 * heartbeat);
  const isOver = [...m.peers.values()].some((peer) => peer.address === proposer.address && peer.heardAt > heardAt);
  return contact.found !== 'somebody' || isOver || domainHeardAt > heardAt ? usual : contact.at + 3 * timeout;
}

/** Probes the proposer of a silent domain, to tell a dead process from a stalled one. */
function lookAtContact(m: Membership, { contact }: Joining, sighting: Sighting, now: Millis, out: Outputs): void {
  const due = Math.max(sighting.heardAt + heartbeatsHeardFor * m.options.heartbeat, contact.probeAt);
  if (sighting.contact === null || now < due) {
    wake(m, due);
    return;
  }
  contact.address = sighting.contact.address;
  contact.probeAt = now + m.options.timeout;
  if (contact.address !== m.options.address) out.push({ kind: 'probe', to: contact.address });
  else {
    // the proposer was an earlier life at this node's own address
    contact.found = 'nobody';
    contact.at = now;
    wake(m, now);
  }
}

/** Takes in whether a process listens at the address of the domain's proposer. */
export function noteContact(m: Membership, phase: Joining, address: string, found: Found, now: Millis): void {
  if (phase.contact.address !== address) return;
  phase.contact.found = found;
  phase.contact.at = now;
  // another node may propose by now: the next turn says hello
  if (found === 'nobody') phase.offers += 3 - (phase.offers % 4);
  wake(m, now);
}

/**
 * Leaves while joining. The node withdraws its offer. Otherwise the domain might let it in after it has gone.
 *
 * To withdraw, the node sends an offer that speaks no version. The proposers of all releases refuse such an offer and
 * forget the node, and the refusal tells the node so. If the domain has let the node in meanwhile, the node leaves as a
 * member does.
 */
function withdraw(m: Membership, phase: Joining, since: Millis, now: Millis, out: Outputs): void {
  const contact = m.sightings.get(phase.domain)?.contact ?? null;
  // after that time no proposer counts the offer any more
  const until = since + m.options.timeout;
  if (phase.offers === 0 || contact === null || now >= until) {
    end(m, { kind: 'left' }, out);
    return;
  }
  if (now >= phase.offerAt) {
    const { versions } = m.options;
    unicast(contact, { ...offerOf(m, phase, now), version: versions.least, least: versionMax }, out, now > since);
    phase.offerAt = now + m.options.heartbeat / 2;
  }
  wake(m, Math.min(phase.offerAt, until));
}

/** Takes in the domain's answer to an offer. */
export function onReply(
  m: Membership,
  reply: ControlMessageOf<'challenge' | 'refusal' | 'expired' | 'welcome'>,
  now: Millis,
  out: Outputs,
): void {
  const { phase } = m;
  if (phase.kind !== 'joining' || phase.domain !== (reply.kind === 'welcome' ? reply.state.id : reply.domain)) return;
  switch (reply.kind) {
    case 'challenge':
      if (phase.proof === reply.number) return;
      phase.proof = reply.number;
      phase.offerAt = now;
      return wake(m, now);
    case 'refusal':
      return endOrLeave(m, { kind: 'refused', why: reply.why }, out);
    case 'expired':
      return endOrLeave(m, { kind: 'restart', why: 'this incarnation may have been in the domain already' }, out);
    case 'welcome':
      // a configuration without this node is an old one
      if (isOfEarlierStay(m, reply.state) || nodeOf(reply.state, m.id) === undefined) return;
      return takeLegacy(m, { ...reply, ledger: createLedger() }, now, out);
    default:
      assertNever(reply);
  }
}

/** True if the state of a side names this node for a stay that is over, whose promises it has forgotten (X2). */
function isOfEarlierStay({ options: { stays }, id }: Membership, state: DomainState): boolean {
  if (stays === undefined) return false;
  return isInGroup(state, id) || (nodeOf(state, id)?.joined ?? 0) <= (stays.get(domainTag(state.id)) ?? 0);
}
