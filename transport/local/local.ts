/**
 * The default transport: a mesh of Unix sockets between the processes of one machine, closed to other users.
 *
 * It needs no file, so it does not matter which folders two processes share, or what removes files. Nodes find each other
 * by their beacons (`neighbours.ts`), connect by abstract sockets (`unix-medium.ts`), and prove their user
 * (`user-handshake.ts`) or the domain's key.
 */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { inspect } from 'node:util';
import { domainTag } from '../addresses.js';
import { admit } from '../beacons/admission.js';
import { type Beacon, hostOf, raiseBeacon, readBeacons, socketTable } from '../beacons/beacon.js';
import { listedDirectories } from '../beacons/directories.js';
import { meshMagic } from '../connections/handshake.js';
import { drawShare } from '../encryption/key-agreement.js';
import { failedTo, messageOf, TransportError } from '../errors.js';
import type { Keyring } from '../keyring.js';
import { Mesh } from '../mesh/mesh.js';
import { followSeeds, runMesh, seedsSettled } from '../mesh/mesh-transport.js';
import { createReporter, type Reporter } from '../reporter.js';
import type { Transport, TransportFactory, TransportHandlers } from '../transport.js';
import { udpMulticast } from '../udp/udp-multicast.js';
import { Neighbours } from './neighbours.js';
import { lookAt, lookAtAll } from './stall-probe.js';
import { addressAt, socketName, unixMedium } from './unix-medium.js';
import { fingerprintOf, userHandshakes } from './user-handshake.js';

/**
 * How often a process reads the beacons, in milliseconds. A newcomer connects to the nodes that are there, so a node
 * rarely finds anything new. But nobody looks for an observer.
 */
const scanMillis = { node: 5000, observer: 100 };

/**
 * What may be under way to a node, for a window of 1 MiB. A Unix socket holds only 208 KiB, and the rest waits at the
 * sender. With less, the sender stops for acknowledgements. With more, packets wait long enough to cause full collections.
 */
const receiveBufferBytes = 1280 * 1024;

/**
 * The default transport, for the processes of one machine. They need only the domain's name to find each other.
 *
 * On Linux it uses Unix sockets, and no other user can read or send anything. With a key it encrypts, and lets in the
 * processes of any user who has the key. On other systems it is UDP multicast on the loopback interface, which only a key
 * closes to other users.
 *
 * The factory rejects with a `TransportError` if the system forbids what it needs, or if this user already runs the
 * domain on this machine with another transport or key.
 *
 * @example
 * ```ts
 * const transport = process.env['STAGE'] === 'live' ? tcp({ dns: 'shop.internal:7000' }) : local();
 * start(groups({ domain: 'shop', key, voters: 3, directory: '/var/lib/shop', transport }));
 * ```
 */
export function local(): TransportFactory;
export function local(...options: readonly unknown[]): TransportFactory {
  if (options.length === 0) return localFor('program');
  return () => Promise.reject(new TransportError(`local() takes no options, not ${inspect(options[0])}`));
}

/**
 * {@link local} for a program or for the command line. Root's command means the running domain of its name, whoever owns that,
 * so it never founds one beside a user's. Root's program does, or any user could keep it from starting.
 */
export function localFor(purpose: Opening['purpose']): TransportFactory {
  return async (domain, handlers, keyring, _insecure, isScript, isObserver = false): Promise<Transport> => {
    if (process.platform !== 'linux') return udpMulticast()(domain, handlers, keyring, true, isScript, isObserver);
    const reporter = createReporter((error) => handlers.error(error));
    const opening = { domain, handlers, keyring, isObserver, purpose, reporter };
    try {
      return await raiseBeacon((beacon) => openAt(beacon, opening));
    } catch (error) {
      reporter.close();
      if (error instanceof TransportError) throw error;
      throw failedTo(
        'the default transport cannot be opened',
        error,
        `it needs Unix sockets, the loopback interface and ${socketTable}. Allow these, or use tcp() with a key`,
      );
    }
  };
}

