/**
 * A replicated cache behind an HTTP server. Every process answers reads from its own memory, and confirms a write only
 * when all processes have it. So no confirmed write is lost when a process dies.
 *
 *     PORT=8080 node cache-server.js          start it several times, with different ports
 *     curl -X PUT -d hello localhost:8080/greeting
 *     curl localhost:8081/greeting
 *     curl localhost:8081/can-stop            ask this before you stop a server
 *
 * On one machine it needs no settings. On several machines, set VOTERS, DIRECTORY, SEEDS or DNS, LISTEN, ADVERTISE and
 * NACT_GROUPS_KEY_FILE in the environment.
 *
 * If a write fails, the server answers 503: the write may have taken effect or not. A read can miss a write that another
 * server confirmed a moment ago, unless it has the option `linearizable`.
 *
 * A server that is cut off from the majority answers reads, which may be old. It answers writes and `/healthz` with 503,
 * and recovers by itself. A server that the others refuse for good ends with status 1, so that a supervisor restarts it.
 */
import { createServer, type IncomingMessage } from 'node:http';
import { type AddressInfo, isIPv6 } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { start } from 'nact';
import { groups, leaveDomain, multicast, read, readiness, spawnReplicated, status, tcp } from 'nact-groups';
import type { GroupStatus } from 'nact-groups';

const { DOMAIN = 'cache', NAME, PORT = '8080', VOTERS, DIRECTORY } = process.env;
const { SEEDS, DNS, ADVERTISE } = process.env;
// listen in the family of the advertised address: a machine with only IPv4 may be unable to listen on [::]
const isOnIPv6 = ADVERTISE !== undefined && (isIPv6(ADVERTISE) || ADVERTISE.startsWith('['));
const { LISTEN = isOnIPv6 ? '[::]:7000' : '0.0.0.0:7000' } = process.env;

const isLocal = SEEDS === undefined && DNS === undefined;
const system = start(
  groups({
    domain: DOMAIN,
    name: NAME,
    voters: VOTERS === undefined ? undefined : Number(VOTERS),
    directory: DIRECTORY,
    transport: isLocal ? undefined : tcp({ listen: LISTEN, advertise: ADVERTISE, seeds: SEEDS?.split(','), dns: DNS }),
  }),
);

type Cache = Map<string, Uint8Array>;
type Write = { readonly key: string; readonly value: Uint8Array | null };

const cache = spawnReplicated(
  system,
  (entries: Cache, { key, value }: Write) => {
    if (value === null) entries.delete(key);
    else entries.set(key, value);
    return entries;
  },
  'cache',
  { initialStateFunc: () => new Map() as Cache, durable: false },
);

let standing: GroupStatus = 'joining';
let isStopping = false;
status(cache).subscribe((now) => (standing = now));

/** An HTTP status code, and a text or the stored value. */
type Answer = readonly [code: number, body: string | Uint8Array];

async function write(key: string, value: Uint8Array | null): Promise<Answer> {
  try {
    // uniform: no replica applies the write before all have received it, so it survives any crash
    await multicast(cache, { key, value }, { uniform: true }).delivered;
    return [204, ''];
  } catch (error) {
    // this node is cut off, was excluded, or has a full queue: tell the client that the write is uncertain
    return [503, `${error instanceof Error ? error.message : String(error)}\n`];
  }
}

async function answer(request: IncomingMessage): Promise<Answer> {
  const { method, url = '/' } = request;
  const key = url.slice(1);
  if (key === 'healthz') return [readiness(system).isReady ? 200 : 503, `${standing}\n`];
  if (key === 'can-stop') {
    const { canStop, stopReasons } = readiness(system);
    return canStop ? [200, 'yes\n'] : [503, `${stopReasons.join('; ')}\n`];
  }
  // a write would wait too, and take effect after the client has given up
  if (standing === 'joining' || standing === 'transferring') return [503, `${standing}\n`];
  if (method === 'PUT') return write(key, await buffer(request));
  if (method === 'DELETE') return write(key, null);
  if (method !== 'GET') return [405, 'GET, PUT or DELETE\n'];
  const value = await read(cache, (entries) => entries.get(key));
  return value === undefined ? [404, `no ${key}\n`] : [200, value];
}

const server = createServer((request, response) => {
  const reply = ([code, body]: Answer) => {
    // the client sends its next request to another server
    if (isStopping) response.setHeader('connection', 'close');
    response.writeHead(code).end(body);
  };
  answer(request).then(reply, (error: unknown) => reply([503, `${String(error)}\n`]));
});
server.listen(Number(PORT), () => console.log(`listening on ${(server.address() as AddressInfo).port}`));

for (const signal of ['SIGINT', 'SIGTERM']) {
  process.once(signal, () => {
    isStopping = true;
    // take no new requests, finish those under way, then say goodbye to the other servers
    server.close(() => void leaveDomain(system));
    // do not wait for slow clients: Docker kills this process after ten seconds
    setTimeout(() => server.closeAllConnections(), 1000).unref();
  });
}
