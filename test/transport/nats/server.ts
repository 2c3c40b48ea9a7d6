/** Real NATS servers, started on a stage. They listen on loopback, or on a host that the test has made. */
import type { ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Host } from '../../system/chaos/hosts.js';
import { freePort } from '../../harness/ports.js';
import type { Stage } from '../../harness/stage.js';
import { eventually } from '../../harness/waiting.js';

const program = [...(process.env['PATH'] ?? '').split(path.delimiter), '/usr/sbin']
  .map((folder) => path.join(folder, 'nats-server'))
  .find((file) => existsSync(file));

/** Why no server can run here; null if one can. */
export function whyNoNats(): string | null {
  return program === undefined ? 'there is no nats-server (Debian: apt-get install nats-server)' : null;
}

/** A server that keeps its address over restarts. */
export interface NatsServer {
  readonly address: string;
  /** Starts it again, with its first configuration or another. */
  start(config?: string): Promise<void>;
  /** Gives the running server another configuration. */
  reload(config: string): void;
  signal(signal: NodeJS.Signals): void;
  kill(): Promise<void>;
  /** Waits until its log since the last start has so many matches. */
  logged(pattern: RegExp, times?: number): Promise<void>;
}

/** An address at which nobody listens yet. */
export async function freeAddress(host?: Host): Promise<string> {
  return `${host?.address ?? '127.0.0.1'}:${await freePort()}`;
}

/** Starts a server with these lines of configuration. */
export async function startNats(stage: Stage, first = '', host?: Host): Promise<NatsServer> {
  const address = await freeAddress(host);
  const name = `nats-${address.replace(/\W/g, '-')}`;
  const file = path.join(stage.folder, `${name}.conf`);
  const configure = (config: string) => writeFileSync(file, `listen: "${address}"\n${config}\n`);
  let child: ChildProcess;
  const log = () => stage.logOf(child);
  const server: NatsServer = {
    address,
    start(config = first) {
      configure(config);
      const [command, ...args] = [...(host?.prefix ?? []), program ?? 'nats-server', '-c', file];
      child = stage.start(name, command, args);
      return server.logged(/Server is ready/);
    },
    reload(config) {
      configure(config);
      child.kill('SIGHUP');
    },
    signal: (signal) => void child.kill(signal),
    async kill() {
      child.kill('SIGKILL');
      await once(child, 'exit');
    },
    logged: (pattern, times = 1) => eventually(() => (log().match(pattern)?.length ?? 0) >= times, log),
  };
  await server.start();
  return server;
}

/** Starts so many servers with routes between all of them. */
export async function startCluster(stage: Stage, count: number, hosts: readonly Host[] = []): Promise<NatsServer[]> {
  const ports = await Promise.all(Array.from({ length: count }, (_, i) => freeAddress(hosts[i])));
  const servers: NatsServer[] = [];
  for (const [i, own] of ports.entries()) {
    const routes = JSON.stringify(ports.filter((each) => each !== own).map((each) => `nats://${each}`));
    const server = await startNats(stage, `cluster { name: c, listen: "${own}", routes: ${routes} }`, hosts[i]);
    await server.logged(/Route connection created/g, i);
    servers.push(server);
  }
  return servers;
}

/** Flags with which a command uses this server, under the stage's key. */
export function natsFlags(stage: Stage, { address }: Pick<NatsServer, 'address'>): string[] {
  const file = path.join(stage.folder, 'keys');
  if (!existsSync(file)) writeFileSync(file, randomBytes(32).toString('base64'), { mode: 0o600 });
  return ['--transport', 'nats', '--servers', address, '--key-file', file];
}
