/** NATS JetStream with `sync_interval: always`, through its own client. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { loadClient } from '../peers/channel.js';
import type { Contender } from './contender.js';

/** The parts of the client's two packages that are used here. */
interface Transport {
  readonly connect: (options: { servers: string }) => Promise<{ close(): Promise<void> }>;
}

interface JetStream {
  readonly jetstream: (
    connection: unknown,
    options: { timeout: number },
  ) => {
    publish(subject: string, value: Uint8Array): Promise<unknown>;
  };
  readonly jetstreamManager: (connection: unknown) => Promise<{
    readonly streams: { add(config: object): Promise<{ cluster?: { leader?: string } }> };
  }>;
}

const stream = 'bench';
const confirmMillisMax = 60_000;

/** One message to a stream in a file for each write. That is less work than its key-value store would have. */
export const nats: Contender = {
  command: 'nats-server',
  debianPackage: 'nats-server',
  clients: { '@nats-io/transport-node': 3, '@nats-io/jetstream': 3 },
  needs: () => ({ version: [2, 10], feature: 'sync_interval' }),
  confirms: (members) =>
    `JetStream publish with \`sync_interval: always\`: ${members === 1 ? 'synced at the server' : 'in the log of a majority'}`,
  argumentsOf({ folder, port, peerPort }, { members }) {
    const routes = members.map((member) => `nats://127.0.0.1:${member.peerPort}`);
    const config = {
      server_name: `n${port}`,
      listen: `127.0.0.1:${port}`,
      jetstream: { store_dir: folder, sync_interval: 'always' },
      cluster: members.length === 1 ? undefined : { name: stream, listen: `127.0.0.1:${peerPort}`, routes },
    };
    const file = path.join(folder, 'nats.conf');
    writeFileSync(file, JSON.stringify(config, null, 2));
    return ['--config', file];
  },
  async connect({ members, modules }) {
    const { connect } = await loadClient<Transport>(modules, '@nats-io/transport-node');
    const { jetstream, jetstreamManager } = await loadClient<JetStream>(modules, '@nats-io/jetstream');
    const first = await connect({ servers: `127.0.0.1:${String(members[0]?.port)}` });
    const { cluster } = await jetstreamManager(first)
      .then(({ streams }) => streams.add({ name: stream, storage: 'file', num_replicas: members.length }))
      .finally(() => first.close());
    const leader = members.find(({ port }) => members.length === 1 || `n${port}` === cluster?.leader);
    if (!leader) throw new Error('the stream has no leader');
    const client = jetstream(await connect({ servers: `127.0.0.1:${leader.port}` }), { timeout: confirmMillisMax });
    return (_key, value) => client.publish(stream, value);
  },
};
