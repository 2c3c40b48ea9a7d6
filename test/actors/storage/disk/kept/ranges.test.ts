/** This release opens the groups of shards format 5, from a log and from a snapshot, and finishes their splits. */
import { join } from 'node:path';
import test from 'ava';
import { survey } from '../../../../../actors/operations/cli/disk-survey.js';
import { hostOf } from '../../../../../actors/groups/host/registry.js';
import { read, spawnReplicated } from '../../../../../actors/index.js';
import { callAs } from '../../../../../actors/objects/index.js';
import { partsOf, type ShardState } from '../../../../../actors/sharding/shard/state.js';
import { testDomain } from '../../../../../actors/testkit/index.js';
import { places } from './forms.js';
import { dueMillis, keys, rounds, spawnRanges } from './ranges.js';
import { startFrom, unpack } from './unpacking.js';

test('two groups of each type have a state, in their logs or in their snapshots', async (t) => {
  const { logs, faults } = await survey(join(unpack(t, 'ranges-5'), 'ranges'));
  t.deepEqual(faults, []);
  const whole = logs.filter(({ cursor }) => cursor.hasSnapshot);
  t.is(whole.length, 3 * 4 * 2);
  for (const { group, cursor } of whole) t.is(cursor.messages === 0, group.includes('snapshot-'), group);
});

test('the splits end, and states, receipts, sends and timers go on', async (t) => {
  const domain = await testDomain({ nodes: [], groups: { directory: 'ranges' }, spawn: spawnRanges });
  t.teardown(() => domain.stop());
  await domain.advance(10_000);
  startFrom(domain, unpack(t, 'ranges-5'), 'ranges');
  const { system, actors } = domain.node('b');
  for (const { lists, map } of Object.values(actors)) {
    for (const key of keys) {
      t.is(await domain.until(callAs(lists.of(key), { idempotencyKey: 'early' }).post('early')), 1);
      t.is(await domain.until(lists.of(key).post('new')), 3);
      for (const value of rounds) t.like(await domain.until(map.fetch(`${value} ${key}`)), { value });
    }
  }
  const append = (lines: string[], line: string): string[] => [...lines, line];
  const archive = spawnReplicated(system, append, 'archive', { initialState: [], durable: false });
  await domain.expectConverged();
  await domain.advance(dueMillis + 1000);
  const filed = await domain.until(read(archive, (lines) => lines));
  const all = [...rounds, 'new'];
  const statesOf = (name: string) =>
    [0, 4, 6].map((first) => hostOf(system).members.get(`${name}+${first}of8`)?.replica.state as ShardState);
  for (const place of places) {
    const listOf = (key: string) => domain.until(read(actors[place].lists.of(key), (list) => list));
    for (const key of keys) {
      const own = filed.filter((line) => line.startsWith(`${place} ${key} `)).map((line) => line.split(' ')[2]);
      t.deepEqual([await listOf(key), await listOf(`copy of ${key}`), own], [[...all, 'due'], all, all]);
    }
    const maps = statesOf(`tools.map.${place}-map`);
    t.true(maps.flatMap(partsOf).every((part) => part.actors.size === 0));
    for (const states of [maps, statesOf(`${place}-lists`)])
      t.deepEqual(
        states.map((state) => state.parting ?? partsOf(state).length),
        [4, 2, 2],
      );
  }
});
