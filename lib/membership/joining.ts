/**
 * Joining: a node offers itself to the domain that it has found, until the domain lets it in, refuses it or is gone.
 *
 * A node offers an incarnation to one domain only, and founds no domain with it afterwards. The domain may have let the
 * incarnation in before the node knows. Then the incarnation would be in two domains at once.
 */
import type { Millis } from '../ids.js';
import { datagramsInVain, heartbeatsHeardFor, joiningToldAfter } from '../limits.js';
import {
  end,
  jittered,
  log,
  unicast,
  wake,
  type Membership,
  type Outputs,
  type Phase,
  type Sighting,
} from './control.js';
import { hearsOnlyForming, isThronged, sayHello } from './discovery.js';
import { domainTag } from './domain-ids.js';
import type { Found } from './found.js';
import { rulesOf } from './founding.js';
import type { ControlMessageOf } from './messages.js';
import { membersHeard } from './probation.js';
import { versionMax } from './protocol.js';
import { createLedger } from './restart/ledger.js';
import { takeLegacy } from './restart/legacy.js';
import { isInGroup, nodeOf, type DomainState } from './state.js';

/** In a throng, only one in so many offers goes by every way and comes with a hello. */
const crowdedOffers = 16;

type Joining = Phase & { readonly kind: 'joining' };

/** A joiner's turn: the node offers itself again and again, until it is in or the domain has gone. */
export function join(m: Membership, phase: Joining, now: Millis, out: Outputs): void {
  if (m.leavingSince !== null) {
    withdraw(m, phase, m.leavingSince, now, out);
    return;
  }
  const sighting = m.sightings.get(phase.domain);
  const deadline = sighting === undefined ? -Infinity : goneFrom(m, phase, sighting);
  if (sighting === undefined || now >= deadline) {
    end(m, { kind: 'restart', why: `the domain that this node was joining fell silent` }, out);
    return;
  }
  if (phase.offers > 0 && now >= m.offeredAt + 2 * m.options.timeout && hearsOnlyForming(m)) {
    end(m, { kind: 'restart', why: 'the domain that this node was joining has no majority, and does not answer' }, out);
    return;
  }
  lookAtContact(m, phase, sighting, now, out);
  if (now >= phase.offerAt) {
    // a stall before the first offer is only a later start, unless a roll call may have let this node in (D15)
    if (m.offeredAt === -Infinity && m.estate === null) m.detector.awakeSince = -Infinity;
    if (phase.offers === 0) m.offeredAt = now;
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
function goneFrom(m: Membership, { contact }: Joining, { heardAt, contact: proposer }: Sighting): Millis {
  const { heartbeat, timeout } = m.options;
  const usual = heardAt + 3 * timeout;
  if (contact.at <= heardAt || proposer === null) return usual;
  if (contact.found === 'nobody') return Math.min(usual, contact.at + 2 * heartbeat);
  const isOver = [...m.peers.values()].some((peer) => peer.address === proposer.address && peer.heardAt > heardAt);
  return contact.found !== 'somebody' || isOver || m.domainHeardAt > heardAt ? usual : contact.at + 3 * timeout;
}

/** Finds out whether the proposer of a silent domain has ended, or merely stands still. */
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

/** True if an offer withdraws the earlier ones of its sender. */
export function isWithdrawal({ least, version }: ControlMessageOf<'offer'>): boolean {
  return least > version;
}

/** The domain wants this node to show that it is at the address that it names. */
export function onChallenge(m: Membership, message: ControlMessageOf<'challenge'>, now: Millis): void {
  const { phase } = m;
  if (phase.kind !== 'joining' || phase.domain !== message.domain || phase.proof === message.number) return;
  phase.proof = message.number;
  phase.offerAt = now;
  wake(m, now);
}

/** The domain refuses this node for good. */
export function onRefusal(m: Membership, message: ControlMessageOf<'refusal'>, out: Outputs): void {
  if (m.phase.kind !== 'joining' || m.phase.domain !== message.domain) return;
  end(m, m.leavingSince === null ? { kind: 'refused', why: message.why } : { kind: 'left' }, out);
}

/** The domain refuses this incarnation, but may take the next one. */
export function onExpired(m: Membership, message: ControlMessageOf<'expired'>, out: Outputs): void {
  if (m.phase.kind !== 'joining' || m.phase.domain !== message.domain) return;
  const why = 'this incarnation may have been in the domain already';
  end(m, m.leavingSince === null ? { kind: 'restart', why } : { kind: 'left' }, out);
}

/** The domain has let this node in. A state without this node is an old one, and means nothing. */
export function onWelcome(m: Membership, message: ControlMessageOf<'welcome'>, now: Millis, out: Outputs): void {
  if (m.phase.kind !== 'joining' || message.state.id !== m.phase.domain) return;
  if (isOfEarlierStay(m, message.state)) return;
  if (nodeOf(message.state, m.id) !== undefined) takeLegacy(m, { ...message, ledger: createLedger() }, now, out);
}

/** True if the state of a side names this node for a stay that is over, whose promises it has forgotten (X2). */
function isOfEarlierStay({ options: { stays }, id }: Membership, state: DomainState): boolean {
  if (stays === undefined) return false;
  return isInGroup(state, id) || (nodeOf(state, id)?.joined ?? 0) <= (stays.get(domainTag(state.id)) ?? 0);
}
