/** A transaction may swap values (rule UQ9), and find or create the owner of one (rule UQ10). */
import test from 'ava';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { testObject } from '../../../../actors/testkit/index.js';
import { secondTier } from '../../../harness/tiers.js';
import { domainOf, fail, nodes, upTo } from '../scripted.js';
import { type Script, script, started } from './kit.js';

const swap: Script = async (_, { of }) => {
  await of('ann').set('y');
  await of('bob').set('x');
};
const failing = (f: Script): number => script(async (...args) => fail(String(await f(...args))));

/** Each begins with ann:x and bob:y. */
const deferred: Record<string, [root: string, after: string, Script]> = {
  'swaps the values of two others': ['root', 'ok bob:x ann:y', swap],
  'swaps them in parallel': [
    'root',
    'ok bob:x ann:y',
    (_, { of }) => Promise.all([of('ann').set('y'), of('bob').set('x')]),
  ],
  'swaps them in an inner call': ['root', 'ok bob:x ann:y', (_, { of }) => of('mid').plain(script(swap))],
  'swaps with its root': [
    'ann',
    'ok bob:x ann:y',
    (ctx, { of }) =>
      of('bob')
        .set('x')
        .then(() => (ctx.state.email = 'y')),
  ],
  'may give a taken value back': [
    'root',
    'ok ann:x bob:y cat:z',
    (_, { of }) =>
      of('cat')
        .set('x')
        .then(() => of('cat').set('z')),
  ],
  'fails for a value that stays taken': ['root', 'taken ann:x bob:y', (_, { of }) => of('cat').set('x').catch(String)],
  'fails for one deep down': [
    'root',
    'taken ann:x bob:y',
    (_, { of }) => of('mid').plain(script((__, here) => here.of('cat').set('x'))),
  ],
  'cannot share the value of its root': ['ann', 'taken ann:x bob:y', (_, { of }) => of('cat').set('x')],
  'cannot share that of an inner caller': [
    'root',
    'taken ann:x bob:y',
    (_, { of }) => of('ann').plain(script((__, here) => here.of('cat').set('x'))),
  ],
  'cannot give a new value twice': [
    'root',
    'taken ann:x bob:y',
    (_, { of }) =>
      of('cat')
        .set('z')
        .then(() => of('dan').set('z')),
  ],
  'does not count a release that was rolled back': [
    'root',
    'taken ann:x bob:y',
    async (_, { of }) => {
      await of('cat').set('x');
      await of('mid')
        .plain(failing((__, here) => here.of('ann').set()))
        .catch(String);
    },
  ],
  'does not count a claim that was rolled back': [
    'root',
    'ok ann:x bob:y',
    (_, { of }) =>
      of('mid')
        .plain(failing((__, here) => here.of('cat').set('x')))
        .catch(String),
  ],
};

for (const [what, [root, after, f]] of Object.entries(deferred))
  test(`judged at its commit, a transaction ${what}`, async (t) => {
    const { of, atomic, verdicts, listed, expectRest } = await started(t, {}, { nodes: 1 });
    await verdicts(of('ann').set('x'), of('bob').set('y'));
    t.is(`${await verdicts(atomic(root, f))} ${await listed()}`, after);
    await expectRest();
  });

test('a value that stays taken is found after its claimant has got another coordinator', async (t) => {
  const { domain, set, atomic, verdicts, listed, split, findAt } = await started(t, {}, { nodes });
  await split();
  const [root, claimant] = [await findAt('a'), await findAt('c')];
  await set('ann', 'x');
  const call = atomic(root, (_, { of, sleep }) =>
    of(claimant)
      .set('x')
      .then(() => sleep(3000)),
  );
  await domain.advance(200);
  domain.crash('c');
  t.is(`${await verdicts(call)} ${await listed()}`, 'taken ann:x');
});

/** Gives the owners of x, y and z. */
const owners: Script = async (_, { get }) => (await Promise.all(['x', 'y', 'z'].map(get))).join();

/** Each begins with ann:x and bob:y. */
const gets: Record<string, [root: string, seen: string, Script]> = {
  'what has committed': ['root', 'ann,bob,', () => undefined],
  'a claim, a removal and a move': [
    'root',
    'bob,,cat',
    async (_, { of }) => {
      await Promise.all([of('cat').set('z'), of('ann').remove()]);
      await of('bob').set('x');
    },
  ],
  'its own state': ['ann', ',bob,ann', (ctx) => (ctx.state.email = 'z')],
  'no claim that was rolled back': [
    'root',
    'ann,bob,',
    (_, { of }) =>
      of('mid')
        .plain(failing((__, here) => here.of('cat').set('z')))
        .catch(String),
  ],
};

