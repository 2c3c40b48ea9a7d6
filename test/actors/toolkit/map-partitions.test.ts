/** `sharedMap` with `whenCut: 'both'` in the test kit. */
import test from 'ava';
import type { Ref } from 'nact';
import { type TestDomain, testDomain } from '../../../actors/testkit/index.js';
import {
  jobs,
  lock,
  rateLimit,
  type SharedMap,
  sharedMap,
  type SharedMapOptions,
  topic,
} from '../../../actors/toolkit/index.js';
import { secondTier, sweep } from '../../harness/tiers.js';
import { collect, times, trio } from './trio.js';

const both =
  <Value = number>(options: Omit<SharedMapOptions<Value>, 'replica'> = {}) =>
  (system: Ref<unknown>) =>
    sharedMap<Value>(system, 'm', { whenCut: 'both', ...options });

/** Ends the partition, checks that all replicas agree, and returns their entries. */
async function healed<Value>(shop: TestDomain<SharedMap<Value>>): Promise<Record<string, Value>> {
  shop.heal();
  await shop.expectConverged();
  return Object.fromEntries(shop.node('a').actors);
}

test.serial('both sides write, the last write of each key wins, and each side hears of the differences', async (t) => {
  const { shop, a, c, now } = await trio(t, both());
  await now(a.setMany(Object.entries({ same: 0, x: 0, y: 0, gone: 0, back: 0 })));
  shop.partition(['c']);
  await now(Promise.all([a.set('x', 1), c.set('y', 1), a.set('gone', 1), c.delete('back')]));
  await shop.advance(10);
  await now(Promise.all([c.set('x', 2), a.set('y', 2), c.delete('gone'), a.set('back', 2), c.set('own', 2)]));
  t.like(a.status, { state: 'active', isCurrent: true, missing: ['c'] });
  t.like(c.status, { state: 'active', isCurrent: false, missing: ['a', 'b'] });
  const heard = [collect(a.changes), collect(c.changes)];
  const versions = ['same', 'x', 'y'].map((key) => [key, c.entry(key)!.version] as const);
  t.deepEqual(await healed(shop), { same: 0, x: 2, y: 2, back: 2, own: 2 });
  t.deepEqual(
    heard.map((changes) => changes.map(({ kind, key }) => `${kind} ${key}`).sort()),
    [
      ['deleted gone', 'set own', 'set x'],
      ['set back', 'set y'],
    ],
  );
  t.deepEqual([c.status.isCurrent, c.status.missing], [true, []]);
  t.deepEqual(await now(Promise.all(versions.map(([key, version]) => c.replace(key, 3, version)))), [
    true,
    true,
    false,
  ]);
  t.notRegex(shop.log.join('\n'), / error /);
});

test.serial('three sides call merge only for keys that several have changed, and survive its errors', async (t) => {
  const asked = new Set<string>();
  const merge = (last = '-', other = '-', key: string) => {
    asked.add(key);
    if (key === 'bad') throw new Error('no idea');
    return key === 'none' ? undefined : [...last, ...other].sort().join('');
  };
  const { shop, a, b, c, now } = await trio(t, both<string>({ merge }));
  await now(a.setMany(Object.entries({ same: 'o', one: 'o', half: 'o' })));
  shop.partition(['a'], ['b'], ['c']);
  for (const { name, actors } of shop.nodes) {
    await now(actors.setMany(Object.entries({ all: name, bad: name })));
    await shop.advance(10);
  }
  await now(
    Promise.all([b.set('one', 'b'), a.delete('half'), c.set('half', 'c'), a.delete('none'), b.set('none', 'b')]),
  );
  t.deepEqual(await healed(shop), { same: 'o', one: 'b', half: '-c', all: 'abc', bad: 'c' });
  t.deepEqual([...asked].sort(), ['all', 'bad', 'half', 'none']);
  t.regex(shop.log.join('\n'), /merge has failed for ‹hidden› of map 'm', so the last write stays: Error: no idea/);
});

for (const [seed, ...sides] of sweep([
  [1, 'ad'],
  [3, 'b', 'c'],
] as const)) {
  secondTier.serial(
    `while ${sides.join(' and ')} are cut off again and again, each write applies once and in order`,
    async (t) => {
      const merge = (last: string[] = [], other: string[] = []) => [...new Set([...last, ...other])];
      const spawn = (system: Ref<unknown>) => ({
        counts: both()(system),
        lists: sharedMap<string[]>(system, 'lists', { whenCut: 'both', merge }),
      });
      const { shop, a, now } = await trio(t, spawn, { seed, nodes: 4, network: { delay: [2, 20] } });
      const calls: Promise<unknown>[] = [];
      let round = 0;
      for (const [phase, millis] of [3500, 300 * seed, 3500, 1500].entries()) {
        if (phase % 2 === 0) shop.partition(...sides.map((side) => [...side]));
        else shop.heal();
        for (const end = shop.now + millis; shop.now < end; await shop.advance(phase % 2 ? 61 : 310)) {
          const count = ++round;
          for (const {
            name,
            actors: { counts, lists },
          } of shop.nodes) {
            calls.push(counts.increment(name).then((sum) => t.is(sum, count)));
            calls.push(lists.update('all', (old = []) => merge(old, [name + count])));
          }
        }
      }
      await now(Promise.all(calls));
      await shop.expectConverged();
      t.deepEqual(
        [...a.counts.values()],
        times(4, () => round),
      );
      t.is(a.lists.get('all')?.length, 4 * round);
    },
  );
}

