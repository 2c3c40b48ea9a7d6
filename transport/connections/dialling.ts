/** Dials another node: opens the socket and starts the handshake. */
import { connect, isIP, type Socket } from 'node:net';
import type { HostPort } from '../addresses.js';
import { Connection, type ConnectionEvents } from './connection.js';
import type { Opening } from './handshaker.js';

/** TCP keep-alive probes an idle connection after this time, so that one to a dead machine does not stay for ever. */
const keepAliveMillis = 5000;

/** The local end of a node's outgoing connections. */
export interface DialOrigin {
  /** A local address; undefined: the system chooses. */
  readonly localAddress: string | undefined;
  /** The connections that this node has made and that are open. Destroying one ends whatever it was made for. */
  readonly sockets: Set<Socket>;
}

/** The callbacks of an outgoing connection. */
export interface DialEvents extends ConnectionEvents {
  /** TCP has connected. The peer has sent nothing yet. */
  connected?(): void;
}

/** Connects to an endpoint and sends a handshake to whoever answers. The connection ends itself unless its `keep` is called in time. */
export function dial(
  to: HostPort,
  origin: DialOrigin,
  { handshakeMessage, handshake }: Opening,
  events: DialEvents,
): Connection {
  const socket = openSocket(to, origin);
  const connection = new Connection(socket, handshake, events);
  connection.hurry();
  socket.once('connect', () => {
    if (isToItself(socket)) connection.fail('nobody listens there (connected to itself)');
    else events.connected?.();
  });
  socket.write(handshakeMessage);
  return connection;
}

/** Opens a socket to an endpoint. */
export function openSocket({ host, port, family }: HostPort, { localAddress, sockets }: DialOrigin): Socket {
  const from = localAddress !== undefined && isIP(localAddress) === family ? { localAddress } : {};
  const socket = connect({
    host,
    port,
    ...from,
    noDelay: true,
    keepAlive: true,
    keepAliveInitialDelay: keepAliveMillis,
  });
  sockets.add(socket);
  socket.once('close', () => sockets.delete(socket));
  return socket;
}

/** True if a socket is connected to itself: where nobody listens, the system may choose the very port it connects to for this end. */
export function isToItself({ localAddress, localPort, remoteAddress, remotePort }: Socket): boolean {
  return localPort === remotePort && localAddress === remoteAddress;
}
