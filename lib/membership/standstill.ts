/**
 * Standstills: why is a node of this machine silent?
 *
 * Confirmed deaths rest on the assumption that running processes of one machine hear each other (`deaths.ts`). So a
 * silent node stands still, at a breakpoint or in a long computation, or this process has stood still itself.
 *
 * A node checks that assumption where it can. While another node is silent, it looks whether some process leaves its
 * packets unread. If all have read theirs for a timeout, the silent one runs and is not heard. Its silence is then
 * *unexplained*, and this node never goes on by itself without it.
 */
import type { Millis } from '../ids.js';
import { wake, type Membership, type Outputs } from './control.js';
import type { Found } from './found.js';
import type { Peer } from './others.js';
import { confirmsDeaths } from './quorum.js';

/** Looks at the machine, at most once a heartbeat. */
export function lookSoon(m: Membership, now: Millis, out: Outputs): void {
  const { detector, options } = m;
  if (now < detector.lookAt) return wake(m, detector.lookAt);
  detector.lookAt = now + options.heartbeat;
  out.push({ kind: 'look' });
}

/** Takes in what the machine shows. `silence`: it cannot tell, so the assumption stands unchecked. */
export function noteStandstill(m: Membership, found: Found, now: Millis): void {
  if (m.phase.kind !== 'member' || m.state === null || !confirmsDeaths(m.state)) return;
  m.detector.lastLook = { found, at: now };
  for (const { incarnation } of m.state.nodes) {
    const peer = m.peers.get(incarnation);
    if (peer === undefined) continue;
    // a later stall of this process must not explain it
    if (!isExplained(m, peer, now)) peer.lostAfter = peer.heardAt;
    else if (found !== 'nobody') peer.stillAt = now;
  }
}

/** True if the node was heard within the timeout, or if one of the two processes stood still since it was. */
export function isExplained({ detector, options }: Membership, peer: Peer, now: Millis): boolean {
  if (peer.lostAfter === peer.heardAt) return false;
  return now - Math.max(peer.heardAt, peer.stillAt ?? -Infinity, detector.awakeSince) <= options.timeout;
}
