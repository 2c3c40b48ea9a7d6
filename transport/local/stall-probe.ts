/**
 * Tells whether a node of this machine stalls. The kernel does not show what a Unix socket has left unread, so the probe
 * sends pings, which a process answers as soon as its event loop runs. A node that has ended has no beacon.
 */
import type { Found } from '../../lib/events.js';
import type { Mesh } from '../mesh/mesh.js';
import type { Neighbours } from './neighbours.js';

/** A process that runs answers a ping within this time, in milliseconds. */
const answerMillis = 20;
/** A sign of life shows for so long that a process runs, in milliseconds. By default the core probes more often. */
const freshMillis = 150;

/** Probes all neighbours. `somebody`: one stalls. `nobody`: none does. `silence`: the next probe will tell. */
export function lookAtAll(mesh: Mesh, { own, others }: Neighbours): Found {
  const found = [
    ...own.map((address) => lookAt(mesh, address)),
    // until it has proven its key, a node of another user must not keep this one waiting for ever
    ...others.map((address) => (mesh.peers.get(address)?.link ? lookAt(mesh, address) : 'silence')),
  ];
  return found.includes('somebody') ? 'somebody' : found.includes('silence') ? 'silence' : 'nobody';
}

/** Probes the node at an address that has a beacon. */
export function lookAt(mesh: Mesh, address: string): Found {
  if (address === mesh.self) return 'nobody';
  const link = mesh.peers.get(address)?.link;
  if (!link) return 'somebody';
  const now = performance.now();
  if (now - link.ping(now) > answerMillis) return 'somebody';
  return now - link.heardAt <= freshMillis ? 'nobody' : 'silence';
}
