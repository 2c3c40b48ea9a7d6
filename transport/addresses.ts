/**
 * Parses and formats addresses, and lists this machine's interfaces. A node has an address "host:port". A domain has a
 * multicast address and port that are derived from its name, so nodes that share only the name find each other.
 */
import { createHash } from 'node:crypto';
import { isIP, isIPv4, SocketAddress } from 'node:net';
import { networkInterfaces } from 'node:os';
import { messageOf, TransportError } from './errors.js';

/** A numeric address and a port. */
export interface HostPort {
  readonly host: string;
  readonly port: number;
  readonly family: 4 | 6;
}

/** An interface of this machine with the address that is used on it. */
export interface Interface {
  readonly name: string;
  readonly address: string;
  readonly family: 4 | 6;
  readonly loopback: boolean;
  /** The interface argument of `addMembership` and `setMulticastInterface`. */
  readonly forMulticast: string;
}

/** A domain multicasts on one of these ports: above the usual services, and below the ephemeral ports (from 32768). */
const multicastPortFirst = 20_000;
const multicastPorts = 10_000;

/** "127.0.0.1:41234", "[::1]:41234". */
export function formatAddress(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Takes "host:port" apart; the host may be a name. Throws a {@link TransportError} that says what is wrong. */
export function parseHostPort(text: string, portMin = 1): { readonly host: string; readonly port: number } {
  const parts = /^(?:\[([^[\]]+)\]|([^:[\]\s]+)):(\d{1,5})$/.exec(text);
  const host = parts?.[1] ?? parts?.[2];
  if (host === undefined) {
    throw new TransportError(`'${text}' is not an address: write host:port, or [host]:port for IPv6`);
  }
  if (parts?.[1] !== undefined && isIP(host) !== 6) {
    throw new TransportError(`'${text}' is not an address: brackets are for IPv6 only`);
  }
  const port = Number(parts?.[3]);
  if (port < portMin || port > 65_535) {
    throw new TransportError(`'${text}': a port is a number from ${portMin} to 65535`);
  }
  return { host, port };
}

/** Takes a numeric "host:port" apart. Throws a {@link TransportError} for a name: names are looked up before packets are sent. */
export function parseAddress(text: string, portMin = 1): HostPort {
  const { host, port } = parseHostPort(text, portMin);
  const family = isIP(host);
  if (family !== 4 && family !== 6) {
    throw new TransportError(`'${text}': '${host}' is not a numeric IPv4 or IPv6 address; resolve names before`);
  }
  return { host: family === 6 ? shortIPv6(host) : host, port, family };
}

/** The endpoint of an address; null if the text is no address. It may have come over the network, so that is no error. */
export function endpointOf(address: string): HostPort | null {
  try {
    return parseAddress(address);
  } catch {
    return null;
  }
}

/** The canonical form of an IPv6 address. */
function shortIPv6(host: string): string {
  return new SocketAddress({ address: host, family: 'ipv6' }).address;
}

/** The 16 bytes of a numeric address; IPv4 is mapped (RFC 4291, 2.5.5.2). */
export function addressBytes(host: string): Uint8Array {
  const bytes = new Uint8Array(16);
  if (isIPv4(host)) {
    bytes.set([0xff, 0xff, ...host.split('.').map(Number)], 10);
    return bytes;
  }
  // the short form has one '::' at most, in place of all that is missing
  const [head = '', tail = ''] = shortIPv6(host).split('::');
  const groups = (text: string): number[] => (text === '' ? [] : text.split(':').map((group) => parseInt(group, 16)));
  const put = (values: number[], from: number): void =>
    values.forEach((value, i) => bytes.set([value >> 8, value & 0xff], 2 * (from + i)));
  put(groups(head), 0);
  put(groups(tail), 8 - groups(tail).length);
  return bytes;
}

/** The endpoint with an address of 16 bytes, as {@link addressBytes} writes it. */
export function endpointAt(address: Uint8Array, port: number): HostPort {
  const bytes = Buffer.from(address.buffer, address.byteOffset, address.byteLength);
  if (bytes.readUInt32BE(8) === 0xffff && bytes.readUInt32BE(0) === 0 && bytes.readUInt32BE(4) === 0) {
    return { host: bytes.subarray(12).join('.'), port, family: 4 };
  }
  const groups = Array.from({ length: 8 }, (_, i) => bytes.readUInt16BE(2 * i).toString(16));
  return { host: shortIPv6(groups.join(':')), port, family: 6 };
}

/** The canonical text of a numeric address. It identifies a peer. */
export function canonicalAddress({ host, port, family }: HostPort): string {
  return formatAddress(family === 6 ? shortIPv6(host) : host, port);
}

/** Says why a text cannot be a peer's address; null if it can. */
export function addressFault(address: string): string | null {
  try {
    if (canonicalAddress(parseAddress(address)) === address) return null;
  } catch (error) {
    return messageOf(error);
  }
  return `'${address}' is not how an address is written`;
}

/** True for a numeric loopback address. */
export function isLoopback(host: string): boolean {
  return host === '::1' || (isIPv4(host) && host.startsWith('127.'));
}

function domainHash(domain: string): Buffer {
  return createHash('sha256').update('nact-groups domain\0').update(domain).digest();
}

/**
 * The multicast address and port of a domain. IPv4: 239.192.0.0/14 (RFC 2365: organization-local scope, for private use);
 * IPv6: ff18::8000:0 to ff18::ffff:ffff (RFC 4291, 3307: a group of organization-local scope that nobody has assigned); and 20000
 * to 29999. That makes 2.6 thousand million pairs of address and port. Should two domains get the same one, they would only waste each
 * other's time, since frames name their domain.
 */
export function domainMulticast(
  domain: string,
  family: 4 | 6 = 4,
): { readonly address: string; readonly port: number } {
  const hash = domainHash(domain);
  const port = multicastPortFirst + (hash.readUInt32BE(4) % multicastPorts);
  if (family === 6) {
    // the lowest four bytes are all that Ethernet sees of it
    const high = (0x8000 | hash.readUInt16BE(0)).toString(16);
    return { address: shortIPv6(`ff18::${high}:${hash.readUInt16BE(2).toString(16)}`), port };
  }
  // 1 to 254 in the last part: 0 and 255 look like a network and a broadcast, and some equipment takes them for that
  const address = `239.${192 + (hash.readUInt8(0) % 4)}.${hash.readUInt8(1)}.${1 + (hash.readUInt8(2) % 254)}`;
  return { address, port };
}

/**
 * Eight bytes that identify a domain in handshakes and frames. They are no secret: they keep out mistakes, not
 * attackers.
 */
export function domainTag(domain: string): Uint8Array {
  return new Uint8Array(domainHash(domain).subarray(16, 24));
}

function refuseMulticast(why: string): never {
  const remedy = 'choose one from 239.192.0.0 to 239.195.255.255, for IPv6 one from ff18::/16';
  throw new TransportError(`${why}: ${remedy}, or leave it out to have it derived from the domain's name`);
}

/** The endpoint of a multicast address that a user gave. Throws a {@link TransportError} if the address is none. */
export function multicastEndpoint(address: string, port: number): HostPort {
  const family = isIP(address);
  const host = family === 6 && !address.includes('%') ? shortIPv6(address) : address;
  const first = family === 4 ? Number(host.split('.')[0]) : parseInt(host, 16);
  if (family === 4 ? first < 224 || first > 239 : family !== 6 || first >> 8 !== 0xff) {
    refuseMulticast(`'${address}' is not a multicast address`);
  }
  if (family === 4 && host.startsWith('224.0.0.')) {
    refuseMulticast(`multicast address '${address}' is reserved for the network's own protocols`);
  }
  const scope = first & 0xf;
  if (family === 6 && (scope < 3 || scope > 14)) {
    refuseMulticast(
      `multicast address '${address}' is of scope ${scope}, which is for one interface or link, or reserved`,
    );
  }
  return { host, port, family: family === 4 ? 4 : 6 };
}

/** All addresses of this machine's interfaces that nodes can use. */
export function usableInterfaces(): readonly Interface[] {
  const found: Interface[] = [];
  for (const [name, addresses] of Object.entries(networkInterfaces())) {
    // the zone of an IPv6 address is a number on Windows, and the interface's name elsewhere
    const scope = addresses?.find((each) => each.family === 'IPv6' && each.scopeid > 0);
    const zone = process.platform === 'win32' && scope?.family === 'IPv6' ? scope.scopeid : name;
    for (const { family, address, internal } of addresses ?? []) {
      const loopback = internal && isLoopback(address);
      if (family === 'IPv4') found.push({ name, address, family: 4, loopback, forMulticast: address });
      // a link-local address does not tell others on which of their links it is
      else if (!isLinkLocal(address)) found.push({ name, address, family: 6, loopback, forMulticast: `::%${zone}` });
    }
  }
  return found;
}

/** True for a numeric link-local address: 169.254.0.0/16, fe80::/10. */
export function isLinkLocal(host: string): boolean {
  return isIPv4(host) ? host.startsWith('169.254.') : (parseInt(host, 16) & 0xffc0) === 0xfe80;
}

/**
 * The interface with this name ('eth0') or address. Of a name it takes an address of `family`; without that, an IPv4 address if there is
 * any. Throws a {@link TransportError} that lists what there is.
 */
export function resolveInterface(nameOrAddress: string, family?: 4 | 6): Interface {
  const found = usableInterfaces();
  const wanted = isIP(nameOrAddress) === 6 && !nameOrAddress.includes('%') ? shortIPv6(nameOrAddress) : nameOrAddress;
  const named = found
    .filter((each) => each.name === wanted && each.family === (family ?? each.family))
    .sort((a, b) => Number(isLinkLocal(a.address)) - Number(isLinkLocal(b.address)));
  const match = found.find((each) => each.address === wanted) ?? named.find((each) => each.family === 4) ?? named[0];
  if (match !== undefined) return match;
  const available = found.map((each) => `${each.address} (${each.name})`).join(', ') || 'none';
  const kind = family === undefined ? 'an address that can be used' : `an IPv${family} address that can be used`;
  throw new TransportError(
    `no interface '${nameOrAddress}' with ${kind} on this machine: give a name or an address of one of ${available}` +
      (wanted.startsWith('fe80:') ? '; a link-local address means nothing to other machines' : ''),
  );
}
