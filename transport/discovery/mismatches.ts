/**
 * Finds addresses in the TCP transport's settings that cannot work together. Each finding is a warning and no error: a
 * node that nobody can connect to still takes part over the connections that it opens itself.
 *
 * NAT may lead from any address to another of the same family. So a difference between two addresses is no finding.
 */
import { isIPv4 } from 'node:net';
import {
  canonicalAddress,
  formatAddress,
  isLinkLocal,
  isLoopback,
  usableInterfaces,
  type HostPort,
} from '../addresses.js';
import type { Reporter } from '../reporter.js';
import type { PeerDiscovery } from './discovery.js';
import { familiesOf, type NodeAddresses } from './node-addresses.js';

/** A warning about the seeds. Its text changes with them, so `kind` tells whether it is news. */
export interface SeedMismatch {
  readonly kind: 'unusable' | 'not-listening' | 'no-way';
  readonly text: string;
}

/** Returns a function that looks at the seeds if they have changed. It reports each kind of mismatch once. */
export function seedReviewer(bound: HostPort, discovery: PeerDiscovery, reporter: Reporter): () => void {
  const told = new Set<SeedMismatch['kind']>();
  let seen: readonly HostPort[] | undefined;
  return () => {
    if (!discovery.isComplete || discovery.endpoints === seen) return;
    seen = discovery.endpoints;
    for (const { kind, text } of seedMismatches(bound, seen, machineAddresses())) {
      if (!told.has(kind)) reporter.report(`seeds-${kind}`, text);
      told.add(kind);
    }
  };
}

/** Undefined in a sandbox that does not list its interfaces. A warning must not keep a node from starting there. */
function machineAddresses(): readonly string[] | undefined {
  try {
    return usableInterfaces().map(({ address }) => address);
  } catch {
    return undefined;
  }
}

/** Says why others cannot connect to the address that a node advertises, if its settings show that. */
export function addressMismatches(place: Pick<NodeAddresses, 'listens' | 'advertised'>): string[] {
  const [listens, advertised] = [unmapped(place.listens), unmapped(place.advertised)];
  const told = advertised.port === 0 ? advertised.host : canonicalAddress(advertised);
  const flaw = flawOf(advertised);
  if (flaw !== undefined) {
    const remedy = 'give tcp({ advertise }) (--advertise) an address at which they reach this machine';
    return [`this node advertises ${told}, which is ${flaw}, so others cannot connect to it: ${remedy}`];
  }
  const isOtherFamily = !familiesOf(listens).includes(advertised.family);
  const isHidden = isLoopback(listens.host) && !isLoopback(advertised.host);
  const isPortUnknown = listens.port === 0 && advertised.port !== 0;
  const causes = [
    isOtherFamily && `takes only IPv${listens.family}`,
    isHidden && 'only this machine reaches',
    isPortUnknown && 'means a port that the system chooses',
  ].filter(Boolean);
  if (causes.length === 0) return [];
  const host = isOtherFamily || isHidden ? hostFor(advertised) : listens.host;
  const unless = isPortUnknown ? '' : ' unless a proxy forwards them';
  return [
    `this node listens on ${canonicalAddress(listens)}, which ${causes.join(', and which ')}, but advertises ${told}, ` +
      `so others cannot connect to it${unless}: ${listenAdvice(host, listens.port || advertised.port)}`,
  ];
}

/**
 * Says why seeds cannot work. They come from `seeds`, `dns` or `file`. `bound` is where the node listens, and `own` are
 * the addresses of its machine, if they are known.
 */
export function seedMismatches(bound: HostPort, found: readonly HostPort[], own?: readonly string[]): SeedMismatch[] {
  const all = found.map(unmapped);
  const unusable = all.flatMap((seed): SeedMismatch[] => {
    const flaw = flawOf(seed);
    if (flaw === undefined) return [];
    const remedy = `name the address of a node instead${isLinkLocal(seed.host) ? '' : ', or use udpMulticast()'}`;
    return [{ kind: 'unusable', text: `seed ${canonicalAddress(seed)} is ${flaw}, which TCP cannot reach: ${remedy}` }];
  });
  const usable = all.filter((seed) => flawOf(seed) === undefined);
  return [...unusable, ...(own ? familyMismatches(unmapped(bound), usable, own) : [])];
}

/** One seed of a family that works is enough: a name may have records of both. */
function familyMismatches(bound: HostPort, seeds: readonly HostPort[], own: readonly string[]): SeedMismatch[] {
  const [first] = seeds;
  if (first === undefined || seeds.some(({ family }) => family !== first.family)) return [];
  const { family } = first;
  const self = seeds.find(({ host, port }) => port === bound.port && own.includes(host));
  if (self !== undefined && !familiesOf(bound).includes(family)) {
    const text =
      `the seeds name this node as ${canonicalAddress(self)}, but it listens on ${canonicalAddress(bound)}, which takes ` +
      `only IPv${bound.family}, so others cannot find it: ${listenAdvice(hostFor(self), bound.port)}`;
    return [{ kind: 'not-listening', text }];
  }
  const isSource = (host: string): boolean =>
    isIPv4(host) ? family === 4 && !isLoopback(host) : family === 6 && !isLoopback(host) && !isLinkLocal(host);
  if (own.some(isSource) || seeds.some(({ host }) => isLoopback(host))) return [];
  const text =
    `all seeds are IPv${family}, such as ${canonicalAddress(first)}, but this machine has no IPv${family} address to ` +
    `reach them from: give it one, or give seeds, dns or file the nodes' IPv${family === 4 ? 6 : 4} addresses`;
  return [{ kind: 'no-way', text }];
}

/** What kind of address this is, if TCP cannot connect to it. Addresses between nodes have no zone. */
function flawOf({ host, family }: HostPort): string | undefined {
  if (family === 6 && isLinkLocal(host)) return 'a link-local address';
  if (host === '255.255.255.255') return 'the broadcast address';
  const isMulticast = family === 4 ? parseInt(host, 10) >> 4 === 0xe : parseInt(host, 16) >> 8 === 0xff;
  return isMulticast ? 'a multicast address' : undefined;
}

/** An IPv4 address that is written as IPv6 (RFC 4291, 2.5.5.2) carries IPv4. */
function unmapped(endpoint: HostPort): HostPort {
  const host = endpoint.host.replace(/^::ffff:/, '');
  return isIPv4(host) ? { host, port: endpoint.port, family: 4 } : endpoint;
}

/** Where to listen for connections to this address. */
function hostFor({ host, family }: HostPort): string {
  if (isLoopback(host)) return host;
  return family === 4 ? '0.0.0.0' : '::';
}

function listenAdvice(host: string, port: number): string {
  return `give it tcp({ listen: '${formatAddress(host, port)}' }) (--listen)`;
}
