/** A key with a full inbox slows those who send to it, and nobody else. */
import test, { type ExecutionContext } from 'ava';
import { dispatch } from 'nact';
import { explain } from '../../../actors/index.js';
import { secondTier } from '../../harness/tiers.js';
import { outcomes, script, started, upTo } from './scripted.js';

/** Starts a domain in which the key `full` is busy for a second, and has three sends in its inbox. */
async function crowded(t: ExecutionContext, timeLimit = 10_000) {
  const all = await started(t, { inboxMax: 3, timeLimit });
  const send = (item: unknown, to = 'full') => script((ctx, { lists }) => ctx.send(lists.of(to)).add(item));
  for (let left = 1000; left > 0; left -= timeLimit / 2)
    void outcomes([all.act('full', (_, { sleep }) => sleep(Math.min(left, timeLimit / 2)))]);
  await all.domain.advance(10);
  for (const n of upTo(3)) await all.domain.until(all.lists.of('source').act(send(n)));
  await all.domain.advance(20);
  return { ...all, send, inboxOf: (key: string) => all.replica().shared.inboxes.get(key)?.size };
}

test("a full inbox holds back no send to its shard's other keys", async (t) => {
  const { domain, lists, list, act, send } = await crowded(t);
  const late = lists.of('source').act(send(4));
  await domain.advance(20);
  await domain.until(act('another', (ctx, here) => ctx.send(here.lists.of('free')).add('soon')));
  await domain.advance(20);
  t.deepEqual(await list('free'), ['soon']);
  await domain.until(late);
  await domain.advance(20);
  t.deepEqual(await list('full'), upTo(4));
});

test('calls and sends that send to a full inbox wait for room', async (t) => {
  const { domain, lists, list, send, inboxOf } = await crowded(t);
  let isDone = false;
  void lists
    .of('caller')
    .act(send('call'))
    .then(() => (isDone = true));
  dispatch(lists.of('sender'), ['act', send('send')]);
  await domain.advance(500);
  t.deepEqual([isDone, inboxOf('full'), inboxOf('sender')], [false, 3, 1]);
  t.true(explain(domain.node('a').actors).waiting.includes("the inbox of 'full' is full, so its senders wait"));
  await domain.advance(600);
  t.deepEqual([isDone, (await list('full')).toSorted()], [true, [1, 2, 3, 'call', 'send']]);
});

test('at the time limit such a call fails as busy, and such a send goes on', async (t) => {
  const { domain, lists, list, send, fails, inboxOf } = await crowded(t, 200);
  dispatch(lists.of('sender'), ['act', send('send')]);
  await fails(lists.of('caller').act(send('call')), 'busy', /inbox of lists.of\('full'\) is full/);
  await domain.advance(50);
  t.is(inboxOf('sender'), undefined);
  await domain.advance(1000);
  t.deepEqual(await list('full'), [1, 2, 3, 'send']);
});

secondTier('two full inboxes that send to each other drain without a pause', async (t) => {
  const { domain, act, list } = await started(t, { inboxMax: 3 });
  const hop = (left: number): number =>
    script(async (ctx, { lists, sleep }) => {
      await sleep(5);
      if (left === 0) ctx.state.push(0);
      else ctx.send(lists.of(ctx.key === 'x' ? 'y' : 'x')).act(hop(left - 1));
    });
  const fill = act('source', (ctx, { lists }) => {
    for (const key of 'xy'.repeat(10)) ctx.send(lists.of(key)).act(hop(6));
  });
  await domain.until(fill);
  await domain.advance(1000);
  t.deepEqual([(await list('x')).length, (await list('y')).length], [10, 10]);
});

test('a full object can await one that sends back to it, and one whose call waits for it', async (t) => {
  const { domain, act, lists } = await started(t, { inboxMax: 3 });
  let done = 0;
  const back = script((ctx, here) => ctx.send(here.lists.of('full')).add('back'));
  const job = script(async (_, here) => {
    await here.sleep(20);
    await here.lists.of('other').act(back);
    done += 1;
  });
  await domain.until(act('source', (ctx, here) => upTo(10).forEach(() => ctx.send(here.lists.of('full')).act(job))));
  await domain.advance(10);
  await domain.until(lists.of('other').act(back), 100);
  await domain.advance(1000);
  t.is(done, 10);
});
