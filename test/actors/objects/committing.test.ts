/** A call commits once or not at all, in its order, whichever coordinator runs it. */
import test from 'ava';
import { leaveDomain, read, ShardLost } from '../../../actors/index.js';
import { defineObject, emitted, spawnObjects, watch } from '../../../actors/objects/index.js';
import { secondTier } from '../../harness/tiers.js';
import { listed } from '../sharding/kit.js';
import { domainOf, fail, never, nodes, outcomes, script, seen, started, upTo } from './scripted.js';

test('results, errors, events, calls and ctx.confirmed wait for the disks, and the next method does not', async (t) => {
  const { domain, lists, act, cohorts } = await started(t, { durable: true }, { nodes });
  const [events, states, heard] = [seen(emitted(lists.of('k'))), seen(watch(lists.of('w'))), [] as unknown[]];
  await domain.advance(50);
  const release = domain.disk(cohorts[0]).holdSyncs();
  const inner = script(() => heard.push('called'));
  const calls = Promise.all([
    lists.of('w').add(1),
    lists
      .of('k')
      .add(1)
      .then(() => heard.push('result')),
    act('k', () => fail()).catch(() => heard.push('error')),
    act('k', (ctx, here) => {
      heard.push([...ctx.state]);
      return Promise.all([ctx.confirmed().then(() => heard.push('confirmed')), here.lists.of('other').act(inner)]);
    }),
  ]);
  await domain.advance(200);
  t.deepEqual([heard, events, states], [[[1]], [], [[]]]);
  release();
  await domain.until(calls);
  t.deepEqual([heard.length, events.length, states], [5, 1, [[], [1]]]);
});

test("a holder's own call waits for the disks too", async (t) => {
  const { domain, cohorts } = await started(t, { durable: true }, { nodes });
  const release = domain.disk(cohorts[0]).holdSyncs();
  let isDone = false;
  const call = domain.node(cohorts[1]).actors.of('k').add(1);
  void call.then(() => (isDone = true));
  await domain.advance(200);
  t.false(isDone);
  release();
  t.is(await domain.until(call), 1);
});

test("a holder's result comes after the events of its call", async (t) => {
  const { domain, cohorts } = await started(t, {}, { nodes });
  const ref = domain.node(cohorts[0]).actors.of('k');
  const events = seen(emitted(ref));
  for (const n of upTo(20)) t.is(await domain.until(ref.add(n).then(() => events.length)), n);
});

secondTier('states, timers and waiting sends outlast a loss of all power, and no method is replayed', async (t) => {
  for (const snapshotEvery of [1, 1000]) {
    const { domain, act } = await started(t, { durable: true, snapshotEvery });
    let [runs, isMended] = [0, false];
    const later = script((ctx) => (isMended ? ctx.state.push('sent') : fail()));
    await domain.until(
      act('k', (ctx, { self }) => {
        ctx.state.push(++runs);
        ctx.send(self).act(later);
        ctx.after(150_000, self).add('timer');
      }),
    );
    await domain.advance(50);
    domain.losePower();
    isMended = true;
    for (const node of ['a', 'z']) domain.start(node);
    await domain.advance(200_000);
    t.deepEqual([runs, await domain.until(domain.node('z').actors.of('k').list())], [1, [1, 'sent', 'timer']]);
  }
});

for (const [how, end, expected] of [
  ['throws', () => fail(), { message: 'no' }],
  ['rejects', () => Promise.reject(new Error('no')), { message: 'no' }],
  ['hangs', () => never, { code: 'time-limit', message: /lists.of\('k'\).act.* 100 ms.*timeLimit/ }],
  [
    'leaves a function in its state',
    (state: unknown[]) => state.push(fail),
    { name: 'NotEncodable', message: /state\[2\]/ },
  ],
  ['returns a function', () => fail, { name: 'NotEncodable' }],
] as const) {
  test(`a method that ${how} commits nothing`, async (t) => {
    const { domain, lists, act, list } = await started(t, { timeLimit: 100 });
    await domain.until(lists.of('k').add('kept'));
    const events = seen(emitted(lists.of('k')));
    const call = act('k', (ctx, { self }) => {
      self.add(ctx, 'in place');
      ctx.send(self).add('sent');
      ctx.after(1, self).add('timer');
      return end(ctx.state);
    });
    await t.throwsAsync(domain.until(call), expected);
    await domain.advance(100);
    t.deepEqual([await list('k'), events], [['kept'], []]);
  });
}

test('a new state is a private copy too', async (t) => {
  const defaults = { items: [] as string[] };
  const bag = defineObject({
    state: ({ key }) => ({ ...defaults, key }),
    methods: { put: ({ state }) => (state.items.push(state.key), state.items) },
  });
  const domain = await domainOf(t, { nodes: 1, spawn: (system) => spawnObjects(system, bag, 'bags', { shards: 1 }) });
  for (const key of ['x', 'y']) t.deepEqual(await domain.until(domain.node('a').actors.of(key).put()), [key]);
});

