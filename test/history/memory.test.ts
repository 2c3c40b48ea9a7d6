/** What becomes of a state in memory when the others have gone on without it. */
import test, { type ExecutionContext } from 'ava';
import { domain, multicast, read, spawnReplicated } from 'nact-groups';
import { testDomain } from 'nact-groups/testkit';
import { sharedMap } from 'nact-groups/toolkit';

/** Three voters with a map and a list that are not durable, and one write in each. */
async function three(t: ExecutionContext, directory?: string) {
  const shop = await testDomain({
    nodes: 3,
    groups: { voters: 3, directory },
    spawn: (system) => ({
      map: sharedMap<string>(system, 'orders'),
      list: spawnReplicated(system, (all: string[], one: string) => [...all, one], 'list', { initialState: [] }),
    }),
  });
  t.teardown(() => shop.stop());
  const write = async (name: string, what: string): Promise<void> => {
    const { map, list } = shop.node(name).actors;
    await shop.until(Promise.all([map.set(what, what), multicast(list, what, { uniform: true })]));
  };
  await write('a', 'tea');
  return { shop, write, setAsideAt: (name: string) => domain(shop.node(name).system).setAside };
}

for (const directory of [undefined, 'data']) {
  const disks = directory ? 'with' : 'without';
  test.serial(`a state that a restarted majority could not reach is set aside, ${disks} directories`, async (t) => {
    const { shop, write, setAsideAt } = await three(t, directory);
    shop.partition(['a']);
    for (const name of ['b', 'c']) shop.crash(name);
    for (const name of ['b', 'c']) shop.start(name);
    shop.partition(['a']);
    await write('b', 'milk');
    shop.heal();
    await shop.until(() => shop.node('a').actors.map.has('milk'));
    await shop.expectConverged();
    t.deepEqual(setAsideAt('a').get('list'), ['tea']);
    t.deepEqual(setAsideAt('a').get('tools.map.orders'), new Map([['tea', 'tea']]));
    t.true(shop.log.some((line) => line.includes("a error 'list' goes on with the state of another history")));
  });
}

test.serial('a node that comes back to its own history sets nothing aside', async (t) => {
  const { shop, write, setAsideAt } = await three(t, 'data');
  shop.partition(['a']);
  await write('b', 'milk');
  shop.heal();
  await shop.until(() => shop.node('a').actors.map.has('milk'));
  await shop.expectConverged();
  t.is(setAsideAt('a').size, 0);
});

test.serial('a restarted majority that has written nothing takes the state of the one that was cut off', async (t) => {
  const { shop, setAsideAt } = await three(t);
  shop.partition(['a']);
  await shop.advance(5000);
  for (const name of ['b', 'c']) shop.crash(name);
  for (const name of ['b', 'c']) shop.start(name);
  shop.partition(['a']);
  await shop.until(shop.node('b').actors.map.ready());
  shop.heal();
  await shop.until(() => shop.nodes.every(({ actors }) => actors.map.has('tea')));
  await shop.expectConverged();
  t.deepEqual(await shop.until(read(shop.node('b').actors.list, (all) => all)), ['tea']);
  t.is(setAsideAt('a').size, 0);
});
