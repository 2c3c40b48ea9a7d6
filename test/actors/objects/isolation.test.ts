/** Nothing that one call does ends its process or hurts other calls. ava fails at any uncaught error or rejection. */
import { AsyncLocalStorage, AsyncResource } from 'node:async_hooks';
import test from 'ava';
import { dispatch } from 'nact';
import { CallFailed, detached } from '../../../actors/objects/index.js';
import { secondTier } from '../../harness/tiers.js';
import { fail, never, nodes, outcomes, script, started, upTo } from './scripted.js';

test('callbacks of a run that has timed out throw nothing, and their finally blocks run', async (t) => {
  const { domain, act, list, fails } = await started(t, { timeLimit: 100 });
  let cleaned = 0;
  const call = act('k', (ctx, { lists, sleep, self }) => {
    const callback = async (use: () => unknown): Promise<void> => {
      try {
        await sleep(200).then(use);
      } finally {
        await sleep(10);
        cleaned += 1;
      }
    };
    ctx.signal.addEventListener('abort', () => ctx.send(self).add(ctx.state.push(fail)));
    for (const use of [() => lists.of('to').add(1), ctx.confirmed, () => ctx.step('late', () => t.fail())])
      void callback(use);
    return never;
  });
  await fails(call, 'time-limit', /commits nothing/);
  await domain.advance(500);
  t.deepEqual([cleaned, await list('k'), await list('to')], [3, [], []]);
});

test('an inner call may fail before its method awaits it, or after the method has returned', async (t) => {
  const { domain, act } = await started(t);
  const bad = script(() => fail('early'));
  const call = act('k', async (_, { lists, sleep }) => {
    const early = lists.of('to').act(bad);
    await sleep(100);
    void lists.of('to').act(bad);
    return outcomes([early]);
  });
  t.deepEqual(await domain.until(call), ['early']);
  await domain.advance(100);
  t.regex(domain.log.join('\n'), /has not awaited something that has failed: Error: early/);
});

test('a method sees no async context of its caller or of another method', async (t) => {
  const request = new AsyncLocalStorage<string>();
  const { domain } = await request.run('the first request', () => started(t));
  const look = script(() => {
    const found = request.getStore();
    request.enterWith('a method');
    return found;
  });
  const calls = upTo(3).map(() => request.run('a caller', () => domain.node('a').actors.of('k').act(look)));
  t.deepEqual(await domain.until(Promise.all(calls)), [undefined, undefined, undefined]);
});

for (const how of ['throws', 'rejects']) {
  test(`what a module shares survives a method that first uses it and ${how}`, async (t) => {
    const { domain, act } = await started(t);
    const to = domain.node('a').actors.of('to');
    let connection: AsyncResource | undefined;
    const first = act('k', () => {
      connection = new AsyncResource('connection');
      return how === 'throws' ? fail() : Promise.reject(new Error('no'));
    });
    await t.throwsAsync(domain.until(first));
    const onMessage = (call: () => Promise<unknown>) => domain.until(connection!.runInAsyncScope(call));
    t.is(await onMessage(() => detached(() => to.add(1))), 1);
    t.deepEqual(await onMessage(() => to.list()), [1]);
    if (how === 'throws') t.is(await onMessage(() => to.add(2)), 2);
    else
      await t.throwsAsync(
        onMessage(() => to.add(2)),
        { code: 'ended', message: /'to'\).add.*detached\(\(\) =>/ },
      );
  });
}

secondTier(
  'timers that are due together take turns, which costs them no time and holds back nobody else',
  async (t) => {
    const { domain, lists, act, list } = await started(t, { shards: 3, timeLimit: 1500 });
    const count = { begun: 0, ended: 0, most: 0 };
    const mail = script(async (_, { sleep }) => {
      count.most = Math.max(count.most, ++count.begun - count.ended);
      await sleep(1000);
      count.ended += 1;
    });
    await domain.until(
      Promise.all(upTo(300).map((n) => act(`k${n}`, (ctx, { self }) => ctx.after(100 + n, self).act(mail)))),
    );
    await domain.advance(500);
    dispatch(lists.of('k300'), ['add', 'send']);
    await domain.advance(50);
    t.deepEqual([await list('k300'), count.ended], [['send'], 0]);
    await domain.advance(5000);
    t.deepEqual(count, { begun: 300, ended: 300, most: 64 });
  },
);

secondTier('the slots of a shard that has moved are free again', async (t) => {
  const { domain, lists } = await started(t, { shards: 4, concurrency: 1 }, { nodes });
  const slow = script((ctx, { sleep }) => sleep(100).then(() => ctx.state.push(0)));
  for (const n of upTo(60)) dispatch(lists.of(`k${n}`), ['act', slow]);
  await domain.advance(250);
  await domain.leave('a');
  await domain.join('d');
  await domain.advance(7000);
  t.is(await domain.until(lists.count()), 60);
});

test('a full inbox takes the call that cures it, and refuses a method that keeps feeding it', async (t) => {
  const { domain, lists, act, list, fails } = await started(t, { inboxMax: 5 });
  const credit = script((ctx) => (ctx.state.length === 0 ? fail('frozen') : ctx.state.push('credit')));
  const feed = () => act('k', (ctx, { self }) => ctx.send(self).act(credit));
  for (const _ of upTo(6)) await domain.until(feed()).then(() => domain.advance(20));
  await fails(feed(), 'busy', /5 sends wait.*inboxMax/);
  await domain.until(lists.of('k').add('thawed'));
  await domain.advance(1000);
  t.is((await list('k')).length, 7);
});

test('a listener of a run that has timed out throws nothing if a shared emitter calls it', async (t) => {
  const { domain, act, fails } = await started(t, { timeLimit: 100 });
  const listeners: (() => Promise<void>)[] = [];
  const call = act('k', (ctx) => (listeners.push(() => ctx.confirmed().then(() => t.fail())), never));
  await fails(call, 'time-limit', /commits nothing/);
  for (const listener of listeners) void listener();
  await domain.advance(100);
});

test("an error may pose as one of the library's", async (t) => {
  const { domain, act } = await started(t);
  for (const tookEffect of [true, [fail]]) {
    const odd = Object.assign(new CallFailed('busy', 'odd'), { tookEffect });
    const call = act('k', (_, { lists }) =>
      lists
        .of('to')
        .add(1)
        .then(() => Promise.reject(odd)),
    );
    await t.throwsAsync(domain.until(call), { message: /odd/ });
  }
});

test("a step's action has the async context of its method", async (t) => {
  const { domain, act } = await started(t);
  const tenant = new AsyncLocalStorage<string>();
  t.is(
    await domain.until(act('k', (ctx) => tenant.run('own', () => ctx.step('look', () => tenant.getStore())))),
    'own',
  );
});
