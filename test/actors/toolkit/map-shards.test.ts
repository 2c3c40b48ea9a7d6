/** `sharedMap` with shards, in the test kit. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { domain, environment, ShardLost } from '../../../actors/index.js';
import { decodeShown, encodeShown } from '../../../actors/groups/admin/values.js';
import type { TestDomainOptions } from '../../../actors/testkit/index.js';
import { type SpawnedMap, sharedMap, type ShardOptions, type SharedMapOptions } from '../../../actors/toolkit/index.js';
import { secondTier } from '../../harness/tiers.js';
import { askingAt } from '../groups/admin/asking.js';
import { times, trio } from './trio.js';

type Options<Value> = SharedMapOptions<Value> & ShardOptions;

/** Node c holds nothing. */
function open<Value>(system: Ref<unknown>, name: string, options: Options<Value> = {}): SpawnedMap<Value> {
  return sharedMap<Value>(system, 'stock', { replicas: 2, replica: name !== 'c', ...options, shards: 4 });
}

async function opened<Value = number>(
  t: ExecutionContext,
  options?: Options<Value>,
  more?: Partial<TestDomainOptions<SpawnedMap<Value>>>,
) {
  const all = await trio(t, (system, name) => open(system, name, options), more);
  await all.now(Promise.all(all.shop.nodes.map(({ actors }) => actors.ready())));
  return all;
}

async function keysOf<Value>(map: SpawnedMap<Value>, prefix?: string): Promise<string[]> {
  const keys: string[] = [];
  for await (const key of map.keys(prefix)) keys.push(key);
  return keys.sort();
}

test.serial('a seed gives the same run, whether or not the code for shards was loaded before', async (t) => {
  const run = async () => {
    const { shop, a, now } = await opened(t);
    await now(a.set('tea', 1));
    return [shop.now, shop.trace.length, await now(a.fetch('tea'))];
  };
  t.deepEqual(await run(), await run());
});

test.serial('every key and value arrives as it was, and no change of an object reaches a replica', async (t) => {
  const { shop, a, b, c, now, fails } = await opened<unknown>(t);
  const values = ['', '\0x', 'no timer', -0, NaN, 5n, null, undefined, { a: ['é'] }, new Date(5), new Uint8Array(5000)];
  const pairs = values.map((value, n): [string, unknown] => [['__proto__', '', 'x'.repeat(4096)][n] ?? `k${n}`, value]);
  await now(c.setMany(pairs));
  for (const map of [a, b, c]) {
    t.deepEqual(await now(Promise.all(pairs.map(([key]) => map.get(key)))), values);
    t.deepEqual(await now(Promise.all(pairs.map(async ([key]) => (await map.latest(key))?.value))), values);
  }
  t.deepEqual(await now(Promise.all([a.has('k7'), a.has('none'), a.latest('none')])), [true, false, undefined]);
  t.deepEqual(await now(Promise.all([c.count(), keysOf(c)])), [pairs.length, pairs.map(([key]) => key).sort()]);
  t.deepEqual(await now(keysOf(c, 'k1')), ['k10']);
  const cart = ['tea'];
  const written = a.set('ann', cart);
  cart.push('rum');
  await now(written);
  ((await now(a.latest('ann')))?.value as string[]).push('gin');
  t.deepEqual((await now(a.latest('ann')))?.value, ['tea']);
  await fails(a.set('x'.repeat(4097), 1), 'InvalidOption', /at most 4096 characters/);
  await fails(a.setMany([['x'.repeat(4097), 1]]), 'InvalidOption', /at most 4096 characters/);
  await fails(a.set('f', open), 'NotEncodable');
  await fails(a.increment('ann'), 'InvalidOption', /‹'ann'› of map 'stock' is not a number/);
  t.deepEqual(await now(Promise.all([b.delete(''), b.delete('')])), [true, false]);
  t.is((await now(Promise.all([b.clear(), b.count()])))[1], 0);
  await shop.expectConverged();
});

test.serial('calls keep their order from the first moment, and versions grow also after a delete', async (t) => {
  const { shop, a, now } = await opened(t);
  const late = shop.start('d').actors;
  t.like(late.explain(), { status: 'joining', group: 'tools.map.stock' });
  const calls = [late.set('n', 1), late.update('n', async (n = 0) => n * 10), late.increment('n'), late.delete('n')];
  t.deepEqual(await now(Promise.all(calls)), [undefined, 10, 11, true]);
  const rounds = times(30, (n) => Promise.all([n % 2 ? a.delete('n') : a.clear(), a.set('n', n), a.fetch('n')]));
  const versions = (await now(Promise.all(rounds))).map(([, , entry]) => entry?.version ?? 0);
  t.true(versions.every((version, n) => version > (versions[n - 1] ?? 0)));
  t.deepEqual(await now(Promise.all(versions.slice(-2).map((version) => a.replace('n', 0, version)))), [false, true]);
});

