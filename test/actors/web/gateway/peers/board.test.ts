/** Presence among gateways. */
import ava from 'ava';
import { environment, leaveDomain, readiness } from '../../../../../actors/index.js';
import { peersOf } from '../../../../../actors/web/gateway/peers/peers.js';
import { secondTier } from '../../../../harness/tiers.js';
import { complaints, entry, gateways, shown, Tab } from './gateways.js';

const test = ava.serial;

test('the first list of a new gateway is whole and sorted', async (t) => {
  const { kit, a, b, c } = await gateways(t);
  const all = Array.from({ length: 1000 }, (_, n) => ({ id: `${1000 + n}`, version: 0, json: 'x'.repeat(1000) }));
  all.toReversed().forEach((each, n) => (n % 2 ? a : b).board.hold('hall', each));
  a.board.hold('hall1', entry('000', 7));
  await kit.advance(100);
  const first = await kit.until(c.board.entries('hall'));
  t.true(JSON.stringify(first) === JSON.stringify(all));
  t.is(peersOf(environment(kit.node('c').system)), c);
});

secondTier('a page that moves does not flicker, and goes with its last hold', async (t) => {
  const { kit, a, b, c } = await gateways(t);
  let changes = 0;
  c.board.changes('hall').subscribe(() => changes++);
  const atA = a.board.hold('hall', entry('ann'));
  await kit.until(() => changes === 1);
  atA(500);
  await kit.advance(300);
  const first = b.board.hold('hall', entry('ann'));
  const second = b.board.hold('hall', entry('ann'));
  first(0);
  first(0);
  await kit.advance(20_000);
  t.deepEqual([changes, await shown(kit, c)], [1, 'ann:0']);
  second(0);
  await kit.advance(100);
  t.deepEqual([changes, await shown(kit, c)], [2, '']);
});

test('an update that overtakes its hold shows nothing, and then wins', async (t) => {
  const { kit, a, b, c } = await gateways(t);
  a.board.update('hall', entry('ann', 2));
  a.board.update('hall', entry('ann', 1));
  await kit.advance(3000);
  t.deepEqual([await shown(kit, a), await shown(kit, c)], ['', '']);
  b.board.hold('hall', entry('ann'));
  await kit.advance(100);
  for (const each of [a, b, c]) t.is(await shown(kit, each), 'ann:2');
});

test('catching up waits for what was said before each call, but not for a dead gateway', async (t) => {
  const { kit, a, b, c } = await gateways(t);
  a.board.hold('hall', entry('ann'));
  for (const each of [b, c]) await shown(kit, each);
  const lags: Promise<number>[] = [];
  for (let version = 1; version <= 20; version++) {
    if (version === 15) kit.crash('c');
    a.board.update('hall', entry('ann', version));
    lags.push(b.board.catchUp().then(async () => version - (await b.board.entries('hall'))[0]!.version));
    await kit.advance(1);
  }
  t.is(Math.max(...(await kit.until(Promise.all(lags)))), 0);
});

test('stalled gateways that nobody can exclude hold a page up for two seconds, once', async (t) => {
  const { kit, a, b, c } = await gateways(t, { groups: { detector: { timeout: 60_000 } } });
  for (const each of [a, b, c]) await shown(kit, each);
  kit.pause('c');
  await t.notThrowsAsync(kit.until(a.board.catchUp(), 2100));
  await t.notThrowsAsync(kit.until(a.board.catchUp(), 300));
  kit.resume('c');
});

test('gateways agree on two texts of one version', async (t) => {
  const { kit, a, b } = await gateways(t);
  a.board.hold('hall', { ...entry('ann'), json: '1' });
  b.board.hold('hall', { ...entry('ann'), json: '"\uD800"' });
  await kit.advance(100);
  t.deepEqual(await a.board.entries('hall'), await b.board.entries('hall'));
});

test('holds go with a crash, and linger after a leave, which nothing holds up', async (t) => {
  const { kit, a, b, c } = await gateways(t, { nodes: 4 });
  b.board.hold('hall', entry('bob'));
  c.board.hold('hall', entry('cy'));
  t.true(readiness(kit.node('b').system).isSafe);
  await kit.advance(100);
  t.is(await shown(kit, a), 'bob:0 cy:0');
  t.deepEqual(await kit.until(leaveDomain(kit.node('b').system, { report: true }), 200), []);
  await kit.advance(1700);
  t.is(await shown(kit, a), 'bob:0 cy:0');
  await kit.advance(400);
  t.is(await shown(kit, a), 'cy:0');
  t.deepEqual(complaints(kit), []);
  kit.crash('c');
  await kit.advance(1800);
  t.is(await shown(kit, a), '');
  t.deepEqual(await kit.until(leaveDomain(kit.node('a').system, { report: true })), []);
});