for (const [what, [root, seen, change]] of Object.entries(gets))
  test(`get in a transaction sees ${what}, also from an inner call`, async (t) => {
    const { domain, of, atomic, verdicts, expectRest } = await started(t, {}, { nodes: 1 });
    await verdicts(of('ann').set('x'), of('bob').set('y'));
    const found = atomic(root, async (ctx, here) => {
      await change(ctx, here);
      return [await owners(ctx, here), await here.of('reader').plain(script(owners))];
    });
    t.deepEqual(await domain.until(found), [seen, seen]);
    await expectRest();
  });

test('get keeps others from taking an absent value, and from dropping a present one', async (t) => {
  const { domain, of, set, atomic } = await started(t);
  await set('ann', 'x');
  await domain.until(atomic('root', owners));
  const order: string[] = [];
  const reader = atomic('root', (ctx, here) => Promise.resolve(owners(ctx, here)).then(() => here.sleep(500)));
  await domain.advance(100);
  const calls = { reader, taker: of('bob').set('z'), dropper: of('ann').set() };
  await domain.until(Promise.all(Object.entries(calls).map(([name, call]) => call.then(() => order.push(name)))));
  t.is(order[0], 'reader');
});

secondTier('the locks of get count towards no limit, and those of calls still do', async (t) => {
  const { domain, of, atomic } = await started(t, { timeLimit: 60_000 }, { nodes: 1 });
  await domain.until(Promise.all(upTo(510).map((n) => of(`k${n}`).set(`e${n}`))));
  const getAll = script((_, { get }) => Promise.all(upTo(510).map((n) => get(`e${n}`))));
  const keys = (await domain.until(atomic('root', (_, here) => here.of('mid').plain(getAll)))) as string[];
  t.is(new Set(keys).size, 510);
  const callAll = atomic('root', async (_, here) => {
    await here.of('mid').plain(getAll);
    await Promise.all(keys.map((key) => here.of(key).get()));
  });
  await t.throwsAsync(domain.until(callAll), { code: 'too-large' });
});

test("get in a transaction finds an ordinary caller's committed value", async (t) => {
  const { domain, set, plain } = await started(t);
  await set('ann', 'x');
  t.is(await domain.until(plain('ann', (_, { of }) => of('root').atomic(script(owners)))), 'ann,,');
});

const label = defineObject({
  state: () => ({ name: null as string | null }),
  unique: { name: ({ name }) => name },
  methods: { call: (ctx, name: string) => void (ctx.state.name = name) },
});
const post = defineObject({
  state: () => 0,
  atomic: ['mark', 'swap'],
  methods: {
    async mark(ctx, name: string) {
      const labels = ctx.objects(label);
      if (!(await labels.index('name').get(name))) await labels.of(ctx.key).call(name);
      return (await labels.index('name').get(name))?.key;
    },
    async swap(ctx, names: Record<string, string>) {
      for (const [key, name] of Object.entries(names)) await ctx.objects(label).of(key).call(name);
    },
  },
});

test('ten transactions find or create one label, in a domain and in testObject', async (t) => {
  const domain = await domainOf(t, {
    spawn(system) {
      spawnObjects(system, label, 'labels');
      return spawnObjects(system, post, 'posts');
    },
  });
  const alone = testObject(post);
  for (const of of [(key: string) => domain.node('b').actors.of(key), (key: string) => alone.other(post, key).ref]) {
    const [first = '', ...others] = await domain.until(Promise.all(upTo(10).map((n) => of(`p${n}`).mark('news'))));
    t.deepEqual(new Set(others), new Set([first]));
    await domain.until(of('other').mark('old'));
    await domain.until(of('p1').swap({ [first]: 'old', other: 'news' }));
    await t.throwsAsync(domain.until(of('p1').swap({ other: 'old' })), { name: 'NotUnique' });
    t.is(await domain.until(of('p1').mark('news')), 'other');
  }
});

test('get in a transaction still queries a type that cannot take part in it', async (t) => {
  const domain = await domainOf(t, {
    nodes: 1,
    groups: { directory: 'data' },
    spawn: (system) => ({
      labels: spawnObjects(system, label, 'labels', { durable: false }),
      posts: spawnObjects(system, post, 'posts', { durable: true }),
    }),
  });
  const { labels, posts } = domain.node('a').actors;
  await domain.until(labels.of('k').call('news'));
  t.is(await domain.until(posts.of('p').mark('news')), 'k');
});
