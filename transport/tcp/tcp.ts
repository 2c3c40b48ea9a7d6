/**
 * The TCP transport, for networks without multicast. Each node has one connection to each other node, and writes a
 * multicast to all of them. The core knows who is in the domain; seeds, DNS or a file tell where to find the first
 * nodes.
 *
 * Datagrams travel over the connections as stream messages do, but are dropped when a peer reads too slowly.
 */
import { createServer, type AddressInfo } from 'node:net';
import { datagramBacklogBytesMax, streamMessageBytesMax } from '../../lib/limits.js';
import { canonicalAddress, isLoopback, type HostPort, domainTag, parseAddress } from '../addresses.js';
import { admitToNetwork } from '../beacons/admission.js';
import { Listing } from '../beacons/listing.js';
import { meshMagic } from '../connections/handshake.js';
import { listen } from '../connections/listener.js';
import { socketOptions, tcpMedium, type Medium } from '../connections/medium.js';
import { codeOf, failedTo } from '../errors.js';
import { PeerDiscovery } from '../discovery/discovery.js';
import { addressMismatches, seedReviewer } from '../discovery/mismatches.js';
import { doubtOf, placeOf, type NodeAddresses } from '../discovery/node-addresses.js';
import { Mesh } from '../mesh/mesh.js';
import { followSeeds, openMillisMax, runMesh, seedsSettled } from '../mesh/mesh-transport.js';
import { localProbeOf } from '../mesh/seed-probe.js';
import { datagramBytesMax } from '../mesh/sending.js';
import { within } from '../waiting.js';
import { createReporter } from '../reporter.js';
import { refuseExposure } from '../encryption/exposure.js';
import type { Transport, TransportFactory } from '../transport.js';
import { besideServer, checkTcpOptions, type TcpOptions } from './tcp-options.js';

/**
 * A mesh of TCP connections.
 *
 * The factory rejects with a `TransportError` if it cannot listen there, if an address is not valid, or if it cannot
 * tell which address to advertise. It rejects with an `ExposedError`, before it listens, if the domain has neither a
 * `key` nor `insecure`. That holds on loopback too, which all users of a machine share. On Linux it also rejects if this
 * user runs the domain on this machine over another transport, or at these seeds with another key.
 *
 * Seeds that are not there are no error: they are tried again and again, and logged once. Addresses that cannot work
 * together are no error either: the log names them, with the remedy.
 *
 * @example
 * ```ts
 * const transport = tcp({ listen: '0.0.0.0:7000', seeds: ['10.0.0.1:7000', '10.0.0.2:7000', '10.0.0.3:7000'] });
 * const system = start(groups({ domain: 'shop', key, voters: 3, directory: '/var/lib/shop', transport }));
 * ```
 */
