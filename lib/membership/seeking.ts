/**
 * Seeking: the turns of a node that looks for a domain. It says hello until it hears of a domain, and then offers
 * itself to that one. Or it founds a domain, once it can tell that no other process is there.
 */
import type { Millis } from '../ids.js';
import { jittered, wake, type Membership, type Outputs, type Phase } from './control.js';
import { bestSighting, hearsOnlyForming, inviteThrong, isThronged, sayHello } from './discovery.js';
import { discoveryOf, foundDomain, isSomebodyThere } from './founding.js';
import { join } from './joining.js';

/** A seeker's turn: it says hello, founds a domain, or offers itself to one. */
export function seek(m: Membership, phase: Phase & { kind: 'seeking' }, now: Millis, out: Outputs): void {
  if ((m.options.founds || m.options.former?.founds) && !m.estate?.state) {
    // the operator knows which other nodes there are
    m.complete = m.options.founds;
    foundDomain(m, now, out);
    return;
  }
  const found = bestSighting(m);
  if (found !== null) {
    const contact = { address: '', probeAt: now, found: null, at: now };
    const seen = found.sighting.number;
    m.phase = { kind: 'joining', domain: found.id, seen, offerAt: now, offers: 0, proof: 0, contact };
    join(m, m.phase, now, out);
    return;
  }
  // a process that stands still hears nobody, and nobody hears it: so that time does not count, and afterwards the
  // process first reads what it has missed
  const { heartbeat } = m.options;
  const discovery = discoveryOf(m, phase);
  const late = Math.max(0, now - phase.lookAt);
  phase.since += late;
  if (late > heartbeat / 4) phase.since = Math.max(phase.since, now + heartbeat / 4 - discovery);
  const heardAt = hearsOnlyForming(m) ? Math.min(m.domainHeardAt, phase.since + m.options.timeout) : m.domainHeardAt;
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
      // looks before it says hello: a process that has not read the last hello by now stands still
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
function elderCandidateUntil(m: Membership, phase: Phase & { kind: 'seeking' }): Millis {
  let until = -Infinity;
  for (const [incarnation, heardAt] of phase.candidates) {
    if (incarnation < m.options.incarnation) until = Math.max(until, heardAt + 5 * m.options.heartbeat);
  }
  return until;
}
