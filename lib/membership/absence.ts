/**
 * Absence: whether a node that is not heard has ended. Silence never shows that. A process has ended if its machine
 * answers that nobody listens at its address, or if another process speaks from there.
 */
import { incarnationOf, type Millis } from '../ids.js';
import type { Membership, Outputs } from './control.js';
import { domainTag } from './domain-ids.js';
import type { Found } from './found.js';
import type { DomainState, Seat } from './state.js';

/** The answer of a probe counts for so many timeouts. The next probe follows after one. */
const timeoutsKnown = 3;

/**
 * True if nobody has lately listened at the seat's address. Probes the address when that is due. `isCountedOut`: others
 * have all seats, so it is enough that a broker knows no such subscriber.
 */
export function isDeserted(
  m: Membership,
  { id, address }: Seat,
  now: Millis,
  out: Outputs,
  isCountedOut = false,
): boolean {
  // some living nodes can never be connected to (E4)
  const peer = m.peers.get(incarnationOf(id));
  if (address === m.options.address || (peer?.reached === false && peer.heardAt > -Infinity)) return false;
  const { timeout } = m.options;
  const probe = m.probes.get(address) ?? { dueAt: now, desertedAt: -Infinity };
  m.probes.set(address, probe);
  if (now >= probe.dueAt) {
    probe.dueAt = now + timeout;
    out.push({ kind: 'probe', to: address, isKnown: !isCountedOut });
  }
  return now - probe.desertedAt <= timeoutsKnown * timeout;
}

/** Takes in the result of a probe. */
export function noteDeserted(m: Membership, address: string, found: Found, now: Millis): void {
  const probe = m.probes.get(address);
  if (probe) probe.desertedAt = found === 'nobody' ? now : -Infinity;
}

/** Forgets the addresses that nobody has asked about for a while. */
export function forgetProbes(m: Membership, now: Millis): void {
  for (const [address, { dueAt }] of m.probes) if (now - dueAt > m.options.timeout) m.probes.delete(address);
}

/** True if another life has the seat's address, and is no node of this founding. */
export function isReplaced(m: Membership, state: DomainState, { id, address }: Seat, now: Millis): boolean {
  if (address === m.options.address) return id !== m.id;
  const tag = domainTag(state.id);
  const last = m.peers.get(incarnationOf(id))?.heardAt ?? -Infinity;
  const since = Math.max(last, now - m.options.timeout);
  return [...m.peers.values()].some((peer) => peer.address === address && peer.tag !== tag && peer.heardAt > since);
}
