/** Maps, jobs and limits on disk. */
import test from 'ava';
import type { Ref } from 'nact';
import { jobs, rateLimit, sharedMap } from '../../../actors/toolkit/index.js';
import { trio } from './trio.js';

const onDisk = { groups: { directory: 'data' }, network: { delay: [0.01, 0.02] } } as const;

function open(system: Ref<unknown>, name: string) {
  const options = { durable: true, replica: name !== 'c' };
  return {
    map: sharedMap<number>(system, 'stock', options),
    queue: jobs(system, 'mails', options),
    limit: rateLimit(system, 'api', { ...options, limit: 100, window: 1e9 }),
  };
}

for (const writer of ['a', 'c']) {
  test.serial(`a power cut takes back nothing that ${writer} was confirmed`, async (t) => {
    const { shop, now } = await trio(t, open, onDisk);
    for (let round = 1; round <= 4; round++) {
      await shop.expectConverged();
      const { map, queue, limit } = shop.node(writer).actors;
      const results = await now(Promise.all([map.increment('n'), limit.take('ann'), queue.add(round), queue.counts()]));
      t.like(results, [round, { used: round }, { isNew: true }, { waiting: round }]);
      shop.losePower();
      for (const name of ['c', 'b', 'a']) shop.start(name);
    }
  });
}

test.serial('after a power cut a running job runs again, a done one does not, and entries still expire', async (t) => {
  const begun: string[] = [];
  const { shop, a, now } = await trio(t, open, { ...onDisk, nodes: 1 });
  const work = (mail: string, { attempt }: { attempt: number }) =>
    begun.push(`${mail} ${attempt}`) === 2 ? new Promise(() => undefined) : attempt;
  jobs(shop.node('a').system, 'mails', work, { durable: true });
  await now(a.queue.add('first', { id: 'first' }).done);
  await now(Promise.all([a.queue.add('second', { id: 'second' }), a.map.set('code', 1, { ttl: 100 })]));
  shop.losePower();
  await shop.advance(200);
  const { system, actors } = shop.start('a');
  const queue = jobs(system, 'mails', work, { durable: true });
  t.deepEqual(await now(Promise.all([queue.result('first'), queue.result('second')])), [1, 2]);
  t.deepEqual(begun, ['first 1', 'second 1', 'second 2']);
  await now(actors.map.ready());
  t.false(actors.map.has('code'));
});

test.serial('a durable map outlives its closing, and confirms a write just before its node leaves', async (t) => {
  const { shop, a, now } = await trio(t, open, { ...onDisk, nodes: 1 });
  const { system } = shop.node('a');
  t.throws(() => sharedMap(system, 'stock', { durable: false }), { message: /durable must be true/ });
  await now(Promise.all([a.map.increment('n'), a.map.close()]));
  const again = sharedMap(system, 'stock', { durable: true });
  t.is(await now(again.increment('n')), 2);
  await Promise.all([again.increment('n'), shop.leave('a')]);
  t.is(await now(shop.start('a').actors.map.increment('n')), 4);
});

test.serial('a durable tool needs a directory', async (t) => {
  const { a } = await trio(t, (system) => system, { nodes: 1 });
  t.throws(() => open(a, 'a'), { name: 'InvalidOption', message: /needs a directory/ });
});

test.serial('calls that may wait outlast a long time without a replica', async (t) => {
  const { shop, a, b, now } = await trio(t, (system) => system, { ...onDisk, nodes: 2 });
  jobs(a, 'mails', { durable: true });
  const queue = jobs(b, 'mails', { replica: false, whileWedged: 'queue' });
  const { done } = await now(queue.add(1));
  await shop.leave('a');
  await shop.until(() => !queue.status.isCurrent);
  const later = queue.add(2);
  await shop.advance(11_000);
  jobs(shop.start('a').system, 'mails', (n: number) => n, { durable: true });
  t.deepEqual(await now(Promise.all([done, later.done])), [1, 2]);
});
