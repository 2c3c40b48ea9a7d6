/**
 * Finds an address of this machine that a node can advertise. Nodes on all machines get that address, so it must lead
 * to this node from each of them. A loopback address leads each machine to itself (and on Debian a machine's own name
 * resolves to one). An address that many machines share, as behind NAT, leads to any of them.
 *
 * A node that listens on all interfaces has the choice. It takes the first of these that there is:
 *
 *   1. the address by which the seeds name this node: the others have the same list;
 *   2. the address from which this machine would send to seeds on other machines, for the way back leads there;
 *   3. the address from which it would send far away;
 *   4. the first address there is, a link-local one last.
 *
 * Nothing is sent for that: the system only looks up the route.
 */
import { createSocket } from 'node:dgram';
import type { Socket } from 'node:net';
import { networkInterfaces } from 'node:os';
import { formatAddress, isLinkLocal, isLoopback, parseAddress, type HostPort } from '../addresses.js';
import type { Address } from './names.js';

/** So many seeds are enough to tell which interface leads to the others. */
const seedsMax = 16;

/** Addresses for documentation (RFC 5737, 3849): nobody is there, and the route there is the default one. */
const farAway: readonly HostPort[] = [
  { host: '192.0.2.1', port: 9, family: 4 },
  { host: '2001:db8::1', port: 9, family: 6 },
];

/** True if an address leads other machines to somebody else, or nowhere. */
export function isOnlyHere(host: string): boolean {
  return isLoopback(host) || isLinkLocal(host);
}

/** The endpoints on other machines. */
export function elsewhere(found: readonly HostPort[]): readonly HostPort[] {
  const own = new Set(ownAddresses().map(({ host }) => host));
  return found.filter(({ host }) => !isLoopback(host) && !own.has(host));
}

/** The address to advertise for a port on all interfaces of this machine, of one of these families; undefined if it has none. */
export async function reachedAt(
  port: number,
  families: readonly (4 | 6)[],
  seeds: readonly HostPort[],
): Promise<Address | undefined> {
  const own = ownAddresses().filter(({ family }) => families.includes(family));
  const named = own.find(
    (each) => !each.isAlone && seeds.some((seed) => seed.port === port && seed.host === each.host),
  );
  if (named !== undefined) return named;
  const towards = async (endpoints: readonly HostPort[]): Promise<Address | undefined> => {
    const sources = await Promise.all(endpoints.map(sourceTowards));
    const counted = own.map((each) => ({ each, count: sources.filter((source) => source === each.host).length }));
    return counted.sort((a, b) => b.count - a.count).find(({ count }) => count > 0)?.each;
  };
  if (own.length < 2) return own[0];
  return (await towards(elsewhere(seeds).slice(0, seedsMax))) ?? (await towards(farAway)) ?? own[0];
}

/**
 * Says what is wrong with the addresses that the two ends of a connection advertise; empty if nothing is. A node that advertises a loopback address
 * to another machine has this connection, but nobody else finds the node.
 */
export function strayAddress(
  self: string,
  peer: string,
  { localAddress, remoteAddress }: Pick<Socket, 'localAddress' | 'remoteAddress'>,
): string {
  const [here, there] = [localAddress, remoteAddress].map((each) => each?.replace(/^::ffff:/, ''));
  if (here === undefined || there === undefined || isLoopback(here) || here === there) return '';
  const wrong = (who: string, address: string, better: string): string => {
    const { host, port } = parseAddress(address);
    if (!isLoopback(host)) return '';
    const say = `have it advertise where they reach it: '${formatAddress(better, port)}', unless that port is forwarded`;
    return `${who} advertises ${address}, which leads other machines to themselves; ${say}`;
  };
  return wrong('this node', self, here) || wrong(`a node on ${there}`, peer, there);
}

/** The addresses of this machine that others might use, the best first. */
function ownAddresses() {
  return Object.values(networkInterfaces())
    .flatMap((all) => all ?? [])
    .filter(({ internal, address }) => !internal && !address.startsWith('fe80:'))
    .map(({ address, family, netmask }) => ({
      host: address,
      family: family === 'IPv4' ? (4 as const) : (6 as const),
      /** True for a /32 address, which may be a floating one that moves between machines. */
      isAlone: netmask === '255.255.255.255',
    }))
    .sort((a, b) => Number(isLinkLocal(a.host)) - Number(isLinkLocal(b.host)) || a.family - b.family);
}

/** The local address from which the system would send to an endpoint; undefined if there is no route. */
function sourceTowards({ host, port, family }: HostPort): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket = createSocket(`udp${family}`);
    const end = (source?: string): void => {
      socket.close();
      resolve(source);
    };
    socket.once('error', () => end());
    // the system refuses port 0
    socket.connect(port || 9, host, (error?: Error) => end(error ? undefined : socket.address().address));
  });
}
