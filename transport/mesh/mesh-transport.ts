/** Runs a mesh, and gives it the methods of a transport. Whoever opens the mesh adds how it finds the first peers. */
import { datagramBacklogBytesMax } from '../../lib/limits.js';
import type { Transport } from '../transport.js';
import { pollUntil } from '../waiting.js';
import { dialDue } from './attempts.js';
import type { Mesh } from './mesh.js';
import { datagramBytesMax, flush, multicast, stream, unicast } from './sending.js';

/** Opening waits so long for the seeds to answer, in milliseconds, so that the first hello finds the nodes that are there. */
export const openMillisMax = 1000;
/** How often a node polls for peers to connect to. */
const pollMillis = 100;

/** The part of a transport that all meshes have in common. */
export type MeshTransport = Omit<Transport, 'isLocal' | 'description' | 'datagramsPending'>;

/** Keeps the mesh connected until the result is closed. */
export function runMesh(mesh: Mesh): MeshTransport {
  const timer = setInterval(() => {
    dialDue(mesh);
    mesh.tellOfParts();
  }, pollMillis).unref();
  let closed: Promise<void> | undefined;
  return {
    address: mesh.self,
    isProtected: mesh.options.keyring !== undefined,
    datagramBytesMax,
    receiveBufferBytes: datagramBacklogBytesMax,
    multicast: (bytes) => multicast(mesh, bytes),
    unicast: (to, bytes) => unicast(mesh, to, bytes),
    stream: (to, bytes) => stream(mesh, to, bytes),
    streamBacklog: (to) => mesh.peers.get(to)?.flow.stream.bytes ?? 0,
    tether(addresses) {
      mesh.targets.tether(addresses);
      dialDue(mesh);
    },
    setNodes(addresses) {
      mesh.targets.setNodes(addresses);
      dialDue(mesh);
    },
    probe: (to) => mesh.dialler.probe(to),
    statistics: () => ({ datagramsDropped: mesh.droppedCount, connectionsRefused: mesh.listener.refused }),
    close(millisMax) {
      clearInterval(timer);
      flush(mesh);
      return (closed ??= mesh.close(millisMax));
    },
  };
}

/** Replaces the seeds, and dials the new ones. */
export function followSeeds(mesh: Mesh, addresses: readonly string[]): void {
  mesh.targets.setSeeds(addresses);
  dialDue(mesh);
}

/** Resolves when each seed has answered or refused, or after {@link openMillisMax}. */
export function seedsSettled(mesh: Mesh): Promise<void> {
  return pollUntil(openMillisMax, () => mesh.targets.isSettled);
}
