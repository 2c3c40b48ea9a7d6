/** Sends, timers and calls between objects, actors and tools, and how long a shard remembers them. */
import test from 'ava';
import { dispatch, type Ref } from 'nact';
import { groupRef, multicast, read, spawnReplicated } from '../../../actors/index.js';
import { emitted } from '../../../actors/objects/index.js';
import { spawnSharded } from '../../../actors/sharding/index.js';
import { jobs, topic } from '../../../actors/toolkit/index.js';
import { secondTier } from '../../harness/tiers.js';
import { fail, type Lists, never, nodes, outcomes, script, seen, spawnLists, started, upTo } from './scripted.js';

test('sends and timers commit once and keep their ids, if the coordinator dies in their methods', async (t) => {
  const { domain, act, list, coordinator } = await started(t, {}, { nodes });
  const ids: string[] = [];
  const stall = script((ctx, { node }) => (ids.push(ctx.id), node === coordinator ? never : ctx.state.push(0)));
  await domain.until(
    act('k', (ctx, { self, lists }) => {
      ctx.after(10, self).act(stall);
      ctx.send(lists.of('to')).act(stall);
      for (const n of upTo(5)) ctx.send(lists.of('to')).add(n);
    }),
  );
  await domain.until(() => ids.length === 2);
  domain.crash(coordinator);
  await domain.until(() => ids.length >= 4);
  await domain.advance(100);
  t.deepEqual([await list('k'), await list('to'), new Set(ids).size], [[0], [0, ...upTo(5)], 2]);
});

test('timers fire in their order; a name replaces, and cancel and remove end them', async (t) => {
  const { domain, act, list, replica } = await started(t);
  const day = 86_400_000;
  await domain.until(
    act('k', (ctx, { self }) => {
      ctx.after(40 * day, self).add('far');
      ctx.after(100, self, { name: 'x' }).add('replaced');
      ctx.after(100, self, { name: 'y' }).add('cancelled');
      ctx.after(50, self).act(script((own) => own.cancel('due')));
      ctx.after(50, self, { name: 'due' }).add('cancelled when due');
      ctx.after(-5, self).add('past');
    }),
  );
  await domain.until(act('k', (ctx, { self }) => (ctx.cancel('y'), ctx.after(200, self, { name: 'x' }).add('x'))));
  await domain.until(
    act('gone', (ctx, { self }) => {
      ctx.after(50, self).act(script((own) => own.remove()));
      for (const millis of [50, 100]) ctx.after(millis, self).add('removed');
    }),
  );
  await domain.advance(150);
  t.deepEqual(await list('k'), ['past']);
  await domain.advance(39 * day);
  t.deepEqual(await list('k'), ['past', 'x']);
  await domain.advance(day);
  t.deepEqual([await list('k'), await list('gone'), replica().shared.timers.size], [['past', 'x', 'far'], [], 0]);
});

test('a failing send pauses ever longer, holds back only its source, and is kept at last', async (t) => {
  const { domain, lists, act, list, replica } = await started(t);
  const times: number[] = [];
  const bad = script(() => (times.push(domain.now), fail('broken')));
  await domain.until(
    act('one', (ctx, here) => (ctx.send(here.lists.of('k')).act(bad), ctx.send(here.lists.of('k')).add('behind'))),
  );
  await domain.until(act('other', (ctx, here) => ctx.send(here.lists.of('k')).add('beside')));
  await domain.advance(50);
  await domain.until(lists.of('k').add('call'));
  await domain.advance(8 * 60_000);
  t.deepEqual(
    times.slice(1).map((time, i) => Math.round((time - Number(times[i])) / 100)),
    upTo(15).map((n) => Math.min(600, 2 ** (n - 1))),
  );
  t.deepEqual(await list('k'), ['beside', 'call', 'behind']);
  t.like([...replica().shared.failed.values()], [{ key: 'k', why: "Error: broken\n    in lists.of('k').act" }]);
  t.regex(domain.log.join('\n'), /error a send of lists.of\('k'\).act has failed for good/);
});

test('the keyed actors of a shard are one source, and a process is another', async (t) => {
  const { domain, lists, list } = await started(t, { attempts: 3 });
  const { system, actors } = domain.node('a');
  const relays = spawnSharded<unknown, ['act' | 'add', number]>(
    system,
    (_, call, ctx) => ctx.send(actors.of('k'), call),
    'relays',
    { shards: 1 },
  );
  dispatch(relays.of('x'), ['act', script(() => fail())]);
  await domain.until(multicast(relays.of('y'), ['add', 3]).delivered);
  await domain.advance(50);
  await domain.until(multicast(lists.of('k'), ['add', 1]).delivered);
  dispatch(actors.of('k'), ['add', 2]);
  await domain.advance(500);
  t.deepEqual(await list('k'), [1, 2, 3]);
});

