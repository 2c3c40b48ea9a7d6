/** A sharded map begins as one group. Its users notice nothing of a split. */
import test from 'ava';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { sharedMap } from '../../../actors/toolkit/index.js';
import { sweep } from '../../harness/tiers.js';
import { keysUpTo, listed } from '../sharding/kit.js';
import { collect, times, trio } from './trio.js';

const keys = keysUpTo(12);

for (const durable of sweep([false, true])) {
  test.serial(
    `writes, ttls, listings and watchers go through splits, ${durable ? 'on disk' : 'in memory'}`,
    async (t) => {
      const { shop, a, c, now, fails } = await trio(
        t,
        (system, name) => sharedMap<number>(system, 'stock', { shards: 8, durable, replica: name !== 'c' }),
        { groups: { directory: '/data' } },
      );
      const groups = () =>
        [...(hostOf(shop.node('c').system).domain.value?.groups.keys() ?? [])].filter((name) => name.endsWith('of8'));
      await now(Promise.all(shop.nodes.map(({ actors }) => actors.ready())));
      t.is(groups().length, 1);
      await now(Promise.all(keys.map((key) => c.set(`brief ${key}`, 0, { ttl: 3000 }))));
      const seen = keys.map((key) => collect(c.watch(key)));
      const splits = a.split(0).then(() => c.split(7));
      const turns = [];
      for (let turn = 0; turn < 20; turn++) {
        turns.push(Promise.all([...keys.map((key) => c.increment(key)), c.count(), listed(c.keys('k'))]));
        await shop.advance(turn / 2);
      }
      const expected = times(20, (turn) => [...keys.map(() => turn + 1), 2 * keys.length, keys.toSorted()]);
      t.deepEqual(await now(Promise.all(turns)), expected);
      await now(splits);
      t.is(groups().length, 3);
      await shop.advance(3500);
      t.is(await now(a.count()), keys.length);
      for (const values of seen) {
        t.is(values.at(-1), 20);
        t.true(values.every((value = 0, i) => value > (values[i - 1] ?? -1)));
      }
      const [, , , count] = await now(Promise.all([c.split(0), c.clear(), c.set('tea', 1), c.count()]));
      t.is(count, 1);
      await fails(c.split(8), 'InvalidOption', /the shards 0 to 7, not 8/);
      await shop.expectConverged();
    },
  );
}
