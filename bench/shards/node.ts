/** One process of the benchmark of sharded actors: a host, or a caller that holds nothing. */
import { start } from 'nact';
import { firstValueFrom, filter } from 'rxjs';
import { environment, groups, multicast, type TransportFactory, udpMulticast } from '../../actors/index.js';
import { type Placement, spawnSharded } from '../../actors/sharding/index.js';
import { assignmentOf, type Network } from '../processes.js';
import { serve } from '../remote.js';
import { memory } from './memory.js';
import { keysOfAll, probe } from './probe.js';
import { fill, flood, keyOf, valueOf } from './work.js';

/** What a process is told when it starts. */
export interface ShardsAssignment extends Network {
  readonly shards: number;
  readonly replica: boolean;
}

const { domain, address, port, shards, replica } = assignmentOf<ShardsAssignment>();
let bytesReceived = 0;

const transport: TransportFactory = (name, handlers, ...rest) => {
  const counted =
    (kind: 'datagram' | 'stream') =>
    (bytes: Uint8Array, from: string): void => {
      bytesReceived += bytes.length;
      handlers[kind](bytes, from);
    };
  const counting = { ...handlers, datagram: counted('datagram'), stream: counted('stream') };
  return udpMulticast({ address, port })(name, counting, ...rest);
};

// the load may keep a process from the processor for long
const system = start(groups({ domain, detector: { timeout: 20_000 }, transport, insecure: true }));
const values = spawnSharded(system, (_: unknown, value: unknown) => value, 'values', { shards, replica });
const write = (key: string, value: unknown): Promise<unknown> => multicast(values.of(key), value).delivered;
const until = (holds: (placement: Placement) => boolean): Promise<Placement> =>
  firstValueFrom(values.placement.pipe(filter(holds)));

let endProbe: () => Promise<number>;
const seen = new Set<string>();
if (!replica)
  values.placement.subscribe((placement) => {
    for (const { shard, holders } of placement.shards) for (const node of holders) seen.add(`${shard} ${node}`);
  });

const served = {
  /** Resolves when this process can call every shard. */
  ready: (_: null): Promise<void> => values.ready(),

  /** Resolves when so many hosts hold the shards, and nothing moves. */
  settled: (hosts: number): Promise<Placement> => until(({ nodes, isSettled }) => isSettled && nodes.length === hosts),

  /** Resolves when so many hosts are left, and each shard has all its replicas. */
  async repaired(hosts: number): Promise<void> {
    await until((now) => now.nodes.length === hosts && now.shards.every(({ status }) => status === 'ok'));
  },

  /** How many different replicas the placements have had so far. */
  replicasSeen: (_: null): number => seen.size,

  /** Makes so many actors. Resolves with the number that the shards then count. */
  async fill(count: number): Promise<number> {
    await fill(count, (n) => write(keyOf(n), valueOf(n)));
    return values.count();
  },

  /** See {@link flood}. */
  flood: (millis: number) => flood(write, millis),

  /** The same for one of several callers, with its part of the writes under way. */
  floodWith: ({ millis, lanes }: { readonly millis: number; readonly lanes: number }) => flood(write, millis, lanes),

  /** Begins to write to one key of each shard. */
  beginProbe(_: null): void {
    endProbe = probe(keysOfAll(shards, values), (key, n) => write(key, valueOf(n)));
  },

  /** Resolves with the longest wait of the probe, in milliseconds. */
  endProbe: (_: null): Promise<number> => endProbe(),

  /** The bytes that the process keeps, inside and outside of V8's heap. */
  memory,

  /** The bytes of one key and its state alone, as a process has them after it has decoded a message. */
  async payloadBytes(count: number): Promise<number> {
    const { codec } = environment(system);
    const kept = Array.from<unknown>({ length: 2 * count });
    const before = await memory();
    for (let i = 0; i < count; i++)
      [kept[2 * i], kept[2 * i + 1]] = codec.decode(codec.encode([keyOf(i), valueOf(i)])) as unknown[];
    return (2 * ((await memory()) - before)) / kept.length;
  },

  /** What the process has used so far. */
  usage(_: null): { readonly bytes: number; readonly micros: number } {
    const { user, system: kernel } = process.cpuUsage();
    return { bytes: bytesReceived, micros: user + kernel };
  },
};

/** The functions that such a process serves. */
export type ShardsNode = typeof served;

serve(served);