test('objects send to actors, keyed actors, queues and topics, which answer to the ref in the message', async (t) => {
  const { domain, act, list } = await started(t);
  type List = ReturnType<Lists['of']>;
  const { system } = domain.node('a');
  const actor = spawnReplicated<number, List>(
    system,
    (n, to, ctx) => (ctx.send(to, ['add', 'actor']), n + 1),
    'actor',
    { initialState: 0 },
  );
  const keyed = spawnSharded<unknown, List>(system, (_, to, ctx) => ctx.send(to, ['add', ctx.key]), 'keyed', {
    shards: 1,
  });
  const queue = jobs(system, 'queue', (to: List) => to.add('queue'));
  const news = topic<List>(system, 'news');
  news.subscribe().subscribe((to) => void to.add('topic'));
  await domain.expectConverged();
  await domain.until(
    act('k', (ctx, { lists }) => {
      ctx.send(actor, lists.of('k'));
      ctx.send(keyed.of('keyed'), lists.of('k'));
      ctx.send(queue, lists.of('k'));
      ctx.send(news, lists.of('k'));
      ctx.send(lists.of('k'), ['add', 'object']);
    }),
  );
  await domain.advance(500);
  t.deepEqual(((await list('k')) as string[]).sort(), ['actor', 'keyed', 'object', 'queue', 'topic']);
});

test('a ref keeps its methods in arguments, states and results, and takes messages in any process', async (t) => {
  const spawn = (system: Ref<never>, node: string) =>
    node === 'bare' ? (undefined as never) : spawnLists(system, node);
  const { domain, lists, act, list } = await started(t, {}, { nodes: ['a', 'z', 'bare'], spawn });
  const ref = lists.of('to');
  await domain.until(lists.of('k').add(ref));
  t.is(await domain.until(act('k', ({ state }) => (state[0] as typeof ref).add('state'))), 1);
  t.is(await domain.until(((await list('k'))[0] as typeof ref).add('result')), 2);
  spawnReplicated<number, typeof ref>(
    domain.node('bare').system,
    (n, to, ctx) => (ctx.send(to, ['add', typeof to.add]), n),
    'bare',
    { initialState: 0 },
  );
  await domain.expectConverged();
  dispatch(groupRef<typeof ref>(domain.node('z').system, 'bare'), ref);
  await domain.advance(200);
  t.deepEqual(await list('to'), ['state', 'result', 'undefined']);
});

