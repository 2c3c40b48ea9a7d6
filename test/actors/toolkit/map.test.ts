/** `sharedMap` in the test kit. */
import test from 'ava';
import { spawnStateless, stop } from 'nact';
import { domain } from '../../../actors/index.js';
import { sharedMap } from '../../../actors/toolkit/index.js';
import { collect, times, trio } from './trio.js';

test.serial('a map reads like a Map, and every key and value arrives as it was', async (t) => {
  const { shop, a, b, now } = await trio(t, (system) => sharedMap(system, '<b>carts & more</b>'));
  const values = [
    '',
    '\0x',
    'ä😀',
    -0,
    NaN,
    0,
    -5,
    2 ** 31,
    '\ufeff€'.repeat(4096),
    'x'.repeat(200_000),
    5n,
    null,
    undefined,
    { a: ['é'] },
    new Date(5),
    Buffer.from([255, 0]),
    new Uint8Array(5000),
    new Map([[1, 2]]),
  ];
  const pairs = values.map((value, n): [string, unknown] => [['__proto__', '', 'constructor'][n] ?? `k${n}`, value]);
  await now(Promise.all(pairs.map(([key, value]) => a.set(key, value))));
  const late = (await shop.join('d')).actors;
  await shop.expectConverged();
  for (const map of [a, b, late]) t.deepEqual([...map], pairs);
  t.deepEqual([[...b.values()], b.size, b.has(''), b.has('x')], [values, values.length, true, false]);
  b.forEach((value, key) => t.deepEqual(a.get(key), value));
  t.deepEqual(await now(Promise.all([b.delete(''), b.delete('')])), [true, false]);
  await now(b.clear());
  t.deepEqual([...b.keys()], []);
});

test.serial('no change of an object reaches a replica', async (t) => {
  const { a, now } = await trio(t, (system) => sharedMap<{ items: string[]; at?: Date }>(system, 'carts'));
  const cart = { items: ['tea'] };
  const written = Promise.all([a.set('ann', cart), a.set('bob', { items: [], at: new Date(1) })]);
  cart.items.push('rum');
  await now(written);
  t.throws(() => a.get('ann')?.items.push('gin'), { instanceOf: TypeError });
  a.get('bob')?.at?.setTime(2);
  t.deepEqual([...a.values()], [{ items: ['tea'] }, { items: [], at: new Date(1) }]);
});

test.serial('one replace wins, and no update or increment is lost, also without a replica', async (t) => {
  const { a, b, c, now, fails } = await trio(t, (system, name) =>
    sharedMap<number>(system, 'n', { replica: name !== 'c' }),
  );
  const won = await now(Promise.all([a, b, c].map((map) => map.replace('n', 0, 0))));
  t.is(won.filter(Boolean).length, 1);
  const add = (map: typeof a, n: number) => (n % 3 ? map.update('n', async (old = 0) => old + 1) : map.increment('n'));
  const sums = await now(Promise.all([a, b, c].flatMap((map) => times(300, (n) => add(map, n)))));
  t.deepEqual(sums.sort(), times(900, (n) => n + 1).sort());
  const [, bad, good] = [1, 0, 1].map((by) =>
    b.update('n', (old = 0) => (by ? old + by : Promise.reject(new RangeError('no')))),
  );
  await fails(bad as Promise<number>, 'RangeError');
  t.is(await now(good as Promise<number>), 902);
  t.is(await now(Promise.resolve(c.get('n'))), 902);
  t.is('count' in c && (await now(c.count())), 1);
});

test.serial('entries end by their ttl in an idle group whose oldest member has died', async (t) => {
  const { shop, b, c, now } = await trio(t, (system) => sharedMap<number>(system, 'codes', { ttl: 1000 }));
  const seen = collect(c.changes);
  await now(Promise.all([b.set('usual', 1), b.set('ever', 2, { ttl: Infinity }), b.set('touched', 3)]));
  shop.crash('a');
  await shop.advance(900);
  t.deepEqual(await now(Promise.all([b.touch('touched'), b.touch('none'), b.increment('usual')])), [true, false, 2]);
  await shop.advance(200);
  t.deepEqual([...c.keys()], ['ever', 'touched']);
  t.deepEqual(seen.slice(-2), [
    { kind: 'set', key: 'usual', value: 2, old: 1 },
    { kind: 'expired', key: 'usual', value: undefined, old: 2 },
  ]);
  await shop.advance(1000);
  t.deepEqual([c.size, c.entry('ever')?.expiresAt], [1, undefined]);
});