secondTier.serial('one replace wins, and no update or increment is lost through a join and a crash', async (t) => {
  const { shop, a, b, c, now } = await opened(t);
  const won = await now(Promise.all([a, b, c].map((map) => map.replace('n', 0, 0))));
  t.is(won.filter(Boolean).length, 1);
  const sums: number[] = [];
  async function add(map: typeof a): Promise<void> {
    for (let n = 0; n < 40; n++) sums.push(await (n % 3 ? map.update('n', (old = 0) => old + 1) : map.increment('n')));
  }
  const added = Promise.all([b, c, shop.start('d').actors].map(add));
  await shop.until(() => sums.length > 30);
  shop.crash('a');
  await now(added);
  t.deepEqual(sums.sort(), times(120, (n) => n + 1).sort());
  await shop.expectConverged();
});

test.serial('a slow update gets its turn among quick ones', async (t) => {
  const { shop, a, c, now } = await opened(t);
  let isDone = false;
  const quick = (async () => {
    while (!isDone) await a.update('n', (old = 0) => old + 1);
  })();
  await shop.advance(10);
  const slowly = (old = 0) =>
    new Promise<number>((resolve) => environment(shop.node('c').system).after(20, () => resolve(old)));
  await t.notThrowsAsync(now(c.update('n', slowly, { timeout: 500 })));
  isDone = true;
  await now(quick);
});

secondTier.serial('entries end by their last ttl, free their memory, and outlast a crash until then', async (t) => {
  const { shop, b, c, now } = await opened(t, { ttl: 1000 }, { nodes: 4 });
  await now(c.setMany(['usual', 'ever', 'touched', 'cut', 'again'].map((key) => [key, 1])));
  await now(Promise.all([c.touch('ever', { ttl: Infinity }), c.touch('cut', { ttl: 100 }), c.delete('again')]));
  await now(c.set('again', 1, { ttl: 5000 }));
  await shop.advance(200);
  t.deepEqual(await now(keysOf(c)), ['again', 'ever', 'touched', 'usual']);
  t.deepEqual(await now(Promise.all([b.touch('touched', { ttl: 4000 }), b.touch('none'), b.increment('usual')])), [
    true,
    false,
    2,
  ]);
  const left = ((await now(b.latest('touched')))?.expiresAt ?? 0) - environment(shop.node('b').system).now();
  t.true(left > 3900 && left <= 4000, `${left} ms`);
  shop.crash('a');
  await shop.advance(3000);
  t.deepEqual(await now(keysOf(c)), ['again', 'ever', 'touched']);
  await shop.advance(3000);
  t.deepEqual([await now(c.count()), (await now(c.fetch('ever')))?.expiresAt], [1, undefined]);
});

test.serial('a holder reads the latest entry without a message', async (t) => {
  const { shop, a, b, now } = await opened(t, { ttl: 60_000 });
  await now(a.set('tea', 0));
  await now(a.latest('tea'));
  await shop.advance(500);
  await now(b.set('tea', 1));
  t.is((await now(a.latest('tea')))?.value, 1);
  await shop.advance(100);
  const before = shop.now;
  t.deepEqual([(await now(a.latest('tea')))?.value, shop.now], [1, before]);
});

secondTier.serial('cut off, calls fail or wait as in a map without shards', async (t) => {
  const { shop, a, b, now, fails } = await opened(t);
  const patient = open<number>(shop.node('a').system, 'a', { whileWedged: 'queue' });
  await now(a.set('tea', 1));
  shop.partition(['a']);
  t.like(await fails(a.set('unsure', 1), 'MulticastFailed'), { mayHaveBeenDelivered: true });
  await now(b.delete('tea'));
  t.like(a.status, { state: 'wedged', isCurrent: false });
  await fails(a.set('refused', 1), 'GroupWedged');
  await fails(a.latest('tea'), 'GroupWedged');
  t.like(await fails(patient.set('late', 1, { timeout: 50 }), 'WaitTimedOut'), { mayHaveTakenEffect: false });
  const aborting = new AbortController();
  const aborted = patient.set('aborted', 1, { signal: aborting.signal });
  aborting.abort(new RangeError('enough'));
  await fails(aborted, 'RangeError');
  const waiting = patient.set('rum', 1);
  await shop.advance(40_000);
  shop.heal();
  await now(waiting);
  t.deepEqual(
    (await now(keysOf(a))).filter((key) => key !== 'unsure'),
    ['rum'],
  );
  t.true(a.status.isCurrent);
});

