/** The others name a member whose function is slow. With `behindMax` they go on without it, even if it is the oldest. */
import test from 'ava';
import { multicast, read, spawnReplicated, status } from '../../../actors/index.js';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { testDomain } from '../../../actors/testkit/index.js';

/** Three counters in memory. The functions of the slow ones take 100 ms, as long as they are in the set. */
async function openCounters(slow: ReadonlySet<string>, behindMax?: number) {
  const shop = await testDomain({
    seed: 1,
    groups: { limits: { backlogBytesMax: 10, behindMax } },
    spawn(system, name) {
      const pause = () => new Promise<void>((resolve) => hostOf(system).runtime.after(100, resolve));
      const count = (sum: number, _: string) => (slow.has(name) ? pause().then(() => sum + 1) : sum + 1);
      return spawnReplicated(system, count, 'count', { initialState: 0 });
    },
  });
  const send = (name: string, bytes = 0) =>
    Array.from({ length: 40 }, () => multicast(shop.node(name).actors, 'x'.repeat(bytes)));
  return { shop, send };
}

test('the others name a member whose function holds them up', async (t) => {
  const { shop, send } = await openCounters(new Set('b'));
  send('a');
  await shop.advance(50);
  send('a');
  await shop.advance(3000);
  const lines = shop.log.filter((line) => / a warn /.test(line));
  t.is(lines.length, 1);
  t.regex(lines.join(), /senders to 'count' wait for a slow member: the function of b#\d+\. Make it quicker/);
  shop.stop();
});

test('the others name a member whose process is busy most of the time', async (t) => {
  const { shop, send } = await openCounters(new Set());
  for (let i = 0; i < 10; i++) {
    shop.pause('c');
    send('a');
    await shop.advance(300);
    shop.resume('c');
    await shop.advance(5);
  }
  const lines = shop.log.filter((line) => / a warn /.test(line));
  t.is(lines.length, 1);
  t.regex(lines.join(), /senders to 'count' wait for a slow member: the process of c#\d+\. Make it quicker/);
  shop.stop();
});

test('with behindMax the others go on without an oldest member that is slow', async (t) => {
  const slow = new Set('a');
  const { shop, send } = await openCounters(slow, 300);
  send('c');
  await shop.advance(50);
  await t.notThrowsAsync(shop.until(Promise.all(send('c').map(({ stable }) => stable)), 600));
  slow.clear();
  await shop.expectConverged();
  t.is(await shop.until(read(shop.node('a').actors, (sum) => sum)), 80);
  shop.stop();
});

test('a member that has offered relief keeps the state, however slow it gets', async (t) => {
  const slow = new Set('a');
  const { shop, send } = await openCounters(slow, 300);
  const seen: string[] = [];
  status(shop.node('b').actors).subscribe((now) => seen.push(now));
  send('c');
  await shop.advance(50);
  // the oldest has to send these before it is out, and they make the others wait for each other
  slow.add('b').add('c');
  send('a', 100_000);
  await shop.advance(2000);
  slow.clear();
  await shop.expectConverged();
  t.false(seen.includes('joining'));
  t.is(await shop.until(read(shop.node('a').actors, (sum) => sum)), 80);
  shop.stop();
});
