/**
 * Tells a frozen seed from an absent one, so that a starting node does not bootstrap a second domain beside a stalled
 * one. The kernel accepts connections even for a stopped process, and a running node is never silent on a connection
 * for long.
 */
import type { Found } from '../../lib/events.js';
import type { Mesh } from './mesh.js';

/** A living node answers a handshake in less than this, in milliseconds, and then speaks: it looks for a domain, or is in one. */
const answerMillis = 150;
/** An idle node sends a keep-alive at least this often, in milliseconds. */
const aliveMillis = 1500;
/**
 * A process that accepts connections for this long, in milliseconds, and never sends a handshake is most likely no node
 * of the domain.
 */
const muteMillisMax = 10_000;
/** The first packet of a far node comes two round trips after its handshake. With losses that takes up to this long, in milliseconds. */
const firstWordMillisMax = 5000;

/** `somebody`: a seed is frozen. `nobody`: no seed is. `silence`: it is too early to tell. */
export function localProbeOf({ targets, peers }: Mesh, now: number): Found {
  let found: Found = targets.seeds.size > 0 ? 'nobody' : 'silence';
  for (const { peer, muteSince, handshakeAt, isFree } of targets.otherSeeds) {
    const { link, hasSpoken } = peers.get(peer) ?? {};
    if (handshakeAt !== null && !hasSpoken && now - handshakeAt < firstWordMillisMax) return 'somebody';
    if (link) {
      if (now - link.heardAt > aliveMillis) return 'somebody';
      // it speaks, so it would answer too
      if (now - link.heardAt <= answerMillis) continue;
    } else if (muteSince !== null && now - muteSince < muteMillisMax) {
      if (now - muteSince > answerMillis) return 'somebody';
    } else if (isFree) continue;
    // it may be about to speak
    found = 'silence';
  }
  return found;
}
