/** Who orders the shards (rule Z9). */
import test from 'ava';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { spawnReplicated } from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { keysUpTo, lists, orderedBy, started, writeAll } from './kit.js';
import { sequencerOf } from '../../../lib/membership/sequencers.js';
import { secondTier } from '../../harness/tiers.js';

test('one holder orders all shards of keyed actors, also after a rolling restart', async (t) => {
  const domain = await started(t, { spawn: (system) => lists(system, { shards: 12 }) });
  t.deepEqual(domain.nodes.map(orderedBy).filter(Boolean), [12]);
  for (const name of ['b', 'a', 'c']) {
    await domain.leave(name);
    await domain.join(name);
    await writeAll(domain, keysUpTo(40), name);
    await domain.expectConverged();
    t.deepEqual(domain.nodes.map(orderedBy).filter(Boolean), [12]);
  }
});

test('a coordinator spreads the sequencers', (t) => {
  const ranks = (hasCoordinator: boolean) => {
    const nodes = ['a', 'b', 'c'].map((id) => ({
      id,
      node: id,
    }));
    const config = { nodes, groups: new Map([['x', { settings: { mode: 'sharded' } }]]) };
    const groupOf = (shard: number) => ({ name: `x+${shard}of4`, members: nodes, settings: { hasCoordinator } });
    return [0, 1, 2, 3].map((shard) => sequencerOf(config as never, groupOf(shard) as never));
  };
  t.deepEqual(ranks(false), [0, 0, 0, 0]);
  t.deepEqual(ranks(true), [0, 2, 1, 2]);
});

test('the oldest member orders a group that only has the name of a shard', async (t) => {
  const domain = await testDomain({
    spawn: (system) => spawnReplicated(system, () => 0, 'x+1of4', { initialState: 0 }),
  });
  t.teardown(() => domain.stop());
  t.deepEqual(domain.nodes.map(orderedBy), [1, 0, 0]);
});

secondTier('64 idle shards send no more packets than one, and wait for no timer of the core', async (t) => {
  const packetsWith = async (shards: number): Promise<number> => {
    const domain = await started(t, { spawn: (system) => lists(system, { shards }) });
    await writeAll(domain, keysUpTo(200), 'a');
    await domain.advance(30_000);
    const core = hostOf(domain.node('a').system).incarnation.core!;
    const before = core.packetsOut;
    await domain.advance(10_000);
    t.is(core.timed.size, 0);
    return core.packetsOut - before;
  };
  const [one, many] = [await packetsWith(1), await packetsWith(64)];
  t.true(many <= one + 2, `${many} packets against ${one}`);
});