test.serial('initial entries neither overwrite nor bring back what was there', async (t) => {
  const { shop, a, now } = await trio(t, (system) =>
    sharedMap(system, 'stock', { initial: Object.entries({ tea: 1, rum: 1 }) }),
  );
  await now(Promise.all([a.increment('tea'), a.delete('rum')]));
  const late = shop.start('d').actors;
  t.like(late.status, { state: 'joining', isCurrent: false });
  await now(late.ready());
  t.deepEqual([...late], [['tea', 2]]);
});

test.serial('a full map refuses a write as a whole', async (t) => {
  const { a, now, fails } = await trio(t, (system) =>
    sharedMap<string>(system, 'few', { maxEntries: 2, maxBytes: 20 }),
  );
  await now(a.set('x', ''));
  await fails(a.setMany(Object.entries({ y: '', z: '' })), 'ToolFull', /map 'few' is full: maxEntries is 2/);
  const updates = ['1', 'too long'.repeat(9), '2'].map((more) => a.update('x', (old = '') => old + more));
  t.like((await now(Promise.allSettled(updates)))[1], { reason: { option: 'maxBytes' } });
  t.deepEqual([...a], [['x', '12']]);
  t.deepEqual(a.explain().summary?.[0]?.rows, [[1, 3, 0]]);
});

test.serial('a map that evicts drops what was written longest ago, also at a joiner', async (t) => {
  const { shop, a, now } = await trio(t, (system) => sharedMap(system, 'cache', { maxEntries: 2, whenFull: 'evict' }));
  await now(Promise.all(['x', 'y', 'x'].map((key) => a.set(key, 1))));
  const late = shop.start('d').actors;
  const seen = collect(late.changes);
  await now(late.set('z', 1));
  t.deepEqual(
    seen.map(({ kind, key }) => `${kind} ${key}`),
    ['set x', 'set y', 'set z', 'evicted y'],
  );
  await shop.expectConverged();
});

test.serial('cut off, a map reads on and says so, and writes fail or wait', async (t) => {
  const { shop, a, b, now, fails } = await trio(t, (system) => sharedMap<number>(system, 'stock'));
  const patient = sharedMap<number>(shop.node('a').system, 'stock', { whileWedged: 'queue' });
  await now(a.set('tea', 1));
  const { asOf } = a.status;
  const seen = collect(a.changes);
  shop.partition(['a']);
  t.like(await fails(a.set('lost', 1), 'MulticastFailed'), { mayHaveBeenDelivered: true });
  await now(b.delete('tea'));
  t.deepEqual([a.get('tea'), a.status.state, a.status.asOf <= asOf], [1, 'wedged', true]);
  await fails(a.set('refused', 1), 'GroupWedged');
  t.like(await fails(patient.set('late', 1, { timeout: 50 }), 'WaitTimedOut'), { mayHaveTakenEffect: false });
  const waiting = patient.set('rum', 1);
  shop.heal();
  await now(waiting);
  t.deepEqual(
    seen.map(({ kind, key }) => `${kind} ${key}`),
    ['deleted tea', 'set rum'],
  );
  t.true(a.status.isCurrent);
});

test.serial('a process leaves a map with its last object, after its writes, and can open it again', async (t) => {
  const { shop, a, b, c, now, fails } = await trio(t, (system) => sharedMap<number>(system, 'stock'));
  const { system } = shop.node('a');
  const parent = spawnStateless(system, () => undefined, 'parent');
  const second = sharedMap<number>(parent, 'stock');
  await now(Promise.all([a.update('n', () => 1), a.update('n', () => 2), a[Symbol.asyncDispose]()]));
  await fails(a.set('n', 0), 'NotAMember', /closed/);
  const last = second.increment('n');
  stop(parent);
  t.is(await now(last), 3);
  await shop.until(() => domain(system).groups[0]?.members.length === 2);
  t.is(await now(sharedMap(system, 'stock').increment('n')), 4);
  await Promise.all([c.increment('n'), shop.leave('c')]);
  t.like(await now(b.fetch('n')), { value: 5 });
});

test.serial('without any replica a call says what is missing, and works once there is one', async (t) => {
  const { shop, a, now, fails } = await trio(t, (system) => system);
  const remote = sharedMap(a, 'stock', { replica: false });
  await fails(remote.has('tea'), 'MulticastFailed', /another process must open this tool with a replica/);
  sharedMap(shop.node('b').system, 'stock', { initial: [['tea', 1]] });
  t.true(await now(remote.has('tea')));
  await now(remote.close());
  await shop.expectConverged();
});

