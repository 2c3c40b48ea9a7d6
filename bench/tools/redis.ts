/** The side of Redis: ioredis, with Redlock for locks and BullMQ for jobs. */
import { findClient, missing } from '../peers/catalogue.js';
import { loadClient } from '../peers/channel.js';
import { concurrency, type Side, type Sides } from './work.js';

/** The parts of the packages that are used here. */
interface Client {
  get(key: string): Promise<unknown>;
  set(key: string, value: string): Promise<unknown>;
  incr(key: string): Promise<unknown>;
  publish(channel: string, message: string): Promise<unknown>;
  subscribe(channel: string): Promise<unknown>;
  on(event: 'message', listener: () => void): Client;
}

type Redlock = new (clients: Client[]) => { lock(name: string, ttl: number): Promise<{ unlock(): Promise<unknown> }> };

interface BullMq {
  readonly Queue: new (name: string, options: object) => { addBulk(jobs: object[]): Promise<unknown> };
  readonly Worker: new (
    name: string,
    f: () => Promise<void>,
    options: object,
  ) => { waitUntilReady(): Promise<unknown> };
}

/** The packages with their major versions. */
const toolPackages = { ioredis: 6, redlock: 4, bullmq: 6 };
const lockMillis = 30_000;

/** Commands that install what this side lacks. `modules` is the folder for its packages. */
export function missingForRedis(modules: string, packages: Readonly<Record<string, number>> = toolPackages): string[] {
  const server = missing('redis-pubsub', modules).filter((command) => command.startsWith('apt-get'));
  const absent = Object.entries(packages).filter(([name]) => findClient(modules, name) === undefined);
  const names = absent.map((entry) => entry.join('@')).join(' ');
  return absent.length === 0 ? server : [...server, `npm install --prefix ${modules} ${names}`];
}

/** Connects to the server. Calls `handle` for each message and each job that this process gets. */
export async function openRedis(modules: string, port: number, handle: () => void): Promise<Sides> {
  const Redis = await loadClient<new (options: object) => Client>(modules, 'ioredis');
  const Locks = await loadClient<Redlock>(modules, 'redlock');
  const { Queue, Worker } = await loadClient<BullMq>(modules, 'bullmq');
  const connection = { host: '127.0.0.1', port };
  await new Redis(connection).on('message', handle).subscribe('bench');
  const queue = new Queue('bench', { connection, defaultJobOptions: { removeOnComplete: true } });
  await new Worker('bench', async () => handle(), { connection, concurrency }).waitUntilReady();

  function sideOf(client: Client): Side {
    const locks = new Locks([client]);
    return {
      get: (key) => client.get(key),
      fetch: (key) => client.get(key),
      set: (key, value) => client.set(key, value),
      increment: (key) => client.incr(key),
      publish: (message) => client.publish('bench', message),
      lock: async (name) => (await locks.lock(name, lockMillis)).unlock(),
      addJobs: (all) => queue.addBulk(all.map((data) => ({ name: 'job', data }))),
    };
  }
  return {
    single: sideOf(new Redis(connection)),
    pipelined: sideOf(new Redis({ ...connection, enableAutoPipelining: true })),
  };
}
