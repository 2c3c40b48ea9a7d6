/**
 * Bootstrap: the first two phases of an incarnation (`phase.ts`). Both end when the node has its first configuration.
 *
 * - **Discovering.** The node says hello, and members answer with an invitation. If none does, the node with the
 *   smallest incarnation bootstraps a domain of its own. So nodes that start together form one domain.
 * - **Joining.** The node repeats its offer to the proposer until the domain admits it, refuses it or is gone.
 *
 * Silence alone is no reason to bootstrap (J3). The process that has the state may be stalled and answer a second
 * later. Then there would be two domains, and one would lose writes that it has confirmed. So the node probes its
 * machine, and waits for any process that has the domain open and has not read its packets. Where the system cannot
 * tell, the node waits for longer than a living process is silent.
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
import { strangersHeard, invitationOf } from './admitting.js';
import { log, unicast, jittered, multicast, wake, type Control } from './control.js';
import { noteFirstOffer } from './detector.js';
import { invitationFault } from './directories.js';
import { domainTag } from './domain-ids.js';
import type { Found } from './found.js';
import { endWithGoodbye } from './goodbye.js';
import { enter } from './learning.js';
import { noteDomain } from './meeting.js';
import type { ControlMessageOf } from './messages.js';
import { rulesOf } from './options.js';
import type { DiscoveredDomain } from './peers.js';
import type { Sender } from './outputs.js';
import { becomeJoining, end, endOrLeave, isOutside, type Joining, type Discovering } from './phase.js';
import { statedBy } from './quorum.js';
import { takeConfigSnapshot } from './restart/answering.js';
import { createLedger } from './restart/ledger.js';
import { keepsRoster, rosterOf } from './roster.js';
import { inheritedBy } from './seating.js';
import { isStronger, outranks } from './precedence.js';
import { isInGroup, nodeOf, type Config } from './configuration.js';

const nothing = new Uint8Array(0);
const padding = new Uint8Array(helloPaddingBytes);
/** In a mass start, only one in this many offers goes by every route and comes with a hello. */
const crowdedOffers = 16;

// Discovering -----------------------------------------------------------------------------------------------------

/** The tick of a discovering node: it says hello, bootstraps a domain, or begins to join one. */
export function discover(m: Control, phase: Discovering, now: Millis): void {
  if ((m.options.bootstraps || m.options.former?.bootstraps) && !m.recovered?.config) {
    // the operator knows which other nodes there are
    m.complete = m.options.bootstraps;
    return bootstrapDomain(m, now);
  }
  const found = bestDiscoveredDomain(m);
  if (found !== null) return join(m, becomeJoining(m, phase, found, now), now);
  if (m.profile.isScript && !m.recovered?.config) return awaitDomain(m, phase, now);
  // a process that stalls hears nobody, and nobody hears it: so that time does not count, and afterwards the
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
  const isBound = Boolean(m.recovered?.config);
  if (
    !isBound &&
    !phase.otherVersion &&
    now >= foundAt &&
    now >= elderUntil &&
    !isSomebodyThere(m, phase, now) &&
    mayFoundInDirectory(m)
  ) {
    bootstrapDomain(m, now);
    inviteMassStart(m, now);
    return;
  }
  if (now >= phase.helloAt) {
    // in a mass start only the oldest speaks: otherwise some process always has an unread hello, and nobody bootstraps
    // (J3)
    const listens = elderUntil > now + 3 * heartbeat && m.discoveredDomains.size === 0 && isMassStart(m);
    if (!listens) {
      // probes the machine first: a process that has not read the last hello by now is stalled
      m.outputs.push({ kind: 'look' });
      sayHello(m, now);
    }
    phase.helloAt = now + jittered(m, m.options.heartbeat / 2);
  }
  const mayBootstrapAt = Math.max(foundAt, elderUntil);
  phase.lookAt = mayBootstrapAt > now ? Math.min(phase.helloAt, mayBootstrapAt) : phase.helloAt;
  wake(m, phase.lookAt);
}

/**
 * Q12: a script bootstraps no domain, since the others would depend on it as their oldest node. It says hello only to a
 * domain that it hears: a younger node would otherwise wait for it to bootstrap.
 */
function awaitDomain(m: Control, phase: Discovering, now: Millis): void {
  if (now >= phase.helloAt) {
    if (now - phase.domainHeardAt <= 2 * m.options.heartbeat) sayHello(m, now);
    phase.helloAt = now + jittered(m, m.options.heartbeat / 2);
  }
  wake(m, phase.helloAt);
}

