/** Validates the options of UDP multicast, and resolves them to an interface, an address and ports. */
import { domainMulticast, multicastEndpoint, resolveInterface, type HostPort } from '../addresses.js';
import { TransportError } from '../errors.js';
import { optionsFault } from '../options.js';

/**
 * Where and how to multicast. Everything has a default.
 *
 * @example
 * ```ts
 * // a network that loses packets: each datagram in one of them
 * const options: UdpMulticastOptions = { interface: 'eth0', datagramBytesMax: 1400 };
 * start(groups({ domain: 'shop', key, voters: 3, directory: '/var/lib/shop', transport: udpMulticast(options) }));
 * ```
 */
export interface UdpMulticastOptions {
  /**
   * The network interface, by name ('eth0') or by one of its addresses, IPv4 or IPv6. An address becomes this node's address. Of a name
   * the first address is taken that is not link-local and is of the family of the multicast address; without that, IPv4 if there is any.
   * Default: the loopback interface, 127.0.0.1.
   */
  readonly interface?: string | undefined;
  /** The multicast address, IPv4 or IPv6. Default: derived from the domain's name, of the family of the interface's address. */
  readonly address?: string | undefined;
  /** The UDP port of the multicasts. Default: derived from the domain's name. */
  readonly port?: number | undefined;
  /**
   * This node's own port, for unicast datagrams by UDP and for streams by TCP; for firewalls. Each node of a machine has its own.
   * Default: the system chooses one that is free for both.
   */
  readonly unicastPort?: number | undefined;
  /** How many routers a multicast may pass, plus one (IPv6: hop limit). Default 1: it stays in the local network. */
  readonly ttl?: number | undefined;
  /**
   * The largest datagram, in bytes, with what protects it. Default 60,000. A datagram larger than the network's packets is sent in
   * pieces, and one lost piece loses all of it: on a network that loses packets choose about 1,400.
   */
  readonly datagramBytesMax?: number | undefined;
}

/**
 * The default of the largest datagram. The cost of a datagram hardly depends on its size, so large ones are fastest,
 * and UDP's own limit of 65,507 leaves room for what wraps it.
 */
const datagramBytesDefault = 60_000;
const datagramBytesUdp = 65_507;

/** Nothing smaller is of use: every IPv4 network passes 576 bytes. */
const datagramBytesMin = 508;

const known = [
  'interface',
  'address',
  'port',
  'unicastPort',
  'ttl',
  'datagramBytesMax',
] as const satisfies readonly (keyof UdpMulticastOptions)[];

/** Where a node multicasts, and how. */
export type MulticastPlace = Readonly<ReturnType<typeof multicastPlaceOf>>;

/** Checks the options and finds the interface. Throws a {@link TransportError} that says what to give instead. */
export function multicastPlaceOf(options: UdpMulticastOptions, domain: string) {
  const fault = optionsFault('udpMulticast()', options, known);
  if (fault !== null) throw new TransportError(fault);
  const { ttl = 1, unicastPort = 0, datagramBytesMax = datagramBytesDefault, port } = options;
  checkNumber('unicastPort', unicastPort, 0, 65_535);
  checkNumber('ttl', ttl, 0, 255);
  checkNumber('datagramBytesMax', datagramBytesMax, datagramBytesMin, datagramBytesUdp);
  if (port !== undefined) checkNumber('port', port, 1, 65_535);
  if (options.interface !== undefined && typeof options.interface !== 'string') {
    throw new TransportError(
      `udpMulticast({ interface: ${String(options.interface)} }): give the name of an interface or one of its addresses`,
    );
  }
  const given = options.address === undefined ? undefined : multicastEndpoint(options.address, port ?? 1);
  const on = resolveInterface(options.interface ?? '127.0.0.1', given?.family);
  if (given !== undefined && given.family !== on.family) {
    throw new TransportError(
      `multicast address '${given.host}' is IPv${given.family} and interface ${on.address} (${on.name}) IPv${on.family}: ` +
        'give both of one family, or the interface by its name',
    );
  }
  const derived = domainMulticast(domain, on.family);
  const multicast: HostPort = { host: given?.host ?? derived.address, port: port ?? derived.port, family: on.family };
  /** The user has named the interface, and not one of its addresses. */
  const isByName = options.interface === on.name;
  return { on, isByName, multicast, unicastPort, ttl, datagramBytesMax };
}

function checkNumber(name: string, value: number, min: number, max: number): void {
  if (!Number.isInteger(value) || value < min || value > max) {
    throw new TransportError(`udpMulticast({ ${name}: ${value} }): give a whole number from ${min} to ${max}`);
  }
}
