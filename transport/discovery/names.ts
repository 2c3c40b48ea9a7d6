/**
 * Resolves host names as the system would, without blocking libuv's thread pool.
 *
 * `getaddrinfo` holds one of a few threads until it has an answer. While the name servers are down, polling a few names
 * would delay every other look-up of the process by ten seconds and more. So this file reads the usual sources itself,
 * in the system's order: the hosts file, then DNS with the search list. Only other names (mDNS, for one) go to
 * `getaddrinfo`: one at a time, and not while the name servers are silent.
 */
import { lookup, Resolver } from 'node:dns/promises';
import { readFile, stat } from 'node:fs/promises';
import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { parseAddress, parseHostPort, type HostPort } from '../addresses.js';
import { codeOf } from '../errors.js';

/** A numeric address. */
export interface Address {
  readonly host: string;
  readonly family: 4 | 6;
}

/** A name server has a second to answer, and is asked twice. */
export const questionOptions = { timeout: 1000, tries: 2 } as const;

/** Once a name has addresses of one family, those of the other have this many milliseconds to come: some servers never answer for them. */
const otherFamilyMillis = 300;

/** The largest value of the system's option `ndots`. */
const dotsMax = 15;

const hostsFile =
  process.platform === 'win32'
    ? `${process.env['SystemRoot'] ?? 'C:\\Windows'}\\System32\\drivers\\etc\\hosts`
    : '/etc/hosts';
const resolverFile = '/etc/resolv.conf';

/** The endpoints of a 'host:port' whose host may be a name. By default the port may be 0. */
export async function endpointsOf(text: string, portMin = 0): Promise<readonly HostPort[]> {
  const { host, port } = parseHostPort(text, portMin);
  if (isIP(host) !== 0) return [parseAddress(text, portMin)];
  return (await addressesOf(host)).map((each) => ({ ...each, port }));
}

/** The addresses of a name, at least one. Rejects with what the system, or a name server, says. */
export async function addressesOf(name: string): Promise<readonly Address[]> {
  const plain = name.toLowerCase().replace(/\.$/, '');
  const listed = (await hosts()).get(plain);
  if (listed !== undefined) return listed;
  // by definition, without asking a name server (RFC 6761, 6.3)
  if (plain === 'localhost') return [{ host: '127.0.0.1', family: 4 }];
  if (!plain.endsWith('.local')) {
    // other systems may have name servers for some names only, of which they alone know
    const isLinux = process.platform === 'linux';
    const found = await fromServers(name).catch((error: unknown) => {
      if (isLinux || codeOf(error) === 'ETIMEOUT') throw error;
      return [];
    });
    if (found.length > 0 && isLinux) return found;
  }
  return askSystem(name);
}

/** The addresses that DNS has for a name, ignoring the hosts file. Empty if there are none or DNS fails. */
export async function publicAddressesOf(name: string): Promise<readonly Address[]> {
  return fromServers(name).catch(() => []);
}

// --- the hosts file ---

let known: { readonly version: string; readonly hosts: ReadonlyMap<string, readonly Address[]> } | undefined;

/** Reads the file again if it has changed. A missing file counts as an empty one. */
async function hosts(): Promise<ReadonlyMap<string, readonly Address[]>> {
  try {
    const { mtimeMs, ctimeMs, ino, size } = await stat(hostsFile);
    const version = [mtimeMs, ctimeMs, ino, size].join(' ');
    if (known?.version !== version) known = { version, hosts: hostsIn(await readFile(hostsFile, 'utf8')) };
    return known.hosts;
  } catch {
    return new Map();
  }
}