/** Until when this node takes a discovering node with a smaller incarnation to be alive: for a few hellos. */
function elderCandidateUntil(m: Control, phase: Discovering): Millis {
  const elders = [...phase.candidates].filter(([incarnation]) => incarnation < m.options.incarnation);
  return Math.max(...elders.map(([, heardAt]) => heardAt + 5 * m.options.heartbeat));
}

/**
 * How long a node that hears nothing looks for a domain. It looks for longer unless its machine shows that no process
 * merely stalls.
 */
export function discoveryOf({ options }: Control, { localProbe }: Discovering): Millis {
  return localProbe.found === 'nobody' ? options.discovery : Math.max(options.discovery, options.discoveryMax);
}

/** True if the machine may have a stalled process with the domain open. */
function isSomebodyThere({ options }: Control, { localProbe }: Discovering, now: Millis): boolean {
  if (localProbe.found === 'somebody') return true;
  // a process that read one hello and then stalled has not read the next
  return localProbe.found === 'nobody' && now < localProbe.since + options.heartbeat;
}

/** P6: false if another process of this node's directory knows a domain, or is just bootstrapping one. */
function mayFoundInDirectory({ options, recovered }: Control): boolean {
  if (!recovered?.isOnDisk) return true;
  return recovered.heldElsewhereSince === null && (options.claimsDirectory?.() ?? true);
}

/** Bootstraps a domain whose only node is this one. */
function bootstrapDomain(m: Control, now: Millis): void {
  const bootstrapper = { id: m.id, ...m.profile, joined: 1 };
  const id = m.options.lineage ?? (m.id as string as DomainId);
  const config: Config = { id, number: 1, rules: rulesOf(m), nodes: [bootstrapper], groups: new Map() };
  const roster = keepsRoster(config)
    ? rosterOf({ voters: statedBy(config.nodes, 0), vacant: [], holders: m.options.former?.holders ?? [] })
    : undefined;
  // an operator who forces a lineage on takes the place of the missing voters (Q13)
  const isFounded = m.options.bootstraps;
  enter(m, { ...config, ...(roster && { roster }), ...(isFounded && { isFounded }) }, [], now);
}

/**
 * A bootstrapper invites all discovering nodes of a mass start. Otherwise each would say hello again, which all the
 * others have to read.
 */
function inviteMassStart(m: Control, now: Millis): void {
  if (m.config !== null && isMassStart(m)) multicast(m, invitationOf(m, m.config), now);
}

/** Looks for members of a domain, and for other discovering nodes. */
function sayHello(m: Control, now: Millis): void {
  const { name, address, challenge } = m.options;
  multicast(m, { kind: 'hello', name, address, padding: challenge === null ? nothing : padding }, now);
}

/** True if this node has heard many others that are in no domain. Each hello then costs all of them time. */
function isMassStart({ peers }: Control): boolean {
  return peers.size > smallDomainMax && [...peers.values()].filter(({ tag }) => tag === 0).length > smallDomainMax;
}

/** Of the domains whose proposer is known, the one with the highest precedence. */
function bestDiscoveredDomain({ discoveredDomains, recovered }: Control): DiscoveredDomain | null {
  const isBetter = (a: DiscoveredDomain, b: DiscoveredDomain) =>
    a.precedence && b.precedence ? outranks(a.id, a.precedence, b.id, b.precedence) : isStronger(a, b);
  let best: DiscoveredDomain | null = null;
  for (const [id, other] of discoveredDomains) {
    if (other.contact === null || id !== (recovered?.config?.id ?? id)) continue;
    // a directory that is ahead of the running nodes could never enter their configuration
    if (recovered?.isOnDisk && other.strongerSince !== null && id === recovered.config?.id) continue;
    if (best === null || isBetter(other, best)) best = other;
  }
  return best;
}

/**
 * True if this node is a voter, and all domains that it hears have never had their majority. Such a domain may be a
 * single node that hears nobody. It has nothing to lose, so it must not keep a majority from bootstrapping (Q6).
 */
function hearsOnlyForming({ profile, discoveredDomains }: Control): boolean {
  if (!profile.voters || discoveredDomains.size === 0) return false;
  return [...discoveredDomains.values()].every(
    ({ precedence }) =>
      precedence !== null && !precedence.isMajority && !precedence.isComplete && !precedence.isWritten,
  );
}

