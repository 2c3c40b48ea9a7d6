/** A method that streams is a method like any other, and its call can be read with `for await`. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { EventEmitter, on } from 'node:events';
import test from 'ava';
import { dispatch } from 'nact';
import { callAs, defineObject, type Progress, type ProgressOf, type Results } from '../../../actors/objects/index.js';
import { testObject } from '../../../actors/testkit/index.js';
import { phrases } from '../../harness/phrases.js';
import { itemsOf } from './reading.js';
import { fail, nodes, script, started, upTo } from './scripted.js';

const oracle = defineObject({
  state: () => '',
  methods: {
    async *answer(ctx, question: string) {
      yield 'because';
      ctx.state = yield* ctx.stream('ask', (report: (word: string) => void) => {
        report(question);
        return question || fail();
      });
      return ctx.state.length;
    },
  },
});

const twoValues = script(async function* (ctx, { sleep }) {
  yield 1;
  await sleep(100);
  yield 2;
  return ctx.state.push('done');
});

test('testObject streams, with the types of the values and of the result', async (t) => {
  const unit = testObject(oracle);
  const call = unit.ref.answer('why');
  const items: Progress<ProgressOf<typeof oracle.methods.answer>>[] = [];
  for await (const item of call) items.push(item);
  t.deepEqual<unknown, Progress<string>[]>(
    [
      { kind: 'value', value: 'because' },
      { kind: 'value', value: 'why' },
    ],
    items,
  );
  t.is((await call) satisfies number, 3);
  await t.throwsAsync(itemsOf(unit.ref.answer('')), { message: 'no' });
  t.is(unit.state, 'why');
  const outer = testObject(defineObject({ state: () => 0, methods: { ask: () => itemsOf(unit.ref.answer('how')) } }));
  // a generic result keeps its type
  const ask = async <T>(ref: Results<{ ask(ctx: never): T }>): Promise<T> => await ref.ask();
  t.deepEqual(await ask<unknown[]>(outer.ref), ['gap']);
});

test('values come while the method runs, and a late loop gets them too', async (t) => {
  const { domain, lists, list } = await started(t);
  const call = lists.of('k').act(twoValues);
  const items: unknown[] = [];
  const loop = itemsOf(call, items);
  await domain.advance(50);
  t.deepEqual(items, [1]);
  t.deepEqual(await domain.until(loop), [1, 2]);
  t.deepEqual([await call, await itemsOf(call), await list('k')], [1, [1, 2], ['done']]);
  t.deepEqual(await domain.until(itemsOf(lists.of('k').add(0))), []);
});

test('an async wrapper streams, and each value is a copy', async (t) => {
  const { domain, act } = await started(t);
  async function* count() {
    const shared = { n: 0 };
    while (++shared.n < 3) yield await Promise.resolve(shared);
    yield undefined;
  }
  const call = act('k', (_, { sleep }) => sleep(1).then(count));
  t.deepEqual(await domain.until(itemsOf(call)), [{ n: 1 }, { n: 2 }, undefined]);
});

test('an error comes behind the values, and break only stops reading', async (t) => {
  const { domain, lists, list } = await started(t);
  const failing = script(async function* (ctx, { sleep }) {
    yield ctx.state.push('lost');
    await sleep(100);
    fail();
  });
  const items: unknown[] = [];
  await t.throwsAsync(domain.until(itemsOf(lists.of('k').act(failing), items)), { message: 'no' });
  t.deepEqual(items, [1]);
  const first = async (call: unknown): Promise<void> => {
    for await (const item of call as AsyncIterable<unknown>) if (item) break;
  };
  for (const job of [failing, twoValues]) await domain.until(first(lists.of('k').act(job)));
  t.deepEqual(await list('k'), ['done']);
});

test('an abandoned generator runs its finally blocks, and can write no more', async (t) => {
  const { domain, act, fails, list } = await started(t, { timeLimit: 500 });
  const notes: unknown[] = [];
  const call = act('k', async function* (ctx, { sleep, lists }) {
    try {
      for (;;) yield await sleep(200);
    } finally {
      yield 'late';
      notes.push(ctx.signal.aborted);
      await lists
        .of('other')
        .add(1)
        .catch(() => notes.push('refused'));
    }
  });
  await fails(itemsOf(call), 'time-limit', /whole stream counts, so raise timeLimit/);
  await domain.advance(500);
  t.deepEqual([notes, await list('other')], [[true, 'refused'], []]);
  const emitter = new EventEmitter();
  await fails(
    act('k', () => on(emitter, 'word')),
    'time-limit',
    /raise timeLimit/,
  );
  t.is(emitter.listenerCount('word'), 0);
});

test('a stream of 30 s needs only a timeLimit, and counts as slow only if a call waits for it', async (t) => {
  const { domain, lists } = await started(t, { timeLimit: 60_000 });
  const long = script(async function* (_, { sleep }) {
    for (const n of upTo(30)) yield await sleep(1000).then(() => n);
  });
  t.deepEqual(await domain.until(itemsOf(lists.of('k').act(long)), 40_000), upTo(30));
  t.notRegex(domain.log.join(), phrases('is slow'));
  await domain.until(Promise.all([lists.of('k').act(long), lists.of('k').add(1)]), 40_000);
  t.regex(domain.log.join(), /is slow: the method 'act' of key 'k' has been running/);
});

test('mistakes name their remedies', async (t) => {
  const { domain, lists, act, fails } = await started(t, { timeout: 90 });
  const reporting = (value: unknown) => act('k', (ctx) => ctx.stream('ask', (report) => report(value)));
  await t.throwsAsync(domain.until(reporting(new URL('a:b'))), { message: /instance of URL.*use plain data/ });
  await fails(reporting('x'.repeat(5e6)), 'too-large', /a streamed value.*pass less/, true);
  const step = act('k', (ctx) => ctx.step('ask', () => on(new EventEmitter(), 'word')));
  await t.throwsAsync(domain.until(step), { message: /returns a stream.*ctx\.stream/ });
  await fails(lists.of('k').act(twoValues), 'timeout', /raise timeout/, true);
});

test('sends, timers and inner calls run a generator, and an inner reader gets only a gap', async (t) => {
  const { domain, lists, act, list } = await started(t);
  dispatch(lists.of('k'), ['act', twoValues]);
  await domain.until(act('k', (ctx, { self }) => ctx.after(10, self).act(twoValues)));
  t.deepEqual(await domain.until(act('outer', (_, here) => itemsOf(here.lists.of('k').act(twoValues)))), ['gap']);
  await domain.advance(1000);
  t.deepEqual(await list('k'), ['done', 'done', 'done']);
});

test('the journal holds across yields, and a recorded step leaves a gap', async (t) => {
  const { domain, act, coordinator, list } = await started(t, {}, { nodes });
  let paid = 0;
  const call = act('k', async function* (ctx, { lists, sleep }) {
    yield 'begun';
    await lists.of('other').add('once');
    for (const word of ['one', 'two']) {
      const bill = yield* ctx.stream('ask', async (report) => {
        report(word);
        await sleep(200);
        return ++paid;
      });
      ctx.state.push(bill);
    }
  });
  const items: unknown[] = [];
  const loop = itemsOf(call, items);
  await domain.until(() => items.includes('two'));
  domain.crash(coordinator);
  t.deepEqual(await domain.until(loop), ['begun', 'one', 'two', 'restart', 'begun', 'gap', 'two']);
  t.deepEqual([await list('k'), await list('other')], [[1, 2], ['once']]);
});

test('parallel steps of one name are refused behind a yield too', async (t) => {
  const { domain, act } = await started(t);
  const call = act('k', async function* (ctx, { sleep }) {
    yield 1;
    await Promise.all([1, 2].map((millis) => sleep(millis).then(() => ctx.step('ask', () => 0))));
  });
  await t.throwsAsync(domain.until(call), { message: /give each its own name/ });
});

test('a generator that never waits lets other keys run, and an absent reader keeps only its end', async (t) => {
  const { domain, act, lists } = await started(t);
  let count = 0;
  const call = act('k', async function* () {
    while (count < 600) yield await Promise.resolve(String(++count).padEnd(10_000));
  });
  await domain.until(() => count > 0);
  await domain.until(lists.of('other').add(1));
  t.true(count < 600);
  await domain.until(call);
  const [first, ...rest] = await itemsOf(call);
  t.is(first, 'gap');
  t.true(rest.length < 420);
  t.deepEqual(rest.map(Number), upTo(600).slice(-rest.length));
});

test('a burst of reports beyond the buffer leaves a gap', async (t) => {
  const burst = (report: (text: string) => void) => upTo(6).forEach((n) => report(String(n).padEnd(1e6)));
  const unit = testObject(defineObject({ state: () => 0, methods: { all: (ctx) => ctx.stream('burst', burst) } }));
  t.deepEqual(
    (await itemsOf(unit.ref.all())).map((item) => String(item).trim()),
    ['gap', '3', '4', '5', '6'],
  );
});

test("onProgress runs in its caller's async context, and may throw", async (t) => {
  const { domain, lists } = await started(t);
  const request = new AsyncLocalStorage<string>();
  const seen: unknown[] = [];
  const onProgress = (): void => {
    seen.push(request.getStore());
    fail();
  };
  t.is(await domain.until(request.run('own', () => callAs(lists.of('k'), { onProgress }).act(twoValues))), 1);
  t.deepEqual(seen, ['own', 'own']);
});
