/** No cursor, parameter or slip in a rule shows a user more than the rules do. */
import test from 'ava';
import { readQuery } from '../../../../../actors/web/client/index.js';
import { expose } from '../../../../../actors/web/gateway/index.js';
import { secondTier } from '../../../../harness/tiers.js';
import { gives, outcomeOf, startShop, textOf, Watched } from './shop.js';

test('pages are as if the hidden objects did not exist', async (t) => {
  const [{ orders, clientOf }] = await startShop(t);
  const ann = clientOf('ann').orders;
  for (const at of [10, 20, 30]) await orders.of(`a${at}`).place('ann', at, 'own');
  const pagesOf = async (limit: number, cursor?: string): Promise<unknown[]> => {
    const page = await readQuery(ann, 'all', { limit, cursor });
    return [page, ...(page.cursor ? await pagesOf(limit, page.cursor) : [])];
  };
  const walk = () => Promise.all([1, 2, 3, 4].map((limit) => pagesOf(limit)));
  const before = await walk();
  t.is(before.map(({ length }) => length).join(), '3,2,1,1');
  const live = new Watched(ann, 'all', { limit: 2 });
  await live.until('a10 a20 +');
  for (let at = 0; at < 40; at += 2)
    await Promise.all([orders.of(`b${at}`).place('bob', at, 'gift'), orders.of(`locked${at}`).place('ann', at)]);
  t.deepEqual(await walk(), before);
  await orders.of('a10').cancel();
  await live.until('a20 a30');
  t.deepEqual(live.seen, ['a10 a20 +', 'a20 a30']);
  await gives(t, '', ann, 'noted', { input: 'gi', limit: 1 });
  await gives(t, 'a20 a30', ann, 'noted', { input: 'ow' });
});

test('only true from allow shows an item', async (t) => {
  const [{ orders, clientOf, hooks }] = await startShop(t);
  await orders.of('a').place('ann', 1);
  hooks.allow = () => 'no';
  await gives(t, '', clientOf('ann').orders, 'mine');
});

secondTier('a page skips a thousand hidden objects at most, and its cursor leads on', async (t) => {
  const [{ orders, clientOf, hooks }] = await startShop(t);
  await Promise.all(Array.from({ length: 1010 }, (_, at) => orders.of(`b${at}`).place('bob', at)));
  await orders.of('a').place('ann', 2000);
  let asked = 0;
  hooks.allow = () => ++asked > 0;
  const ann = clientOf('ann').orders;
  const page = await readQuery(ann, 'all', { limit: 1 });
  t.deepEqual([textOf(page), asked], [' +', 1002]);
  await gives(t, 'a', ann, 'all', { cursor: page.cursor });
});

test('a cursor shows nothing, and serves only its user and its query', async (t) => {
  const [{ orders, clientOf }] = await startShop(t);
  for (const [at, note] of ['secret', 'secret and long', 'secrets'].entries())
    await orders.of(`a${at}`).place('ann', at, note);
  const [ann, input] = [clientOf('ann').orders, 's'];
  const { cursor = '' } = await readQuery(ann, 'noted', { input, limit: 1 });
  const { cursor: plain = '' } = await orders.index('byNote').list({ limit: 1 });
  for (const text of [cursor, Buffer.from(cursor, 'base64url').toString()])
    t.false(text.includes('secret') || text.includes(plain.slice(0, 12)));
  t.is((await readQuery(ann, 'noted', { input, limit: 2 })).cursor?.length, cursor.length);
  await gives(t, 'a1 a2', ann, 'noted', { input, cursor });
  await gives(t, 'invalid', clientOf('bob').orders, 'noted', { input, cursor });
  await gives(t, 'invalid', ann, 'all', { cursor });
  for (const other of [plain, cursor.slice(0, -4), cursor.slice(1), '', 'x', 7])
    await gives(t, 'invalid', ann, 'noted', { input, cursor: other });
});

test('a slip in a range never means all', async (t) => {
  const [{ orders, clientOf, hooks, log }] = await startShop(t);
  for (const note of ['ann', 'anna']) await orders.of(note).place('ann', 1, note);
  const ann = clientOf('ann').orders;
  const outcomes: Record<string, unknown[]> = {
    forbidden: [undefined, null, false],
    failed: [
      ...[undefined, null, [], [undefined], '', 'ann'].map((prefix) => ({ prefix })),
      ...[true, 'ann', ['ann'], {}, { reverse: true }, { all: 1 }, { from: '' }, { startsWith: '' }],
      ...[
        { from: null },
        { after: false },
        { from: null, to: 'b' },
        { from: [null] },
        { prefix: ['a'], from: ['a', false] },
      ],
      ...[{ prefix: undefined }, { to: undefined }, { prefx: ['ann'] }, { limit: 500 }].map((slip) => ({
        from: 'a',
        ...slip,
      })),
    ],
    ann: [{ from: 'ann', to: 'ann' }],
    '': [
      { from: null, to: null },
      { prefix: [false], after: [false, 1] },
    ],
    'ann anna': [{ all: true }, { all: true, startsWith: '' }],
  };
  for (const [outcome, ranges] of Object.entries(outcomes))
    for (const range of ranges) {
      hooks.range = () => range;
      t.is(await outcomeOf(ann, 'hooked'), outcome, `for ${JSON.stringify(range)}`);
    }
  t.regex(log.lines.join(), /prefix in the range of the query .*hooked.* must be a key/);
});

