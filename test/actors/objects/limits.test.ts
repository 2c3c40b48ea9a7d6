/** The limits of objects, and what the compiler and the library say to bad input. */
import test from 'ava';
import { dispatch } from 'nact';
import { groupRef, InvalidOption, multicast, read, RequestRefused, spawnReplicated } from '../../../actors/index.js';
import { defineObject, emitted, spawnObjects, watch } from '../../../actors/objects/index.js';
import { secondTier } from '../../harness/tiers.js';
import { domainOf, fail, never, outcomes, script, seen, started, upTo } from './scripted.js';

const counter = defineObject({ state: () => 0, emits: '', methods: { add: (ctx, n: number) => (ctx.state += n) } });

test('a state may take 2 MiB, and arguments and outcomes 4 MB', async (t) => {
  const { domain, lists, act, fails } = await started(t);
  await fails(
    lists.of('k').add(new Uint8Array(2 ** 21)),
    'too-large',
    /state of lists.of\('k'\).*2097152.*stateBytesMax/,
  );
  await fails(lists.of('k').add(new Uint8Array(4e6)), 'too-large', /arguments.*4000000/);
  await fails(
    act('k', (ctx) => (ctx.emit(new Uint8Array(2e6)), 'é'.repeat(1e6))),
    'too-large',
    /result and effects.*4000000/,
  );
  t.is(await domain.until(act('k', ({ state }) => state.push(new Uint8Array(2 ** 21 - 100)))), 1);
});

test('smaller limits of sizes hold, many calls just below them pass, and errors show only the label', async (t) => {
  const groups = { limits: { messageBytesMax: 100_000 } };
  const { domain, lists, act, fails } = await started(t, { stateBytesMax: 100, label: () => 'hidden' }, { groups });
  await fails(lists.of('k').add('x'.repeat(100)), 'too-large', /of\('hidden'\).* 100 may/);
  await fails(lists.of('k').add('x'.repeat(25_000)), 'too-large', /arguments.*25000/);
  const calls = upTo(30).map((n) => act('k', (ctx) => (n > 15 && (ctx.state = [n]), 'x'.repeat(24_000))));
  calls.push(...upTo(20).map((n) => act(`k${n}`, () => '€'.repeat(8000))));
  await t.notThrowsAsync(domain.until(Promise.all(calls)));
});

secondTier('a method has ten seconds, and a caller waits for thirty', async (t) => {
  const { domain, act } = await started(t);
  const calls = [9000, 11_000, 9000, 9000].map((millis) => act('k', (_, { sleep }) => sleep(millis)));
  const all = outcomes(calls);
  await domain.advance(130_000);
  t.deepEqual(await all, [undefined, 'time-limit', undefined, 'busy']);
});

test('after a timeout the outcome is unknown, unless the call has never left', async (t) => {
  const { domain, act, list, fails } = await started(t, { timeout: 100 });
  await fails(
    act('k', async (ctx, { sleep }) => (await sleep(150), ctx.state.push(1))),
    'timeout',
    /unknown outcome.*100 ms/,
    true,
  );
  t.deepEqual(await list('k'), [1]);
  const unheld = spawnObjects(domain.node('z').system, counter, 'unheld', { shards: 1, replica: false, timeout: 100 });
  await fails(unheld.of('k').add(1), 'timeout', /was not made.*no coordinator/);
});

test('callsMax refuses further calls of that key alone', async (t) => {
  const { domain, lists, act, list, fails } = await started(t, { callsMax: 2 });
  const slow = act('k', (_, { sleep }) => sleep(100));
  await domain.advance(10);
  const calls = Promise.all([slow, lists.of('k').add(1), lists.of('k').add(2), lists.of('other').add(1)]);
  await fails(lists.of('k').add(3), 'busy', /2 calls wait.*callsMax/);
  await domain.until(calls);
  t.deepEqual(await list('k'), [1, 2]);
});

