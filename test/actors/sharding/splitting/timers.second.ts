/** A group with many timers splits long before it meets their limit (rule Z18). */
import test from 'ava';
import { explain, multicast } from '../../../../actors/index.js';
import { type KeyedContext, spawnSharded } from '../../../../actors/sharding/index.js';
import { testDomain } from '../../../../actors/testkit/index.js';
import { keysUpTo, placementOf } from '../kit.js';

function setTimers(_: unknown, count: number, ctx: KeyedContext<number>): number {
  for (let i = 0; i < count; i++) ctx.after(3_600_000, 0);
  return count;
}

test('a group splits above half a million timers, and its halves have them all', async (t) => {
  const props = { shards: 4, packed: true, immutable: true, compare: false } as const;
  const domain = await testDomain({ nodes: 1, spawn: (system) => spawnSharded(system, setTimers, 'alarms', props) });
  t.teardown(() => domain.stop());
  const alarms = domain.node('a').actors;
  const keys = keysUpTo(100);
  const groupsAfter = async (setters: readonly string[], count: number): Promise<number | undefined> => {
    for (const key of setters) await domain.until(multicast(alarms.of(key), count).delivered);
    await domain.advance(5000);
    return placementOf(alarms)?.groups.length;
  };
  const timersAt = (shard: number): number =>
    explain(alarms.of(keys.find((key) => alarms.shardOf(key) === shard)!)).timers?.count ?? 0;
  t.is(await groupsAfter(keys, 5000), 1);
  t.is(await groupsAfter(['one more'], 1), 2);
  t.is(timersAt(0) + timersAt(2), 500_001);
});