/** Another node looks for a domain too. One that is known not to bootstrap stays at `-Infinity`. */
export function noteCandidate({ candidates }: Discovering, { incarnation }: Sender, now: Millis): void {
  if (candidates.get(incarnation) === -Infinity) return;
  candidates.delete(incarnation);
  if (candidates.size < nodesMax) candidates.set(incarnation, now);
}

/** Takes in a probe of the machine. `somebody`: a process has the domain open and has not read the earlier packets. */
export function noteLocalProbe(m: Control, phase: Discovering, found: Found, now: Millis): void {
  const { localProbe } = phase;
  if (localProbe.found !== found) phase.localProbe = { found, since: now, isTold: false };
  else if (found === 'somebody' && !localProbe.isTold && now - localProbe.since >= m.options.timeoutMax) {
    localProbe.isTold = true;
    log(
      m,
      'warn',
      'a process of this machine has the domain open and reads nothing: this node waits for it; if it hangs, end it',
    );
  }
  wake(m, now);
}

/** A domain has answered this node's hello. */
export function onInvitation(m: Control, message: ControlMessageOf<'invitation'>, now: Millis): void {
  const discoveredDomain = isOutside(m) ? noteDomain(m, message, now) : null;
  if (discoveredDomain === null) return;
  const why = m.phase.kind === 'discovering' ? invitationFault(m, message.domain, message.directories) : null;
  if (why !== null) return endOrLeave(m, { kind: 'refused', why });
  discoveredDomain.contact = { id: message.proposer, address: message.address };
  // leaves others a moment to answer: there may be a domain of higher precedence
  wake(m, now + m.options.heartbeat / 4);
}

// Joining ---------------------------------------------------------------------------------------------------------

/** The tick of a joining node: it repeats its offer, until it is admitted or the domain has gone. */
export function join(m: Control, phase: Joining, now: Millis): void {
  if (m.leavingSince !== null) return withdraw(m, phase, m.leavingSince, now);
  const discoveredDomain = m.discoveredDomains.get(phase.domain);
  const deadline = discoveredDomain === undefined ? -Infinity : goneFrom(m, phase, discoveredDomain);
  const restart = (why: string): void =>
    end(m, { kind: 'restart', why: `the domain that this node was joining ${why}` });
  if (discoveredDomain === undefined || now >= deadline) return restart('fell silent');
  const isInVain = phase.offers > 0 && now >= m.detector.offeredAt + 2 * m.options.timeout;
  // the next incarnation of a node that knows the configuration would wait for the same domain (J13)
  if (isInVain && !m.recovered?.config && hearsOnlyForming(m)) return restart('has no majority, and does not answer');
  lookAtContact(m, phase, discoveredDomain, now);
  if (now >= phase.offerAt) {
    if (phase.offers === 0) noteFirstOffer(m.detector, m.recovered === null, now);
    phase.offers += 1;
    const crowding = isMassStart(m) ? crowdedOffers : 1;
    // a hello now and then: the answers name the current proposer
    if (phase.offers % 4 === 0 && (phase.offers % crowding === 0 || phase.contact.found === 'nobody')) sayHello(m, now);
    if (discoveredDomain.contact !== null) {
      // among many discovering nodes an offer waits for its turn, and one that goes by every route wakes all of them
      const isAgain = phase.offers > datagramsInVain && phase.offers % crowding === 0;
      // and the proposer has to read them all
      if (isAgain || crowding === 1 || phase.offers % 2 === 1)
        unicast(m, discoveredDomain.contact, offerOf(m, phase, now), isAgain);
    }
    const pause = m.options.heartbeat / 2;
    phase.offerAt = now + jittered(m, pause);
    if (phase.offers === Math.ceil(joiningToldAfter / pause)) {
      log(m, 'warn', whyNotIn(m, phase), {
        founding: phase.domain,
        peer: discoveredDomain.contact?.id ?? '',
      });
    }
  }
  wake(m, Math.min(phase.offerAt, deadline));
}

/** A node never enters an earlier configuration than its folder has voted in. */
function whyNotIn({ recovered }: Control, { domain, seen }: Joining): string {
  return recovered?.config?.id === domain && recovered.config.number > seen
    ? 'not let in yet: the running nodes are behind this directory. If they run on a copy of it, such as a backup, stop them'
    : 'not let in yet: the domain may have no quorum. Start its missing nodes, or repair the network';
}

