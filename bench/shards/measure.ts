/** The measurements of sharded actors in real processes. Each starts a domain of its own. */
import { setTimeout as sleep } from 'node:timers/promises';
import { mean, sum } from '../statistics.js';
import { Cluster, type Node, patienceMillis } from './cluster.js';
import { type RedisWrite, withRedis } from './redis.js';
import { outstanding } from './work.js';

/** What is measured. */
export interface ShardsPlan {
  readonly shards: number;
  /** The actors whose memory is measured. The other parts have a fifth of them. */
  readonly actors: number;
  readonly rounds: number;
  readonly millis: number;
  /** The folder with ioredis; undefined if Redis is not installed. */
  readonly modules: string | undefined;
}

const replicas = 3;

/** What many actors cost. */
export interface MemoryFigures {
  /** The bytes of an actor beyond its key and its state. */
  readonly bytes: number;
  /** From the start of a process until it can call: without actors, and with them. */
  readonly joinMillis: readonly [empty: number, full: number];
  /** From that start until the process has its share. */
  readonly shareMillis: number;
}

/** Three hosts have all actors, and a fourth joins. */
export function measureMemory({ shards, actors }: ShardsPlan): Promise<MemoryFigures> {
  return Cluster.with(shards, replicas - 1, async (cluster) => {
    const empty = await millisOf(() => cluster.add().call('ready', null));
    await cluster.settled();
    const before = mean(await cluster.memories());
    await cluster.fill(actors);
    const grown = (mean(await cluster.memories()) - before) / actors;
    const bytes = grown - (await cluster.caller.call('payloadBytes', actors));
    const full = await millisOf(() => cluster.add().call('ready', null));
    return { bytes, joinMillis: [empty, full], shareMillis: full + (await millisOf(() => cluster.settled())) };
  });
}

/** The bytes that a host receives and the processor time that it takes, for each message of the domain. */
export interface Usage {
  readonly bytes: number;
  readonly micros: number;
}

/** What one host spends, on average. */
export interface Spending {
  /** For each actor of the domain. */
  readonly memory: number;
  /** When another process calls, and when the hosts call themselves. */
  readonly byCaller: Usage;
  readonly byHosts: Usage;
}

/** The same actors and the same flood with so many hosts. */
export function measureSpending({ shards, actors, rounds, millis }: ShardsPlan, hosts: number): Promise<Spending> {
  return Cluster.with(shards, hosts, async (cluster) => {
    // compiled code is no memory of the actors
    await cluster.fill(Math.ceil(actors / 50));
    const before = mean(await cluster.memories());
    await cluster.fill(Math.ceil(actors / 5));
    const memory = (mean(await cluster.memories()) - before) / (Math.ceil(actors / 5) - Math.ceil(actors / 50));
    const lanes = Math.round(outstanding / hosts);
    const byCaller = async (time: number) => (await cluster.caller.call('flood', time)).count;
    const byHosts = async (time: number) => {
      const floods = await Promise.all(cluster.hosts.map((host) => host.call('floodWith', { millis: time, lanes })));
      return sum(floods.map(({ count }) => count));
    };
    const spent = async (run: typeof byCaller): Promise<Usage> => {
      const usage = () => Promise.all(cluster.hosts.map((host) => host.call('usage', null)));
      // each process compiles its own code, and twelve share the processors
      await run(hosts * millis);
      const [first, count, last] = [await usage(), await run(rounds * millis), await usage()];
      const each = (what: keyof Usage): number =>
        (mean(last.map((used) => used[what])) - mean(first.map((used) => used[what]))) / count;
      return { bytes: each('bytes'), micros: each('micros') };
    };
    return { memory, byCaller: await spent(byCaller), byHosts: await spent(byHosts) };
  });
}

/** What a ninth host causes. */
export interface JoinFigures {
  /** The share of all replicas that have moved. */
  readonly moved: number;
  /** The longest wait of a call, at rest and from the start of the process until all is settled. */
  readonly waitMillis: readonly [atRest: number, moving: number];
}

/** A host joins eight, while the caller writes to every shard. */
export function measureJoin({ shards, actors, millis }: ShardsPlan): Promise<JoinFigures> {
  return Cluster.with(shards, 8, async (cluster) => {
    const { caller } = cluster;
    await cluster.fill(Math.ceil(actors / 5));
    const atRest = await longestWait(caller, () => sleep(2 * millis));
    const before = await caller.call('replicasSeen', null);
    const moving = await longestWait(caller, () => (cluster.add(), cluster.settled()));
    const moved = ((await caller.call('replicasSeen', null)) - before) / (shards * replicas);
    return { moved, waitMillis: [atRest, moving] };
  });
}

/** What `kill -9` causes, for each of the hosts that were killed. */
export interface KillFigures {
  readonly waitMillis: number[];
  /** Until each shard has three replicas again. */
  readonly repairMillis: number[];
}

/** Kills the oldest of six hosts, three times over, while the caller writes to every shard. */
export function measureKill({ shards, actors }: ShardsPlan): Promise<KillFigures> {
  return Cluster.with(shards, 6, async (cluster) => {
    const { caller, hosts } = cluster;
    const figures: KillFigures = { waitMillis: [], repairMillis: [] };
    await cluster.fill(Math.ceil(actors / 5));
    const kill = async (): Promise<void> => {
      await hosts.shift()?.kill();
      figures.repairMillis.push(await millisOf(() => caller.call('repaired', hosts.length, patienceMillis)));
    };
    while (hosts.length > replicas) figures.waitMillis.push(await longestWait(caller, kill));
    return figures;
  });
}

/** Writes a second, in each round. */
export type RateFigures = Partial<Record<'own' | RedisWrite, number[]>>;

/** Six hosts, in turns with six Redis servers. */
export function measureRate({ shards, rounds, millis, modules }: ShardsPlan): Promise<RateFigures> {
  return Cluster.with(shards, 6, ({ caller }) => {
    const own = () => caller.call('flood', millis);
    const inTurns = async (sides: Partial<Record<keyof RateFigures, typeof own>>): Promise<RateFigures> => {
      const rates: Record<string, number[]> = {};
      // two rounds warm up
      for (let round = -1; round <= rounds; round++) {
        for (const [side, flood] of Object.entries(sides)) {
          const { perSecond } = await flood();
          if (round > 0) (rates[side] ??= []).push(perSecond);
        }
      }
      return rates;
    };
    if (modules === undefined) return inTurns({ own });
    return withRedis(modules, (write) =>
      inTurns({ own, redis: () => write('redis', millis), redisWait: () => write('redisWait', millis) }),
    );
  });
}

async function longestWait(caller: Node, happen: () => Promise<unknown>): Promise<number> {
  await caller.call('beginProbe', null);
  await happen();
  return caller.call('endProbe', null);
}

/** How long something takes. */
export async function millisOf(run: () => Promise<unknown>): Promise<number> {
  const from = performance.now();
  await run();
  return performance.now() - from;
}
