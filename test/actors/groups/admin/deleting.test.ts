/** An operator deletes a group. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { domain, multicast, read, spawnReplicated } from '../../../../actors/index.js';
import { operatorWithin } from '../../../../actors/groups/admin/admin-endpoint.js';
import { type TestDomain, testDomain, type TestDomainOptions } from '../../../../actors/testkit/index.js';
import { sharedMap } from '../../../../actors/toolkit/index.js';
import { secondTier } from '../../../harness/tiers.js';
import { askingAt } from './asking.js';

const group = 'tools.map.stock';
const deleted = { name: 'NotAMember', message: /an operator has deleted the group/ };
const apart = { groups: { directory: 'data', voters: 3 } } as const;
const together = { groups: { directory: 'data' }, machine: () => 'one' } as const;

const stockAt = (system: Ref<unknown>, durable = true) => sharedMap<number>(system, 'stock', { durable });

/** Three nodes that hold a map with one entry, and a second map that has to stay. Later nodes open only the second. */
async function filled(t: ExecutionContext, options: Partial<TestDomainOptions<unknown>>, durable = true) {
  const spawn = (system: Ref<unknown>) => sharedMap<number>(system, 'other', { durable });
  const shop = await testDomain({ ...options, spawn });
  t.teardown(() => shop.stop());
  const open = (name: string) => stockAt(shop.node(name).system, durable);
  const [a, b, c] = [open('a'), open('b'), open('c')];
  await shop.until(Promise.all([a, b, c].map((map) => map.ready())));
  await shop.until(Promise.all([a.set('tea', 5), shop.node('a').actors.set('rum', 1)]));
  const entriesAt = async (name: string) => {
    const map = open(name);
    await shop.until(map.ready(), 30_000);
    return [...map];
  };
  return { shop, a, b, c, open, entriesAt, ask: askingAt(shop, 'a') };
}

function filesAt<T>(shop: TestDomain<T>, ...names: string[]): string[] {
  return names.flatMap((name) => shop.disk(name).files()).filter((file) => file.includes(group));
}

for (const [where, options] of Object.entries({ apart, together })) {
  secondTier.serial(`deleting, disks ${where}: members end, files go, and the name is free`, async (t) => {
    const { shop, a, b, ask, open, entriesAt } = await filled(t, options);
    t.deepEqual((await ask(group, 'group.delete', null)).toSorted(), ['a', 'b', 'c']);
    await shop.until(() => filesAt(shop, 'a', 'b', 'c').length === 0);
    await t.throwsAsync(b.set('tea', 6), deleted);
    t.deepEqual([a.status.state, b.get('tea')], ['left', undefined]);
    t.deepEqual(await ask(null, 'groups.stored', null), ['tools.map.other']);
    t.deepEqual(await entriesAt('b'), []);
    await shop.until(open('c').set('gin', 1));
    shop.losePower();
    for (const name of ['c', 'b', 'a']) open(shop.start(name).name);
    t.deepEqual(await entriesAt('a'), [['gin', 1]]);
    t.is((await shop.until(shop.node('a').actors.fetch('rum')))?.value, 1);
    t.true(shop.check().ok);
  });

  secondTier.serial(
    `deleting, disks ${where}: a group that nobody opens goes, and stays gone after all have left`,
    async (t) => {
      const { shop, a, b, c, ask, open, entriesAt } = await filled(t, options);
      await shop.leave('c');
      await shop.until(Promise.all([a.close(), b.close(), c.close()]));
      t.deepEqual(await ask(group, 'group.delete', null), []);
      await shop.until(() => filesAt(shop, 'a', 'b').length === 0);
      await shop.leave('a');
      await shop.leave('b');
      for (const name of ['c', 'b', 'a']) shop.start(name);
      open('a');
      t.deepEqual(await entriesAt('c'), []);
      t.is((await shop.until(shop.node('c').actors.fetch('rum')))?.value, 1);
    },
  );
}

for (const opens of [true, false]) {
  test.serial(`deleting: a node that was down ${opens ? 'begins anew' : 'removes its files unasked'}`, async (t) => {
    const { shop, ask, entriesAt } = await filled(t, apart);
    shop.crash('c');
    await shop.until(() => domain(shop.node('a').system).groups.every(({ members }) => members.length === 2));
    await ask(group, 'group.delete', null);
    t.is(filesAt(shop, 'c').length, 1);
    shop.start('c');
    if (!opens) await shop.until(() => filesAt(shop, 'c').length === 0);
    t.deepEqual(await entriesAt('c'), []);
    t.deepEqual(await entriesAt('a'), []);
  });
}

