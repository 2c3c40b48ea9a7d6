/** All tables at once, in volumes behind a cache that holds a small part of them. */
import test from 'ava';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { callAs } from '../../../../actors/objects/index.js';
import { tabletsIn } from '../../../../actors/storage/store/keeping/stored-state.js';
import { script, started, upTo } from '../scripted.js';

test('timers, sends, inner calls and receipts take effect once, through a loss of all power', async (t) => {
  const groups = { directory: 'data', limits: { cacheBytesMax: 1024 * 1024 } };
  const { domain, lists, list } = await started(t, { durable: true }, { nodes: ['a', 'b', 'z'], groups });
  const ring = script(async (ctx, here) => {
    await here.lists.of(`inner ${ctx.key}`).add(1);
    ctx.send(here.lists.of('all')).add(Number(ctx.key));
    ctx.remove();
  });
  const set = script((ctx, { self }) => {
    for (const n of upTo(5)) ctx.after(n * 3_600_000, self).add('never');
    ctx.after(20_000, self).act(ring);
    return ctx.state.push('x'.repeat(10_000));
  });
  const keys = upTo(300);
  const setAll = () => Promise.all(keys.map((n) => callAs(lists.of(`${n}`), { idempotencyKey: 'once' }).act(set)));
  await domain.until(setAll());
  await domain.advance(5000);
  domain.losePower('a', 'b');
  for (const node of 'ab') domain.start(node);
  t.deepEqual(new Set(await domain.until(setAll())), new Set([1]));
  const [tablet] = tabletsIn(hostOf(domain.node('a').system).members.get('lists+0of1')?.replica.state);
  t.truthy(tablet?.base);
  await domain.advance(25_000);
  t.deepEqual((await list('all')).map(String).sort(), keys.map(String).sort());
  t.deepEqual([await list('inner 7'), await domain.until(lists.count())], [[1], 301]);
  await domain.expectConverged();
});