function offerOf(m: Control, { domain, seen, proof }: Joining, now: Millis): ControlMessageOf<'offer'> {
  const hears = strangersHeard(m, domainTag(domain), now);
  return {
    kind: 'offer',
    domain,
    ...m.profile,
    rules: rulesOf(m),
    seen,
    hears,
    proof,
    inherits: inheritedBy(m),
    isWithdrawal: false,
  };
}

/**
 * The time from which a silent domain counts as gone. That is soon if nobody listens at its proposer's address, and
 * later while the proposer's process merely stalls. The process does not stall if another incarnation speaks from
 * its address, or if this node hears of another domain.
 */
function goneFrom(
  m: Control,
  { contact, domainHeardAt }: Joining,
  { heardAt, contact: proposer }: DiscoveredDomain,
): Millis {
  const { heartbeat, timeout } = m.options;
  const usual = heardAt + 3 * timeout;
  if (contact.at <= heardAt || proposer === null) return usual;
  if (contact.found === 'nobody') return Math.min(usual, contact.at + 2 * heartbeat);
  const isOver = [...m.peers.values()].some((peer) => peer.address === proposer.address && peer.heardAt > heardAt);
  return contact.found !== 'somebody' || isOver || domainHeardAt > heardAt ? usual : contact.at + 3 * timeout;
}

/** Probes the proposer of a silent domain, to tell a dead process from a stalled one. */
function lookAtContact(m: Control, { contact }: Joining, found: DiscoveredDomain, now: Millis): void {
  const due = Math.max(found.heardAt + heartbeatsHeardFor * m.options.heartbeat, contact.probeAt);
  if (found.contact === null || now < due) return wake(m, due);
  contact.address = found.contact.address;
  contact.probeAt = now + m.options.timeout;
  if (contact.address !== m.options.address) m.outputs.push({ kind: 'probe', to: contact.address });
  else {
    // the proposer was an earlier incarnation at this node's own address
    contact.found = 'nobody';
    contact.at = now;
    wake(m, now);
  }
}

/** Takes in whether a process listens at the address of the domain's proposer. */
export function noteContact(m: Control, phase: Joining, address: string, found: Found, now: Millis): void {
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
 * The proposer refuses a withdrawal and forgets the node, and the refusal tells the node so. If the domain has let the
 * node in meanwhile, the node leaves as a member does.
 */
function withdraw(m: Control, phase: Joining, since: Millis, now: Millis): void {
  const contact = m.discoveredDomains.get(phase.domain)?.contact ?? null;
  // after that time no proposer counts the offer any more
  const until = since + m.options.timeout;
  if (phase.offers === 0 || contact === null || now >= until) {
    endWithGoodbye(m);
    return;
  }
  if (now >= phase.offerAt) {
    unicast(m, contact, { ...offerOf(m, phase, now), isWithdrawal: true }, now > since);
    phase.offerAt = now + m.options.heartbeat / 2;
  }
  wake(m, Math.min(phase.offerAt, until));
}

/** Takes in the domain's answer to an offer. */
export function onReply(
  m: Control,
  reply: ControlMessageOf<'challenge' | 'refusal' | 'expired' | 'welcome'>,
  now: Millis,
): void {
  const { phase } = m;
  if (phase.kind !== 'joining' || phase.domain !== (reply.kind === 'welcome' ? reply.config.id : reply.domain)) return;
  if (reply.kind === 'refusal' && m.leavingSince !== null) return endWithGoodbye(m);
  switch (reply.kind) {
    case 'challenge':
      if (phase.proof === reply.number) return;
      phase.proof = reply.number;
      phase.offerAt = now;
      return wake(m, now);
    case 'refusal':
      return end(m, { kind: 'refused', why: reply.why });
    case 'expired':
      return endOrLeave(m, { kind: 'restart', why: 'this incarnation may have been in the domain already' });
    case 'welcome':
      // a configuration without this node is an old one
      if (isOfEarlierMembership(m, reply.config) || nodeOf(reply.config, m.id) === undefined) return;
      return takeConfigSnapshot(m, { ...reply, ledger: createLedger() }, now);
    default:
      assertNever(reply);
  }
}

/** True if a component's configuration names this node for an earlier membership, whose promises it has forgotten (X2). */
function isOfEarlierMembership({ options: { memberships }, id }: Control, config: Config): boolean {
  if (memberships === undefined) return false;
  return isInGroup(config, id) || (nodeOf(config, id)?.joined ?? 0) <= (memberships.get(domainTag(config.id)) ?? 0);
}
