/** A method's calls of other objects take effect once, also if it repeats them itself, and are remembered only while needed. */
import test from 'ava';
import { dispatch } from 'nact';
import type { CallFailed } from '../../../actors/objects/index.js';
import type { Shared } from '../../../actors/objects/replica/records/shard.js';
import { secondTier } from '../../harness/tiers.js';
import { fail, type Lists, never, nodes, outcomes, script, spawnLists, started, upTo } from './scripted.js';

/** The number of calls that have a memo. */
function countOf({ memos }: Shared): number {
  return memos.size;
}

/** A send that repeats a call until one try succeeds. Its first attempt then fails, and its second keeps the result. */
function persistent(
  call: (lists: Lists, sleep: (millis: number) => Promise<void>) => Promise<unknown>,
): ['act', number] {
  let attempts = 0;
  const job = script(async (ctx, { lists, sleep }) => {
    let result: unknown;
    for (let left = 4; result === undefined && left > 0; left--)
      result = await call(lists, sleep).catch(() => undefined);
    if (++attempts === 1) fail();
    ctx.state.push(result);
  });
  return ['act', job];
}

test('the next attempt repeats no try before the one that has committed, not even one that has timed out', async (t) => {
  const targets = new Map<string, Lists>();
  const spawn: typeof spawnLists = (system, node) => {
    targets.set(node, spawnLists(system, node, { timeout: 100 }, 'targets'));
    return spawnLists(system, node);
  };
  const { domain, lists, list } = await started(t, {}, { spawn });
  const [inside, outside] = [targets.get('a')!.of('to'), targets.get('z')!.of('to')];
  let runs = 0;
  const pay = script((ctx) => (++runs === 1 ? fail() : ctx.state.push('paid')));
  dispatch(
    lists.of('k'),
    persistent((_, sleep) => sleep(20).then(() => inside.act(pay))),
  );
  await domain.until(() => runs === 1);
  // the second try waits behind this call until it times out
  void outcomes([outside.act(script((_, { sleep }) => sleep(160)))]);
  await domain.advance(2000);
  t.deepEqual([await list('k'), await domain.until(outside.list()), runs], [[1], ['paid'], 2]);
});

for (const end of ['returns', 'throws']) {
  test(`a try counts as committed if only its own call has, and it ${end}`, async (t) => {
    const { domain, lists, list } = await started(t);
    let runs = 0;
    const forward = script(async (_, here) => {
      if (++runs === 1) fail();
      const result = await here.lists.of('last').add('paid');
      return runs === 2 && end === 'throws' ? fail() : result;
    });
    let attempts = 0;
    const job = script(async (ctx, here) => {
      const call = () => here.lists.of('middle').act(forward);
      const result = await call().catch(call);
      if (++attempts === 1) fail();
      ctx.state.push(result);
    });
    dispatch(lists.of('k'), ['act', job]);
    await domain.advance(2000);
    t.deepEqual([await list('k'), await list('last')], [[1], ['paid']]);
  });
}

test('the next attempt reads anew, also through another object', async (t) => {
  const { domain, lists, list } = await started(t);
  const look = script((_, here) => here.lists.of('gate').list());
  dispatch(
    lists.of('k'),
    persistent((own) => own.of('middle').act(look)),
  );
  await domain.advance(50);
  await domain.until(lists.of('gate').add('open'));
  await domain.advance(200);
  t.deepEqual(await list('k'), [['open']]);
});

secondTier('memos end soon after their call or send, along a whole chain', async (t) => {
  const { domain, lists, act, list, replica } = await started(t, {}, { nodes });
  const forward = script((_, here) => Promise.all([here.lists.of('last').add(0), here.lists.of('last').list()]));
  const chain = script((_, here) => here.lists.of('middle').act(forward));
  for (const n of upTo(50)) dispatch(lists.of(`sent ${n}`), ['act', chain]);
  for (const n of upTo(50)) await domain.until(lists.of(`called ${n}`).act(chain));
  await t.throwsAsync(domain.until(act('k', async (_, here) => fail(String(await here.lists.of('last').add(0))))));
  // the next call says that its caller has the earlier answers
  t.is((await list('last')).length, 101);
  await domain.advance(1000);
  t.is(countOf(replica().shared), 0);
});

test('a memo stays while its caller lacks the answer, and after a second run', async (t) => {
  const { domain, act, list, replica, coordinator, cohorts } = await started(t, {}, { nodes });
  let runs = 0;
  const call = act('k', async (_, { lists }) => {
    const result = await lists.of('to').add(0);
    if (++runs === 1) domain.pause('z');
    return result;
  });
  await domain.until(() => runs === 1);
  await domain.advance(600);
  domain.crash(coordinator);
  domain.resume('z');
  t.deepEqual([await domain.until(call), await list('to')], [1, [0]]);
  await domain.advance(1000);
  t.is(countOf(replica(cohorts[0]).shared), 1);
});

