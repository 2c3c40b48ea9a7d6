/** A disk that hangs or is slow holds up its group only for a while, and its member comes back by itself. */
import test, { type ExecutionContext } from 'ava';
import { explain, multicast, read } from '../../../actors/index.js';
import type { DiskCall, SimulatedDisk } from '../../../actors/testkit/disk.js';
import { secondTier, sweep } from '../../harness/tiers.js';
import { openShop, timeout, viewCount, warnings, write, type Shop, type Written } from './writing.js';

/** Checks that all members are back, and that what was confirmed outlasts a power cut. */
async function expectKept(t: ExecutionContext, shop: Shop, confirmed: Written): Promise<void> {
  const names = shop.nodes.map(({ name }) => name);
  await shop.expectConverged();
  t.deepEqual((await write(shop, timeout)).stalledFor(timeout / 2), []);
  shop.losePower();
  const lists = names.map((name) => read(shop.start(name).actors, (list) => list));
  for (const list of await shop.until(Promise.all(lists))) {
    t.deepEqual(
      confirmed.filter((n) => !list.includes(n)),
      [],
    );
  }
  shop.stop();
}

const calls: Record<string, (call: DiskCall) => boolean> = {
  sync: ({ kind }) => kind === 'sync',
  'sync of a directory': ({ path }) => !path.includes('.log'),
};

for (const name of sweep(['a', 'c'])) {
  for (const [call, fits] of Object.entries(calls)) {
    secondTier(`the others take writes again when a ${call} hangs at ${name}`, async (t) => {
      // the small backlog makes the member stop all senders, and itself
      const shop = await openShop({ snapshotEvery: 10, limits: { backlogBytesMax: 30 } });
      const views = viewCount(shop);
      const release = (shop.disk(name) as SimulatedDisk).hold(fits);
      const { stalledFor, confirmed } = await write(shop, 4 * timeout);
      t.deepEqual(stalledFor(3 * timeout), [name]);
      t.is(viewCount(shop), views + 1);
      t.is(warnings(shop, new RegExp(`the disk of ${name}#\\d+ is slow`)).length, 3);
      t.is(warnings(shop, new RegExp(` ${name} error .*the disk of ${name}#\\d+ has not answered`)).length, 1);
      release();
      await expectKept(t, shop, confirmed);
    });
  }
}

secondTier('the others take writes again when the file of a snapshot hangs', async (t) => {
  const shop = await openShop({ snapshotEvery: 10, limits: { backlogBytesMax: 30 } });
  const disk = shop.disk('a') as SimulatedDisk;
  const release = disk.hold(({ path }) => disk.files().includes(path) && path.endsWith('.draft'));
  const { stalledFor, confirmed } = await write(shop, 4 * timeout);
  t.deepEqual(stalledFor(3 * timeout), ['a']);
  release();
  await expectKept(t, shop, confirmed);
});

test('a large message gets through when a disk does not take its bytes', async (t) => {
  const shop = await openShop();
  const release = (shop.disk('b') as SimulatedDisk).hold(({ kind }) => kind === 'write');
  await shop.until(multicast(shop.node('a').actors, new Uint8Array(2_000_000)).durable, 3 * timeout);
  t.is(warnings(shop, /the disk of b#\d+ has not answered/).length, 1);
  release();
  await shop.expectConverged();
  shop.stop();
});

test('a single write gets through when a disk hangs', async (t) => {
  const shop = await openShop();
  shop.disk('b').holdSyncs();
  await t.notThrowsAsync(shop.until(multicast(shop.node('a').actors, 0).durable, 3 * timeout));
  shop.stop();
});

for (const [what, setting] of [
  ['the disk that all share', { machine: () => 'one', limits: { behindMax: 100 } }],
  ['the disk of the only member', { nodes: 1 }],
] as const) {
  test(`nobody is dropped while ${what} hangs`, async (t) => {
    const shop = await openShop(setting);
    const views = viewCount(shop);
    // the hang begins before, between and after the members' syncs of one write
    for (const delay of [0, 1, 1.5, 2, 2.5]) {
      const { durable } = multicast(shop.node('a').actors, -1 - delay);
      await shop.advance(delay);
      const release = shop.disk('a').holdSyncs();
      await shop.advance(2 * timeout + 100 * delay);
      release();
      await shop.until(durable);
    }
    t.is(viewCount(shop), views);
    t.deepEqual(warnings(shop, / error /), []);
    t.not(warnings(shop, /the disk of a#\d+ is slow/).length, 0);
    await expectKept(t, shop, [-1, -2, -2.5, -3, -3.5]);
  });
}

test('a slow disk is named, and its member stays', async (t) => {
  const shop = await openShop({ snapshotEvery: 20 });
  const views = viewCount(shop);
  shop.disk('c').syncDelay = [300, 300];
  await write(shop, 4 * timeout);
  t.is(warnings(shop, /the disk of c#\d+ is slow: writes to 'list' wait for it/).length, 3);
  await shop.advance(50);
  t.regex(explain(shop.node('a').actors).waiting.join('\n'), /^the disks of these members: c#\d+(, for|$)/m);
  t.is(viewCount(shop), views);
  shop.stop();
});

for (const [name, behindMax] of [
  ['a', 100],
  ['c', 500],
] as const) {
  secondTier(`with behindMax ${behindMax}, the slow disk of ${name} stays out until it is quick`, async (t) => {
    const shop = await openShop({ limits: { behindMax } });
    const others = ['a', 'b', 'c'].filter((each) => each !== name);
    shop.disk(name).syncDelay = [300, 300];
    await write(shop, 2 * timeout, others);
    const { slowest, confirmed, stalledFor } = await write(shop, 4 * timeout, others);
    t.true(slowest < 20, `a write took ${slowest} ms`);
    t.deepEqual(stalledFor(timeout / 2), []);
    t.is(warnings(shop, /has been behind for \d+ ms \(limits.behindMax\)/).length, 1);
    shop.disk(name).syncDelay = [1, 2];
    await expectKept(t, shop, confirmed);
  });
}

test('nobody is dropped if all disks are equally slow', async (t) => {
  const shop = await openShop({ limits: { behindMax: 200 } });
  const views = viewCount(shop);
  for (const { name } of shop.nodes) shop.disk(name).syncDelay = [200, 400];
  await write(shop, 4 * timeout);
  t.is(viewCount(shop), views);
  shop.stop();
});
