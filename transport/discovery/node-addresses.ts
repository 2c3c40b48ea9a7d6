/**
 * Chooses the address that a node binds to, and the address that it advertises to its peers.
 *
 * A node does not advertise an address that others cannot reach, even if a name or an option leads to one. On Debian
 * and Ubuntu a machine's own name resolves to 127.0.1.1, which leads any other machine to itself. Only a domain of one
 * machine has such addresses: its nodes listen on loopback, or have no seeds on other machines.
 */
import { isIP } from 'node:net';
import { canonicalAddress, isLoopback, parseAddress, type HostPort } from '../addresses.js';
import { failedTo, TransportError } from '../errors.js';
import { endpointsOf, publicAddressesOf, type Address } from './names.js';
import { elsewhere, isOnlyHere, reachedAt } from './own-address.js';
import { within } from '../waiting.js';

/** Where a node listens, and what it advertises. Port 0: the system chooses one. */
export interface NodeAddresses {
  readonly listens: HostPort;
  readonly advertised: HostPort;
  /** The advertised address was chosen before any other machine was known, and so may be the wrong one of several. */
  readonly isGuess: boolean;
  /** What the operator should know; empty as a rule. */
  readonly note: string;
}

/** The user's options, 'host:port' each. */
interface AddressOptions {
  readonly listen: string;
  readonly advertise: string | undefined;
}

/** Finds the seeds, as many as answer soon. `listens`: what this node would bind to, as far as that is known by then. */
export type Seeds = (listens: HostPort) => Promise<readonly HostPort[]>;

/** How long to wait for DNS to give a better address than the hosts file, in milliseconds. */
const publicMillisMax = 1000;

/**
 * Chooses a node's addresses. Discovers seeds only if the choice depends on them. Throws a {@link TransportError} that
 * says what to do.
 */
export async function placeOf(options: AddressOptions, seeds: Seeds): Promise<NodeAddresses> {
  const listens = await listensAt(options.listen, seeds);
  if (options.advertise !== undefined) return advertisedAs(options.advertise, listens, seeds);
  if (!isAny(listens.host)) return { listens, advertised: listens, isGuess: false, note: '' };
  const others = await seeds(listens);
  const chosen = await reachedAt(listens.port, familiesOf(listens), others);
  if (chosen === undefined) {
    throw new TransportError(
      `tcp({ listen: '${canonicalAddress(listens)}' }): this machine has no address that others could reach; ` +
        "say which one to tell them: tcp({ advertise: 'host:port' })",
    );
  }
  return { listens, advertised: at(chosen, listens.port), isGuess: elsewhere(others).length === 0, note: '' };
}

/**
 * Checks a guessed address once other machines are known. Returns a warning if this machine reaches them from another
 * address, otherwise ''. The guess stays in any case: others know the node by it, and an incarnation has one address.
 */
export async function doubtOf(place: NodeAddresses, address: string, found: readonly HostPort[]): Promise<string> {
  const { listens, advertised } = place;
  if (!place.isGuess || elsewhere(found).length === 0) return '';
  const better = await reachedAt(advertised.port, familiesOf(listens), found);
  if (better === undefined || better.host === advertised.host) return '';
  const { port } = parseAddress(address);
  return (
    `${address} is advertised, which was chosen before any other node was known; this machine reaches them from ${better.host}: start the node ` +
    `anew, or give it tcp({ advertise: '${canonicalAddress(at(better, port))}' }) (--advertise)`
  );
}

/** What to bind to. A name may stand for a loopback address here, and be meant for other machines all the same. */
async function listensAt(listen: string, seeds: Seeds): Promise<HostPort> {
  const all = await resolved('listen', listen);
  const [first] = all;
  if (!isLoopback(first.host) || isMeantForHere(listen)) return first;
  const others = await seeds(first);
  if (elsewhere(others).length === 0) return first;
  const better = all.find(({ host }) => !isOnlyHere(host)) ?? (await reachedAt(first.port, [4, 6], others));
  return better === undefined ? first : at(better, first.port);
}

async function advertisedAs(advertise: string, listens: HostPort, seeds: Seeds): Promise<NodeAddresses> {
  const isBare = isIP(advertise) !== 0 || !advertise.includes(':');
  const host = isIP(advertise) === 6 ? `[${advertise}]` : advertise;
  const given = await resolved('advertise', isBare ? `${host}:${listens.port}` : advertise);
  const nobody = given.find((each) => isAny(each.host));
  if (nobody !== undefined)
    throw new TransportError(`tcp({ advertise: '${advertise}' }): nobody can connect to ${nobody.host}`);
  const port = given[0].port === 0 ? listens.port : given[0].port;
  const fits = ({ family }: Address): boolean => familiesOf(listens).includes(family);
  const reachable = given.filter((each) => !isOnlyHere(each.host));
  const told = at(reachable.find(fits) ?? reachable[0] ?? given[0], port);
  const asTold: NodeAddresses = { listens, advertised: told, isGuess: false, note: '' };
  if (reachable.length > 0 || isLoopback(listens.host)) return asTold;
  const others = await seeds(listens);
  if (isMeantForHere(advertise) && (!isLoopback(told.host) || elsewhere(others).length === 0)) return asTold;
  const name = isIP(told.host) !== 0 && isMeantForHere(advertise) ? undefined : advertise.replace(/:\d+$/, '');
  const known = name === undefined ? [] : await within(publicMillisMax, publicAddressesOf(name), []);
  const better =
    known.find((each) => !isOnlyHere(each.host)) ??
    (isAny(listens.host) ? await reachedAt(port, familiesOf(listens), others) : listens);
  const what = `tcp({ advertise: '${advertise}' }): here that is ${told.host}, which leads others to themselves`;
  if (better === undefined) {
    const note = `${what}, and this machine has no other address; say where they reach it: tcp({ advertise: 'host:port' })`;
    return { ...asTold, note };
  }
  const advertised = at(better, port);
  const note = `${what}; ${canonicalAddress(advertised)} is advertised; if they do not reach this node there, say where they do`;
  return { listens, advertised, isGuess: elsewhere(others).length === 0, note };
}

/** True if the user has written a numeric address, or a name that means this machine alone. */
function isMeantForHere(text: string): boolean {
  const host = text.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
  return isIP(host) !== 0 || /^(?:.*\.)?localhost\.?$/i.test(host);
}

/** The addresses of a 'host:port', at least one. */
async function resolved(option: string, text: string): Promise<readonly [HostPort, ...HostPort[]]> {
  try {
    const [first, ...rest] = await endpointsOf(text);
    if (first !== undefined) return [first, ...rest];
  } catch (error) {
    if (error instanceof TransportError) throw error;
    throw failedTo(`tcp({ ${option}: '${text}' })`, error, 'give a numeric address, or a name that can be looked up');
  }
  throw new TransportError(`tcp({ ${option}: '${text}' }): the name has no address; give a numeric one`);
}

function at({ host, family }: Address, port: number): HostPort {
  return parseAddress(canonicalAddress({ host, port, family }), 0);
}

/** The families of the connections that come in. */
export function familiesOf({ host, family }: HostPort): readonly (4 | 6)[] {
  return host === '::' ? [4, 6] : [family];
}

/** True if a host stands for all interfaces. */
function isAny(host: string): boolean {
  return host === '0.0.0.0' || host === '::';
}
