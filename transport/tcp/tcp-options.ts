/** The options of the TCP mesh, checked. */
import { Resolver } from 'node:dns';
import { isIP } from 'node:net';
import { inspect } from 'node:util';
import { parseHostPort } from '../addresses.js';
import { messageOf, TransportError } from '../errors.js';
import { optionMillisMax, optionsFault } from '../options.js';
import type { DnsOptions } from '../discovery/dns-records.js';

/**
 * Where to listen, and where the others are. Addresses are 'host:port', or '[host]:port' for IPv6.
 *
 * @example
 * ```ts
 * const options: TcpOptions = {
 *   listen: '0.0.0.0:7000',
 *   advertise: 'till-1.example:17000', // a port that is forwarded to this one
 *   seeds: ['till-1.example:17000', 'till-2.example:17000'], // the same list for all
 * };
 * start(groups({ domain: 'shop', key, voters: 3, directory: '/var/lib/shop', transport: tcp(options) }));
 * ```
 */
export interface TcpOptions {
  /**
   * What to bind to. Port 0: the system chooses one. Default '127.0.0.1:0'. '0.0.0.0:PORT' and '[::]:PORT' take
   * connections on all interfaces.
   */
  readonly listen?: string | undefined;
  /**
   * Where the others reach this node, if that is not where it listens: behind address translation, in a container with
   * a forwarded port. 'host:port', or 'host' with the port that it listens on. A name is looked up once.
   *
   * Default: where it listens. If that is all interfaces, the node takes the address by which the seeds name this machine, or from which
   * this machine reaches them. It takes that address too in place of one that leads others to themselves, such as a name that stands for
   * 127.0.1.1 here, and the log says so.
   */
  readonly advertise?: string | undefined;
  /**
   * Some of the nodes that may be running. All nodes may have the same list, which may name this node too. Names are
   * looked up again and again. Name several, so that a node can join while one of them is down.
   */
  readonly seeds?: readonly string[] | undefined;
  /** DNS records of the nodes, as of a Kubernetes headless service: 'name:port' for A and AAAA, 'name' for SRV. */
  readonly dns?: string | DnsOptions | undefined;
  /** A file with a seed a line; '#' begins a comment. A change of the file counts within a second. */
  readonly file?: string | undefined;
  /** How often names and DNS records are looked up, in milliseconds, from 100 to 3,600,000 (an hour); default 5000. */
  readonly refreshMillis?: number | undefined;
}

const known = [
  'listen',
  'advertise',
  'seeds',
  'dns',
  'file',
  'refreshMillis',
] as const satisfies readonly (keyof TcpOptions)[];

const refreshMillisDefault = 5000;
const refreshMillisMin = 100;

/** Checks the options, and adds their defaults. Throws a {@link TransportError} that says what to give instead. */
export function checkTcpOptions(options: TcpOptions) {
  const fault = optionsFault('tcp()', options, known);
  if (fault !== null) throw new TransportError(fault);
  const { listen = '127.0.0.1:0', advertise, seeds = [], dns, file, refreshMillis = refreshMillisDefault } = options;
  inOption('listen', () => parseHostPort(listen, 0));
  if (!Array.isArray(seeds))
    throw new TransportError(`tcp({ seeds }): give a list of 'host:port', not ${String(seeds)}`);
  for (const seed of seeds as readonly string[]) inOption('seeds', () => parseHostPort(seed));
  checkText('advertise', advertise, "'host:port', or 'host'");
  checkText('file', file, "the name of a file with a 'host:port' a line");
  if (!Number.isInteger(refreshMillis) || refreshMillis < refreshMillisMin || refreshMillis > optionMillisMax) {
    throw new TransportError(
      `tcp({ refreshMillis: ${String(refreshMillis)} }): give a whole number of milliseconds from ${refreshMillisMin} to ` +
        `${optionMillisMax}, an hour`,
    );
  }
  return { listen, advertise, seeds, dns: checkDns(dns), file, refreshMillis };
}

type Checked = ReturnType<typeof checkTcpOptions>;

const loopbackFor: Readonly<Record<string, string>> = { '0.0.0.0': '127.0.0.1', '[::]': '[::1]' };

/** A server's options, for a script: it takes a free port. If they name no other node, it looks for that server. */
export function besideServer(options: Checked): Checked {
  const { listen, seeds, dns, file } = options;
  const host = listen.slice(0, listen.lastIndexOf(':'));
  const { port } = parseHostPort(listen, 0);
  const isOnlyHint = port !== 0 && seeds.length === 0 && dns === undefined && file === undefined;
  const server = `${loopbackFor[host] ?? host}:${port}`;
  return { ...options, listen: `${host}:0`, advertise: undefined, seeds: isOnlyHint ? [server] : seeds };
}

function checkText(option: string, value: unknown, what: string): void {
  if (value === undefined || (typeof value === 'string' && value !== '')) return;
  throw new TransportError(`tcp({ ${option} }): give ${what}, not ${inspect(value, { depth: 0 })}`);
}

const knownOfDns = ['name', 'port', 'servers'] as const satisfies readonly (keyof DnsOptions)[];

function checkDns(dns: string | DnsOptions | undefined): DnsOptions | undefined {
  if (dns === undefined) return undefined;
  const given = typeof dns === 'string' ? parseDns(dns) : dns;
  const fault = optionsFault('tcp({ dns })', given, knownOfDns);
  if (fault !== null) throw new TransportError(`${fault}; or give 'name:port', or 'name'`);
  if (typeof given.name !== 'string' || given.name === '' || isIP(given.name) !== 0) {
    throw new TransportError(`tcp({ dns }): '${given.name}' is no name: give 'name:port', or the name of SRV records`);
  }
  if (given.port !== undefined && !(Number.isInteger(given.port) && given.port > 0 && given.port <= 65_535)) {
    throw new TransportError(`tcp({ dns: { port: ${given.port} } }): give a whole number from 1 to 65535`);
  }
  const { servers } = given;
  try {
    if (servers !== undefined) new Resolver().setServers(servers);
  } catch {
    const form = "a list of numeric addresses, 'address' or 'address:port'";
    throw new TransportError(`tcp({ dns: { servers } }): give ${form}, not ${inspect(servers)}`);
  }
  return given;
}

function parseDns(text: string): DnsOptions {
  if (!text.includes(':')) return { name: text };
  const { host, port } = inOption('dns', () => parseHostPort(text));
  return { name: host, port };
}

/** Has an error say which option it is about. */
function inOption<T>(option: string, run: () => T): T {
  try {
    return run();
  } catch (error) {
    throw new TransportError(`tcp({ ${option} }): ${messageOf(error)}`);
  }
}