test('a memo stays if an earlier coordinator may still run its send', async (t) => {
  const { domain, lists, list, replica, coordinator, cohorts } = await started(t, {}, { nodes });
  let runs = 0;
  const job = script(async (_, here) => (await here.lists.of('to').add(0), ++runs === 1 ? never : undefined));
  dispatch(lists.of('k'), ['act', job]);
  await domain.until(() => runs === 1);
  domain.crash(coordinator);
  await domain.until(() => runs === 2);
  await domain.advance(1000);
  t.deepEqual([await list('to'), countOf(replica(cohorts[0]).shared)], [[0], 1]);
});

test('a call that has thrown runs anew if one beside it has committed', async (t) => {
  const { domain, lists, list } = await started(t);
  let runs = 0;
  const unlucky = script((ctx) => (++runs === 1 ? fail() : ctx.state.push('second')));
  const lucky = script((ctx) => ctx.state.push('first'));
  const job = script((_, here) => Promise.all([unlucky, lucky].map((each) => here.lists.of('to').act(each))));
  dispatch(lists.of('k'), ['act', job]);
  await domain.advance(500);
  t.deepEqual(await list('to'), ['first', 'second']);
});

test('the memos of a chain stay while its send is tried again', async (t) => {
  const { domain, lists, list } = await started(t);
  let [pays, forwards] = [0, 0];
  const pay = script((ctx) => (++pays === 1 ? fail() : ctx.state.push('paid')));
  const forward = script(async (_, here) => {
    const isSecond = ++forwards === 2;
    await here.lists.of('last').act(pay);
    if (isSecond) fail();
  });
  dispatch(lists.of('k'), ['act', script((_, here) => here.lists.of('middle').act(forward))]);
  await domain.advance(3000);
  t.deepEqual([await list('last'), forwards], [['paid'], 3]);
});

test('the memos of a chain stay on disk when an object in its middle is lost', async (t) => {
  const middles = new Map<string, Lists>();
  const spawn: typeof spawnLists = (system, node) => {
    middles.set(node, spawnLists(system, node, { durable: false }, 'middles'));
    return spawnLists(system, node, { durable: true });
  };
  const { domain, lists } = await started(t, { durable: true }, { spawn });
  let runs = 0;
  const forward = script((_, { node }) => domain.node(node).actors.of('last').add('paid'));
  const job = script(async (_, { node }) => {
    await middles.get(node)!.of('k').act(forward);
    if (++runs === 1) await never;
  });
  dispatch(lists.of('k'), ['act', job]);
  await domain.until(() => runs === 1);
  await domain.advance(500);
  domain.losePower();
  for (const node of ['a', 'z']) domain.start(node);
  await domain.until(() => runs === 2);
  t.deepEqual(await domain.until(domain.node('z').actors.of('last').list()), ['paid']);
});

test('a retry that calls with other arguments commits nothing', async (t) => {
  const { domain, lists, list } = await started(t, { attempts: 3 });
  let tries = 0;
  dispatch(
    lists.of('k'),
    persistent((own) => own.of('to').add(++tries)),
  );
  await domain.advance(5000);
  t.deepEqual([await list('to'), tries], [[1], 2]);
});

test('a repeated call that cannot be made now has an unknown outcome', async (t) => {
  const targets = new Map<string, Lists>();
  const spawn: typeof spawnLists = (system, node) => {
    targets.set(node, spawnLists(system, node, { replica: false, timeout: 50 }, 'unheld'));
    return spawnLists(system, node);
  };
  const { domain, lists } = await started(t, {}, { spawn });
  const doubts: boolean[] = [];
  const note = ({ mayHaveTakenEffect }: CallFailed): never => (doubts.push(mayHaveTakenEffect), fail());
  dispatch(lists.of('k'), ['act', script((_, { node }) => targets.get(node)!.of('to').add(0).catch(note))]);
  await domain.until(() => doubts.length === 3);
  t.deepEqual(doubts, [false, true, true]);
});

test('a memo stays through the attempts of its send, and for minutes after a second run', async (t) => {
  const { domain, lists, list, replica } = await started(t);
  let attempts = 0;
  const job = script(async (_, here) => (await here.lists.of('to').add(0), ++attempts < 4 && fail()));
  dispatch(lists.of('k'), ['act', job]);
  await domain.advance(180_000);
  t.deepEqual([await list('to'), countOf(replica().shared)], [[0], 1]);
});
