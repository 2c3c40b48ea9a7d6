/**
 * A full mesh: one TCP connection to each peer carries datagrams and stream messages in both directions.
 *
 * A peer is known by the address that it advertises in the handshake. The dialled address may differ: it can be a seed,
 * a DNS record or a forwarded port.
 *
 * | subject | file |
 * |---|---|
 * | whom to dial, and when | `targets.ts` |
 * | dialling, and who answers | `attempts.ts` |
 * | which connection to a peer is used, and what its break means | `peers.ts` |
 * | what is sent to whom | `sending.ts` |
 * | the write queue of one peer | `write-queue.ts` |
 */
import { Dialler } from '../connections/dialling.js';
import { openListener, type ListenerOptions } from '../connections/listener.js';
import { meshMagic } from '../connections/handshake.js';
import type { TransportHandlers } from '../transport.js';
import { beginAttempt } from './attempts.js';
import { Peers } from './peers.js';
import { flush } from './sending.js';
import type { Mesh } from './state.js';
import { Targets } from './targets.js';

/** How often a node polls for peers to connect to. */
const pollMillis = 100;

/** What a mesh needs from its transport. */
export interface MeshOptions extends Omit<ListenerOptions, 'magic'> {
  readonly handlers: TransportHandlers;
  /** Connects only to this machine, from this address; undefined: to anywhere. */
  readonly localAddress: string | undefined;
}

/** Opens a mesh. */
export function openMesh(options: MeshOptions): Mesh {
  const { address: self, keyring, handlers, reporter, localAddress } = options;
  const own = { ...options, magic: meshMagic };
  const targets = new Targets(self);
  const peers = new Peers(self, targets, handlers, reporter);
  const timer = setInterval(() => {
    dialDue(mesh);
    peers.tellOfParts();
  }, pollMillis).unref();
  const unwatch = keyring?.watch(() => {
    for (const { link } of peers.all()) link?.rekey();
  });
  const listener = openListener(own, {
    identified(socket, address, rest, records) {
      if (mesh.selfChecks.has(address)) {
        mesh.selfChecks.set(address, true);
        socket.destroy();
      } else if (address === self) socket.end(() => socket.destroy());
      else peers.arrive(address, socket, rest, records);
    },
  });
  const mesh: Mesh = {
    self,
    dialler: new Dialler(own, localAddress),
    listener,
    targets,
    peers,
    handlers,
    reporter,
    selfChecks: new Map(),
    multicasts: [],
    isFlushDue: false,
    close() {
      flush(mesh);
      clearInterval(timer);
      unwatch?.();
      return listener.close(mesh.dialler.sockets, peers.finish());
    },
  };
  return mesh;
}

/** Dials whoever ought to be connected and is not. */
export function dialDue(mesh: Mesh): void {
  if (mesh.peers.isClosing) return;
  const isLinked = (peer: string): boolean => (mesh.peers.get(peer)?.link ?? null) !== null;
  for (const target of mesh.targets.due(performance.now(), isLinked)) beginAttempt(mesh, target);
}