export function tcp(options: TcpOptions = {}): TransportFactory {
  return async (
    domain,
    handlers,
    keyring,
    insecure = false,
    isScript = false,
    isObserver = false,
  ): Promise<Transport> => {
    const checked = isScript ? besideServer(checkTcpOptions(options)) : checkTcpOptions(options);
    const reporter = createReporter((error) => handlers.error(error));
    // until there is a mesh, the seeds only help to choose this node's address
    let follow = (_: readonly HostPort[]): void => undefined;
    let review = (): void => undefined;
    const discovery = new PeerDiscovery({
      ...checked,
      reporter,
      found: (endpoints) => follow(endpoints),
      read: () => review(),
    });
    let started: Promise<unknown> | undefined;
    const seek = () =>
      (started ??= within(openMillisMax, discovery.start(), undefined)).then(() => discovery.endpoints);
    const stop = (): void => {
      discovery.stop();
      reporter.close();
    };
    const refuse = (listens: HostPort, reached: string): void => {
      const what = `TCP mesh, listening on ${canonicalAddress(listens)}, advertised as ${reached},`;
      refuseExposure(what, isLoopback(listens.host) && isLoopback(reached), keyring, insecure);
    };
    const server = createServer(socketOptions);
    let place: NodeAddresses;
    try {
      place = await placeOf(checked, (listens) => {
        // before the node looks for anybody
        refuse(listens, listens.host);
        return seek();
      });
      refuse(place.listens, place.advertised.host);
      await listen(server, place.listens.host, place.listens.port).catch((error: unknown) => {
        throw failedTo(`tcp({ listen }): cannot listen on ${canonicalAddress(place.listens)}`, error, remedyFor(error));
      });
    } catch (error) {
      stop();
      throw error;
    }
    const bound = { ...place.listens, port: (server.address() as AddressInfo).port };
    const { advertised } = place;
    const isLocal = isLoopback(bound.host) && isLoopback(advertised.host);
    const address = canonicalAddress({ ...advertised, port: advertised.port === 0 ? bound.port : advertised.port });
    if (place.note !== '') reporter.report('advertise', place.note);
    for (const text of addressMismatches(place)) reporter.report('mismatch', text);
    review = seedReviewer(bound, discovery, reporter);
    review();
    const medium = isLocal ? loopbackMedium(bound.host) : tcpMedium(undefined);
    const identity = { address, tag: domainTag(domain), magic: meshMagic, keyring };
    const mesh = new Mesh({ ...identity, server, medium, handlers, reporter, logsSeeds: true });
    const running = runMesh(mesh);
    let doubt = '';
    follow = (endpoints) => {
      followSeeds(mesh, endpoints.map(canonicalAddress));
      void doubtOf(place, address, endpoints).then((found) => {
        if (found !== '' && doubt === '') reporter.report('advertise', found);
        doubt ||= found;
      });
    };
    follow(discovery.endpoints);
    const listing = new Listing('tcp', domain, keyring, [address, ...(await seek()).map(canonicalAddress)]);
    const newcomer = { keyring, isObserver, isScript, isLocal: isLocal && discovery.isOnlyLoopback };
    const entry = await admitToNetwork(listing, newcomer).catch(async (error: unknown) => {
      stop();
      await running.close();
      throw error;
    });
    await seedsSettled(mesh);

    const { seeds, dns, file } = checked;
    const sources = [seeds.length && `${seeds.length} seeds`, dns && `DNS ${dns.name}`, file && `file ${file}`]
      .filter(Boolean)
      .join(', ');
    const isAlone = sources === '';
    return {
      ...running,
      ...entry.shown,
      isLocal,
      hasRemoteSeeds: !discovery.isOnlyLoopback,
      description:
        `${keyring === undefined ? '' : 'encrypted '}TCP mesh, listening on ${canonicalAddress(bound)}, advertised as ${address}, found by ${sources || 'others only'}, ` +
        `datagrams up to ${datagramBytesMax} B, ${datagramBacklogBytesMax} B of them and messages of ${streamMessageBytesMax} B for each peer`,
      look: () => (isAlone ? 'nobody' : localProbeOf(mesh, performance.now())),
      get datagramsPending() {
        return mesh.datagramsPending;
      },
      close(millisMax) {
        entry.close();
        stop();
        return running.close(millisMax);
      },
    };
  };
}

/** A node on loopback cannot dial another machine. The system would refuse too, with an error that helps nobody. */
function loopbackMedium(host: string): Medium {
  const obstacle =
    'it is no loopback address, and this node listens on the loopback interface only: ' +
    "have it listen on '0.0.0.0:0' (--listen), or on an address that the others reach";
  return { ...tcpMedium(host), obstacle: (address) => (isLoopback(parseAddress(address).host) ? null : obstacle) };
}

function remedyFor(error: unknown): string {
  return codeOf(error) === 'EADDRNOTAVAIL'
    ? 'choose an address of this machine, or 0.0.0.0 for all of them, and advertise the one that others reach'
    : 'choose another port, or 0 for one of the system’s choice';
}