for (const node of ['a', 'z']) {
  test(`a full inbox refuses messages of ${node}, and its senders wait and lose nothing`, async (t) => {
    const { domain, lists, list, replica } = await started(t, { inboxMax: 2 });
    const { system, actors } = domain.node(node);
    const source = spawnReplicated<number, number>(
      system,
      (_, n, ctx) => (ctx.send(actors.of('k'), ['add', n]), n),
      'source',
      { initialState: 0 },
    );
    await domain.expectConverged();
    dispatch(lists.of('k'), ['act', script((_, { sleep }) => sleep(500))]);
    await domain.until(multicast(lists.of('k'), ['add', 0]).delivered);
    await t.throwsAsync(async () => domain.until(multicast(actors.of('k'), ['add', 'message']).delivered), {
      message: /'k' is full/,
    });
    for (const n of upTo(5)) dispatch(source, n);
    await domain.advance(200);
    t.is(replica().shared.inboxes.get('k')?.size, 2);
    t.is(await domain.until(actors.of('other').add(1)), 1);
    await domain.advance(400);
    await domain.expectConverged();
    t.deepEqual(await list('k'), [0, ...upTo(5)]);
  });
}

test('inboxMax limits the timers of a key, which can still replace themselves', async (t) => {
  const { domain, act, list, fails } = await started(t, { inboxMax: 2 });
  const again = script((ctx, { self }) => ctx.after(10, self).add('again'));
  await domain.until(act('k', (ctx, { self }) => ctx.after(100, self).act(again)));
  for (const n of upTo(2)) await domain.until(act('k', (ctx, { self }) => ctx.after(9000, self, { name: 'x' }).add(n)));
  await fails(
    act('k', (ctx, { self }) => ctx.after(1, self).add('third')),
    'busy',
    /2 timers.*inboxMax/,
  );
  await domain.advance(200);
  t.deepEqual(await list('k'), ['again']);
});

test('with 8 MB of waiting sends, calls that send wait or fail, and others go on', async (t) => {
  const { domain, lists, act, fails } = await started(t, { timeLimit: 2000 });
  const send = (bytes: number) =>
    act('k', (ctx, { system }) => ctx.send(groupRef<Uint8Array>(system, 'sink'), new Uint8Array(bytes)));
  for (const bytes of [3e6, 3e6, 3e6]) await domain.until(send(bytes));
  await fails(send(1), 'busy', /unconfirmed sends/);
  const waiting = send(1);
  t.is(await domain.until(lists.of('other').add(1), 100), 1);
  const sink = spawnReplicated(domain.node('a').system, (n: number) => n + 1, 'sink', { initialState: 0 });
  await domain.until(waiting);
  await domain.expectConverged();
  t.is(await domain.until(read(sink, Number)), 4);
});

test('authorize keeps a process from calls, states and events', async (t) => {
  let isOpen = true;
  const { domain, lists, fails } = await started(
    t,
    {},
    {
      groups: {
        authorize: (request) =>
          isOpen || request.kind !== 'request' || request.node.name !== 'z' || `no ${request.group}`,
      },
    },
  );
  isOpen = false;
  await t.throwsAsync(domain.until(lists.of('k').add(1)), { code: 'unavailable' });
  const [states, events] = [seen(watch(lists.of('k'))), seen(emitted(lists.of('k')))];
  t.true((await fails(lists.of('k').add(1), 'unavailable', /not made.*no lists/)).cause instanceof RequestRefused);
  await domain.advance(20);
  t.deepEqual([states, events], [['RequestRefused'], ['RequestRefused']]);
  isOpen = true;
  t.is(await domain.until(lists.of('k').add(1)), 1);
});

test('defineObject refuses each name that a ref needs', async (t) => {
  const { lists } = await started(t);
  const names = new Set(['name', 'path', 'key', 'then', 'toJSON', 'watch']);
  for (let each: unknown = lists.of('k'); each; each = Object.getPrototypeOf(each))
    for (const name of Object.getOwnPropertyNames(each)) if (!['add', 'list', 'act'].includes(name)) names.add(name);
  for (const name of names)
    t.throws(
      () => defineObject({ state: () => 0, methods: { [name]: () => 0 } }),
      { message: new RegExp(`'${name}'`) },
      name,
    );
});