test('a client gives only a listed name, checked input, a limit and a cursor', async (t) => {
  const [{ clientOf }] = await startShop(t);
  const { orders, plain } = clientOf('ann');
  await Promise.all([
    gives(t, 'not-found', orders, 'byBuyer'),
    gives(t, 'not-found', orders, 'constructor'),
    gives(t, 'not-found', plain, 'mine'),
    gives(t, 'forbidden', clientOf('guest').orders, 'since', { input: 1 }),
    gives(t, 'invalid', orders, 'since'),
    gives(t, 'invalid', orders, 'since', { input: ['bob'] }),
    gives(t, 'invalid', orders, 'mine', { input: 'bob' }),
    gives(t, 'invalid', orders, 'mine', { prefix: ['bob'] }),
    ...[0, 1.5, '2', null].map((limit) => gives(t, 'invalid', orders, 'mine', { limit })),
    gives(t, 'too-large', orders, 'mine', { limit: 4 }),
    gives(t, 'too-large', orders, 'noted', { input: 'x'.repeat(70_000) }),
    gives(t, 'bad-request', orders, 'mine', null),
    gives(t, 'bad-request', orders.of('a'), 'mine'),
  ]);
});

test('expose names what is wrong with a query', async (t) => {
  const [{ orders }] = await startShop(t);
  const q = { index: 'byTime', range: (): false => false } as const;
  const slips: [queries: unknown, message: RegExp][] = [
    [[q], /queries must be an object/],
    [{ 'a b': q }, /a query's name/],
    [{ q: { ...q, index: 'byTim' } }, /byTime/],
    [{ q: { ...q, range: {} } }, /range of 'q'/],
    [{ q: { ...q, input: [] } }, /one Standard Schema/],
    [{ q: { ...q, limitMax: 5001 } }, /limitMax of 'q'/],
    [{ q: { ...q, allow: () => false } }, /no option 'allow'/],
  ];
  for (const [queries, message] of slips)
    t.throws(() => expose(orders, { watch: () => 0, queries: queries as never }), { name: 'InvalidOption', message });
  t.throws(() => expose(orders, { queries: { q } }), { message: /need the rule watch/ });
});

test('the states behind a live page count towards bytesMax, hidden ones too', async (t) => {
  const [{ orders, clientOf }] = await startShop(t, ['a'], { bytesMax: 60_000 });
  await orders.of('b').place('bob', 1);
  const page = new Watched(clientOf('ann').orders, 'all');
  await page.until('');
  await orders.of('b').pad(40_000);
  await page.until('too-large');
  await gives(t, '', clientOf('ann').orders, 'mine');
});

test('the cursors of two inputs cannot be compared or exchanged', async (t) => {
  const [{ orders, clientOf }] = await startShop(t);
  for (const at of [5, 6]) await orders.of(`a${at}`).place('ann', at);
  const ann = clientOf('ann').orders;
  const { cursor } = await readQuery(ann, 'since', { input: 1, limit: 1 });
  t.not((await readQuery(ann, 'since', { input: 2, limit: 1 })).cursor, cursor);
  await gives(t, 'invalid', ann, 'since', { input: 2, cursor });
  await gives(t, 'a6', ann, 'since', { input: 1, cursor });
});

test('a cursor serves its input in any order of the properties', async (t) => {
  const [{ orders, clientOf }] = await startShop(t);
  for (const at of [5, 6]) await orders.of(`a${at}`).place('ann', at);
  const ann = clientOf('ann').orders;
  const { cursor } = await readQuery(ann, 'any', { input: { a: 1, b: [null, { c: 2, d: 3 }] }, limit: 1 });
  await gives(t, 'a6', ann, 'any', { input: { b: [null, { d: 3, c: 2 }], a: 1 }, cursor });
  await gives(t, 'invalid', ann, 'any', { input: { a: 1, b: [{ c: 2, d: 3 }, null] }, cursor });
});

test('a list outlasts a watch that throws, and an allow that throws behind the page', async (t) => {
  const [{ orders, clientOf, hooks, log }] = await startShop(t);
  for (const [at, key] of ['odd', 'a', 'b', 'behind'].entries()) await orders.of(key).place('ann', at);
  hooks.watch = (key) => {
    if (key === 'odd') throw new Error('no such field');
    return true;
  };
  hooks.allow = (_user, key) => key !== 'behind' || Promise.reject(new Error('no such entry'));
  await gives(t, 'a +', clientOf('ann').orders, 'all', { limit: 1 });
  t.regex(log.lines.join(), /hides an object.*no such field/);
  t.notRegex(log.lines.join(), /\bodd\b/);
  t.is(await outcomeOf(clientOf('ann').orders, 'all'), 'failed');
});

secondTier('large hidden states make a page short, and its cursor leads past them', async (t) => {
  const [{ orders, clientOf }] = await startShop(t);
  await Promise.all(
    Array.from({ length: 120 }, async (_, at) => {
      await orders.of(`b${at}`).place('bob', at);
      await orders.of(`b${at}`).pad(40_000);
    }),
  );
  await orders.of('a').place('ann', 200);
  const ann = clientOf('ann').orders;
  await gives(t, ' +', ann, 'all', { limit: 1 });
  const { cursor } = await readQuery(ann, 'all', { limit: 1 });
  await gives(t, 'a', ann, 'all', { limit: 1, cursor });
});

test('input that passes its schema but makes no key is invalid', async (t) => {
  const [{ clientOf }] = await startShop(t);
  const ann = clientOf('ann').orders;
  await gives(t, 'invalid', ann, 'noted', { input: 'x'.repeat(3000) });
  await gives(t, 'invalid', ann, 'since', { input: 9e15 });
});