test.serial('a lost shard fails its keys, holds up no other, and can be given up', async (t) => {
  const { shop, c, now } = await opened(t, { replicas: 1 });
  const keys = times(20, (n) => `k${n}`);
  await now(c.split(0));
  await shop.advance(3000);
  await now(c.setMany(keys.map((key) => [key, 1])));
  shop.crash('a');
  await shop.until(() => domain(shop.node('c').system).groups.every(({ members }) => !members.join().includes('a#')));
  const since = shop.now;
  const outcomes = await now(
    Promise.all(
      keys.map((key) =>
        c.get(key).then(
          () => shop.now - since,
          (error: unknown) => error,
        ),
      ),
    ),
  );
  const lost = outcomes.filter((outcome) => outcome instanceof ShardLost);
  const waits = outcomes.filter((outcome) => typeof outcome === 'number');
  t.deepEqual(
    [lost.length > 0, lost.length + waits.length, waits.length > 0 && Math.max(...waits) < 100],
    [true, 20, true],
  );
  for (const shard of new Set(lost.map((error) => error.shard))) await now(c.giveUp(shard));
  t.is(await now(c.count()), waits.length);
});

test.serial('once a new process is ready an old one may be killed, and close hands the shards over', async (t) => {
  const { shop, a, now, fails } = await opened(
    t,
    {},
    { nodes: 1, groups: { quorum: 'verified-deaths' }, machine: () => 'm' },
  );
  await now(a.setMany(times(20, (n) => [`k${n}`, n])));
  const b = shop.start('b').actors;
  await now(b.ready());
  shop.crash('a');
  t.is(await now(b.count()), 20);
  const d = (await shop.join('d')).actors;
  await now(d.ready());
  const [last, closed] = [b.set('last', 1), b.close()];
  await now(Promise.all([last, closed]));
  await fails(b.get('last'), 'NotAMember');
  const again = open<number>(shop.node('b').system, 'b');
  t.is(await now(again.count()), 21);
  await now(again.ready());
  const unsent = d.set('unsent', 1);
  await shop.leave('d');
  await now(unsent);
  t.is(await now(again.count()), 22);
  const brief = sharedMap(shop.node('b').system, 'brief', { shards: 1 });
  await now(brief.close());
  await shop.advance(100);
  t.false(domain(shop.node('b').system).groups.some(({ name }) => name.includes('brief')));
});

secondTier.serial('a power cut takes back no confirmed write and no ttl, and repeats no version', async (t) => {
  const { shop, now } = await opened(t, { durable: true }, { groups: { directory: 'data' } });
  let version = 0;
  await now(shop.node('c').actors.set('code', 1, { ttl: 50 }));
  for (let round = 1; round <= 3; round++) {
    const map = shop.node('c').actors;
    const [sum, entry] = await now(Promise.all([map.increment('n'), map.latest('n')]));
    t.deepEqual([sum, (entry?.version ?? 0) > version], [round, true]);
    version = entry?.version ?? 0;
    shop.losePower();
    for (const name of ['c', 'b', 'a']) shop.start(name);
  }
  await shop.advance(5000);
  t.deepEqual(await now(keysOf(shop.node('a').actors)), ['n']);
});

test.serial('a name is either sharded or not, whichever comes first', async (t) => {
  const { a, b, c, now, fails } = await trio(t, (system) => system);
  await now(Promise.all([sharedMap(a, 'whole').set('n', 1), sharedMap(a, 'parts', { shards: 2 }).set('n', 1)]));
  for (const replica of [true, false])
    await fails(sharedMap(b, 'whole', { shards: 2, replica }).get('n'), 'GroupRefused', /in use without shards/);
  await fails(sharedMap(b, 'parts').set('n', 2), 'GroupRefused', /in use with shards/);
  await fails(sharedMap(c, 'parts', { replica: false }).get('n'), 'InvalidOption', /in use with shards/);
  await fails(sharedMap(c, 'parts', { shards: 3 }).get('n'), 'GroupRefused', /say shards: 2/);
  t.throws(() => sharedMap(a, 'parts'), { name: 'InvalidOption', message: /opened .* with .*shards: 2.*no shards/ });
  t.throws(() => sharedMap(a, 'whole', { replicas: 2 }), { name: 'InvalidOption', message: /no shards.*replicas: 2/ });
  const both = [sharedMap(b, 'race'), sharedMap(c, 'race', { shards: 2 })].map((map) => map.set('n', 1));
  t.deepEqual((await now(Promise.allSettled(both))).map(({ status }) => status).sort(), ['fulfilled', 'rejected']);
});

test.serial('durable shards keep their name while no process has them open', async (t) => {
  const { shop, a, now, fails } = await trio(t, (system) => system, { nodes: 1, groups: { directory: 'data' } });
  await now(sharedMap(a, 'kept', { shards: 2, durable: true }).set('n', 1));
  shop.losePower();
  const { system } = await shop.join('a');
  for (const durable of [false, true])
    await fails(sharedMap(system, 'kept', { durable }).ready(), 'GroupRefused', /in use with shards/);
  t.is(await now(sharedMap(system, 'kept', { shards: 2, durable: true }).get('n')), 1);
});