test('bad definitions, props, keys and refs are refused at once', async (t) => {
  const { domain, lists } = await started(t);
  const { system } = domain.node('a');
  const refuses = (f: () => unknown, message: RegExp) =>
    t.throws(f, { instanceOf: InvalidOption, message }, String(message));
  for (const [change, message] of [
    [{ state: 0 }, /state must be a function, not 0/],
    [{ methods: null }, /methods must be/],
    [{ methods: {} }, /at least one/],
    [{ methods: { add: 5 } }, /'add' must be a function, not 5/],
    [{ method: {} }, /no option 'method'/],
    [{ version: 1.5 }, /version.*1.5/],
    [{ version: 1, previous: counter }, /upgrade must be/],
    [{ previous: counter, upgrade: Number }, /above that of previous/],
  ] as const)
    refuses(() => defineObject({ ...counter, ...change } as never), message);
  for (const prop of [
    'timeLimit',
    'timeout',
    'stateBytesMax',
    'callsMax',
    'inboxMax',
    'attempts',
    'concurrency',
    'journalBytesMax',
    'shards',
    'label',
    'durable',
    'initialState',
  ])
    for (const value of [0, -1, NaN, '5'])
      refuses(() => spawnObjects(system, counter, 'bad', { [prop]: value }), new RegExp(prop));
  refuses(() => spawnObjects(system, undefined as never, 'bad'), /undefined/);
  refuses(() => spawnObjects(system, counter, 5 as never), /name.*5/);
  refuses(() => spawnObjects(system, counter, 'bad', { durable: true }), /directory/);
  t.throws(() => spawnObjects(system, counter, 'lists', { shards: 1 }), { name: 'DuplicateMember' });
  for (const key of [5, undefined, '\ud800', 'x'.repeat(4097)]) refuses(() => lists.of(key as never), /key/);
  for (const ref of [undefined, null, 'k', lists]) {
    refuses(() => watch(ref as never), /watch needs/);
    refuses(() => emitted(ref as never), /emitted must be/);
  }
  const { add } = lists.of('k');
  await t.throwsAsync(add(1), { message: /ref.add\(\)/ });
  await t.throwsAsync(lists.of('k').add(fail), { name: 'NotEncodable' });
  t.is(await domain.until(lists.of('k').add(1)), 1);
});