test('an error keeps its name, message, cause and simple fields', async (t) => {
  const { domain, act } = await started(t);
  const thrown = (error: unknown) => t.throwsAsync(domain.until(act('k', () => Promise.reject(error as Error))));
  const fields = { name: 'Refused', status: 402, code: 'poor', isFinal: true };
  const error = await thrown(Object.assign(new Error('no', { cause: new Error('why') }), fields, { f: fail }));
  t.like(error, { ...fields, message: 'no', cause: { message: 'why' }, f: undefined });
  t.true((await thrown(new RangeError('far'))) instanceof RangeError);
  for (const odd of ['text', undefined, null]) t.is((await thrown(odd)).message, String(odd));
});

test('after its time limit a method has an aborted signal, a context without effect, and only a copy', async (t) => {
  const { domain, act, list, fails } = await started(t, { timeLimit: 100 });
  let late: unknown[] = [];
  const call = act('k', async (ctx, { sleep, self, lists }) => {
    const { state, signal } = ctx;
    await sleep(200);
    state.push('late');
    const uses: (() => unknown)[] = [
      () => ctx.state,
      () => ctx.emit(1),
      () => ctx.send(self).list(),
      () => ctx.after(1, self).list(),
      () => ctx.cancel('x'),
      ctx.remove,
      ctx.confirmed,
      () => lists.of('other').add(1),
    ];
    late = [signal.aborted, ...new Set(await outcomes(uses.map(async (use) => use())))];
  });
  await fails(call, 'time-limit', /commits nothing/);
  await domain.until(() => late.length > 0);
  t.deepEqual([late, await list('k'), await list('other')], [[true, ['late'], undefined, 'time-limit'], [], []]);
});

test('the context of a method that has returned has no effect, and the log says so', async (t) => {
  const { domain, act, list } = await started(t);
  let remove = (): void => undefined;
  await domain.until(act('k', (ctx) => (({ remove } = ctx), ctx.state.push(1))));
  remove();
  t.deepEqual(await list('k'), [1]);
  t.regex(domain.log.join('\n'), /lists.of\('k'\).act has returned, so its context has no effect/);
});

test('the calls of a key run one after the other, and those of a process in their order', async (t) => {
  const { domain, list } = await started(t);
  const calls: Promise<unknown>[] = [];
  for (const n of upTo(10)) {
    for (const { name, actors } of domain.nodes)
      calls.push(
        actors.of('k').act(script(async (ctx, { sleep }) => (await sleep(11 - n), ctx.state.push(name + n), ctx.id))),
      );
    await domain.advance(2);
  }
  t.is(new Set(await domain.until(Promise.all(calls))).size, 20);
  const all = (await list('k')) as string[];
  for (const name of 'az')
    t.deepEqual(
      all.filter((each) => each[0] === name),
      upTo(10).map((n) => name + n),
    );
});

test('a hung key and a hot key let the others of their shard go first', async (t) => {
  const { domain, lists, act } = await started(t);
  void outcomes([act('hung', () => never), lists.of('hung').add(1)]);
  let runs = 0;
  const hot = upTo(1000).map(() => act('hot', (ctx) => (ctx.state = [++runs])));
  t.true(
    Number(
      await domain.until(
        act('k', () => runs),
        20,
      ),
    ) < 500,
  );
  // far fewer round trips than calls
  await domain.until(Promise.all(hot), 200);
});

test('a call that changes nothing writes nothing, and an object is stored from its first change to its removal', async (t) => {
  const { domain, lists, act, list, replica } = await started(t);
  const stored = () => domain.until(Promise.all([listed(lists.keys()), lists.count()]));
  await domain.until(Promise.all([lists.of('k').add(1), lists.of('large').add('x'.repeat(5000))]));
  const before = { ...replica().term };
  for (const key of ['k', 'large', 'new']) await list(key);
  await domain.until(outcomes([act('k', (ctx) => (ctx.state = [1])), act('k', () => fail())]));
  t.deepEqual(replica().term, before);
  t.true([...replica().actors.values()].every((each) => typeof each === 'string' || each instanceof Uint8Array));
  t.deepEqual(await stored(), [['k', 'large'], 2]);
  await domain.until(act('large', (ctx) => ctx.remove()));
  t.deepEqual(await stored(), [['k'], 1]);
  t.deepEqual(
    await domain.until(outcomes([lists.of('k').add(2), act('k', (ctx) => ctx.remove()), lists.of('k').add(3)])),
    [2, undefined, 1],
  );
  for (const { actors } of domain.nodes) t.is(await domain.until(read(actors.of('k'), (copy) => copy.push(0))), 2);
  t.deepEqual(await list('k'), [3]);
});

test('states, arguments and results hold what a message can, under any key', async (t) => {
  const { domain, lists, act, list } = await started(t);
  const values = [
    undefined,
    null,
    NaN,
    2n ** 70n,
    '',
    '\0é😀',
    new Date(5),
    new Map([[1, new Set([2])]]),
    Uint8Array.of(1, 2),
  ];
  t.deepEqual(await domain.until(outcomes(values.map((value) => act('k', () => value)))), values);
  for (const key of ['', '__proto__', 'x' + '😀'.repeat(2000)]) {
    await domain.until(act(key, (_, here) => here.lists.of('k').list()));
    await domain.until(Promise.all(values.map((value) => lists.of(key).add(value))));
    t.deepEqual(await list(key), values);
  }
});

