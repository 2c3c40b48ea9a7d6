/** The outgoing connections of a node: opens their sockets and starts their handshakes. */
import type { Socket } from 'node:net';
import type { Found } from '../../lib/membership/found.js';
import { codeOf } from '../errors.js';
import { connectBuffered } from '../read-buffer.js';
import { within } from '../waiting.js';
import { Connection, type ConnectionEvents, answerMillisMax } from './connection.js';
import { ConnectingHandshake } from './encrypted-handshake.js';
import { encodeHandshake, HandshakeReader, meshMagic } from './handshake.js';
import type { ConnectionsOptions } from './listener.js';

/** What an error of connecting proves. EAGAIN: a Unix socket has too many connections that its process has not accepted. */
const foundBy: Readonly<Record<string, Found>> = { ECONNREFUSED: 'nobody', EAGAIN: 'somebody' };

/** Dials other nodes. */
export class Dialler {
  /** The connections that this node has made and that are open. Destroying one ends whatever it was made for. */
  readonly sockets = new Set<Socket>();

  constructor(private readonly own: ConnectionsOptions) {}

  /**
   * Connects to an address and sends a handshake to whoever answers. The connection ends itself unless it is
   * watched in time. `address`: what to advertise in place of this node's own.
   */
  dial(to: string, events: ConnectionEvents, address = this.own.address): Connection {
    const { keyring, tag, magic, handshakes } = this.own;
    const proving = keyring ? new ConnectingHandshake({ keyring, tag, address, magic }) : handshakes?.connecting(to);
    const answer = proving ?? (magic === meshMagic ? new HandshakeReader(tag, magic) : undefined);
    const socket = this.#open(to);
    const connection = new Connection(socket, answer, events);
    connection.hurry();
    socket.once('connect', () => {
      if (isToItself(socket)) connection.fail('nobody listens there (connected to itself)');
      else events.connected?.();
    });
    socket.write(proving?.handshakeMessage ?? encodeHandshake(tag, address, magic));
    return connection;
  }

  /**
   * Probes whether anybody listens at an address: connects, and closes at once. It cannot tell who is there, nor a dead
   * machine from an unreachable one. Never rejects.
   */
  async probe(to: string): Promise<Found> {
    if (this.own.medium.addressFault(to) !== null) return 'silence';
    const socket = this.#open(to);
    const found = new Promise<Found>((end) => {
      socket.once('connect', () => end(isToItself(socket) ? 'nobody' : 'somebody'));
      socket.on('error', (error) => end(foundBy[codeOf(error)] ?? 'silence'));
      socket.once('close', () => end('silence'));
    });
    return within(answerMillisMax, found, 'silence').finally(() => socket.destroy());
  }

  #open(to: string): Socket {
    const socket = connectBuffered(this.own.medium.connectOptions(to));
    this.sockets.add(socket);
    socket.once('close', () => this.sockets.delete(socket));
    return socket;
  }
}

/** True if a socket is connected to itself: where nobody listens, the system may choose the very port it connects to for this end. */
function isToItself({ localAddress, localPort, remoteAddress, remotePort }: Socket): boolean {
  return localPort !== undefined && localPort === remotePort && localAddress === remoteAddress;
}
