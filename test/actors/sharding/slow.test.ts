/** Sharded actors where things take long: the start of the shards, or the notice of a death. */
import test from 'ava';
import { read } from '../../../actors/index.js';
import { afterView } from '../../../actors/sharding/history.js';
import { applyToPlacement } from '../../../actors/sharding/placement/actor.js';
import { placementOf } from '../../../actors/sharding/placement/describing.js';
import { emptyPlacement, type Report } from '../../../actors/sharding/placement/state.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { secondTier } from '../../harness/tiers.js';
import { first, keysUpTo, lists, readAll, settled, started, writeAll } from './kit.js';

test('shards that begin only after the calm are spread too', (t) => {
  const state = emptyPlacement();
  const terms = { shards: 2, isDurable: false, replicas: 1, waitsForHolders: true, moves: 1, rebalanceAfter: 0 };
  const report = (node: string, news: Partial<Report>): void => {
    const ctx = { from: { id: node }, time: 1, name: 'lists' } as Parameters<typeof applyToPlacement>[2];
    applyToPlacement(state, { kind: 'report', node, isLeaving: false, shards: [], ...news }, ctx);
  };
  for (const node of ['a#1', 'b#2']) report(node, { hello: { terms, zone: '', machine: node, begun: [] } });
  report('a#1', { shards: [0, 1].map((shard) => [shard, afterView(undefined, `epoch ${shard}`, 1)]) });
  const { isSettled, shards } = placementOf(state);
  t.deepEqual([isSettled, shards.flatMap(({ incoming }) => incoming)], [false, ['b']]);
});

test('a read and a count wait for a slow detector, as a multicast does', async (t) => {
  const domain = await testDomain({
    nodes: 4,
    groups: { detector: { timeout: 6000 } },
    spawn: (system, name) => lists(system, { replica: name !== 'a', shards: 2 }),
  });
  t.teardown(() => domain.stop());
  await settled(domain, 3);
  const keys = keysUpTo(4);
  await writeAll(domain, keys, 'tea');
  domain.partition(['d']);
  const counting = first(domain).count();
  t.deepEqual(await readAll(domain, keys), [['tea'], ['tea'], ['tea'], ['tea']]);
  t.is(await domain.until(counting), 4);
});

test('after a restart of all, calls wait for a machine that comes up some seconds later', async (t) => {
  const domain = await started(t, {
    groups: { directory: '/data', voters: 3 },
    spawn: (system) => lists(system, { durable: true, replicas: 1, shards: 3 }),
  });
  const keys = keysUpTo(8);
  await writeAll(domain, keys, 'tea');
  domain.losePower();
  for (const name of ['a', 'b']) domain.start(name);
  const reading = Promise.allSettled(keys.map((key) => read(first(domain).of(key), String)));
  await domain.advance(10_000);
  domain.start('c');
  t.deepEqual(
    await domain.until(reading),
    keys.map(() => ({ status: 'fulfilled', value: 'tea' })),
  );
});

secondTier('idle shards add no packets', async (t) => {
  const packetsOf = async (shards: number): Promise<number> => {
    const domain = await started(t, { spawn: (system) => lists(system, { shards }) });
    await writeAll(domain, keysUpTo(100), 'tea');
    await domain.advance(15_000);
    const before = domain.simulation.counters.packets;
    await domain.advance(10_000);
    return domain.simulation.counters.packets - before;
  };
  t.is(await packetsOf(64), await packetsOf(1));
});