for (const fault of ['crash', 'pause', 'leave'] as const) {
  test(`after a ${fault} of its coordinator a method runs again with its id, and commits once`, async (t) => {
    const { domain, lists, act, list, coordinator } = await started(t, {}, { nodes });
    const runs: { id: string; signal: AbortSignal; node: string }[] = [];
    const slow = act('k', async ({ id, signal, state }, { node, sleep }) => {
      if (runs.push({ id, signal, node }) === 1) await sleep(fault === 'leave' ? 9000 : 100);
      return state.push(node);
    });
    const calls = outcomes([slow, lists.of('k').add('next')]);
    await domain.until(() => runs.length > 0);
    await domain[fault](coordinator);
    t.deepEqual(await domain.until(calls), [1, 2]);
    if (fault === 'pause') domain.resume(coordinator);
    else t.true(runs[0]?.signal.aborted);
    await domain.expectConverged();
    t.deepEqual([runs.length, runs[1]?.id, await list('k')], [2, runs[0]?.id, [runs[1]?.node, 'next']]);
  });
}

test('calls whose answers are lost get their first results, also those that changed nothing', async (t) => {
  const { domain, lists, act, list, replica, coordinator, cohorts } = await started(t, {}, { nodes });
  const ref = lists.of('k');
  const calls = outcomes([ref.list(), ref.add(1), act('k', (ctx) => ctx.state.length === 1 && fail()), ref.add(2)]);
  await domain.until(() => cohorts.some((node) => replica(node).actors.has('k')) || replica().actors.has('k'));
  domain.partition(['z']);
  await domain.advance(20);
  domain.crash(coordinator);
  domain.heal();
  t.deepEqual(await domain.until(calls), [[], 1, 'no', 2]);
  t.deepEqual(await list('k'), [1, 2]);
});

test('a coordinator that is cut off answers no call from its old state', async (t) => {
  const { domain, lists, list, coordinator } = await started(t, {}, { nodes });
  const cut = domain.node(coordinator).actors.of('k');
  await domain.until(cut.list());
  domain.partition([coordinator]);
  await domain.until(lists.of('k').add('new'));
  const stale = outcomes([cut.list()]);
  await domain.advance(20);
  domain.heal();
  t.deepEqual(await domain.until(stale), ['unavailable']);
  t.is(await domain.until(cut.add('back')), 2);
  t.deepEqual(await list('k'), ['new', 'back']);
});

test('calls and watchers follow a shard to a process that has never held it', async (t) => {
  const { domain, lists, act } = await started(t, { replicas: 1 });
  const [states, events] = [seen(watch(lists.of('k'))), seen(emitted(lists.of('k')))];
  await domain.join('b');
  await domain.expectConverged();
  const calls = outcomes(
    upTo(30).map((n) => act('k', async (ctx, { sleep, self }) => (await sleep(10), self.add(ctx, n)))),
  );
  await domain.until(() => events.length > 2);
  await domain.leave('a');
  t.deepEqual([await domain.until(calls), states.at(-1)], [upTo(30), upTo(30)]);
  t.deepEqual(
    events,
    upTo(30).map((event) => ({ kind: 'event', event })),
  );
});

for (const who of ['caller', 'coordinator', 'last holder']) {
  test(`leaveDomain of a ${who} finishes its open calls, completes its watchers and refuses later calls`, async (t) => {
    const { domain, fails, coordinator } = await started(t, {}, who === 'coordinator' ? { nodes } : {});
    const { system, actors } = domain.node(who === 'caller' ? 'z' : coordinator);
    const ref = actors.of('k');
    const [states, events] = [seen(watch(ref)), seen(emitted(ref))];
    const calls = outcomes([ref.act(script((_, { sleep }) => sleep(300))), ref.add(1)]);
    await domain.until(leaveDomain(system));
    t.deepEqual([await domain.until(calls), states.at(-1), events.at(-1)], [[undefined, 1], 'complete', 'complete']);
    await fails(ref.add(2), 'unavailable', /was not made/);
  });
}

test('a lost shard fails calls and both observables, until it is given up', async (t) => {
  const { domain, lists, act, list, fails, coordinator } = await started(t, { replicas: 1 }, { nodes });
  await domain.until(lists.of('k').add(1));
  const [states, events] = [seen(watch(lists.of('k'))), seen(emitted(lists.of('k')))];
  const open = act('k', () => never);
  await domain.advance(20);
  domain.crash(coordinator);
  t.true((await fails(open, 'unavailable', /unknown outcome/, true)).cause instanceof ShardLost);
  await fails(lists.of('k').add(2), 'unavailable', /was not made/);
  t.deepEqual([states, events], [[[1], 'ShardLost'], ['ShardLost']]);
  await domain.until(lists.giveUp(0));
  t.deepEqual(await list('k'), []);
});
