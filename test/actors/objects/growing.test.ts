/** Groups of objects split by themselves, and types spread over the hosts. */
import test from 'ava';
import { start } from 'nact';
import { filter, firstValueFrom } from 'rxjs';
import { groups, leaveDomain, memory, memoryHub } from '../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../actors/objects/index.js';
import type { LayerPort } from '../../../actors/sharding/layer.js';
import { spawnLayered } from '../../../actors/sharding/spawn.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { secondTier, sweep } from '../../harness/tiers.js';
import { keysUpTo, placementOf } from '../sharding/kit.js';

const file = defineObject({
  state: () => '',
  methods: { fill: (ctx, length: number) => void (ctx.state = 'x'.repeat(length)), size: (ctx) => ctx.state.length },
});

test('a group splits once it has 32 MiB, and not before', async (t) => {
  const domain = await testDomain({ nodes: 1, spawn: (system) => spawnObjects(system, file, 'files') });
  t.teardown(() => domain.stop());
  const files = domain.node('a').actors;
  const keys = keysUpTo(72);
  const groupsAfter = async (written: readonly string[]): Promise<number | undefined> => {
    await domain.until(Promise.all(written.map((key) => files.of(key).fill(500_000))));
    await domain.advance(15_000);
    return placementOf(files)?.groups.length;
  };
  t.is(await groupsAfter(keys.slice(0, 60)), 1);
  t.is(await groupsAfter(keys.slice(60)), 2);
  const sizes = await domain.until(Promise.all(keys.map((key) => files.of(key).size())));
  t.deepEqual(new Set(sizes), new Set([500_000]));
});

test('only sustained work in several shards splits a group, and only as far as the hosts can use', async (t) => {
  const ports: LayerPort[] = [];
  const nothing = (): undefined => undefined;
  const layer = {
    shared: () => ({}),
    commit: nothing,
    coordinate: nothing,
    attach: (port: LayerPort) => void ports.push(port),
  };
  const props = { packed: true, immutable: true, compare: false, shards: 16 } as const;
  const domain = await testDomain({ nodes: 2, spawn: (system) => spawnLayered(system, nothing, 'work', props, layer) });
  t.teardown(() => domain.stop());
  const groupsAfter = async (seconds: number, shards: number, millis: number): Promise<number | undefined> => {
    for (let step = 0; step < 4 * seconds; step++) {
      for (let shard = 0; shard < shards; shard++) ports[0]?.spend(shard, millis / 4);
      await domain.advance(250);
    }
    await domain.advance(3000);
    return placementOf(domain.node('a').actors)?.groups.length;
  };
  t.is(await groupsAfter(8, 16, 10), 1, 'light work');
  t.is(await groupsAfter(2, 16, 60), 1, 'a burst');
  t.is(await groupsAfter(8, 1, 900), 1, 'one hot shard');
  t.is(await groupsAfter(20, 16, 200), 4);
});

function compute(millis: number): void {
  for (const until = performance.now() + millis; performance.now() < until;);
}

const worker = defineObject({
  state: () => 0,
  methods: {
    before: () => compute(2),
    after: () => new Promise(setImmediate).then(() => compute(2)),
    'for long after': () => new Promise(setImmediate).then(() => compute(25)),
  },
});

for (const method of sweep(['before', 'after', 'for long after'] as const)) {
  secondTier.serial(`methods that compute ${method} an await split their group`, async (t) => {
    const hub = memoryHub();
    const systems = ['a', 'b'].map((name) => start(groups({ domain: 'growing', name, transport: memory(hub) })));
    t.teardown(async () => void (await Promise.all(systems.map((system) => leaveDomain(system)))));
    const [workers] = systems.map((system) => spawnObjects(system, worker, 'workers'));
    if (!workers) return t.fail();
    await firstValueFrom(workers.placement.pipe(filter(({ shards }) => shards[0]?.holders.length === 2)));
    t.is(placementOf(workers)?.groups.length, 1);
    while (placementOf(workers)?.groups.length === 1)
      await Promise.all(keysUpTo(8).map((key) => workers.of(key)[method]()));
    t.deepEqual(placementOf(workers)?.groups[0], { first: 0, last: 31 });
  });
}

secondTier('types of one group each use all hosts, also those that come late', async (t) => {
  const domain = await testDomain({
    nodes: 6,
    spawn: (system) => keysUpTo(16).map((name) => spawnObjects(system, file, name, { shards: 2, replicas: 2 })),
  });
  t.teardown(() => domain.stop());
  const placements = () => domain.node('a').actors.map(placementOf);
  await domain.until(() => placements().every((each) => each?.isSettled && each.nodes.length === 6));
  t.is(new Set(placements().flatMap((each) => each?.shards[0]?.holders)).size, 6);
});
