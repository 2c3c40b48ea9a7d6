/** Sends over a mesh. A peer that reads too slowly loses datagrams, and its stream breaks once the backlog is full. */
import {
  connectingBytesMax,
  datagramBacklogBytesMax,
  streamBacklogBytesMax,
  streamMessageBytesMax,
} from '../../lib/limits.js';
import { MessageKind, unitsOf } from '../connections/messages.js';
import { checkSize } from '../errors.js';
import { beginAttempt } from './attempts.js';
import { isReachable, type Mesh, type MeshPeer } from './mesh.js';

/** As with UDP. The core packs up to so many bytes together, and a heartbeat may have to wait behind as many. */
export const datagramBytesMax = 60_000;

/** Sends a datagram to every peer that is connected or may soon be. Its bytes must never be changed. */
export function multicast(mesh: Mesh, bytes: Uint8Array): false {
  checkSize('datagram', bytes, datagramBytesMax);
  if (mesh.isClosing) return false;
  mesh.multicasts.push(bytes);
  flushSoon(mesh);
  return false;
}

/** Sends a datagram to one address. */
export function unicast(mesh: Mesh, to: string, bytes: Uint8Array): void {
  checkSize('datagram', bytes, datagramBytesMax);
  if (mesh.isClosing) return;
  if (to === mesh.self) return loopBack(mesh, 'datagram', bytes);
  const fault = mesh.peers.has(to) ? null : mesh.options.medium.addressFault(to);
  if (fault !== null) return mesh.options.reporter.report('unicast-address', `unicast to '${to}': ${fault}`);
  const peer = mesh.at(to);
  if (reach(mesh, peer, false) && hasRoom(peer, bytes.length)) {
    peer.flow.datagrams.add(bytes);
    flushSoon(mesh);
  } else {
    mesh.drop(peer, 1);
    mesh.prune(peer);
  }
}

/** Sends a stream message to one address. Throws if the message is over 1 MiB. */
export function stream(mesh: Mesh, to: string, bytes: Uint8Array): void {
  checkSize('stream message', bytes, streamMessageBytesMax);
  if (mesh.isClosing) return;
  if (to === mesh.self) return loopBack(mesh, 'stream', bytes);
  const fault = mesh.peers.has(to) ? null : mesh.options.medium.addressFault(to);
  const peer = mesh.at(to);
  if (fault !== null) return mesh.doom(peer, fault);
  if (!reach(mesh, peer, true)) return;
  if (peer.flow.stream.bytes + bytes.length > streamBacklogBytesMax)
    return mesh.doom(peer, `more than ${streamBacklogBytesMax} bytes are waiting to be written to it`);
  peer.hasMessages = true;
  peer.flow.stream.add(bytes);
  flushSoon(mesh);
}

function loopBack(mesh: Mesh, by: 'datagram' | 'stream', bytes: Uint8Array): void {
  setImmediate(() => {
    if (!mesh.isClosing) mesh.options.handlers[by](bytes.slice(), mesh.self);
  });
}

/** True if a peer is connected or may soon be. Dials it if need be; what is urgent does not wait for the back-off. */
function reach(mesh: Mesh, peer: MeshPeer, isUrgent: boolean): boolean {
  if (peer.isDoomed) return false;
  if (isReachable(peer)) return true;
  const target = mesh.targets.at(peer.address);
  if (!isUrgent && performance.now() < target.retryAt) return false;
  if (!target.isDialled) beginAttempt(mesh, target);
  return !peer.isDoomed;
}

function flushSoon(mesh: Mesh): void {
  if (mesh.isFlushDue) return;
  mesh.isFlushDue = true;
  process.nextTick(flush, mesh);
}

/** Frames this turn's multicasts once for all peers, and writes each connection's queue in one system call. */
export function flush(mesh: Mesh): void {
  const shared = unitsOf(mesh.multicasts.splice(0), MessageKind.datagram);
  mesh.isFlushDue = false;
  for (const peer of mesh.peers.values()) {
    for (const unit of shared) {
      if (peer.isDoomed) continue;
      if (hasRoom(peer, unit.bytes)) peer.flow.datagrams.addShared(unit);
      else mesh.drop(peer, unit.count);
    }
    peer.flow.pump(peer.link);
  }
}

function hasRoom({ flow, link }: MeshPeer, bytes: number): boolean {
  return flow.datagrams.bytes + bytes <= (link === null ? connectingBytesMax : datagramBacklogBytesMax);
}
