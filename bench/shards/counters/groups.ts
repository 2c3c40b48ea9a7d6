/** The counters in nact-groups: as keyed actors, as objects, as one replicated actor, or as a map. */
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { start } from 'nact';
import { filter, firstValueFrom, type Observable } from 'rxjs';
import {
  ask,
  type Context,
  groupRef,
  groups,
  readiness,
  ready,
  spawnReplicated,
  udpMulticast,
  views,
} from '../../../actors/index.js';
import { type Placement, type Sharded, spawnSharded } from '../../../actors/sharding/index.js';
import { sharedMap } from '../../../actors/toolkit/index.js';
import { type Padded, padded } from '../work.js';
import type { Assignment } from './assignment.js';
import type { Counters } from './load.js';

const name = 'counters';
/** The load may keep a process from the processor for long. In milliseconds. */
const timeout = 60_000;
const one = { replies: 'one', timeout } as const;

function add(count: number, by: number, ctx: Context): number {
  ctx.reply(count + by);
  return count + by;
}

function addPadded({ count, text }: Padded, by: number, ctx: Context): Padded {
  return { count: add(count, by, ctx), text };
}

function addTo(counts: Map<string, number>, key: string, ctx: Context): Map<string, number> {
  return counts.set(key, add(counts.get(key) ?? 0, 1, ctx));
}

function valueOf(replies: readonly { readonly value: unknown }[]): number {
  return replies[0]?.value as number;
}

function until<T>(values: Observable<T>, holds: (value: T) => boolean): Promise<T> {
  return firstValueFrom(values.pipe(filter(holds)));
}

/** Joins the domain. */
export async function openGroups(assignment: Assignment): Promise<Counters> {
  const { domain, address, port, hosts, index, shards, durable = false, stateBytes = 0 } = assignment;
  // the nodes of one machine share a directory, in which each has its own files
  const directory = path.join(assignment.directory, '..', 'nodes');
  const transport = udpMulticast({ address, port });
  const system = start(
    groups({ domain, transport, insecure: true, detector: { timeout: 20_000 }, ...(durable && { directory }) }),
  );
  const options = { durable, replica: index < hosts };
  const isPlaced = (now: Placement): boolean =>
    now.isSettled && now.nodes.length === hosts && now.shards.every(({ status }) => status === 'ok');

  if (assignment.system === 'keyed') {
    const actors: Sharded<number> =
      stateBytes > 0
        ? spawnSharded(system, addPadded, name, { ...options, shards, initialStateFunc: () => padded(stateBytes) })
        : spawnSharded(system, add, name, { ...options, shards, initialState: 0 });
    await ready(system);
    return {
      increment: (key) => ask(actors.of(key), 1, one).then(valueOf),
      settled: () => until(actors.placement, isPlaced).then(() => actors.count()),
    };
  }
  if (assignment.system === 'objects') {
    const { defineObject, spawnObjects } = await import('../../../actors/objects/index.js');
    const counter = defineObject({
      state: () => padded(stateBytes),
      methods: { add: (ctx, by: number) => (ctx.state.count += by) },
    });
    const objects = spawnObjects(system, counter, name, { ...options, shards });
    await ready(system);
    return {
      increment: (key) => objects.of(key).add(1),
      settled: () => until(objects.placement, isPlaced).then(() => objects.count()),
    };
  }
  if (assignment.system === 'groupRef') {
    const member = spawnReplicated(system, addTo, name, { durable, initialState: new Map<string, number>() });
    const ref = groupRef<string>(system, name);
    await firstValueFrom(views(member));
    return {
      increment: (key) => ask(ref, key, one).then(valueOf),
      settled: () => until(views(member), ({ members }) => members.length === hosts),
    };
  }
  const map = sharedMap<number>(system, name, { ...options, shards });
  await map.ready();
  return {
    increment: (key) => map.increment(key),
    async settled() {
      await map.ready();
      while (!readiness(system).isSafe) await sleep(20);
    },
  };
}
