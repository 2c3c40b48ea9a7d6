/** The NATS transport. Each node connects to a server and to nobody else. A multicast is one publication, and a channel is a subject. */
import { setTimeout as sleep } from 'node:timers/promises';
import { streamMessageBytesMax } from '../../lib/limits.js';
import { checkSize } from '../errors.js';
import { createReporter } from '../reporter.js';
import { refuseExposure } from '../encryption/exposure.js';
import type { Transport, TransportFactory } from '../transport.js';
import { all, Carrier, type CarrierEvents } from './carrier.js';
import { loadClient } from './client.js';
import { natsSettingsOf, type NatsOptions } from './nats-options.js';
import { Probes } from './probes.js';
import { PacketKind, readSignal } from './signals.js';
import { NatsStreams } from './streams.js';
import { idOf } from './subjects.js';

const datagramBytesMax = 60_000;
/** The server holds what a node has not read, by default up to 64 MiB. */
const receiveBufferBytes = 4 * 1024 * 1024;
/** Time for a new subscription to spread in a cluster, and for the others to answer a handshake under a key. */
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
 * const transport = nats({ servers: ['nats://10.0.0.1:4222'] });
 * const system = start(groups({ domain: 'shop', key, voters: 3, directory: '/var/lib/shop', transport }));
 * ```
 */
export function nats(options: NatsOptions): TransportFactory {
  return async (domain, handlers, keyring, insecure = false): Promise<Transport> => {
    const settings = natsSettingsOf(options);
    const what = `NATS at ${settings.servers.map(({ address }) => address).join(', ')}`;
    refuseExposure(what, false, keyring, insecure);
    const client = await loadClient();
    const reporter = createReporter((error) => handlers.error(error));
    const carrier = new Carrier({ client, settings, domain, keyring, reporter });
    const streams = new NatsStreams(carrier, handlers);
    const probes = new Probes(carrier);
    let closed: Promise<void> | undefined;
    const close = async (): Promise<void> => {
      reporter.close();
      probes.close();
      await streams.close();
      await carrier.close();
    };
    const events: CarrierEvents = {
      packet(bytes, from) {
        probes.heard(from);
        if (bytes[0] === PacketKind.datagram) {
          if (!closed) handlers.datagram(bytes.subarray(1), from);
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
    const session = await carrier.open(events).catch(async (error: unknown) => {
      await close();
      throw error;
    });
    const datagram = (id: string | number | undefined, bytes: Uint8Array): true => {
      checkSize('datagram', bytes, datagramBytesMax);
      if (!closed && id !== undefined) carrier.datagram(id, bytes);
      return true;
    };
    await session.roundTrip();
    await sleep(introductionMillis);
    const isProtected = keyring !== undefined;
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
      multicast: (bytes) => datagram(all, bytes),
      unicast: (to, bytes) => void datagram(idOf(to), bytes),
      channels: {
        subscribe: (channels) => carrier.subscribe(channels),
        publish: datagram,
      },
      stream(to, bytes) {
        checkSize('stream message', bytes, streamMessageBytesMax);
        if (!closed) streams.write(to, bytes);
      },
      tether: (to) => streams.tether(closed ? [] : to),
      probe: (to, isKnown) => (closed ? Promise.resolve('silence') : probes.probe(to, isKnown)),
      streamBacklog: (to) => streams.backlog(to),
      setNodes(addresses) {
        probes.nodes = addresses;
        carrier.setNodes(addresses);
      },
      statistics: () => carrier.statistics(),
      close: () => (closed ??= close()),
    };
  };
}