secondTier('floods coalesce and take bounded memory', async (t) => {
  const { kit, a, b } = await gateways(t);
  a.board.hold('hall', entry('ann'));
  await shown(kit, b);
  let changes = 0;
  const watching = a.board.changes('hall').subscribe(() => changes++);
  for (let n = 1; n <= 10_000; n++) {
    b.board.update('hall', entry('ann', n));
    b.board.update(`room ${n}`, entry('bob'));
    if (n % 100 === 0) await kit.advance(5);
  }
  await kit.advance(100);
  t.is(await shown(kit, a), 'ann:10000');
  t.true(changes >= 5 && changes <= 11, `${changes} changes`);
  watching.unsubscribe();
  t.deepEqual([a.board.size, b.board.size], [4098, 4098]);
  await kit.advance(11_000);
  t.deepEqual([a.board.size, b.board.size], [2, 2]);
});

test('a gateway that may not join says so once, and shows its own entries', async (t) => {
  const { kit, a } = await gateways(t, { groups: { groups: ['rooms'] } });
  a.board.hold('hall', entry('ann'));
  t.is(await shown(kit, a), 'ann:0');
  t.regex(complaints(kit).join('\n'), /^.*shares no presence.*add 'gateways\+peers'$/);
});

test('a gateway that joins during a deploy shows the lingering entries too', async (t) => {
  const { kit, a, b, c } = await gateways(t);
  b.board.hold('hall', entry('bob'));
  await shown(kit, a);
  await kit.advance(100);
  await kit.leave('b');
  await kit.advance(100);
  t.is(await shown(kit, c), 'bob:0');
  await kit.advance(2100);
  t.is(await shown(kit, c), '');
});

test('an update that reaches only a bystander before its gateway dies reaches the holder', async (t) => {
  const { kit, a, b, c } = await gateways(t);
  a.board.hold('hall', entry('ann'));
  for (const each of [b, c]) await shown(kit, each);
  kit.pause('a');
  // the second waits for the answer to the first
  for (const version of [1, 2]) {
    c.board.update('hall', entry('ann', version));
    await kit.advance(20);
  }
  kit.crash('c');
  kit.resume('a');
  await kit.advance(5000);
  t.deepEqual([await shown(kit, a), await shown(kit, b)], ['ann:2', 'ann:2']);
});

test('entries of wide characters pass a small limit on messages', async (t) => {
  const { kit, a, b } = await gateways(t, { groups: { limits: { messageBytesMax: 2048 } } });
  for (let n = 0; n < 300; n++) a.board.hold('hall', { ...entry(`${n}`), json: '語'.repeat(1000) });
  await kit.advance(100);
  t.is((await kit.until(b.board.entries('hall'), 1000)).length, 300);
});

test('beyond the votes on their joins, gateways write nothing to disk', async (t) => {
  const { kit, a, b, c } = await gateways(t, { groups: { voters: 3, directory: 'data' } });
  const disks = kit.nodes.map((node) => kit.disk(node));
  const contents = () =>
    disks.map((disk) => disk.files().map((file) => [file, Buffer.from(disk.read(file)).toString('hex')]));
  const files = disks.map((disk) => disk.files());
  for (const each of [a, b, c]) await shown(kit, each);
  await kit.advance(5000);
  t.deepEqual(
    disks.map((disk) => disk.files()),
    files,
  );
  const before = contents();
  const release = a.board.hold('hall', entry('ann'));
  b.board.update('hall', entry('ann', 1));
  const tab = new Tab(c);
  (await kit.until(b.rides.open(tab.offer.address, 'r')))?.write('text');
  await kit.advance(100);
  t.deepEqual([await shown(kit, c), tab.texts.get('r')], ['ann:1', 'text']);
  release(0);
  await kit.advance(5000);
  t.deepEqual(contents(), before);
  kit.losePower();
  for (const name of ['a', 'b', 'c']) kit.start(name);
  t.is(await shown(kit, kit.node('b').actors), '');
});

test('a gateway that authorize refuses shows its own entries', async (t) => {
  const { kit, b } = await gateways(t, { groups: { authorize: ({ kind }) => kind === 'join' || 'no groups' } });
  b.board.hold('hall', entry('ann'));
  t.is(await shown(kit, b), 'ann:0');
  t.regex(complaints(kit).join('\n'), /shares no presence.*no groups.*let authorize allow/);
});
