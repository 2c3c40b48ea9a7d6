/**
 * Forgetting decrees early. The log keeps its last decrees whatever their size, and those of a domain that opens and
 * leaves many groups name thousands of groups that are gone. So a large log drops what no known node can need.
 */
import type { DecreeNumber, Millis } from '../ids.js';
import { logChangesKept } from '../limits.js';
import type { Membership } from './control.js';
import { tail } from './decree-log.js';
import { domainTag } from './domain-ids.js';
import type { DomainState } from './state.js';

/** Drops the oldest decrees of a large log, as far as all nodes have them. What a joiner or the disk gets stays. */
export function forgetDecrees(m: Membership, state: DomainState, now: Millis): void {
  const { log } = m;
  let changes = log.reduce((sum, decree) => sum + decree.changes.length, 0);
  if (changes <= logChangesKept) return;
  const last = Math.min(knownToAll(m, state, now), state.number - tail(log).length);
  for (let oldest = log[0]; oldest && oldest.number <= last && changes > logChangesKept; oldest = log[0]) {
    changes -= oldest.changes.length;
    log.shift();
  }
}

/** The last decree that all have: the domain's nodes, those that have just gone, and those that offer themselves. */
function knownToAll({ id, peers, offers, options }: Membership, state: DomainState, now: Millis): DecreeNumber {
  const tag = domainTag(state.id);
  let known = state.number;
  for (const node of state.nodes) if (node.id !== id) known = Math.min(known, peers.get(node.incarnation)?.number ?? 0);
  for (const peer of peers.values())
    if (peer.tag === tag && now - peer.heardAt <= options.timeout) known = Math.min(known, peer.number);
  for (const { seen, lastAt } of offers.values()) if (now - lastAt <= options.timeout) known = Math.min(known, seen);
  return known;
}
