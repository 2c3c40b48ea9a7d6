/** Redis with `appendfsync always`, through its own client, which pipelines the requests of one turn of the event loop. */
import { loadClient } from '../peers/channel.js';
import type { Contender, Write } from './contender.js';

/** The parts of the client that are used here. */
interface Client {
  createClient(options: { url: string }): Connection;
}

interface Connection {
  connect(): Promise<unknown>;
  sendCommand(words: readonly (string | Buffer)[]): Promise<unknown>;
}

/** One `SET` for each write. The first member is the primary. */
export const redis: Contender = {
  command: 'redis-server',
  debianPackage: 'redis-server',
  clients: { redis: 5 },
  needs: (members) => (members === 1 ? undefined : { version: [7, 2], feature: 'WAITAOF' }),
  confirms: (members) =>
    members === 1
      ? '`SET` with `appendfsync always`: synced at the server'
      : '`SET` with `appendfsync always`, and `WAIT` and `WAITAOF` for each pipeline: synced at all; no failover',
  argumentsOf: ({ folder, port }, { members: [primary] }) => [
    ...['--bind', '127.0.0.1', '--port', String(port), '--dir', folder, '--save', ''],
    ...['--appendonly', 'yes', '--appendfsync', 'always', '--repl-diskless-sync-delay', '0'],
    ...(port === primary?.port ? [] : ['--replicaof', '127.0.0.1', String(primary?.port)]),
  ],
  async connect({ members, modules }) {
    const client = await loadClient<Client>(modules, 'redis');
    const connection = client.createClient({ url: `redis://127.0.0.1:${String(members[0]?.port)}` });
    await connection.connect();
    const set: Write = (key, value) => connection.sendCommand(['SET', key, value]);
    return members.length === 1 ? set : withReplicas(connection, set, members.length - 1);
  },
};

/**
 * `WAITAOF` blocks its connection, so all writes of a turn share one. Alone it takes up to a second, until the replicas
 * report by themselves. Behind a `WAIT` it asks them when they have synced already.
 */
function withReplicas(connection: Connection, set: Write, replicas: number): Write {
  let synced: Promise<unknown> | undefined;
  const wait = async (): Promise<unknown> => {
    await new Promise((resolve) => process.nextTick(resolve));
    synced = undefined;
    return Promise.all([
      connection.sendCommand(['WAIT', String(replicas), '0']),
      connection.sendCommand(['WAITAOF', '1', String(replicas), '0']),
    ]);
  };
  return (key, value) => {
    const covering = (synced ??= wait());
    return set(key, value).then(() => covering);
  };
}
