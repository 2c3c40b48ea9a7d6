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
import { type ListenerOptions, Listener } from '../connections/listener.js';
import { meshMagic } from '../connections/handshake.js';
import type { TransportHandlers } from '../transport.js';
import { Peers } from './peers.js';
import { Targets } from './targets.js';

/** What a mesh needs from its transport. */
export interface MeshOptions extends Omit<ListenerOptions, 'magic'> {
  readonly handlers: TransportHandlers;
  /** Connects only to this machine, from this address; undefined: to anywhere. */
  readonly localAddress: string | undefined;
}

/** One node's mesh: the state that the functions of this folder share. */
export class Mesh {
  /** The address that this node advertises. */
  readonly self: string;
  readonly dialler: Dialler;
  readonly listener: Listener;
  readonly targets: Targets;
  readonly peers: Peers;
  /** The random addresses of running self-checks, and whether each has arrived at this node's listener. */
  readonly selfChecks = new Map<string, boolean>();
  /** The multicasts of this turn of the event loop. */
  readonly multicasts: Uint8Array[] = [];
  isFlushDue = false;
  readonly #unwatch: (() => void) | undefined;

  constructor(readonly options: MeshOptions) {
    const own = { ...options, magic: meshMagic };
    this.self = options.address;
    this.targets = new Targets(this.self);
    this.peers = new Peers(this.self, this.targets, options.handlers, options.reporter);
    this.dialler = new Dialler(own, options.localAddress);
    this.listener = new Listener(own, {
      identified: (socket, address, rest, records) => {
        if (this.selfChecks.has(address)) {
          this.selfChecks.set(address, true);
          socket.destroy();
        } else if (address === this.self) socket.end(() => socket.destroy());
        else this.peers.arrive(address, socket, rest, records);
      },
    });
    this.#unwatch = options.keyring?.watch(() => this.peers.known.forEach(({ link }) => link?.rekey()));
  }

  /** Writes what is queued and calls no handler any more. Call it once. */
  close(): Promise<void> {
    this.#unwatch?.();
    this.peers.isClosing = true;
    return this.listener.close(this.dialler.sockets, () => this.peers.finishIdle());
  }
}
