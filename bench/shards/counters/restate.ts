/** The counters in Restate: a virtual object for each key. Three servers call its handler in a process of Node.js. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import { findClient } from '../../peers/catalogue.js';
import { loadClient } from '../../peers/channel.js';
import { privateNetwork } from '../../processes.js';
import { loopback } from '../../sockets.js';
import { type Padded, padded } from '../work.js';
import type { Assignment } from './assignment.js';
import { clientOf } from './http.js';
import type { Servers } from './servers.js';

/** The parts of the SDK that are used here. */
interface Sdk {
  object(definition: object): object;
  createEndpointHandler(options: object): () => void;
}

interface ObjectContext {
  get<T>(name: string): Promise<T | null>;
  set(name: string, value: unknown): void;
}

/** The server itself. The package's own command is a wrapper, and killing that would leave the server running. */
export const restateBinary = `@restatedev/restate-server-${process.platform}-${process.arch}/bin/restate-server`;

/** The user's variables would override the file. And the server's client for AWS must not look for a metadata service. */
const environment = ['env', '-i', 'AWS_EC2_METADATA_DISABLED=true'];
/** The ports of a server, counted from the one for the other servers. */
const [ingress, admin] = [1, 2];
/** So many keys reach every partition. */
const probes = 200;

/** Serves the handler. Resolves with its port. */
export async function serveHandler({ modules, stateBytes = 0 }: Assignment): Promise<number> {
  // by default it logs each call
  process.env['RESTATE_LOGGING'] = 'ERROR';
  const sdk = await loadClient<Sdk>(modules, '@restatedev/restate-sdk');
  async function add(ctx: ObjectContext): Promise<number> {
    const value = ((await ctx.get<number>('value')) ?? 0) + 1;
    ctx.set('value', value);
    return value;
  }
  async function addPadded(ctx: ObjectContext): Promise<number> {
    const state = (await ctx.get<Padded>('value')) ?? padded(stateBytes);
    state.count += 1;
    ctx.set('value', state);
    return state.count;
  }
  const services = [sdk.object({ name: 'counter', handlers: { add: stateBytes > 0 ? addPadded : add } })];
  const server = createServer(sdk.createEndpointHandler({ services }));
  await once(server.listen(0, loopback), 'listening');
  return (server.address() as AddressInfo).port;
}

/** Restate's manual gives three nodes a replication of two, with which one of them may fail. */
function configOf({ domain, index, directory }: Assignment, ports: readonly number[]): string {
  const port = ports[index] as number;
  const at = (offset: number): string => `
    bind-address = "${loopback}:${port + offset}"
    advertised-address = "http://${loopback}:${port + offset}"`;
  return `
    cluster-name = "${domain}"
    node-name = "n${index}"
    base-dir = ${JSON.stringify(directory)}
    auto-provision = ${index === 0}
    default-replication = 2
    disable-telemetry = true
    log-filter = "warn"
    listen-mode = "tcp"
    bind-ip = "${loopback}"
    advertised-host = "${loopback}" ${at(0)}
    [ingress] ${at(ingress)}
    [admin] ${at(admin)}
    [metadata-client]
    addresses = ${JSON.stringify(ports.map((each) => `http://${loopback}:${each}`))}
  `;
}

/**
 * The server asks GitHub for its latest release, and no option turns that off. Behind this prefix a command has a
 * `resolv.conf` of its own, which keeps the lookup of that name on loopback.
 */
function withoutNames({ directory }: Assignment): string[] {
  const file = path.join(directory, 'resolv.conf');
  writeFileSync(file, `nameserver ${loopback}\n`);
  return ['unshare', '--mount', 'sh', '-c', 'mount --bind "$0" /etc/resolv.conf && exec "$@"', file];
}

async function register(port: number, handlerPort: number): Promise<void> {
  const response = await fetch(`http://${loopback}:${port}/deployments`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ uri: `http://${loopback}:${handlerPort}` }),
    signal: AbortSignal.timeout(30_000),
  });
  const said = await response.text();
  if (!response.ok) throw new Error(said);
}

/** Starts the servers. Resolves with their HTTP ports once all of them count. */
export async function startRestate(
  servers: Servers,
  hosts: readonly Assignment[],
  handlerPort: number,
): Promise<number[]> {
  const ports = hosts.map(() => privateNetwork().port);
  for (const host of hosts) {
    const config = path.join(host.directory, 'restate.toml');
    writeFileSync(config, configOf(host, ports));
    const binary = findClient(host.modules, restateBinary) ?? restateBinary;
    servers.start([...withoutNames(host), ...environment, binary, '--config-file', config]);
  }
  await servers.until('Restate', () => register((ports[0] as number) + admin, handlerPort));
  const doors = ports.map((port) => port + ingress);
  const increment = clientOf(doors);
  for (let i = 0; i < probes; i++) await servers.until('Restate', () => increment(`settled-${i}`, i));
  return doors;
}
