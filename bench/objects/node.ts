/** One process of the benchmark of objects: a host, or a caller that holds nothing. */
import { setTimeout as sleep } from 'node:timers/promises';
import { start } from 'nact';
import { BehaviorSubject, filter, firstValueFrom } from 'rxjs';
import { environment, groups, udpMulticast } from '../../actors/index.js';
import { defineObject, spawnObjects } from '../../actors/objects/index.js';
import type { GroupedPlacement } from '../../actors/sharding/index.js';
import { assignmentOf } from '../processes.js';
import { serve } from '../remote.js';
import { audit, Caller, type Turn } from '../shards/counters/load.js';
import { memory } from '../shards/memory.js';
import type { ShardsAssignment } from '../shards/node.js';
import { keysOfAll, probe } from '../shards/probe.js';
import { fill, keyOf, outstanding, padded } from '../shards/work.js';
import { type Demand, openSale, type Sale } from './sale.js';
import { hotKey, type Load, sized, slow, stateBytes, type Target } from './work.js';

const { domain, address, port, shards, replica } = assignmentOf<ShardsAssignment>();
/** Ends the method that hangs in this process, if there is one. */
const release = new BehaviorSubject<(() => void) | undefined>(undefined);

const counter = defineObject({
  // a key may begin with the size of its state
  state: ({ key }: { readonly key: string }) => padded(Number.parseInt(key) || stateBytes),
  methods: {
    add: (ctx) => ++ctx.state.count,
    async addSlowly(ctx) {
      await sleep(slow.millis);
      return ++ctx.state.count;
    },
    hang: () => new Promise<void>((resolve) => release.next(resolve)),
    pid: () => process.pid,
  },
});

// the load may keep a process from the processor for long
const system = start(
  groups({ domain, detector: { timeout: 20_000 }, transport: udpMulticast({ address, port }), insecure: true }),
);
// by default the shards would settle only half a minute after a kill
const counters = spawnObjects(system, counter, 'counters', { shards, replica, timeLimit: 60_000, rebalanceAfter: 0 });
let checked: typeof counters | undefined;
const add = (key: string): Promise<number> => counters.of(key).add();
const probed = keysOfAll(shards, counters);
const callers = new Map<Target, Caller>();
let sale: Sale;
let endProbe: () => Promise<number>;

function keysOf(target: Target): string[] {
  if (target === 'hot') return [hotKey];
  const keys: string[] = [];
  for (let n = 0; keys.length < sized.keys; n++) {
    const key = `${target}-${n}`;
    if (target !== 'neighbours' || counters.shardOf(key) === counters.shardOf(hotKey)) keys.push(key);
  }
  return keys;
}

function callerOf(target: Target): Caller {
  const keys = new Map(keysOf(target).map((key, n) => [keyOf(n), key]));
  const objects = target === 'checked' ? (checked as typeof counters) : counters;
  return new Caller((key) => objects.of(keys.get(key) as string).add(), keys.size);
}

const served = {
  /** Resolves when this process can call every shard. */
  ready: (_: null): Promise<void> => counters.ready(),

  /** Resolves when so many hosts hold the shards, each has all its replicas, and nothing moves. */
  settled(hosts: number): Promise<GroupedPlacement> {
    const isPlaced = (now: GroupedPlacement): boolean =>
      now.isSettled && now.nodes.length === hosts && now.shards.every(({ status }) => status === 'ok');
    return firstValueFrom(counters.placement.pipe(filter(isPlaced)));
  },

  /** Makes so many objects. Resolves with the number that the shards then count. */
  async fill(count: number): Promise<number> {
    await fill(count, (n) => add(keyOf(n)));
    return counters.count();
  },

  /** See {@link memory}. */
  memory,

  /** The length of so many keys and their encoded states, without what V8 needs to keep them. */
  payloadBytes(count: number): number {
    let bytes = count * environment(system).codec.encode(padded(stateBytes)).length;
    for (let n = 0; n < count; n++) bytes += keyOf(n).length;
    return bytes;
  },

  /** The id of the process that runs the hot key's methods. */
  coordinator: (_: null): Promise<number> => counters.of(hotKey).pid(),

  /** Makes the objects of a target. */
  async open(target: Target): Promise<void> {
    const caller = callerOf(target);
    callers.set(target, caller);
    await caller.fill(0, 1);
  },

  /** Calls an open target for so long. Rejects unless each call has counted once. */
  async run({ target, lanes, millis }: Load & { readonly millis: number }): Promise<Turn> {
    const caller = callers.get(target) as Caller;
    const turn = await caller.run(millis, lanes);
    audit(`the target '${target}'`, [caller.ledger]);
    return turn;
  },

  /** Calls the slow method of many keys at once. */
  addSlowly: (_: null): Promise<void> => fill(slow.keys, (n) => counters.of(keyOf(n)).addSlowly()),

  /** Makes the hot key hang, with calls behind it. Resolves when all have ended. */
  hang: (_: null): Promise<void> => fill(outstanding, (n) => (n === 0 ? counters.of(hotKey).hang() : add(hotKey))),

  /** Resolves when a method hangs in this process. */
  hung: async (_: null): Promise<void> => void (await firstValueFrom(release.pipe(filter(Boolean)))),

  /** Lets that method return. */
  release(_: null): void {
    release.value?.();
    release.next(undefined);
  },

  /** Spawns the types of the sale, which no other row should pay for. */
  async openSale(_: null): Promise<void> {
    sale = openSale(system, replica);
    await sale.ready();
  },

  /** Spawns the same counters with a schema. False if Zod is not installed. */
  async openChecked(_: null): Promise<boolean> {
    const { z } = (await import('zod').catch(() => undefined)) ?? {};
    if (!z) return false;
    const schema = z.object({ count: z.number().int().default(0), text: z.string() });
    const definition = defineObject({ schema, state: counter.state, methods: counter.methods });
    checked = spawnObjects(system, definition, 'checked', { shards, replica, timeLimit: 60_000, rebalanceAfter: 0 });
    await checked.ready();
    return true;
  },

  /** See {@link Sale.offer}. */
  offer: (demand: Demand): Promise<number> => sale.offer(demand),

  /** Calls one key of each shard. */
  sweep: async (_: null): Promise<void> => void (await Promise.all(probed.map(add))),

  /** Begins to call those keys again and again. */
  beginProbe: (_: null): void => void (endProbe = probe(probed, add)),

  /** Resolves with the longest wait of the probe, in milliseconds. */
  endProbe: (_: null): Promise<number> => endProbe(),
};

/** The functions that such a process serves. */
export type ObjectsNode = typeof served;

serve(served);
