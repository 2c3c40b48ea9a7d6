/** Z14: a node begins a lineage behind a partition, lays a type out in its own way, and then gives way to the others. */
import test from 'ava';
import type { Ref } from 'nact';
import { hostOf } from '../../../actors/host/registry.js';
import { switchRelease } from '../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../actors/objects/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { keysUpTo, placementOf } from '../sharding/kit.js';

const counter = defineObject({ state: () => 0, methods: { add: (ctx) => ++ctx.state } });
const spawnCounters = (system: Ref<never>, durable: boolean) =>
  spawnObjects(system, counter, 'counters', { shards: 4, replicas: 4, durable });
type Counters = ReturnType<typeof spawnCounters>;

/** The different results of a call to each of some keys. */
async function addToAll(counters: Counters): Promise<number[]> {
  return [...new Set(await Promise.all(keysUpTo(16).map((key) => counters.of(key).add())))];
}

test('the empty groups of a node that has not switched hide no object, after a restart or a split', async (t) => {
  const domain = await testDomain({ groups: { directory: 'data', switchWhen: 'told' }, spawn: () => undefined });
  t.teardown(() => domain.losePower());
  const spawnAt = (names: string) =>
    names.split('').map((name) => spawnCounters(domain.node(name).system, true))[0] as Counters;
  await domain.until(switchRelease(domain.node('a').system));
  await domain.advance(100);
  t.deepEqual(await domain.until(addToAll(spawnAt('abc'))), [1]);
  domain.start('d');
  domain.partition(['a', 'b', 'c'], ['d']);
  const apart = spawnAt('d');
  await domain.until(apart.ready());
  t.is(placementOf(apart)?.groups.length, 4);
  domain.heal();
  await domain.advance(20_000);
  t.deepEqual(await domain.until(addToAll(apart)), [2]);
  for (const count of [3, 5]) {
    domain.losePower();
    for (const name of 'dabc') domain.start(name);
    const counters = spawnAt('dabc');
    t.deepEqual(await domain.until(addToAll(counters)), [count]);
    await domain.until(counters.split(3));
    t.deepEqual(await domain.until(addToAll(counters)), [count + 1]);
  }
});

for (const durable of [false, true]) {
  test(`a node that forgets the switch gives each shard a group, ${durable ? 'on disk' : 'in memory'}`, async (t) => {
    const domain = await testDomain({
      groups: { directory: 'data' },
      spawn(system, name) {
        const own = hostOf(system).options;
        // the others say that they run release 0.4.0
        if (name !== 'd') Object.assign(own, { metadata: own.metadata.replace(/\r?\t\t\n/, '\t\n') });
      },
    });
    t.teardown(() => domain.losePower());
    domain.start('d');
    domain.partition(['a', 'b', 'c'], ['d']);
    const counters = spawnCounters(domain.node('d').system, durable);
    await domain.until(counters.ready());
    t.is(placementOf(counters)?.groups.length, 1);
    domain.heal();
    await domain.advance(20_000);
    t.is(placementOf(counters)?.groups.length, 4);
    t.deepEqual(await domain.until(addToAll(counters)), [1]);
    t.deepEqual(await domain.until(addToAll(spawnCounters(domain.node('a').system, durable))), [2]);
  });
}