test.serial('a process that updates without a pause starves no other, nor does a function that hangs', async (t) => {
  const { shop, a, b, c, now } = await trio(
    t,
    (system, name) => sharedMap<number>(system, 'n', { replica: name !== 'c' }),
    { network: { delay: [10, 11] } },
  );
  const add = (map: typeof a) => map.update('n', (old = 0) => old + 1, { timeout: 1500 });
  let isBusy = true;
  const busy = (async () => {
    while (isBusy) await add(a);
  })();
  await t.notThrowsAsync(now(Promise.all([add(b), add(c)])));
  await shop.advance(200);
  let calls = 0;
  void b.update('n', () => (++calls === 1 ? 0 : new Promise(() => undefined)));
  await shop.until(() => calls === 2, 500);
  isBusy = false;
  await t.notThrowsAsync(now(Promise.all([busy, add(c)])));
});

test.serial('writes to a key apply in the order of their calls, and ready and close wait for them', async (t) => {
  const { a, b, now, fails } = await trio(t, (system) => sharedMap<number>(system, 'n'));
  const add = () => a.update('x', (old = 0) => old + 1);
  const hung = a.update('x', () => new Promise(() => undefined), { timeout: 50 });
  const calls = Promise.all([add(), add(), a.delete('x'), add(), a.ready().then(() => a.get('x'))]);
  await fails(hung, 'WaitTimedOut');
  t.deepEqual(await now(calls), [1, 2, true, 1, 1]);
  await now(Promise.all([add(), a.clear(), a.setMany(times(2500, (n) => [`k${n}`, 0])), a.set('k2400', 1), a.close()]));
  await now(b.ready());
  t.deepEqual([b.size, b.get('k2400')], [2500, 1]);
});

test.serial('during a partition no first call and no close hangs, and a map waits for its only holder', async (t) => {
  const { shop, a, b, now, fails } = await trio(t, (system) => system);
  const patient = sharedMap(a, 'all', { whileWedged: 'queue' });
  await now(Promise.all([sharedMap(a, 'alone').set('k', 1), patient.ready(), sharedMap(b, 'all').ready()]));
  shop.partition(['a']);
  await now(Promise.all([t.throwsAsync(patient.update('k', () => 1)), patient.close()]));
  for (const replica of [true, false]) await fails(sharedMap(a, 'new', { replica }).set('k', 1), 'GroupWedged');
  const waiting = sharedMap(b, 'alone');
  await shop.until(() => shop.log.some((line) => /'tools.map.alone' waits for the nodes that have/.test(line)));
  shop.heal();
  await now(waiting.ready());
  t.is(waiting.get('k'), 1);
});

test.serial('an update does not spin while another process has its turn', async (t) => {
  const { shop, a, b, now } = await trio(t, (system, name) => sharedMap(system, 'n', { replica: name === 'a' }));
  let [slow, quick] = [0, 0];
  void b.update('n', () => (++slow === 1 ? a.increment('n') : new Promise(() => undefined)));
  await shop.until(() => slow === 2);
  await t.notThrowsAsync(now(a.update('n', () => (++quick < 200 ? 0 : Promise.reject(new Error('it spins'))))));
});

test.serial('a partition leaves the outcome of a bounded number of calls unknown', async (t) => {
  const { shop, a, c, now } = await trio(t, (system) => sharedMap<number>(system, 'busy', { whileWedged: 'queue' }));
  await now(c.ready());
  shop.partition(['a', 'b'], ['c']);
  const writes: Promise<unknown>[] = [];
  for (let n = 0; n < 150; n++) {
    writes.push(c.increment('sum').catch(({ name }: Error) => name));
    await shop.advance(2);
  }
  await shop.advance(5000);
  shop.heal();
  const uncertain = (await now(Promise.all(writes))).filter((result) => result === 'MulticastFailed');
  t.is(uncertain.length, 64);
  t.like(await now(a.fetch('sum')), { value: 150 - 64 });
});

test.serial('a call just after a stall waits for the next session', async (t) => {
  const { shop, c, now } = await trio(t, (system) => sharedMap<number>(system, 'late', { whileWedged: 'queue' }));
  await now(c.ready());
  shop.pause('c');
  await shop.advance(10_000);
  shop.resume('c');
  t.is(await now(c.increment('sum')), 1);
});
