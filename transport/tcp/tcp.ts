/**
 * TCP alone, for networks without multicast: each node has one connection to each other node, and writes a multicast to
 * all of them. The core knows who is in the domain; seeds, DNS or a file tell where to find the first nodes.
 *
 * Datagrams travel over the connections as stream messages do, but are dropped when a peer takes less than it is sent.
 */
import { createServer, type Server } from 'node:net';
import { datagramBacklogBytesMax, streamMessageBytesMax } from '../../lib/limits.js';
import { canonicalAddress, isLoopback, type Endpoint } from '../addresses.js';
import { listen } from '../connections/door.js';
import { codeOf, failedTo } from '../errors.js';
import { startFinding, type Finding } from '../finding/finding.js';
import { doubtOf, placeOf, type Place } from '../finding/place.js';
import { Mesh } from '../mesh/mesh.js';
import { within } from '../patience.js';
import { createReporter, type Reporter } from '../reporter.js';
import { refuseExposure } from '../sealing/exposure.js';
import type { Transport, TransportFactory } from '../transport.js';
import { checkTcpOptions, type CheckedTcpOptions, type TcpOptions } from './tcp-options.js';

/** As with UDP. The core packs so much together, and a peer's heartbeat may have to wait for so much. */
const datagramBytesMax = 60_000;

/** Opening waits so long for the seeds to answer, in milliseconds, so that the first hello finds the nodes that are there. */
const openMillisMax = 1000;

/**
 * A mesh of TCP connections.
 *
 * The factory rejects with a `TransportError` if it cannot listen there, if an address is none, or if it cannot tell
 * which address to advertise. It rejects with an `ExposedError`, before it listens, if it would carry in the clear what leaves this machine.
 * Seeds that are not there are no error: they are tried again and again, and logged once.
 *
 * @example
 * ```ts
 * const transport = tcp({ listen: '0.0.0.0:7000', seeds: ['10.0.0.1:7000', '10.0.0.2:7000'] });
 * const system = start(groups({ domain: 'shop', key, transport }));
 * ```
 */
export function tcp(options: TcpOptions = {}): TransportFactory {
  return async (domain, handlers, keyring, insecure = false): Promise<Transport> => {
    const checked = checkTcpOptions(options);
    const reporter = createReporter((error) => handlers.error(error));
    const seeking = seek(checked, reporter);
    const refuse = (listens: Endpoint, reached: string): void =>
      refuseExposure({
        what: `TCP mesh, listening on ${canonicalAddress(listens)}, advertised as ${reached},`,
        isLocal: isLoopback(listens.host) && isLoopback(reached),
        keyring,
        insecure,
      });
    const { server, place, bound } = await openAt(checked, seeking, refuse).catch((error: unknown) => {
      seeking.stop();
      reporter.close();
      throw error;
    });
    const { advertised } = place;
    const isLocal = isLoopback(bound.host) && isLoopback(advertised.host);
    const address = canonicalAddress({ ...advertised, port: advertised.port === 0 ? bound.port : advertised.port });
    if (place.note !== '') reporter.report('advertise', place.note);
    const mesh = new Mesh({
      server,
      address,
      domain,
      keyring,
      handlers,
      reporter,
      localAddress: isLocal ? bound.host : undefined,
    });
    let doubt = '';
    let isOnlySeed = false;
    seeking.follow((endpoints) => {
      mesh.setSeeds(endpoints);
      isOnlySeed = endpoints.length === 1 && endpoints.every((seed) => canonicalAddress(seed) === address);
      void doubtOf(place, address, endpoints).then((found) => {
        if (found !== '' && doubt === '') reporter.report('advertise', found);
        doubt ||= found;
      });
    });
    await seeking.soon();
    await within(openMillisMax, mesh.settled(), undefined);

    function checkSize(bytes: Uint8Array): void {
      if (bytes.length > datagramBytesMax) {
        throw new RangeError(`a datagram has ${bytes.length} bytes; the limit is ${datagramBytesMax}`);
      }
    }

    const isAlone = checked.seeds.length === 0 && checked.dns === undefined && checked.file === undefined;
    let closed: Promise<void> | undefined;
    return {
      address,
      isLocal,
      isProtected: keyring !== undefined,
      get hasSeeds() {
        return !isAlone && !isOnlySeed;
      },
      datagramBytesMax,
      receiveBufferBytes: datagramBacklogBytesMax,
      description:
        `${keyring === undefined ? '' : 'encrypted '}TCP mesh, listening on ${canonicalAddress(bound)}, advertised as ${address}, found by ${sourcesOf(checked)}, ` +
        `datagrams up to ${datagramBytesMax} B, ${datagramBacklogBytesMax} B of them and messages of ${streamMessageBytesMax} B for each peer`,
      multicast(bytes) {
        checkSize(bytes);
        mesh.multicast(bytes);
        return false;
      },
      unicast(to, bytes) {
        checkSize(bytes);
        mesh.unicast(to, bytes);
      },
      stream: (to, bytes) => mesh.stream(to, bytes),
      streamBacklog: (to) => mesh.streamBacklog(to),
      tether: (to) => mesh.tether(to),
      probe: (to) => mesh.probe(to),
      look: () => (isAlone ? 'nobody' : mesh.look()),
      setNodes: (addresses) => mesh.setNodes(addresses),
      get datagramsPending() {
        return mesh.datagramsPending;
      },
      statistics: () => ({
        datagramsDropped: mesh.datagramsDropped,
        connectionsRefused: mesh.connectionsRefused,
      }),
      close: () =>
        (closed ??= (() => {
          seeking.stop();
          reporter.close();
          return mesh.close();
        })()),
    };
  };
}

