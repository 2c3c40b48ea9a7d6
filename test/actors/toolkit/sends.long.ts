/** A stream of sends into a small durable queue and a topic, under crashes and power losses at random times. */
import test from 'ava';
import { dispatch, type Ref } from 'nact';
import { jobs, topic } from '../../../actors/toolkit/index.js';
import { type Ctx, drained, messagesOf, recorder, upTo } from '../groups/composing/kit.js';
import { collect, trio } from './trio.js';

function open(system: Ref<unknown>) {
  const mails = jobs(system, 'mails', (n: number) => n, { durable: true, maxBacklog: 8, concurrency: 2 });
  const news = topic<number>(system, 'news', { keep: Infinity });
  const forward = (n: number, ctx: Ctx) => [mails, news].forEach((target) => ctx.send(target, n));
  return { mails, news, orders: recorder(system, 'orders', forward, { durable: true, digests: 10 }) };
}

for (const seed of upTo(30)) {
  test.serial(`each step of the source is one job, in order: seed ${seed}`, async (t) => {
    const { shop, now } = await trio(t, open, { seed, groups: { directory: 'data' } });
    const at = (name: string) => shop.node(name).actors;
    const names = ['a', 'b', 'c'];
    const hasPowerLoss = seed % 2 === 0;
    for (const round of upTo(4)) {
      for (const n of upTo(40)) dispatch(at('b').orders, 100 * round + n);
      await shop.advance((seed * 7 + round * 13) % 61);
      const victims = hasPowerLoss && round % 2 === 0 ? names : [names[(seed + round) % 3] as string];
      if (victims === names) shop.losePower();
      else shop.crash(victims[0] as string);
      for (const name of victims) shop.start(name);
      await now(Promise.all(victims.flatMap((name) => [at(name).mails.ready(), at(name).news.ready()])));
      await messagesOf(shop, at(victims[0] as string).orders);
    }
    dispatch(at('c').orders, 0);
    await drained(shop, at('c').orders);
    await shop.advance(20_000);
    const steps = await messagesOf(shop, at('c').orders);
    // the last part of an id counts up
    const numberOf = ({ id }: { id: string }) => Number(id.split('.').at(-1));
    const done = (await now(at('a').mails.list('done'))).sort((one, other) => numberOf(one) - numberOf(other));
    t.true(steps.length > 10);
    t.deepEqual(
      done.map(({ data }) => data),
      steps,
    );
    if (!hasPowerLoss) t.deepEqual(collect(at('a').news.subscribe({ last: Infinity })), steps);
    await shop.expectConverged();
  });
}
