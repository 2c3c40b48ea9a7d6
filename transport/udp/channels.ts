/**
 * Channels over UDP. Each is an IP multicast address beside the domain's own, with the same port, and takes a socket at
 * each subscriber. The system and switches with IGMP snooping then keep its datagrams from all other nodes.
 */
import { addressBytes, endpointAt, type HostPort } from '../addresses.js';

/** True if the addresses beside the domain's are for private use. In IPv4 only 239.0.0.0/8 is (RFC 2365). */
export function hasChannels({ host, family }: HostPort): boolean {
  return family === 6 || host.startsWith('239.');
}

/** The endpoint of a channel: the domain's, with other last two bytes. Some equipment gives 0 and 255 a meaning. */
export function channelEndpoint(multicast: HostPort, channel: number): HostPort {
  const bytes = addressBytes(multicast.host);
  const third = 1 + ((channel >>> 16) % 254);
  bytes.set([third === bytes[14] ? 1 + (third % 254) : third, 1 + ((channel & 0xffff) % 254)], 14);
  return endpointAt(bytes, multicast.port);
}