/** Looks for other nodes. */
interface Seeking {
  /** Where they are, as far as that is known within a second. */
  soon(): Promise<readonly Endpoint[]>;
  /** Tells where they are, at once and whenever that changes. */
  follow(told: (endpoints: readonly Endpoint[]) => void): void;
  stop(): void;
}

/** Begins to look when `soon` is called for the first time. */
function seek(checked: CheckedTcpOptions, reporter: Reporter): Seeking {
  let known: readonly Endpoint[] = [];
  let told: ((endpoints: readonly Endpoint[]) => void) | undefined;
  let finding: Finding | undefined;
  let soon: Promise<void> | undefined;
  const found = (endpoints: readonly Endpoint[]): void => {
    known = endpoints;
    told?.(endpoints);
  };
  return {
    async soon() {
      finding ??= startFinding({ ...checked, reporter, found });
      await (soon ??= within(openMillisMax, finding.first, undefined));
      return known;
    },
    follow(tell) {
      told = tell;
      if (known.length > 0) tell(known);
    },
    stop: () => finding?.stop(),
  };
}

interface Opened {
  readonly server: Server;
  readonly place: Place;
  /** What it listens on, with the port that it got. */
  readonly bound: Endpoint;
}

/** Finds the node's place and listens there. Refuses if what leaves this machine would be in the clear. */
async function openAt(
  options: CheckedTcpOptions,
  seeking: Seeking,
  refuse: (listens: Endpoint, reached: string) => void,
): Promise<Opened> {
  const place = await placeOf(options, (listens) => {
    // before the node looks for anybody
    refuse(listens, listens.host);
    return seeking.soon();
  });
  refuse(place.listens, place.advertised.host);
  const server = createServer({ noDelay: true, keepAlive: true, keepAliveInitialDelay: 5000 });
  return { server, place, bound: await open(server, place.listens) };
}

async function open(server: Server, { host, port, family }: Endpoint): Promise<Endpoint> {
  try {
    await listen(server, host, port);
  } catch (error) {
    const remedy =
      codeOf(error) === 'EADDRNOTAVAIL'
        ? 'choose an address of this machine, or 0.0.0.0 for all of them, and advertise the one that others reach'
        : 'choose another port, or 0 for one of the system’s choice';
    throw failedTo(`tcp({ listen }): cannot listen on ${canonicalAddress({ host, port, family })}`, error, remedy);
  }
  const bound = server.address();
  return { host, port: bound !== null && typeof bound === 'object' ? bound.port : port, family };
}

function sourcesOf({ seeds, dns, file }: CheckedTcpOptions): string {
  const sources = [
    ...(seeds.length > 0 ? [`${seeds.length} seeds`] : []),
    ...(dns === undefined ? [] : [`DNS ${dns.name}`]),
    ...(file === undefined ? [] : [`file ${file}`]),
  ];
  return sources.join(', ') || 'others only';
}
