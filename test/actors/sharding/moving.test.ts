/** Shards move when processes come and go, and a shard without a replica never begins empty. */
import test from 'ava';
import { domain as domainAt, leave, multicast, ShardLost } from '../../../actors/index.js';
import { secondTier, sweep } from '../../harness/tiers.js';
import { first, placementOf, readAll, settled, writeAll } from './kit.js';
import { domainOf, keys, underLoad } from './load.js';

for (const durable of [false, true]) {
  const where = durable ? 'on disk' : 'in memory';

  secondTier(`${where}: a node hands its only replicas over before it leaves`, async (t) => {
    const domain = await domainOf(t, 4, { durable, replicas: 1 });
    await underLoad(t, domain, async () => {
      await domain.leave('b');
      await domain.until(leave(domain.node('c').actors));
    });
    t.deepEqual(placementOf(first(domain))?.nodes, ['a', 'd']);
  });

  secondTier(`${where}: a shard without a replica fails by name until an operator gives it up`, async (t) => {
    const domain = await domainOf(t, 5, { durable, replicas: 2 });
    await writeAll(domain, keys, 1);
    const { shard, holders } = (await settled(domain)).shards.find((each) => !each.holders.includes('a')) ?? t.fail();
    for (const node of holders) domain.crash(node);
    const key = keys.find((each) => first(domain).shardOf(each) === shard) ?? '';
    const lost = {
      instanceOf: ShardLost,
      message: new RegExp(`shard ${shard} of 'lists' has no replica; it was last on`),
    };
    await t.throwsAsync(domain.until(multicast(first(domain).of(key), 2).delivered), lost);
    await t.throwsAsync(readAll(domain, [key]), lost);
    await domain.join('f');
    await domain.advance(5000);
    t.throws(() => multicast(first(domain).of(key), 2), lost);
    await domain.until(first(domain).giveUp(shard));
    await writeAll(domain, [key], 3);
    t.deepEqual(await readAll(domain, [key]), [[3]]);
  });

  secondTier(`${where}: a shard whose replicas were all cut off goes on when one returns`, async (t) => {
    const domain = await domainOf(t, 5, { durable, replicas: 2 });
    await writeAll(domain, keys, 1);
    const { shard, holders } = (await settled(domain)).shards.find((each) => !each.holders.includes('a')) ?? t.fail();
    domain.partition(holders);
    await domain.until(() => placementOf(first(domain))?.shards[shard]?.status === 'lost');
    await domain.advance(3000);
    domain.heal();
    await settled(domain);
    await writeAll(domain, keys, 2);
    t.deepEqual(new Set((await readAll(domain, keys)).map(String)), new Set(['1,2']));
  });
}

test('a cache begins a lost shard anew', async (t) => {
  const domain = await domainOf(t, 3, { replicas: 1, waitForHolders: false });
  await writeAll(domain, keys, 1);
  domain.crash('c');
  await writeAll(domain, keys, 2);
  t.deepEqual([...new Set((await readAll(domain, keys)).map(String))].sort(), ['1,2', '2']);
});

secondTier('durable shards come back after all machines have lost power, and only holders keep logs', async (t) => {
  const domain = await domainOf(t, 5, { durable: true });
  await writeAll(domain, keys, 1);
  await domain.advance(3000);
  const names = domain.nodes.map(({ name }) => name);
  const logs = () =>
    names.flatMap((name) =>
      domain
        .disk(name)
        .files()
        .filter((file) => file.endsWith('.log')),
    );
  t.is(logs().length, 24);
  domain.losePower();
  for (const name of names) domain.start(name);
  await settled(domain);
  t.deepEqual(new Set((await readAll(domain, keys)).map(String)), new Set(['1']));
  await domain.advance(3000);
  t.is(logs().length, 24);
});

for (const durable of sweep([false, true], [true])) {
  secondTier(
    `${durable ? 'on disk' : 'in memory'}: a node that waits for a lost shard goes on serving its others`,
    async (t) => {
      const domain = await domainOf(t, 4, { durable, replicas: 1, shards: 20 });
      await writeAll(domain, keys, 1);
      const joiner = await domain.join('e');
      const isWaiting = (shard: number): boolean =>
        domainAt(joiner.system).groups.some(
          ({ name, members }) => name === `lists+${shard}of20` && members.includes(joiner.id),
        );
      const moving = () =>
        placementOf(joiner.actors)?.shards.find(({ shard, holders }) => holders[0] !== 'a' && isWaiting(shard));
      await domain.until(() => moving() !== undefined);
      const { shard, holders } = moving() ?? t.fail();
      domain.partition(holders);
      await domain.until(() => placementOf(first(domain))?.shards[shard]?.status === 'lost');
      await domain.advance(5000);
      const held = placementOf(first(domain))?.shards.filter((each) => each.holders.includes('e')) ?? [];
      const served = keys.filter((key) => held.some((each) => each.shard === first(domain).shardOf(key)));
      t.true(served.length > 0);
      await writeAll(domain, served, 2);
      domain.heal();
      await settled(domain);
      t.true((await readAll(domain, keys)).every((got) => got.length > 0));
      t.deepEqual(domain.check().violations, []);
    },
  );
}
