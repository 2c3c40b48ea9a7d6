/**
 * The TCP transport, for networks without multicast. Each node has one connection to each other node, and writes a
 * multicast to all of them. The core knows who is in the domain; seeds, DNS or a file tell where to find the first
 * nodes.
 *
 * Datagrams travel over the connections as stream messages do, but are dropped when a peer reads too slowly.
 */
import { createServer, type AddressInfo, type Server } from 'node:net';
import { datagramBacklogBytesMax, streamMessageBytesMax } from '../../lib/limits.js';
import { canonicalAddress, isLoopback, type HostPort, domainTag } from '../addresses.js';
import { listen } from '../connections/listener.js';
import { codeOf, failedTo } from '../errors.js';
import { PeerDiscovery } from '../discovery/discovery.js';
import { doubtOf, placeOf, type NodeAddresses } from '../discovery/node-addresses.js';
import { dialDue } from '../mesh/attempts.js';
import { Mesh } from '../mesh/mesh.js';
import { localProbeOf } from '../mesh/seed-probe.js';
import { datagramBytesMax, multicast, stream, unicast, flush } from '../mesh/sending.js';
import { within, pollUntil } from '../waiting.js';
import { createReporter } from '../reporter.js';
import { refuseExposure } from '../encryption/exposure.js';
import type { Transport, TransportFactory } from '../transport.js';
import { checkTcpOptions, type CheckedTcpOptions, type TcpOptions } from './tcp-options.js';

/** Opening waits so long for the seeds to answer, in milliseconds, so that the first hello finds the nodes that are there. */
const openMillisMax = 1000;
/** How often a node polls for peers to connect to. */
const pollMillis = 100;

/**
 * A mesh of TCP connections.
 *
 * The factory rejects with a `TransportError` if it cannot listen there, if an address is not valid, or if it cannot
 * tell which address to advertise. It rejects with an `ExposedError`, before it listens, if traffic would leave this
 * machine unencrypted. Seeds that are not there are no error: they are tried again and again, and logged once.
 *
 * @example
 * ```ts
 * const transport = tcp({ listen: '0.0.0.0:7000', seeds: ['10.0.0.1:7000', '10.0.0.2:7000', '10.0.0.3:7000'] });
 * const system = start(groups({ domain: 'shop', key, voters: 3, directory: '/var/lib/shop', transport }));
 * ```
 */
