/** Z14: a node of the last release begins a lineage behind a partition, lays a type out in its own way, and then gives way to the others. */
import test from 'ava';
import type { Ref } from 'nact';
import { defineObject, spawnObjects } from '../../../actors/objects/index.js';
import { lastRelease, needing } from '../../system/processes/release.js';
import { keysUpTo, placementOf } from '../sharding/kit.js';
import { mixedDomain } from './last-release.js';

const counter = defineObject({ state: () => 0, methods: { add: (ctx) => ++ctx.state } });
const spawnCounters = (system: Ref<never>, library = { spawnObjects }) =>
  library.spawnObjects(system, counter, 'counters', { shards: 4, replicas: 4, durable: true });
type Counters = ReturnType<typeof spawnCounters>;

/** The different results of a call to each of some keys. */
async function addToAll(counters: Counters): Promise<number[]> {
  return [...new Set(await Promise.all(keysUpTo(16).map((key) => counters.of(key).add())))];
}

needing(test.serial, lastRelease)(
  'the empty groups of a node that has not switched hide no object, after a restart or a split',
  async (t) => {
    const { domain, last } = await mixedDomain(t, {
      groups: { directory: 'data', switchWhen: 'told' },
      spawn: (system, _, library) => spawnCounters(system, library),
    });
    for (const name of 'abc') await domain.join(name);
    await domain.expectConverged();
    t.deepEqual(await domain.until(addToAll(domain.node('a').actors)), [1]);
    const apart = last.start('d').actors;
    domain.simulation.separate([['d']]);
    await domain.until(apart.ready());
    t.is(placementOf(apart)?.groups.length, 4);
    domain.heal();
    await domain.advance(20_000);
    t.deepEqual(await domain.until(addToAll(apart)), [2]);
    for (const count of [3, 5]) {
      for (const kit of [domain, last]) kit.losePower();
      last.start('d');
      for (const name of 'abc') domain.start(name);
      const counters = domain.node('a').actors;
      t.deepEqual(await domain.until(addToAll(counters)), [count]);
      await domain.until(counters.split(3));
      t.deepEqual(await domain.until(addToAll(counters)), [count + 1]);
    }
  },
);
