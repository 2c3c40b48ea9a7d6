/** The actors of different names and the groups that splits make take turns (rule Z9). */
import test from 'ava';
import type { Ref } from 'nact';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { spawnSharded } from '../../../actors/sharding/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import type { Config, GroupState } from '../../../lib/membership/configuration.js';
import { coordinatorOf } from '../../../lib/membership/sequencers.js';
import { keysUpTo, orderedBy } from './kit.js';

function coordinatorsAt(system: Ref<never>): [string, number][] {
  const config = hostOf(system).incarnation.domain as Config;
  return Array.from(config.groups.values(), (group) => [group.name, coordinatorOf(config, group)]);
}

test('six names give each holder two groups to order, and a node that joins agrees', async (t) => {
  const props = { packed: true, immutable: true, compare: false };
  const domain = await testDomain({
    spawn: (system) => keysUpTo(6).map((name) => spawnSharded(system, () => 0, name, props)),
  });
  t.teardown(() => domain.stop());
  await domain.expectConverged();
  t.deepEqual(domain.nodes.map(orderedBy), [2, 2, 2]);
  await domain.leave('a');
  await domain.join('a');
  await domain.expectConverged();
  t.deepEqual(domain.nodes.map(orderedBy), [2, 2, 2]);
  t.deepEqual(coordinatorsAt(domain.node('a').system), coordinatorsAt(domain.node('b').system));
});

test("each round of halving is even, and no child is at its parent's node", (t) => {
  for (const holders of [2, 3, 4, 5]) {
    for (const shards of [12, 64, 100]) {
      const nodes = keysUpTo(holders).map((id) => ({ id, node: id }));
      const groups = new Map([['x', { settings: { mode: 'sharded' } }]]);
      const config = { nodes, groups, turns: new Map([['x', 1]]) } as unknown as Config;
      const rankOf = (shard: number) =>
        coordinatorOf(config, { name: `x+${shard}of${shards}`, members: nodes } as unknown as GroupState);
      for (let firsts = [0]; firsts.length < shards;) {
        firsts = firsts.flatMap((parent, i, all) => {
          const child = (parent + (all[i + 1] ?? shards)) >> 1;
          if (child === parent) return parent;
          t.not(rankOf(child), rankOf(parent));
          return [parent, child];
        });
        const loads = nodes.map((_, rank) => firsts.filter((first) => rankOf(first) === rank).length);
        t.true(Math.max(...loads) - Math.min(...loads) <= (shards === 64 && holders <= 3 ? 1 : 2), loads.join());
      }
    }
  }
});