test('a replicated function may not call a method', async (t) => {
  const { domain, lists, fails } = await started(t);
  const calls: Promise<unknown>[] = [];
  const f = (): number => (calls.push(lists.of('k').add(1)), void outcomes(calls), 0);
  const actor = spawnReplicated<number, number>(domain.node('z').system, f, 'actor', { initialState: 0 });
  await domain.until(multicast(actor, 1).delivered);
  await fails(Promise.all(calls), 'unavailable', /ctx.send\(ref, \['add'/);
});

test('a second run gets the first results of its calls, and fails with other arguments', async (t) => {
  const { domain, act, list, coordinator } = await started(t, {}, { nodes });
  let stalled = 0;
  const twice = (key: string, f: (lists: Lists, isFirst: boolean) => Promise<unknown>) =>
    act(key, async (_, { lists, node }) => {
      const result = await f(lists, node === coordinator);
      return node === coordinator ? (stalled++, never) : result;
    });
  const calls = outcomes([
    twice('same', (lists) => outcomes([lists.of('x').list(), lists.of('x').add(0), lists.of('x').add(0)])),
    twice('changed', (lists, isFirst) => lists.of('y').add(isFirst)),
    twice('branch', (lists, isFirst) => lists.of(isFirst ? 'left' : 'right').add(0)),
  ]);
  await domain.until(() => stalled === 3);
  domain.crash(coordinator);
  t.deepEqual(await domain.until(calls), [[[], 1, 2], 'conflict', 'conflict']);
  t.deepEqual(await list('right'), []);
  t.deepEqual([await list('x'), await list('y'), await list('left')], [[0, 0], [true], [0]]);
});

test('a call stays committed if its caller fails; the next attempt repeats only calls that changed nothing', async (t) => {
  const { domain, lists, list } = await started(t);
  const job = script(async (ctx, here) => {
    ctx.state.push(await here.lists.of('paid').add(1));
    if ((await here.lists.of('gate').list()).length === 0) fail();
  });
  dispatch(lists.of('k'), ['act', job]);
  await domain.advance(200);
  t.deepEqual([await list('paid'), await list('k')], [[1], []]);
  await domain.until(lists.of('gate').add('open'));
  await domain.advance(200);
  t.deepEqual([await list('paid'), await list('k')], [[1], [1]]);
});

test('a repeated call that has committed is not refused as busy', async (t) => {
  const { domain, lists, act } = await started(t, { callsMax: 1, attempts: 2 });
  const got: unknown[] = [];
  dispatch(lists.of('k'), [
    'act',
    script(async (_, here) => (got.push(...(await outcomes([here.lists.of('to').add(1)]))), fail())),
  ]);
  await domain.until(() => got.length === 1);
  for (const millis of [300, 1]) {
    void outcomes([act('to', (_, { sleep }) => sleep(millis))]);
    await domain.advance(10);
  }
  await domain.until(() => got.length === 2);
  t.deepEqual(got, [1, 1]);
});

test('a cycle fails at once with its members, and separate calls that wait for each other at the time limit', async (t) => {
  const { domain, act, fails } = await started(t, { timeLimit: 200 });
  const back = script((_, { lists }) => lists.of('x').list());
  await fails(
    act('x', (_, { lists }) => lists.of('y').act(back)),
    'cycle',
    /'x'\).act > lists.of\('y'\).act > lists.of\('x'\).list/,
  );
  await fails(
    act('x', (_, { lists }) => lists.of('x').list()),
    'cycle',
    /ctx.send/,
  );
  const crossed = [act('x', (_, { lists }) => lists.of('y').list()), act('y', (_, { lists }) => lists.of('x').list())];
  t.true((await domain.until(outcomes(crossed))).includes('time-limit'));
  t.is(await domain.until(act('x', (ctx, { self }) => self.add(ctx, 1))), 1);
});

test("a subscriber's call is no part of a method that runs meanwhile", async (t) => {
  const { domain, act } = await started(t);
  const { system, actors } = domain.node('a');
  const calls: Promise<unknown>[] = [];
  const news = topic<number>(system, 'news');
  const call = (): number => calls.push(outcomes([actors.of('k').add(0)]));
  emitted(actors.of('other')).subscribe(call);
  news.subscribe().subscribe(call);
  await domain.expectConverged();
  await domain.until(
    act('k', async (_, { lists, sleep }) => {
      await sleep(10);
      await lists.of('other').add(1);
      await sleep(10);
      await news.publish(1);
      await sleep(10);
    }),
  );
  t.deepEqual(await domain.until(Promise.all(calls)), [[1], [2]]);
});

secondTier('a method whose process leaves does not fail by its calls of other objects', async (t) => {
  const others = new Map<string, Lists>();
  const spawn = (system: Ref<never>, node: string): Lists => {
    others.set(node, spawnLists(system, node, { replica: node === 'z' }, 'others'));
    return spawnLists(system, node, { replicas: 1 });
  };
  const { domain, act, coordinator } = await started(t, {}, { nodes, spawn });
  const calls = outcomes(upTo(60).map((n) => act('k', (_, { node }) => others.get(node)?.of('k').add(n))));
  await domain.advance(10);
  await domain.leave(coordinator);
  t.deepEqual(await domain.until(calls), upTo(60));
});

test('memos and the answers for a departed process are swept, and then the shard rests', async (t) => {
  const { domain, lists, act, replica } = await started(t);
  // neither memo is released: the send runs twice, and the caller never says that it has its answer
  let attempts = 0;
  dispatch(lists.of('k'), [
    'act',
    script((_, here) =>
      here.lists
        .of('to')
        .add(1)
        .then(() => attempts++ || fail()),
    ),
  ]);
  await domain.until(act('k', async (ctx, here) => ctx.state.push(await here.lists.of('to').add(2))));
  const { id } = domain.node('z');
  t.true(replica().shared.sessions.has(id));
  await domain.leave('z');
  await domain.advance(125_000);
  t.is(replica().shared.memos.size, 2);
  await domain.advance(600_000);
  const { memos, sessions, tick } = replica().shared;
  t.deepEqual([memos.size, sessions.has(id)], [0, false]);
  await domain.advance(600_000);
  t.is(replica().shared.tick, tick);
  t.deepEqual(await domain.until(read(domain.node('a').actors.of('to'), ({ length }) => length)), 2);
});

test('a memo stays while its send is tried again or kept as failed', async (t) => {
  const { domain, lists, replica } = await started(t, { timeLimit: 100, timeout: 200 });
  const events = seen(emitted(lists.of('to')));
  dispatch(lists.of('k'), ['act', script(async (_, here) => (await here.lists.of('to').add(1), fail()))]);
  await domain.advance(15 * 60_000);
  t.deepEqual([events.length, replica().shared.failed.size, replica().shared.memos.size], [1, 1, 1]);
});

test('a shard keeps no answer for a caller that has timed out', async (t) => {
  const { domain, act, list, replica } = await started(t, { timeout: 100 });
  await domain.until(outcomes([act('k', async (ctx, { sleep }) => (await sleep(150), ctx.state.push(1)))]));
  await domain.advance(1000);
  t.deepEqual([replica().shared.sessions.size, await list('k')], [0, [1]]);
});

test("a shard forgets the answers of an idle process's last calls", async (t) => {
  const { domain, lists, replica } = await started(t);
  await domain.until(Promise.all(upTo(200).map((n) => lists.of(`k${n}`).add(n))));
  await domain.advance(600_000);
  t.true([...replica().shared.sessions.values()].every(({ answers }) => answers.size <= 1));
});
