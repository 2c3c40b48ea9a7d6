/** A domain over NATS: each node connects to a server, and to nobody else. A multicast is one publication. */
import { setTimeout as sleep } from 'node:timers/promises';
import { streamMessageBytesMax } from '../../lib/limits.js';
import { createReporter } from '../reporter.js';
import { refuseExposure } from '../sealing/exposure.js';
import type { Transport, TransportFactory, TransportHandlers } from '../transport.js';
import { all, Carrier, type CarrierEvents, type CarrierOptions } from './carrier.js';
import { loadClient } from './client.js';
import { natsSettingsOf, type NatsOptions } from './nats-options.js';
import { Probes } from './probes.js';
import { PacketKind, readSignal } from './signals.js';
import { NatsStreams } from './streams.js';
import { idOf } from './subjects.js';

const datagramBytesMax = 60_000;
/** The server holds what a node has not read, by default up to 64 MiB. */
const receiveBufferBytes = 4 * 1024 * 1024;
/** Time for a new subscription to spread in a cluster, and for the others to answer a greeting under a key. */
const introductionMillis = 20;

/**
 * Runs a domain over NATS servers. Needs the package `@nats-io/transport-node`.
 *
 * The factory rejects with a `TransportError` if an option makes no sense, or if no server lets the node in and allows its
 * subjects. Once it is open, the node replaces a lost server by itself. Even a server on this machine may pass messages
 * on, so the domain needs a key, or `insecure`.
 *
 * @example
 * ```ts
 * const system = start(groups({ domain: 'shop', key, transport: nats({ servers: ['nats://10.0.0.1:4222'] }) }));
 * ```
 */
export function nats(options: NatsOptions): TransportFactory {
  return async (domain, handlers, keyring, insecure = false): Promise<Transport> => {
    const settings = natsSettingsOf(options);
    const what = `NATS at ${settings.servers.map(({ address }) => address).join(', ')}`;
    refuseExposure({ what, isLocal: false, keyring, insecure });
    const client = await loadClient();
    const reporter = createReporter((error) => handlers.error(error));
    return open({ client, settings, domain, keyring, reporter }, handlers);
  };
}

interface Parts {
  readonly carrier: Carrier;
  readonly streams: NatsStreams;
  readonly probes: Probes;
  /** Set from the call of `close` on. */
  closed?: Promise<void>;
}

async function open(options: CarrierOptions, handlers: TransportHandlers): Promise<Transport> {
  const carrier = new Carrier(options);
  const parts: Parts = { carrier, streams: new NatsStreams(carrier, handlers), probes: new Probes(carrier) };
  const close = async (): Promise<void> => {
    options.reporter.close();
    parts.probes.close();
    await parts.streams.close();
    await carrier.close();
  };
  const session = await carrier.open(receiving(parts, handlers)).catch(async (error: unknown) => {
    await close();
    throw error;
  });
  await session.roundTrip();
  await sleep(introductionMillis);
  const isProtected = options.keyring !== undefined;
  return {
    address: carrier.address,
    isLocal: false,
    isProtected,
    datagramBytesMax,
    receiveBufferBytes,
    datagramsPending: 0,
    description:
      `NATS server ${session.server.address} with max_payload ${session.payloadBytesMax} B, ` +
      `${isProtected ? 'encrypted ' : ''}on ${carrier.subject}.>, as ${carrier.address}`,
    ...sending(parts),
    streamBacklog: (to) => parts.streams.backlog(to),
    setNodes(addresses) {
      parts.probes.nodes = addresses;
      carrier.setNodes(addresses);
    },
    statistics: () => carrier.statistics(),
    close: () => (parts.closed ??= close()),
  };
}

function sending(parts: Parts): Pick<Transport, 'multicast' | 'unicast' | 'stream' | 'tether' | 'probe'> {
  const { carrier, streams, probes } = parts;
  const isOpen = (): boolean => parts.closed === undefined;
  const datagram = (id: string | undefined, bytes: Uint8Array): true => {
    checkSize('a datagram', bytes, datagramBytesMax);
    if (isOpen() && id !== undefined) carrier.datagram(id, bytes);
    return true;
  };
  return {
    multicast: (bytes) => datagram(all, bytes),
    unicast: (to, bytes) => void datagram(idOf(to), bytes),
    stream(to, bytes) {
      checkSize('a stream message', bytes, streamMessageBytesMax);
      if (isOpen()) streams.write(to, bytes);
    },
    tether: (to) => streams.tether(isOpen() ? to : []),
    probe: (to, isKnown) => (isOpen() ? probes.probe(to, isKnown) : Promise.resolve('silence')),
  };
}

function checkSize(what: string, { length }: Uint8Array, max: number): void {
  if (length > max) throw new RangeError(`${what} has ${length} bytes; the limit is ${max}`);
}

function receiving(parts: Parts, handlers: TransportHandlers): CarrierEvents {
  const { carrier, streams, probes } = parts;
  return {
    packet(bytes, from) {
      probes.heard(from);
      if (bytes[0] === PacketKind.datagram) {
        if (parts.closed === undefined) handlers.datagram(bytes.subarray(1), from);
      } else if (bytes[0] === PacketKind.farewell) {
        probes.gone(from);
        streams.gone(from, 'closed by the peer');
      } else {
        const signal = readSignal(bytes, carrier.id);
        if (signal === null) return;
        probes.take(signal, from);
        streams.take(signal, from);
      }
    },
    bounced(number) {
      probes.bounced(number);
      streams.bounced(number);
    },
    lost: (why) => streams.lost(why),
  };
}