test('a bad use of the context fails its call alone', async (t) => {
  const { domain, act, replica } = await started(t, { timeout: 500 });
  const before = { ...replica().term };
  const uses: [Parameters<typeof script>[0], RegExp][] = [
    [(ctx, { self }) => ctx.after(NaN, self), /delay.*NaN/],
    [(ctx, { self }) => ctx.after(Infinity, self), /delay.*not ‹Infinity›/],
    [(ctx) => ctx.after(1, undefined), /arrow function/],
    [(ctx, { self }) => ctx.after(1, self, { name: '' }), /timer's name/],
    [(ctx, { self }) => ctx.after(1, self, { nam: 'x' } as never), /no option 'nam'/],
    [(ctx) => ctx.cancel(5 as never), /timer's name.*5/],
    [(ctx) => ctx.send(undefined), /target.*undefined/],
    [(ctx, { lists }) => ctx.send(lists), /target/],
    [(ctx) => ctx.send('lists' as never, 1), /ctx.send needs/],
    [(ctx, { self }) => ctx.send(self).add(fail), /function/],
    [(ctx) => ctx.emit(never), /Promise/],
  ];
  for (const [use, message] of uses) await t.throwsAsync(domain.until(act('k', use)), { message });
  t.deepEqual(replica().term, before);
});

test('a message that names no method is kept as failed', async (t) => {
  const { domain, lists, list, replica } = await started(t, { attempts: 1 });
  const messages = [null, 'add', { type: 'add' }, [], ['ad'], ['constructor']];
  for (const message of [...messages, ['add', 1]]) dispatch(lists.of('k'), message as never);
  await domain.advance(100);
  t.deepEqual([await list('k'), replica().shared.failed.size], [[1], messages.length]);
  for (const { why } of replica().shared.failed.values()) t.regex(why, /\[method, ...args\]|no method.*add, list, act/);
});

test('wrong names, arguments and results do not compile', async (t) => {
  const domain = await domainOf(t, {
    nodes: 1,
    spawn: (system) => spawnObjects(system, counter, 'counters', { shards: 1 }),
  });
  const ref = domain.node('a').actors.of('k');
  void [
    // @ts-expect-error -- no such method
    (): unknown => ref.ad,
    // @ts-expect-error -- a wrong argument
    () => ref.add('1'),
    // @ts-expect-error -- a missing argument
    () => ref.add(),
    // @ts-expect-error -- a wrong result
    (): Promise<string> => ref.add(1),
    // @ts-expect-error -- no such method
    () => dispatch(ref, ['ad', 1]),
    // @ts-expect-error -- a wrong argument
    () => multicast(ref, ['add', '1']),
    // @ts-expect-error -- a wrong argument
    () => script((ctx) => ctx.send(ref, ['add', '1'])),
    // @ts-expect-error -- a wrong state
    () => watch(ref).subscribe((state: string) => state),
    // @ts-expect-error -- a wrong event
    () => emitted(ref).subscribe((each): number => (each.kind === 'event' ? each.event : 0)),
    // @ts-expect-error -- an upgrade to a wrong shape
    () => defineObject({ ...counter, version: 1, upgrade: () => 'text' }),
    // @ts-expect-error -- an event without `emits`
    () => defineObject({ state: () => 0, methods: { say: (ctx) => ctx.emit(1) } }),
  ];
  t.is((await domain.until(ref.add(2))) satisfies number, 2);
});

test('a message that is no list holds back no later one', async (t) => {
  const { domain, lists, list } = await started(t);
  for (const message of [{ type: 'add' }, ['add', 1]]) dispatch(lists.of('k'), message as never);
  await domain.advance(100);
  t.deepEqual(await list('k'), [1]);
});

secondTier('sends keep up with a steady queue of slow calls', async (t) => {
  const { domain, act, replica } = await started(t);
  const slow = script((_, { sleep }) => sleep(20));
  const caller = async (): Promise<void> => {
    for (let n = 0; n < 10; n++) await act('k', (ctx, { self, sleep }) => (ctx.send(self).act(slow), sleep(20)));
  };
  await domain.until(Promise.all(Array.from({ length: 20 }, caller)));
  t.true((replica().shared.inboxes.get('k')?.size ?? 0) <= 40);
});

test('a timer that is always due starves no send', async (t) => {
  const { domain, lists, act, list } = await started(t);
  const tick: number = script((ctx, { self, sleep }) => (ctx.after(100, self).act(tick), sleep(150)));
  await domain.until(act('k', (ctx, { self }) => ctx.after(0, self).act(tick)));
  await domain.advance(500);
  for (const message of [{ $object: 'send' }, ['add', 1]]) dispatch(lists.of('k'), message as never);
  await domain.advance(1000);
  t.deepEqual(await list('k'), [1]);
});

test('a branch that outlives a failed run calls no object', async (t) => {
  const { domain, act, list } = await started(t);
  const failed = act('k', (_, { lists, sleep }) =>
    Promise.all([Promise.reject(new Error('no')), sleep(50).then(() => lists.of('other').add(1))]),
  );
  await t.throwsAsync(domain.until(failed), { message: 'no' });
  await domain.advance(500);
  t.deepEqual(await list('other'), []);
});

test('beside a slow key, the shard stores no answer of a read that its caller has', async (t) => {
  const { domain, lists, act, list, replica } = await started(t);
  const slow = act('slow', (_, { sleep }) => sleep(5000));
  for (let n = 0; n < 10; n++) await list('k');
  await domain.until(lists.of('k').add(1));
  t.deepEqual(
    [...replica().shared.sessions.values()].map(({ answers }) => answers.size),
    [1],
  );
  await domain.until(slow);
});

test('a call that a send has retried by itself takes effect once, when the send runs again', async (t) => {
  const { domain, lists: all, list } = await started(t);
  let [calls, runs] = [0, 0];
  const flaky = script((ctx) => (++calls === 1 ? Promise.reject(new Error('no')) : ctx.state.push(1)));
  const sent = script(async (_, { lists }) => {
    await lists
      .of('other')
      .act(flaky)
      .catch(() => lists.of('other').act(flaky));
    if (++runs === 1) throw new Error('no');
  });
  dispatch(all.of('k'), ['act', sent]);
  await domain.advance(1000);
  t.deepEqual([runs, await list('other')], [2, [1]]);
});

test('a call whose retry has committed is refused when it comes again with other arguments', async (t) => {
  const { domain, lists: all, list } = await started(t);
  let runs = 0;
  const [bad, good] = [script(() => Promise.reject(new Error('no'))), script((ctx) => ctx.state.push(1))];
  const sent = script(async (_, { lists }) => {
    const other = lists.of('other');
    await other.act(++runs === 1 ? bad : good).catch(() => other.act(good));
    if (runs === 1) throw new Error('no');
  });
  dispatch(all.of('k'), ['act', sent]);
  await domain.advance(1000);
  t.deepEqual([runs, await list('other')], [2, [1]]);
});
