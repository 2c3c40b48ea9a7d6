/** Opens the sockets of UDP multicast. An error says what to do. */
import { randomInt } from 'node:crypto';
import { createSocket, type SocketOptions, type Socket } from 'node:dgram';
import { createServer, type Server } from 'node:net';
import { once } from 'node:events';
import { formatAddress, type HostPort, type Interface } from '../addresses.js';
import { listen } from '../connections/listener.js';
import { codeOf, failedTo, TransportError } from '../errors.js';
import type { MulticastPlace } from './multicast-options.js';

/**
 * The size of the buffers that sockets ask for, in both directions. Systems grant less (Linux: `net.core.rmem_max`). Larger buffers would only delay the
 * news that a receiver is too slow.
 */
export const bufferBytesWanted = 8 * 1024 * 1024;
const bufferBytesMin = 64 * 1024;
/** What Linux gives a socket that has not asked: half of `net.core.rmem_default`. */
const bufferBytesDefault = 104 * 1024;

/** How often to try for a port that is free for both UDP and TCP. A try rarely fails. */
const portTriesMax = 32;

/**
 * The dynamic ports (RFC 6335). After a failure the next try takes one of them at random. Windows would hand out the
 * following port, and reserves hundreds in a row for Hyper-V, WSL and Docker.
 */
const dynamicPorts = [49_152, 65_536] as const;

function open(family: 4 | 6, reuseAddr: boolean): Socket {
  // addresses are numeric already: saying so saves each datagram a trip through the event loop
  const lookup: SocketOptions['lookup'] = (address, _options, done) => done(null, address, family);
  return createSocket({ type: `udp${family}`, reuseAddr, ipv6Only: family === 6, lookup });
}

/** Binds a UDP socket. `exclusive`: otherwise the primary of a Node.js cluster would bind one socket for all its workers. */
async function bind(socket: Socket, address: string, port: number): Promise<void> {
  // it may be bound before the call returns
  const bound = once(socket, 'listening');
  socket.bind({ address, port, exclusive: true });
  await bound;
}

/** Windows says EACCES for a port that is reserved, or that another program has for itself alone. */
function isPortTaken(error: unknown): boolean {
  return ['EADDRINUSE', 'EACCES'].includes(codeOf(error));
}

/** Closes a socket. */
export function closeSocket(socket: Socket | Server): Promise<void> {
  return new Promise((resolve) => socket.close(() => resolve()));
}

/** The three sockets of a node. */
export type Sockets = { readonly group: Socket; readonly unicast: Socket; readonly server: Server };

/** Opens all sockets of a node, or none. */
export async function openSockets({ on, multicast, ttl, unicastPort }: MulticastPlace): Promise<Sockets> {
  await checkRoute(multicast, on);
  const group = await openGroup(multicast, on);
  const { unicast, server } = await openPair(on, unicastPort).catch(async (error: unknown) => {
    await closeSocket(group);
    throw error;
  });
  try {
    unicast.setMulticastInterface(on.forMulticast);
    unicast.setMulticastLoopback(true);
    unicast.setMulticastTTL(ttl);
    return { group, unicast, server };
  } catch (error) {
    await Promise.all([group, unicast, server].map(closeSocket));
    throw failedTo(`cannot send multicasts from ${on.address}`, error, 'choose another interface or ttl');
  }
}

/** Opens a UDP socket and a TCP server on one port, which becomes this node's. `wanted`: the port; 0: the system chooses. */
async function openPair({ address, family }: Interface, wanted: number): Promise<Omit<Sockets, 'group'>> {
  let last: unknown;
  for (let tries = 0; tries < portTriesMax; tries++) {
    const unicast = open(family, false);
    const server = createServer({ noDelay: true });
    try {
      await bind(unicast, address, tries === 0 ? wanted : randomInt(...dynamicPorts));
      await listen(server, address, unicast.address().port);
      return { unicast, server };
    } catch (error) {
      last = error;
      await closeSocket(unicast);
      if (wanted !== 0 || !isPortTaken(error)) break;
    }
  }
  const [port, remedy] =
    wanted === 0
      ? ['a UDP and a TCP port', 'choose another interface, or free some ports']
      : [`UDP and TCP port ${wanted}`, 'choose another unicastPort: each node of a machine has its own'];
  throw failedTo(`cannot open ${port} on ${address}`, last, remedy);
}

/** Opens a socket that is a member of the multicast group on one interface. All nodes of a domain on a host share its port. */
export async function openGroup({ host, port, family }: HostPort, on: Interface): Promise<Socket> {
  const socket = open(family, true);
  // Bound to the group's address the socket hears nothing but this group; bound to any, Linux would also give it
  // what other processes have joined on the same port. Windows does not bind to a multicast address.
  const any = family === 4 ? '0.0.0.0' : '::';
  const local = process.platform === 'win32' ? any : host;
  try {
    await bind(socket, local, port);
    socket.addMembership(host, on.forMulticast);
    return socket;
  } catch (error) {
    await closeSocket(socket);
    const where = `${formatAddress(host, port)} on interface ${on.address} (${on.name})`;
    const remedy = isPortTaken(error)
      ? 'choose another port: udpMulticast({ port })'
      : 'choose another interface or multicast address: udpMulticast({ interface, address })';
    throw failedTo(`cannot receive multicasts to ${where}`, error, remedy);
  }
}

/**
 * Throws if multicasts cannot leave by this interface. IPv4 needs no route once the interface is named. IPv6 does, and a loopback interface has
 * none on Linux.
 */
async function checkRoute({ host, port, family }: HostPort, on: Interface): Promise<void> {
  if (family === 4) return;
  const socket = open(family, false);
  try {
    await bind(socket, on.address, 0);
    socket.setMulticastInterface(on.forMulticast);
    await new Promise<void>((resolve, reject) => {
      socket.once('error', reject);
      // this sends nothing: the system only looks up the route
      socket.connect(port, host, (error?: Error) => (error ? reject(error) : resolve()));
    });
  } catch (error) {
    const why = `no multicasts to ${host} can be sent from ${on.address} (${on.name})`;
    throw on.loopback
      ? new TransportError(`${why}: the loopback interface carries none of IPv6 here; use 127.0.0.1`, { cause: error })
      : failedTo(why, error, `look for a route to ff00::/8 on ${on.name}, or choose another interface`);
  } finally {
    await closeSocket(socket);
  }
}

/** Asks for a buffer. Returns the size that was granted. */
export function setBuffer(socket: Socket, direction: 'Recv' | 'Send'): number {
  // Deno only pretends to set it. Flow control that counts on the pretended size would overrun the real one
  if ('deno' in process.versions) return bufferBytesDefault;
  for (let size = bufferBytesWanted; size >= bufferBytesMin; size /= 2) {
    try {
      socket[`set${direction}BufferSize`](size);
      break;
    } catch {
      // BSD refuses what is too large where Linux grants less: ask for less
    }
  }
  const size = socket[`get${direction}BufferSize`]();
  // Linux doubles what it grants, to account for its own overhead per datagram, and reports the double
  return process.platform === 'linux' ? size / 2 : size;
}
