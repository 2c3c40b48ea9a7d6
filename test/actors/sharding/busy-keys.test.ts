/** The busiest keys: every process knows them, at a small cost. */
import test from 'ava';
import { dispatch } from 'nact';
import { explain } from '../../../actors/index.js';
import { type BusyKey, isNews, withReport } from '../../../actors/sharding/placement/busy-keys.js';
import { KeyCounts } from '../../../actors/sharding/shard/key-counts.js';
import type { TestDomain } from '../../../actors/testkit/index.js';
import { createRandom, integer } from '../../../transport/simulation/random.js';
import { secondTier } from '../../harness/tiers.js';
import { first, keysUpTo, type Lists, lists, started, writeAll } from './kit.js';

function busiest(actors: Lists) {
  return explain(actors).summary?.find(({ title }) => title === 'Busiest keys')?.rows;
}

function send(domain: TestDomain<Lists>, key: string, count: number): void {
  for (let i = 0; i < count; i++) dispatch(first(domain).of(key), i);
}

secondTier(
  'every process sees the busiest keys by their labels, until they calm down; then nothing is sent',
  async (t) => {
    function label(this: { shards?: number } | undefined, key: string): string {
      if (key === 'secret-eve') throw new Error(key);
      return this?.shards ? key.slice(-3) : 'a label without its siblings';
    }
    const domain = await started(t, { nodes: 4, spawn: (system) => lists(system, { label }) });
    const caller = domain.start('caller');
    await domain.expectConverged();
    send(domain, 'secret-ann', 500);
    send(domain, 'secret-bob', 100);
    send(domain, 'secret-eve', 50);
    await writeAll(domain, keysUpTo(30), 'once');
    await domain.advance(5500);
    const rows = busiest(caller.actors) ?? [];
    t.deepEqual(
      rows.map(([key, , shard]) => [key, shard]),
      [
        ['ann', caller.actors.shardOf('secret-ann')],
        ['bob', caller.actors.shardOf('secret-bob')],
        ['(label has thrown)', caller.actors.shardOf('secret-eve')],
      ],
    );
    t.true(Math.abs(Number(rows[0]?.[1]) - 100) <= 3, 'three replicas count a message once');
    for (const { actors } of domain.nodes) t.deepEqual(busiest(actors), rows);
    t.notRegex(JSON.stringify([explain(caller.actors), domain.log]), /secret/);
    await domain.advance(5500);
    t.deepEqual(busiest(caller.actors), []);
    const deliveries = () => domain.trace.filter(({ e }) => e === 'deliver').length;
    const before = deliveries();
    await domain.advance(3_600_000);
    t.is(deliveries(), before);
  },
);

test('messages that a restart reads from the logs do not count', async (t) => {
  const domain = await started(t, {
    nodes: 1,
    groups: { directory: '/data' },
    spawn: (system) => lists(system, { durable: true, shards: 2 }),
  });
  send(domain, 'ann', 100);
  await domain.expectConverged();
  domain.crash('a');
  const { actors } = await domain.join('a');
  t.is(await domain.until(actors.count()), 1);
  for (let i = 0; i < 7; i++) {
    await domain.advance(1000);
    t.deepEqual(busiest(actors), []);
  }
});

test('a few busy keys among a million messages are found from a few samples, also in step with each other', (t) => {
  const counts = new KeyCounts();
  let samples = 0;
  for (let i = 0; i < 1_000_000; i++) {
    if (!counts.isDue()) continue;
    samples += 1;
    counts.add(i % 4 === 0 ? 'quarter' : i % 16 === 1 ? 'sixteenth' : `rare${i}`);
  }
  const found = counts.busiest();
  t.deepEqual(
    found.map(([key]) => key),
    ['quarter', 'sixteenth'],
  );
  t.true(Math.abs((found[0]?.[1] ?? 0) / 250_000 - 1) < 0.15);
  t.true(Math.abs((found[1]?.[1] ?? 0) / 62_500 - 1) < 0.25);
  t.true(samples < 25_000);
});

test('of a thousand hosts that are all about as busy, few report', (t) => {
  const random = createRandom(1);
  const nodes = keysUpTo(1000);
  const state = { hosts: new Map(nodes.map((node) => [node, true])), busy: [] as BusyKey[] };
  for (let round = 0; round < 5; round++) {
    let reports = 0;
    for (const node of nodes) {
      const rate = node === 'k700' ? 5000 : integer(random, 900, 1100);
      if (!isNews(state, node, rate)) continue;
      reports += 1;
      state.busy = withReport(state, node, { kind: 'busy', keys: [{ label: node, shard: 0, rate }] });
    }
    t.true(reports < 80, `${reports} reports`);
    t.like(state.busy, { length: 10, 0: { label: 'k700' } });
  }
});
