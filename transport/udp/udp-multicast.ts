/**
 * IP multicast: one packet from the sender reaches every node of the domain, whatever their number.
 *
 * A node has three sockets. All nodes of a domain on a host share the multicast port. Each has a port of its own, the same number
 * for unicast datagrams and for streams, which is its address. Multicasts are sent from the unicast socket, so that
 * the source of any datagram is its sender's address.
 *
 * Each channel to which it subscribes takes one more (`channels.ts`).
 *
 * Datagrams may be lost, duplicated and reordered, and whoever can send on the network can forge their source. With a
 * key each is encrypted and authenticated. Without a key those that leave the machine get a checksum, so that a damaged
 * one counts as lost. On the loopback interface they never leave the machine's memory, and a checksum would add about
 * half to their cost (60 KB: 16 microseconds at each end).
 */
import type { RemoteInfo } from 'node:dgram';
import { setTimeout as sleep } from 'node:timers/promises';
import { channelsMax } from '../../lib/limits.js';
import { formatAddress, type HostPort, endpointOf, domainTag, isLoopback } from '../addresses.js';
import { admitToNetwork } from '../beacons/admission.js';
import { Listing } from '../beacons/listing.js';
import { streamsMagic } from '../connections/handshake.js';
import { tcpMedium } from '../connections/medium.js';
import { DatagramsIn } from '../encryption/datagrams-in.js';
import { checkSize, codeOf } from '../errors.js';
import { createReporter } from '../reporter.js';
import { refuseExposure } from '../encryption/exposure.js';
import { encryptedBytes } from '../encryption/frame.js';
import { checksumBytes, checksumOf } from '../encryption/checksum.js';
import { EncryptedDatagrams } from '../encryption/encrypted-datagrams.js';
import type { Transport, TransportFactory } from '../transport.js';
import { channelEndpoint, hasChannels } from './channels.js';
import { DatagramsOut } from './datagrams-out.js';
import { GroupMembership } from './group-membership.js';
import { multicastPlaceOf, type UdpMulticastOptions } from './multicast-options.js';
import { lookForUnread } from './stall-probe.js';
import { TcpStreams } from './streams.js';
import { bufferBytesWanted, closeSocket, setBuffer, openSockets } from './udp-sockets.js';

/**
 * With a key, peers drop a node's datagrams until it has answered their challenge. Opening waits so many milliseconds for
 * that, so that the core's first packet is not lost. If a busy peer takes longer, the core retransmits.
 */
const introductionMillis = 20;

/**
 * IP multicast on one interface; by default on loopback, between processes of one machine.
 *
 * The factory rejects with a `TransportError` if there is no such interface, the address or the port cannot
 * be used, or an option makes no sense. It rejects with an `ExposedError`, before it has
 * opened a socket, if the domain has neither a `key` nor `insecure`. That holds on loopback too, which all users of a machine share.
 * On Linux it also rejects if this user runs the domain on this machine over another transport, or in this multicast group
 * with another key.
 *
 * `receiveBufferBytes` is what the smaller of the two sockets was granted. Linux charges at least 832 bytes per datagram
 * against twice that (measured, kernel 6.18): datagrams from 1 KB up fit to about nine tenths of it or more, but of 100 byte ones
 * only a quarter. So count a small datagram as 500 bytes.
 *
 * @example
 * ```ts
 * const transport = udpMulticast({ interface: 'eth0' });
 * const system = start(groups({ domain: 'shop', key, voters: 3, directory: '/var/lib/shop', transport }));
 * ```
 */