test.serial('deleting: an old disk joins the group that has begun anew, and a second deletion works', async (t) => {
  const { shop, ask, open, entriesAt } = await filled(t, apart);
  await shop.leave('c');
  await ask(group, 'group.delete', null);
  await shop.until(open('a').set('gin', 1));
  shop.start('c');
  t.deepEqual(await entriesAt('c'), [['gin', 1]]);
  await ask(group, 'group.delete', null);
  await shop.until(() => filesAt(shop, 'a', 'b', 'c').length === 0);
  t.deepEqual(await entriesAt('b'), []);
});

secondTier.serial('deleting: a power cut at any moment leaves the whole state or none', async (t) => {
  const outcomes = new Set<string>();
  for (const millis of [0, 4, 8, 12, 16, 24, 60]) {
    const { shop, ask, open, entriesAt } = await filled(t, { ...apart, seed: millis + 1 });
    operatorWithin(hostOf(shop.node('a').system))
      .ask(group, 'group.delete', null)
      .catch(() => undefined);
    await shop.advance(millis);
    shop.losePower();
    for (const name of ['c', 'b', 'a']) open(shop.start(name).name);
    outcomes.add(JSON.stringify(await entriesAt('b')));
    t.true((await ask(null, 'groups.stored', null)).includes(group));
    shop.stop();
  }
  t.deepEqual([...outcomes], ['[["tea",5]]', '[]']);
});

test.serial('deleting: a durable member that was cut off ends when it is back', async (t) => {
  const { shop, c, ask } = await filled(t, apart);
  shop.partition(['a', 'b'], ['c']);
  await shop.until(() => domain(shop.node('a').system).groups.every(({ members }) => members.length === 2));
  await t.throwsAsync(askingAt(shop, 'c')(group, 'group.delete', null), { message: /not deleted: .* no quorum/ });
  await ask(group, 'group.delete', null);
  shop.heal();
  await shop.until(() => c.status.state === 'left' && filesAt(shop, 'c').length === 0, 30_000);
  await t.throwsAsync(c.set('tea', 6), deleted);
});

test.serial('deleting: a state in memory goes, but not while a node that is cut off has it', async (t) => {
  const { shop, c, ask, entriesAt } = await filled(t, { groups: { voters: 3 } }, false);
  shop.partition(['a', 'b'], ['c']);
  await shop.until(() => domain(shop.node('a').system).groups.every(({ members }) => members.length === 2));
  await t.throwsAsync(ask(group, 'group.delete', null), { message: /not deleted: c#\d+ is cut off, .* repair/ });
  shop.heal();
  await shop.expectConverged();
  await shop.until(c.ready());
  await ask(group, 'group.delete', null);
  t.deepEqual(await entriesAt('c'), []);
  t.deepEqual(await ask(null, 'groups.stored', null), []);
  await t.throwsAsync(ask('nothing', 'group.delete', null), { message: "the domain has no group 'nothing'" });
  await shop.until(sharedMap(shop.node('a').system, 'both', { whenCut: 'both' }).ready());
  await t.throwsAsync(ask('tools.map.both', 'group.delete', null), { message: /not deleted: .* use map clear/ });
});

test.serial("deleting: a program's own group goes under load, where nodes may enter only some groups", async (t) => {
  const spawn = (system: Ref<unknown>) =>
    spawnReplicated(system, (sum: number, n: number) => sum + n, 'sum', { initialState: 0, durable: true });
  const shop = await testDomain({ groups: { directory: 'data', groups: ['sum'] }, spawn });
  t.teardown(() => shop.stop());
  const sum = shop.node('b').actors;
  const load = (async () => {
    for (;;) await multicast(sum, 1).durable;
  })().catch((error: Error) => error.message);
  await shop.advance(50);
  await askingAt(shop, 'a')('sum', 'group.delete', null);
  t.regex(await shop.until(load), deleted.message);
  t.is(await shop.until(read(spawn(shop.node('b').system), (state) => state)), 0);
  t.true(shop.check().ok);
});

test.serial('deleting: a member that ends before it has looked at its logs blocks no later one', async (t) => {
  const { shop, a, ask, open, entriesAt } = await filled(t, apart);
  const release = shop.disk('b').holdSyncs();
  a.set('gin', 1).catch(String);
  await shop.advance(10);
  await ask(group, 'group.delete', null);
  open('b');
  await entriesAt('a');
  await ask(group, 'group.delete', null);
  release();
  await shop.advance(100);
  t.deepEqual(await entriesAt('b'), []);
  await shop.leave('b');
});