secondTier.serial(
  'a process starts at the minority, and never misses a write of its side during a large merge',
  async (t) => {
    const { shop, a, c, now } = await trio(t, both({ initial: [['x', 0]] }));
    shop.partition(['c']);
    await now(Promise.all([a.set('x', 1), c.setMany(times(5100, (n) => [`k${n}`, n]))]));
    const d = shop.start('d').actors;
    shop.partition(['c', 'd']);
    t.is(await now(d.increment('k5099')), 5100);
    const heard = collect(a.changes);
    const read = new Set<unknown>();
    shop.heal();
    await shop.until(() => read.add(d.get('k5099')).size > 1 || d.status.isCurrent);
    t.like(await healed(shop), { x: 1, k5099: 5100 });
    t.deepEqual([[...read], heard.length], [[5100], 5100]);
  },
);

test.serial('a process without a replica works at the majority, and again after the merge', async (t) => {
  const { shop, c, now, fails } = await trio(t, both());
  const remote = (name: string) => sharedMap<number>(shop.node(name).system, 'm', { replica: false });
  const [near, far] = [remote('b'), remote('c')];
  await now(Promise.all([near.increment('near'), far.increment('far')]));
  shop.partition(['c']);
  await now(Promise.all([near.increment('near'), c.set('c', 1)]));
  await fails(far.increment('far'), 'GroupWedged');
  await healed(shop);
  t.deepEqual(await now(Promise.all([far.increment('far'), far.get('near'), near.get('c')])), [2, 2, 1]);
});

test.serial('options that disagree or cannot be followed are refused with the reason', async (t) => {
  const { shop, a, b, now, fails } = await trio(t, both());
  const { system } = shop.node('b');
  const merge = () => 0;
  const whenCut = 'both';
  for (const [open, options, message] of [
    [sharedMap, {}, /has opened .* with whenCut: 'both' and no merge function; give the same/],
    [sharedMap, { whenCut: 'all' }, /'majority' or 'both', not 'all'/],
    [sharedMap, { merge }, /'both' for a map with merge/],
    [sharedMap, { whenCut, merge: 5 }, /merge must be a function/],
    [sharedMap, { whenCut, durable: true }, /without durable: true/],
    [sharedMap, { whenCut, replica: false }, /needs a replica/],
    ...[lock, topic, rateLimit, jobs].map((tool) => [tool, { whenCut }, /only sharedMap has it: two sides/] as const),
  ] as const)
    t.throws(() => void Reflect.apply(open, null, [system, 'm', options]), { name: 'InvalidOption', message });
  await now(b.close());
  await fails(sharedMap(system, 'm').ready(), 'GroupRefused', /the same whenCut/);
  const odd = both({ merge })(system);
  await fails(odd.set('x', 5), 'InvalidOption', /no merge function, but this process gives .* a merge function/);
  await shop.advance(500);
  await fails(odd.ready(), 'InvalidOption');
  t.is(await now(a.increment('x')), 1);
});

test.serial(
  'an update outlives a partition so short that the majority still gets it, and refuses it there',
  async (t) => {
    const merge = (last: string[] = [], other: string[] = []) => [...new Set([...last, ...other])].sort();
    const shop = await testDomain({ nodes: 4, spawn: both<string[]>({ merge }) });
    await shop.until(shop.node('a').actors.set('ann', ['0']));
    shop.partition(['c', 'd']);
    const updates = ['a', 'c'].map((name) => shop.node(name).actors.update('ann', (old = []) => [...old, name]));
    await shop.advance(1000);
    shop.heal();
    t.deepEqual(await shop.until(Promise.all(updates)), [
      ['0', 'a'],
      ['0', 'c'],
    ]);
    t.deepEqual(await healed(shop), { ann: ['0', 'a', 'c'] });
  },
);

test.serial('a merge that lacks its return deletes nothing that both sides have', async (t) => {
  const { shop, a, c, now } = await trio(t, both<number>({ merge: () => undefined }));
  shop.partition(['c']);
  await now(Promise.all([a.set('x', 1), c.set('x', 1)]));
  t.deepEqual(await healed(shop), { x: 1 });
  t.regex(shop.log.join('\n'), /merge returned nothing/);
});