/** Names with their addresses, in the order of the lines: `address name name ... # comment`. */
export function hostsIn(text: string): ReadonlyMap<string, readonly Address[]> {
  const found = new Map<string, Address[]>();
  for (const line of text.split('\n')) {
    const [host = '', ...names] = line.replace(/#.*/, '').trim().split(/\s+/);
    const family = isIP(host);
    // an address with a zone means something on this machine only
    if ((family !== 4 && family !== 6) || host.includes('%')) continue;
    for (const name of names) {
      const key = name.toLowerCase().replace(/\.$/, '');
      const addresses = found.get(key) ?? [];
      if (!addresses.some((each) => each.host === host)) addresses.push({ host, family });
      found.set(key, addresses);
    }
  }
  return found;
}

// --- name servers ---

/** The addresses that the name servers have for a name; none if they say that there are none. Rejects if they do not answer, or fail. */
async function fromServers(name: string): Promise<readonly Address[]> {
  let fault: unknown;
  for (const full of fullNames(name, await readFile(resolverFile, 'utf8').catch(() => ''), hostname())) {
    try {
      const found = await recordsOf(full);
      if (found.length > 0) return found;
    } catch (error) {
      // there is no name server: the system will say the same, at once
      if (codeOf(error) === 'ECONNREFUSED') return [];
      // the next name in the search list might be somebody else's
      if (codeOf(error) === 'ETIMEOUT') throw error;
      fault ??= error;
    }
  }
  if (fault !== undefined) throw fault as Error;
  return [];
}

/**
 * The full names that a name may stand for, in order, by the rules of resolv.conf(5). A name with fewer dots than `ndots` is looked up in the
 * domains of the search list first, any other name as it stands first. A dot at its end says that it is a full name. `config`: the text of
 * resolv.conf; `own`: this machine's name.
 */
export function fullNames(name: string, config: string, own: string): readonly string[] {
  if (name.endsWith('.')) return [name.slice(0, -1)];
  let search = own.includes('.') ? [own.slice(own.indexOf('.') + 1)] : [];
  let dotsMin = 1;
  for (const line of config.split('\n')) {
    const [key, ...words] = line
      .replace(/[#;].*/, '')
      .trim()
      .split(/\s+/);
    if (key === 'search' || key === 'domain') search = words.map((word) => word.replace(/\.$/, '')).filter(Boolean);
    for (const word of key === 'options' ? words : []) {
      const dots = /^ndots:(\d+)$/.exec(word)?.[1];
      if (dots !== undefined) dotsMin = Math.min(Number(dots), dotsMax);
    }
  }
  const within = search.map((domain) => `${name}.${domain}`);
  return name.split('.').length > dotsMin ? [name, ...within] : [...within, name];
}

/**
 * A and AAAA records of a full name. Each look-up creates its own resolver. A resolver that is kept goes on using the
 * name servers that the system had at its creation.
 */
async function recordsOf(name: string): Promise<readonly Address[]> {
  const resolver = new Resolver(questionOptions);
  let patience: NodeJS.Timeout | undefined;
  const ask = async (family: 4 | 6): Promise<readonly Address[]> => {
    const found = await recordsOfFamily(resolver, name, family);
    if (found.length > 0) patience ??= setTimeout(() => resolver.cancel(), otherFamilyMillis);
    return found;
  };
  const answers = await Promise.allSettled([ask(4), ask(6)]);
  clearTimeout(patience);
  const found = answers.flatMap((answer) => (answer.status === 'fulfilled' ? answer.value : []));
  if (found.length > 0) return found;
  for (const answer of answers) if (answer.status === 'rejected') throw answer.reason;
  return [];
}

/** The records of one family. Sorted, since servers rotate the records, and another order is no change. */
export async function recordsOfFamily(resolver: Resolver, name: string, family: 4 | 6): Promise<Address[]> {
  const found = await orNone(family === 4 ? resolver.resolve4(name) : resolver.resolve6(name));
  return found.sort().map((host) => ({ host, family }));
}

/** Takes the answer that there is no such name or record for an empty list. */
export function orNone<T>(records: Promise<T[]>): Promise<T[]> {
  return records.catch((error: Error) => (/^(ENOTFOUND|ENODATA)$/.test(codeOf(error)) ? [] : Promise.reject(error)));
}

// --- the system ---

/** The last call of `getaddrinfo`, finished or not. */
let asked: Promise<unknown> = Promise.resolve();

/** Calls `getaddrinfo` once the previous call has finished: others need the thread pool too. */
function askSystem(name: string): Promise<readonly Address[]> {
  const answer = asked.then(async () => {
    const found = await lookup(name, { all: true });
    return found.map(({ address, family }): Address => ({ host: address, family: family === 6 ? 6 : 4 }));
  });
  asked = answer.catch(() => undefined);
  return answer;
}
