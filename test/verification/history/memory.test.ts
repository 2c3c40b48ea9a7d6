/** What becomes of a state in memory when the others have gone on without it. */
import test, { type ExecutionContext } from 'ava';
import { domain, type GroupsOptions, multicast, read, spawnReplicated } from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { lock, sharedMap } from '../../../actors/toolkit/index.js';
import { cutOnly } from '../../harness/simulated-faults.js';
import { secondTier } from '../../harness/tiers.js';

/** Three nodes with a map and a list that are not durable, and one write in each. */
async function three(t: ExecutionContext, groups: Omit<GroupsOptions, 'domain'>) {
  const shop = await testDomain({
    nodes: 3,
    groups,
    spawn: (system) => ({
      map: sharedMap<string>(system, 'orders', { durable: false }),
      list: spawnReplicated(system, (all: string[], one: string) => [...all, one], 'list', {
        initialState: [],
        durable: false,
      }),
      door: lock(system, 'door'),
    }),
  });
  t.teardown(() => shop.stop());
  const write = async (name: string, what: string): Promise<void> => {
    const { map, list } = shop.node(name).actors;
    await shop.until(Promise.all([map.set(what, what), multicast(list, what, { uniform: true }).delivered]));
  };
  await write('a', 'tea');
  return {
    shop,
    write,
    setAsideAt: (name: string) => domain(shop.node(name).system).setAside,
    /** Restarts b and c while a is cut off. */
    restartOthers: async (after: number): Promise<void> => {
      shop.partition(['a']);
      await shop.advance(after);
      for (const name of ['b', 'c']) shop.crash(name);
      for (const name of ['b', 'c']) shop.startApart(name, name);
      shop.partition(['a']);
    },
    /** Repairs the network, and expects the first write at all nodes. */
    expectKept: async (): Promise<void> => {
      shop.heal();
      await shop.until(() => shop.nodes.every(({ actors }) => actors.map.has('tea')));
      await write('c', 'rum');
      t.deepEqual(await shop.until(read(shop.node('c').actors.list, (all) => all)), ['tea', 'rum']);
      t.true(shop.nodes.every(({ system }) => domain(system).setAside.size === 0));
    },
  };
}

test.serial('a state that a forced majority could not reach is set aside, also if it came by a transfer', async (t) => {
  const { shop, write, setAsideAt, restartOthers } = await three(t, { voters: 3 });
  await shop.leave('a');
  shop.start('a');
  await shop.expectConverged();
  await restartOthers(0);
  await shop.advance(5000);
  await shop.until(domain(shop.node('b').system).forceOn(['b', 'c']));
  await write('b', 'milk');
  shop.heal();
  await shop.until(() => shop.node('a').actors.map.has('milk'));
  await shop.expectConverged();
  t.deepEqual(Object.fromEntries(setAsideAt('a')), { list: ['tea'], 'tools.map.orders': new Map([['tea', 'tea']]) });
  t.true(shop.log.some((line) => line.includes("a error 'list' goes on with the state of another history")));
});

test.serial('a node that comes back to its own history sets nothing aside', async (t) => {
  const { shop, write, setAsideAt } = await three(t, { voters: 3, directory: 'data' });
  shop.partition(['a']);
  await write('b', 'milk');
  shop.heal();
  await shop.until(() => shop.node('a').actors.map.has('milk'));
  await shop.expectConverged();
  t.is(setAsideAt('a').size, 0);
});

for (const groups of [{ voters: 3 }, {}]) {
  test.serial(`an idle restarted majority takes the state of the third, with ${JSON.stringify(groups)}`, async (t) => {
    const { shop, restartOthers, expectKept } = await three(t, groups);
    await restartOthers(5000);
    await shop.advance(5000);
    await expectKept();
  });
}

test.serial('restarted directories wait for the holder of a state in memory, and grant locks meanwhile', async (t) => {
  const { shop, restartOthers, expectKept } = await three(t, { voters: 3, directory: 'data' });
  await restartOthers(3000);
  await shop.until(() => shop.log.some((line) => line.includes('waits for the nodes that have')));
  await shop.until(shop.node('b').actors.door.run(() => undefined));
  await expectKept();
});

test.serial('a state that an operator has given up is set aside when its holder comes back', async (t) => {
  const { shop, write, setAsideAt, restartOthers } = await three(t, { voters: 3, directory: 'data' });
  await restartOthers(3000);
  await shop.advance(5000);
  await shop.until(domain(shop.node('b').system).forceOn(['b', 'c']));
  await write('b', 'milk');
  shop.heal();
  await shop.until(() => setAsideAt('a').size === 2);
  t.deepEqual(setAsideAt('a').get('list'), ['tea']);
});

test.serial('after an orderly stop of all, no group in memory waits for a machine that stays off', async (t) => {
  for (const off of ['a', 'b', 'c']) {
    const { shop, write } = await three(t, { voters: 3, directory: 'data' });
    await Promise.all(['a', 'b', 'c'].map((name) => shop.leave(name)));
    const others = ['a', 'b', 'c'].filter((name) => name !== off);
    cutOnly(
      shop,
      others.flatMap((other) => [[other, off] as const, [off, other] as const]),
    );
    for (const name of others) shop.startApart(name, name);
    await t.notThrowsAsync(write(others[0] ?? '', 'milk'));
  }
});

secondTier.serial("the domain's first write counts at a node that has received it and not applied it", async (t) => {
  let unapplied = 0;
  for (let seed = 1; seed <= 20 && unapplied === 0; seed++) {
    const shop = await testDomain({ seed, nodes: 3, groups: { voters: 3 }, spawn: (system) => sharedMap(system, 'm') });
    await shop.advance(1000);
    await shop.until(shop.node('a').actors.set('k', 1));
    if (shop.node('c').actors.has('k')) continue;
    unapplied++;
    shop.partition(['c']);
    await shop.advance(3000);
    for (const name of ['a', 'b']) shop.crash(name);
    for (const name of ['a', 'b']) shop.startApart(name, name);
    shop.partition(['c']);
    await shop.advance(5000);
    shop.heal();
    await shop.until(() => shop.nodes.every(({ actors }) => actors.has('k')));
  }
  t.is(unapplied, 1);
});

test.serial('a wrong number of voters changes nothing and is named, and so are too many voters', async (t) => {
  const groups: { voters?: number } = {};
  const { shop, write } = await three(t, groups);
  groups.voters = 7;
  shop.start('d');
  await shop.expectConverged();
  shop.crash('c');
  await write('a', 'milk');
  groups.voters = 3;
  for (const name of ['d', 'b', 'a']) {
    await shop.leave(name);
    shop.start(name);
    await shop.expectConverged();
  }
  groups.voters = 5;
  shop.start('e');
  await shop.expectConverged();
  t.true(shop.log.some((line) => line.includes('e warn this node has voters: 5, and 3 is in force')));
  t.true(shop.log.some((line) => line.includes('a warn 4 nodes vote, and the option voters says 3')));
});