export function tcp(options: TcpOptions = {}): TransportFactory {
  return async (domain, handlers, keyring, insecure = false): Promise<Transport> => {
    const checked = checkTcpOptions(options);
    const reporter = createReporter((error) => handlers.error(error));
    // until there is a mesh, the seeds only help to choose this node's address
    let follow = (_: readonly HostPort[]): void => undefined;
    const discovery = new PeerDiscovery({ ...checked, reporter, found: (endpoints) => follow(endpoints) });
    let started: Promise<unknown> | undefined;
    const seek = () =>
      (started ??= within(openMillisMax, discovery.start(), undefined)).then(() => discovery.endpoints);
    const refuse = (listens: HostPort, reached: string): void => {
      const what = `TCP mesh, listening on ${canonicalAddress(listens)}, advertised as ${reached},`;
      refuseExposure({ what, isLocal: isLoopback(listens.host) && isLoopback(reached), keyring, insecure });
    };
    const stop = (): void => {
      discovery.stop();
      reporter.close();
    };
    const { server, place, bound } = await openAt(checked, seek, refuse).catch((error: unknown) => {
      stop();
      throw error;
    });
    const { advertised } = place;
    const isLocal = isLoopback(bound.host) && isLoopback(advertised.host);
    const address = canonicalAddress({ ...advertised, port: advertised.port === 0 ? bound.port : advertised.port });
    if (place.note !== '') reporter.report('advertise', place.note);
    const localAddress = isLocal ? bound.host : undefined;
    const mesh = new Mesh({ server, address, tag: domainTag(domain), keyring, handlers, reporter, localAddress });
    const timer = setInterval(() => {
      dialDue(mesh);
      mesh.peers.tellOfParts();
    }, pollMillis).unref();
    let doubt = '';
    follow = (endpoints) => {
      mesh.targets.setSeeds(endpoints);
      dialDue(mesh);
      void doubtOf(place, address, endpoints).then((found) => {
        if (found !== '' && doubt === '') reporter.report('advertise', found);
        doubt ||= found;
      });
    };
    follow(discovery.endpoints);
    await seek();
    await pollUntil(openMillisMax, () => mesh.targets.isSettled);

    const isAlone = checked.seeds.length === 0 && checked.dns === undefined && checked.file === undefined;
    let closed: Promise<void> | undefined;
    return {
      address,
      isLocal,
      isProtected: keyring !== undefined,
      get hasSeeds() {
        return !isAlone && !(discovery.endpoints.length === 1 && mesh.targets.seeds.has(address));
      },
      datagramBytesMax,
      receiveBufferBytes: datagramBacklogBytesMax,
      description:
        `${keyring === undefined ? '' : 'encrypted '}TCP mesh, listening on ${canonicalAddress(bound)}, advertised as ${address}, found by ${sourcesOf(checked)}, ` +
        `datagrams up to ${datagramBytesMax} B, ${datagramBacklogBytesMax} B of them and messages of ${streamMessageBytesMax} B for each peer`,
      multicast(bytes) {
        multicast(mesh, bytes);
        return false;
      },
      unicast: (to, bytes) => unicast(mesh, to, bytes),
      stream: (to, bytes) => stream(mesh, to, bytes),
      streamBacklog: (to) => mesh.peers.known.get(to)?.flow.stream.bytes ?? 0,
      tether(addresses) {
        mesh.targets.tether(addresses);
        dialDue(mesh);
      },
      setNodes(addresses) {
        mesh.targets.setNodes(addresses);
        dialDue(mesh);
      },
      probe: (to) => mesh.dialler.probe(to),
      statistics: () => ({ datagramsDropped: mesh.peers.droppedCount, connectionsRefused: mesh.listener.refused }),
      look: () => (isAlone ? 'nobody' : localProbeOf(mesh, performance.now())),
      get datagramsPending() {
        return [...mesh.peers.known.values()].reduce((sum, { flow }) => sum + flow.datagrams.count, 0);
      },
      close() {
        stop();
        clearInterval(timer);
        flush(mesh);
        return (closed ??= mesh.close());
      },
    };
  };
}

/** Chooses the node's addresses and listens. `bound` has the port that it got. Refuses an exposed address first. */
async function openAt(
  options: CheckedTcpOptions,
  seek: () => Promise<readonly HostPort[]>,
  refuse: (listens: HostPort, reached: string) => void,
): Promise<{ server: Server; place: NodeAddresses; bound: HostPort }> {
  const place = await placeOf(options, (listens) => {
    // before the node looks for anybody
    refuse(listens, listens.host);
    return seek();
  });
  refuse(place.listens, place.advertised.host);
  const server = createServer({ noDelay: true, keepAlive: true, keepAliveInitialDelay: 5000 });
  try {
    await listen(server, place.listens.host, place.listens.port);
  } catch (error) {
    const remedy =
      codeOf(error) === 'EADDRNOTAVAIL'
        ? 'choose an address of this machine, or 0.0.0.0 for all of them, and advertise the one that others reach'
        : 'choose another port, or 0 for one of the system’s choice';
    throw failedTo(`tcp({ listen }): cannot listen on ${canonicalAddress(place.listens)}`, error, remedy);
  }
  return { server, place, bound: { ...place.listens, port: (server.address() as AddressInfo).port } };
}

function sourcesOf({ seeds, dns, file }: CheckedTcpOptions): string {
  const sources = [
    ...(seeds.length > 0 ? [`${seeds.length} seeds`] : []),
    ...(dns === undefined ? [] : [`DNS ${dns.name}`]),
    ...(file === undefined ? [] : [`file ${file}`]),
  ];
  return sources.join(', ') || 'others only';
}