test.serial('options that shards cannot keep are refused', async (t) => {
  const { a: system, fails } = await trio(t, (each) => each, { nodes: 1 });
  const refused: [Options<number>, RegExp][] = [
    [{ shards: 0 }, /shards must be a whole number from 1 to 4096, not 0/],
    [{ replicas: 10 }, /replicas must be a whole number from 1 to 9/],
    [{ spreadBy: 'zone' }, /only a sharded map has the option 'spreadBy'/],
    [{ shards: 2, initial: [] }, /cannot have 'initial'.*replace/],
    [{ shards: 2, maxEntries: 5 }, /cannot have 'maxEntries'.*ttl/],
    [{ shards: 2, maxBytes: 5 }, /cannot have 'maxBytes'/],
    [{ shards: 2, whenFull: 'evict' }, /cannot have 'whenFull'/],
    [{ shards: 2, whenCut: 'both' }, /cannot have 'whenCut'/],
    [{ shards: 2, merge: () => 1 }, /cannot have 'merge'/],
    [{ shards: 2, durable: true, waitForHolders: false }, /remove waitForHolders/],
  ];
  for (const [options, message] of refused)
    t.throws(() => sharedMap(system, 'm', options), { name: 'InvalidOption', message });
  await fails(sharedMap(system, 'm', { shards: 2, durable: true }).ready(), 'InvalidOption', /needs a directory/);
  await fails(sharedMap(system, 'm', { shards: 2, spreadBy: 'zone' }).get('n'), 'InvalidOption', /field 'zone'/);
});

test.serial('an operator reads and changes keys, and is told what needs a program', async (t) => {
  const { shop, b, now } = await opened<unknown>(t);
  const [ask, group] = [askingAt(shop, 'a'), 'tools.map.stock'];
  await ask(group, 'map.set', { key: 'tea', value: encodeShown({ n: 1 }), ttl: null });
  const { entry } = await ask(group, 'map.get', { key: 'tea' });
  t.deepEqual(
    [entry && decodeShown(entry.value), entry?.expiresAt, await now(b.get('tea'))],
    [{ n: 1 }, null, { n: 1 }],
  );
  t.like(await ask(group, 'map.describe', null), { name: 'stock', entries: 1 });
  await t.throwsAsync(ask(group, 'map.export', { prefix: '', cursor: null }), { message: /has shards.*cannot export/ });
  t.true(await ask(group, 'map.delete', { key: 'tea' }));
  t.like(await ask(group, 'map.get', { key: 'tea' }), { entry: null });
});

secondTier.serial('a burst larger than the queue of the node keeps its order, and ready() follows it', async (t) => {
  const { c, now } = await opened(t, {}, { groups: { limits: { queueLengthMax: 5000 } } });
  const sums: number[][] = times(10, () => []);
  for (let n = 0; n < 8000; n++) void c.increment(`k${n % 10}`).then((sum) => sums[n % 10]?.push(sum));
  t.is(await now(c.ready().then(() => sums.flat().length)), 8000);
  t.true(sums.every((ofKey) => ofKey.every((sum, n) => sum === n + 1)));
  t.deepEqual(new Set(await now(Promise.all(times(1500, () => c.count())))), new Set([10]));
});

secondTier.serial(
  'calls of an ended session that wait for a lost shard take no room from the next session',
  async (t) => {
    const options = { replicas: 1, durable: true, whileWedged: 'queue' } as const;
    const groups = { directory: 'data', limits: { messageBytesMax: 32 * 1024 * 1024 } };
    const { shop, c } = await opened<Uint8Array>(t, options, { nodes: 4, groups });
    for (const shard of [0, 0, 2]) await shop.until(c.split(shard));
    await shop.advance(3000);
    shop.crash('a');
    await shop.advance(2000);
    const [keys, served] = [times(20, (n) => `k${n}`), new Set<string>()];
    for (const key of keys) c.get(key).then(() => served.add(key), String);
    await shop.advance(100);
    const lost = keys.find((key) => !served.has(key)) ?? t.fail();
    // this fills the window
    c.set(lost, new Uint8Array(16 * 1024 * 1024)).catch(String);
    const behind = c.has([...served][0] ?? t.fail());
    await t.throwsAsync(shop.until(behind, 1000), { name: 'NotInTime' });
    shop.partition(['c']);
    await shop.until(() => hostOf(shop.node('b').system).domain.value?.nodes.length === 2);
    shop.heal();
    await shop.until(() => c.status.isCurrent && hostOf(shop.node('b').system).domain.value?.nodes.length === 3);
    t.false(await shop.until(behind, 1000));
  },
);
