/** The ways to make a call: through the library, through Redis, and with bare datagrams. */
import type { Options } from 'express-rate-limit';
import type { Store } from 'express-session';
import { loadClient } from '../peers/channel.js';
import type { Network } from '../processes.js';
import { loopback, openMulticast, openUnicast } from '../sockets.js';

/** The stores of an Express app. Its middleware keeps in memory what has no store. */
export interface Stores {
  readonly sessions?: Store;
  readonly counts?: Options['store'];
}

/** What one process can call. A side has only the calls that some row asks of it. */
export interface Side {
  readonly set: (key: string, value: string) => Promise<unknown>;
  readonly setPipelined: Side['set'];
  /** Both reads see every completed write. They resolve with the value, or with an entry that has it. */
  readonly latest: (key: string) => Promise<unknown>;
  readonly fetch: Side['latest'];
  /** Takes the lock and releases it. Resolves with the fence, if there is one. */
  readonly lock: () => Promise<number | undefined>;
  readonly stores: () => Promise<Stores>;
  /** How many datagrams this process has sent. */
  readonly datagrams: () => number;
}

/** Joins the domain. */
export async function openGroups({ domain: name, address, port }: Network): Promise<Partial<Side>> {
  const { start } = await import('nact');
  const { domain, groups, udpMulticast } = await import('../../actors/index.js');
  const { lock, sharedMap } = await import('../../actors/toolkit/index.js');
  // the load may keep a process from the processor for long
  const detector = { timeout: 10_000 };
  const system = start(groups({ domain: name, detector, transport: udpMulticast({ address, port }), insecure: true }));
  const map = sharedMap<string>(system, 'bench');
  const mutex = lock(system, 'bench');
  await Promise.all([map.ready(), mutex.ready()]);
  return {
    set: (key, value) => map.set(key, value),
    latest: (key) => map.latest(key),
    fetch: (key) => map.fetch(key),
    async lock() {
      const hold = await mutex.acquire();
      await hold.release();
      return hold.fence;
    },
    async stores() {
      const sessions = new (await import('../../actors/web/adapters/express-session.js')).SessionStore(system);
      const counts = new (await import('../../actors/web/adapters/express-rate-limit.js')).RateLimitStore(system);
      await Promise.all([sessions.ready(), counts.ready()]);
      return { sessions, counts };
    },
    datagrams: () => domain(system).statistics()['packetsOut'] ?? NaN,
  };
}

/** The parts of the packages that are used here. */
interface IoRedis {
  get(key: string): Promise<unknown>;
  set(key: string, value: string): Promise<unknown>;
  wait(replicas: number, millis: number): Promise<number>;
  pipeline(commands: unknown[][]): { exec(): Promise<[unknown, unknown][]> };
}
interface NodeRedis {
  createClient(options: object): { connect(): Promise<{ sendCommand(words: string[]): Promise<unknown> }> };
}
type Redlock = new (clients: IoRedis[]) => { lock(name: string, ttl: number): Promise<{ unlock(): Promise<unknown> }> };
type StoreOf<T> = { readonly RedisStore: new (options: object) => T };

const lockMillis = 30_000;

function connectRedis(modules: string, port: number): Promise<IoRedis> {
  return loadClient<new (port: number, host: string) => IoRedis>(modules, 'ioredis').then(
    (Redis) => new Redis(port, loopback),
  );
}

/** Connects to a server without replicas. The stores use node-redis, as their manuals do; all else uses ioredis. */
export async function openRedis({ port }: Network, modules: string): Promise<Partial<Side>> {
  const redis = await connectRedis(modules, port);
  const locks = new (await loadClient<Redlock>(modules, 'redlock'))([redis]);
  return {
    set: (key, value) => redis.set(key, value),
    latest: (key) => redis.get(key),
    fetch: (key) => redis.get(key),
    lock: async () => void (await (await locks.lock('lock', lockMillis)).unlock()),
    async stores() {
      const url = `redis://${loopback}:${port}`;
      const client = await (await loadClient<NodeRedis>(modules, 'redis')).createClient({ url }).connect();
      const sessions = await loadClient<StoreOf<Store>>(modules, 'connect-redis');
      const counts = await loadClient<StoreOf<Options['store']>>(modules, 'rate-limit-redis');
      return {
        sessions: new sessions.RedisStore({ client }),
        counts: new counts.RedisStore({ sendCommand: (...words: string[]) => client.sendCommand(words) }),
      };
    },
  };
}

/** Connects to a server with two replicas, and waits until both follow it. */
export async function openReplicated({ port }: Network, modules: string): Promise<Partial<Side>> {
  const redis = await connectRedis(modules, port);
  const confirm = (replicas: unknown): void => {
    if (replicas !== 2) throw new Error(`WAIT 2 gave ${String(replicas)}`);
  };
  const set: Side['set'] = async (key, value) => {
    await redis.set(key, value);
    confirm(await redis.wait(2, 0));
  };
  await set('first', '');
  return {
    set,
    async setPipelined(key, value) {
      const [, waited] = await redis
        .pipeline([
          ['set', key, value],
          ['wait', 2, 0],
        ])
        .exec();
      confirm(waited?.[1]);
    },
    latest: (key) => redis.get(key),
  };
}

/**
 * The hops of a write, without any protocol. The oldest process multicasts the value, and the others answer the writer
 * by unicast. A younger writer first multicasts its request, and takes the oldest's multicast as that one's answer.
 */
export async function openBare({ address, port }: Network, index: number): Promise<Partial<Side>> {
  const [request, order] = [0, 1];
  const own = await openUnicast();
  const group = await openMulticast(address, port);
  const ownPort = own.address().port;
  let [datagrams, answers, totalHits] = [0, 0, 0];
  const waiting: ((value: null) => void)[] = [];
  const answered = (): void => void (++answers % 2 === 0 && waiting.shift()?.(null));
  const send = (message: Buffer, toPort: number, to: string): void => {
    datagrams += 1;
    own.send(message, toPort, to);
  };
  own.on('message', answered);
  // a message has its kind, the writer's port, the key and the value
  group.on('message', (message) => {
    const writer = message.readUInt16BE(1);
    if (index === 0) {
      if (message[0] === request) send(message.fill(order, 0, 1), port, address);
    } else if (message[0] === order) {
      if (writer === ownPort) answered();
      else send(message.subarray(0, 3), writer, loopback);
    }
  });
  const set: Side['set'] = (key, value) =>
    new Promise((resolve) => {
      waiting.push(resolve);
      const message = Buffer.from(`...${key}${value}`);
      message.writeUInt16BE(ownPort, message.writeUInt8(index === 0 ? order : request));
      send(message, port, address);
    });
  /** Each process counts for itself, after the hops of a write. */
  const counts: Options['store'] = {
    increment: (key) => set(key, '').then(() => ({ totalHits: ++totalHits, resetTime: undefined })),
    decrement: () => void (totalHits -= 1),
    resetKey: () => void (totalHits = 0),
  };
  return { set, stores: () => Promise.resolve({ counts }), datagrams: () => datagrams };
}