export function udpMulticast(options: UdpMulticastOptions = {}): TransportFactory {
  return async (
    domain,
    handlers,
    keyring,
    insecure = false,
    isScript = false,
    isObserver = false,
  ): Promise<Transport> => {
    const place = { ...multicastPlaceOf(options, domain), ...(isScript && { unicastPort: 0 }) };
    const { on, multicast } = place;
    const where = `UDP multicast ${formatAddress(multicast.host, multicast.port)} on ${on.address} (${on.name})`;
    refuseExposure(where, on.loopback, keyring, insecure);
    const listing = new Listing('udp', domain, keyring, [
      `${formatAddress(multicast.host, multicast.port)} ${on.name}`,
    ]);
    const entry = await admitToNetwork(listing, { keyring, isObserver, isScript, isLocal: on.loopback });
    const sockets = await openSockets(place).catch((error: unknown) => {
      entry.close();
      throw error;
    });
    const { unicast, server } = sockets;
    const { port } = unicast.address();
    const hasChecksums = keyring === undefined && !on.loopback;
    const datagramBytesMax =
      place.datagramBytesMax - (keyring !== undefined ? encryptedBytes : hasChecksums ? checksumBytes : 0);
    const own: HostPort = { host: on.address, port, family: on.family };
    const address = formatAddress(own.host, port);
    const reporter = createReporter((error) => handlers.error(error));
    /** The nodes of the domain by address, so that an acknowledgement needs no parsing. */
    let endpoints = new Map<string, HostPort | null>();
    let datagramsForeign = 0;
    let isClosing = false;
    let closed: Promise<void> | undefined;

    const sendChallenge = (pieces: readonly Uint8Array[], to: HostPort | null): void => {
      if (!isClosing && (to === null || to.family === on.family)) out.sendWrapped(pieces, to ?? multicast);
    };
    const encrypted = keyring && new EncryptedDatagrams({ keyring, domain, own, send: sendChallenge });
    const protection = encrypted ?? (hasChecksums ? 'checksum' : 'none');
    const incoming = new DatagramsIn(protection, reporter, (bytes, from) => handlers.datagram(bytes, from));
    const moved = (gone: string): void =>
      place.isByName
        ? handlers.moved(gone)
        : reporter.report('moved', `${gone}: others cannot reach this node; start it anew`);
    const membership = new GroupMembership({ ...place, ...sockets, reporter, received: takeMulticast, moved });
    const receiveBytes = [membership.receiveBufferBytes, setBuffer(unicast, 'Recv')] as const;
    const sendBytes = setBuffer(unicast, 'Send');
    const out: DatagramsOut = new DatagramsOut({
      socket: unicast,
      address,
      wrap(bytes, to) {
        if (!encrypted) return hasChecksums ? [bytes, checksumOf(bytes)] : bytes;
        // the kind only chooses a replay window, so it does no harm if a node's own port has the same number
        return to.port === multicast.port ? encrypted.encryptMulticast(bytes) : encrypted.encryptUnicast(bytes);
      },
      reporter,
      tooLarge: () => handlers.tooLarge(),
      refused: (host) => (membership.isSuspect ||= host === multicast.host),
    });
    const identity = { address, tag: domainTag(domain), magic: streamsMagic, keyring };
    const streams = new TcpStreams({ ...identity, server, handlers, reporter, medium: tcpMedium(own.host) });
    encrypted?.challengeAll();
    unicast.on('message', take);
    unicast.on('error', (error) => reporter.report(`unicast-${codeOf(error)}`, `unicast socket: ${error.message}`));

    /** Node allocates each datagram's memory anew, so it can be the receiver's. */
    function take(bytes: Buffer, from: RemoteInfo): void {
      if (!isClosing) incoming.take(bytes, formatAddress(from.address, from.port));
    }

    function takeMulticast(bytes: Buffer, from: RemoteInfo): void {
      if (from.port === own.port && from.address === own.host) return;
      if (!on.loopback || from.address === own.host || isLoopback(from.address)) return take(bytes, from);
      // Linux gives a socket what came for its group over any interface on which some process has joined it
      datagramsForeign += 1;
      reporter.report('outside', `multicast from ${from.address}: not from this machine; dropped`);
    }

    async function close(millisMax?: number): Promise<void> {
      isClosing = true;
      entry.close();
      reporter.close();
      await Promise.all([out.close(), streams.close(millisMax)]);
      await Promise.all([membership.close(), closeSocket(unicast)]);
    }

    function send(bytes: Uint8Array, to: HostPort): boolean {
      checkSize('datagram', bytes, datagramBytesMax);
      return isClosing || out.send(bytes, to);
    }

    const published = new Map<number, HostPort>();
    const channels: Transport['channels'] = {
      subscribe: (numbers) => membership.subscribe(isClosing ? [] : numbers),
      publish(channel, bytes) {
        if (published.size > channelsMax) published.clear();
        const to = published.getOrInsertComputed(channel, () => channelEndpoint(multicast, channel));
        return send(bytes, to);
      },
    };

    if (keyring !== undefined) await sleep(introductionMillis);
    return {
      address,
      ...entry.shown,
      isLocal: on.loopback,
      isLoopback: on.loopback,
      isProtected: keyring !== undefined,
      datagramBytesMax,
      receiveBufferBytes: Math.min(...receiveBytes),
      description:
        `UDP multicast ${formatAddress(multicast.host, multicast.port)} ttl ${place.ttl} on ${own.host} (${on.name}), ` +
        `unicast and streams ${address}, ${keyring === undefined ? '' : 'encrypted '}datagrams up to ${datagramBytesMax} B, buffers asked ${bufferBytesWanted} B, ` +
        `granted: multicast receive ${receiveBytes[0]} B, unicast receive ${receiveBytes[1]} B, send ${sendBytes} B`,
      multicast: (bytes) => send(bytes, multicast),
      unicast(to, bytes) {
        checkSize('datagram', bytes, datagramBytesMax);
        if (isClosing) return;
        if (encrypted && to === address) {
          // a node does not decrypt what it has encrypted itself: it could be a reflection
          setImmediate(() => {
            if (!isClosing) handlers.datagram(bytes.slice(), address);
          });
          return;
        }
        const endpoint = endpoints.get(to) ?? endpointOf(to);
        if (endpoint?.family === on.family) out.send(bytes, endpoint);
        else reporter.report('unicast-address', `unicast to '${to}': not an IPv${on.family} address with a port`);
      },
      ...(hasChannels(multicast) ? { channels } : {}),
      stream: (to, bytes) => streams.write(to, bytes),
      tether: (to) => streams.tether(to),
      probe: (to) => streams.dialler.probe(to),
      look(_address, pid) {
        const found = lookForUnread(multicast, pid);
        // of other machines nothing is known
        return found === 'nobody' && !on.loopback ? 'silence' : found;
      },
      streamBacklog: (to) => streams.backlog(to),
      setNodes(addresses) {
        endpoints = new Map(addresses.map((each) => [each, endpointOf(each)]));
      },
      get datagramsPending() {
        return isClosing ? 0 : out.pending;
      },
      statistics: () => ({
        ...out.counts,
        datagramsForeign,
        ...incoming.statistics(),
        multicastRejoined: membership.rejoined,
      }),
      close: (millisMax) => (closed ??= close(millisMax)),
    };
  };
}