interface Opening {
  readonly domain: string;
  readonly handlers: TransportHandlers;
  readonly keyring: Keyring | undefined;
  readonly isObserver: boolean;
  readonly purpose: 'program' | 'command';
  readonly reporter: Reporter;
}

/** Opens the transport at the port of a new beacon. If it rejects, the beacon is all that is left to close. */
async function openAt(beacon: Beacon, opening: Opening): Promise<Transport> {
  const { domain, handlers, keyring, isObserver, purpose, reporter } = opening;
  const neighbours = new Neighbours(opening, reporter);
  const { listing } = neighbours;
  const share = keyring === undefined ? drawShare() : undefined;
  const proof = share ? fingerprintOf(share.bytes) : [hostOf('has a key')];
  const show = (hosts: readonly string[]) => beacon.show(isObserver ? proof : [...proof, ...hosts]);

  await beacon.show(proof);
  const address = addressAt(beacon.port);
  const tag = domainTag(domain);
  const server = createServer();
  await once(server.listen({ path: socketName(tag, address), exclusive: true }), 'listening');
  const handshakes = share && userHandshakes({ tag, address, share, isTrusted: neighbours.isTrusted });
  const identity = { address, tag, magic: meshMagic, keyring, handshakes };
  const mesh = new Mesh({ ...identity, server, medium: unixMedium(tag), handlers, reporter, logsSeeds: false });
  try {
    checkVisible(beacon, proof);
    // root's observer learns whose domain it means
    if (isObserver) neighbours.scan();
    await admit({ listing, uid: neighbours.owner, isObserver, show });
    neighbours.scan();
    if (purpose === 'command' && !isObserver) neighbours.refuseDomainOfUser(address);
  } catch (error) {
    await mesh.close();
    throw error;
  }

  const running = runMesh(mesh);
  const follow = (): void => followSeeds(mesh, [...neighbours.own, ...neighbours.others]);
  const rescan = (): boolean => {
    try {
      neighbours.scan();
      follow();
      return true;
    } catch (error) {
      reporter.report('scan', `cannot look for other nodes: ${messageOf(error)}`);
      return false;
    }
  };
  const timer = setInterval(rescan, isObserver ? scanMillis.observer : scanMillis.node).unref();
  const relist = (what: string): void => {
    if (closed !== undefined) return;
    show(listing.hosts).catch((error: unknown) =>
      reporter.report('beacon', `cannot list ${what}: ${messageOf(error)}`),
    );
  };
  const unwatch = keyring?.watch(() => relist('a new key'));
  async function close(millisMax?: number): Promise<void> {
    clearInterval(timer);
    unwatch?.();
    reporter.close();
    // connections that carry this node's last messages may still have to check its proof
    await Promise.all([beacon.show(proof), running.close(millisMax)]);
    beacon.close();
  }
  let closed: Promise<void> | undefined;
  follow();
  await seedsSettled(mesh);
  return {
    ...running,
    receiveBufferBytes,
    isLossless: true,
    isLocal: true,
    isLoopback: true,
    description: `${keyring === undefined ? 'private' : 'encrypted'} Unix sockets, as ${address}`,
    look(peer) {
      if (peer === undefined) return rescan() ? lookAtAll(mesh, neighbours) : 'silence';
      return neighbours.own.includes(peer) ? lookAt(mesh, peer) : 'silence';
    },
    directories: listedDirectories(listing, () => relist('the directory')),
    get datagramsPending() {
      return mesh.datagramsPending;
    },
    close: (millisMax) => (closed ??= close(millisMax)),
  };
}

/** Some sandboxes imitate Linux, and list no sockets. There each process would found a domain of its own. */
function checkVisible(beacon: Beacon, proof: readonly string[]): void {
  const isListed = (): boolean =>
    readBeacons().some(({ port, hosts }) => port === beacon.port && proof.some((host) => hosts.has(host)));
  if (!isListed() && !isListed() && !isListed())
    throw new Error('the system does not list the sockets of this process');
}
