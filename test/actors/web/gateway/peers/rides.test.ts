/** Streams that travel in a stream of another gateway. */
import assert from 'node:assert/strict';
import ava from 'ava';
import { domain } from '../../../../../actors/index.js';
import type { Peers } from '../../../../../actors/web/gateway/peers/peers.js';
import type { TestDomain } from '../../../../../actors/testkit/index.js';
import { complaints, gateways, shown, Tab } from './gateways.js';

const test = ava.serial;

async function ride(kit: TestDomain<Peers>, { rides }: Peers, tab: Tab, id = 'r') {
  const sink = await kit.until(rides.open(tab.offer.address, id));
  assert(sink);
  const seen = { sink, drains: 0, closes: 0 };
  sink.onDrain = () => void seen.drains++;
  sink.onClose = () => void seen.closes++;
  return seen;
}

for (const name of ['a', 'b']) {
  test(`a large frame from ${name} waits in its sink while the carrier is blocked, and arrives whole`, async (t) => {
    const { kit, a } = await gateways(t, { groups: { limits: { messageBytesMax: 2048 } } });
    const tab = new Tab(a);
    const seen = await ride(kit, kit.node(name).actors, tab);
    const text = `\uFEFFdata: ${'é😀"\n\u2028'.repeat(300_000)}\n\n`;
    const bytes = new TextEncoder().encode(text);
    tab.isBlocked = true;
    t.false(seen.sink.write(bytes));
    await kit.advance(1000);
    t.true(seen.sink.bufferedBytes > bytes.length - 50_000);
    t.is(seen.drains, 0);
    tab.unblock();
    await kit.until(() => seen.drains === 1);
    seen.sink.write(text);
    seen.sink.end();
    seen.sink.write('late');
    await kit.until(() => tab.ended.has('r') && seen.closes === 1);
    t.true(tab.texts.get('r') === text + text);
    t.deepEqual(complaints(kit), []);
  });
}

test('offers, local rides and malformed requests found no group', async (t) => {
  const { kit, a, b } = await gateways(t);
  const tab = new Tab(a);
  t.regex(tab.offer.address, /^[\w.-]{40,100}$/);
  await ride(kit, a, tab);
  for (const address of ['', '__proto__', `${tab.offer.address}\n`, 'x'.repeat(100_000)])
    t.is(await kit.until(b.rides.open(address, 'r')), undefined);
  for (const id of ['', 'x\ndata: 1', 'x'.repeat(65)])
    t.is(await kit.until(b.rides.open(tab.offer.address, id)), undefined);
  await kit.advance(100);
  t.deepEqual(domain(kit.node('a').system).groups, []);
});

test('a carrier refuses a ride that it has, the 257th, and all once it is closed', async (t) => {
  const { kit, a, b, c } = await gateways(t);
  const tab = new Tab(a);
  const open = (id: string) => kit.until(c.rides.open(tab.offer.address, id));
  const seen = await ride(kit, b, tab);
  t.is(await open('r'), undefined);
  for (let n = 1; n < 256; n++) t.truthy(await open(`r${n}`));
  t.is(await open('more'), undefined);
  t.is(seen.closes, 0);
  tab.offer.close();
  t.is(await open('later'), undefined);
  await kit.advance(100);
  t.deepEqual([seen.closes, tab.ended.size, a.rides.size, b.rides.size, c.rides.size], [1, 0, 0, 0, 0]);
});

test('an open at a silent gateway fails in time, and leaves nothing', async (t) => {
  const { kit, a, b, c } = await gateways(t, { groups: { detector: { timeout: 5000 } } });
  const tab = new Tab(a);
  (await ride(kit, b, tab)).sink.destroy();
  kit.pause('a');
  for (const { rides } of [b, c]) t.is(await kit.until(rides.open(tab.offer.address, 's'), 710), undefined);
  kit.resume('a');
  await kit.advance(1000);
  t.deepEqual([a.rides.size, b.rides.size, c.rides.size], [1, 0, 0]);
});

test('an end at any gateway closes the sink, also before the open or right behind it', async (t) => {
  const { kit, a, b, c } = await gateways(t);
  const tab = new Tab(a);
  const { address } = tab.offer;
  const seen = await ride(kit, b, tab);
  c.rides.end(address, 'early');
  c.rides.end(address, 'r');
  await kit.until(() => seen.closes === 1);
  t.is(await kit.until(b.rides.open(address, 'early')), undefined);
  const closed = b.rides
    .open(address, 's')
    .then((sink) => new Promise((onClose) => Object.assign(sink ?? {}, { onClose })));
  b.rides.end(address, 's');
  await kit.until(closed);
  t.deepEqual([...tab.ended], ['r', 's']);
});

test('ends for unknown gateways take bounded memory', async (t) => {
  const { kit, a } = await gateways(t);
  for (let n = 0; n < 5000; n++) a.rides.end(`${'x'.repeat(12)}.${'y'.repeat(36)}`, `r${n}`);
  t.is(a.rides.size, 4096);
  await kit.advance(6000);
  t.is(a.rides.size, 0);
});

test('both ends of a ride learn of an exclusion, and the carrier takes rides again', async (t) => {
  const { kit, a, b } = await gateways(t);
  const atA = new Tab(a);
  const atB = new Tab(b);
  const fromA = await ride(kit, a, atB);
  const fromB = await ride(kit, b, atA);
  kit.pause('b');
  await kit.until(() => atA.ended.has('r') && fromA.closes === 1, 3000);
  kit.resume('b');
  await kit.until(() => atB.ended.has('r') && fromB.closes === 1, 5000);
  t.truthy(await ride(kit, a, atB, 's'));
});

test('a frozen third gateway does not hold a ride up', async (t) => {
  const { kit, a, b, c } = await gateways(t);
  await shown(kit, c);
  const tab = new Tab(a);
  const { sink } = await ride(kit, b, tab);
  kit.pause('c');
  for (let n = 1; n <= 60; n++) {
    sink.write('x'.repeat(50_000));
    await kit.advance(50);
    t.is(tab.texts.get('r')?.length, n * 50_000);
  }
});

test('the last words of a gateway that leaves arrive', async (t) => {
  const { kit, a, b } = await gateways(t);
  const tab = new Tab(a);
  const { sink } = await ride(kit, b, tab);
  sink.write('renew');
  await kit.leave('b');
  await kit.until(() => tab.ended.has('r'));
  t.is(tab.texts.get('r'), 'renew');
  t.is(await b.rides.open(tab.offer.address, 's'), undefined);
  t.deepEqual(complaints(kit), []);
});

test('a carrier that throws costs its ride, and leaves no hole', async (t) => {
  const { kit, a, b } = await gateways(t);
  const tab = new Tab(a);
  const seen = await ride(kit, b, tab);
  const write = tab.write.bind(tab);
  tab.write = (event) => (event.includes('two') ? assert.fail('broken') : write(event));
  for (const text of ['one', 'two', 'three']) seen.sink.write(text);
  await kit.until(() => seen.closes === 1, 1000);
  t.deepEqual([tab.texts.get('r'), tab.ended.has('r')], ['one', true]);
  t.regex(complaints(kit).join(), /broken/);
});
