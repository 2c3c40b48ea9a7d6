/**
 * Probation: when an excluded node may come back.
 *
 * An excluded node comes back as a new incarnation. If the reason for its exclusion still holds, the domain would
 * exclude it again: with a link that is gone for good, the node would go and come for ever. So the domain lets in a
 * node from the address of an excluded one only once that node and all members hear each other.
 *
 * Only packets to all count as heard. An offer names the members that its sender hears. A heartbeat names the nodes
 * outside any domain that its sender hears.
 */
import type { DomainId, Incarnation, Millis } from '../ids.js';
import { nodesMax } from '../limits.js';
import type { Membership } from './control.js';
import { domainTag } from './domain-ids.js';
import type { Offer } from './others.js';
import { nodeByIncarnation, nodeOf, type Decree, type DomainState } from './state.js';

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

/** Remembers the addresses of the nodes that a decree excludes. If there are too many, forgets the oldest. */
export function noteExclusions(m: Membership, before: DomainState, decree: Decree): void {
  for (const change of decree.changes) {
    const node = change.kind === 'exclude' ? nodeOf(before, change.node) : undefined;
    if (node === undefined) continue;
    m.excludedFrom.delete(node.address);
    m.excludedFrom.add(node.address);
    if (m.excludedFrom.size <= nodesMax) continue;
    for (const oldest of m.excludedFrom) {
      m.excludedFrom.delete(oldest);
      break;
    }
  }
}

/** True if a node that offers itself is not on probation, or if it and all members hear each other. */
export function isHeardByAll(m: Membership, state: DomainState, offer: Offer, now: Millis): boolean {
  if (!m.excludedFrom.has(offer.address)) return true;
  return state.nodes.every(({ id, incarnation }) => {
    if (m.suspects.has(id)) return true;
    if (!offer.hears.has(incarnation)) return false;
    if (id !== m.id) return m.peers.get(incarnation)?.strangers.includes(offer.incarnation);
    return now - (m.peers.get(offer.incarnation)?.heardToAllAt ?? -Infinity) <= m.options.timeout;
  });
}
