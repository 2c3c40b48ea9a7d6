/** The client, against real gateways: calls, reads, subscriptions and their types. */
import assert from 'node:assert';
import { createServer } from 'node:http';
import { setTimeout as nextTimer } from 'node:timers/promises';
import test, { type ExecutionContext } from 'ava';
import { dispatch } from 'nact';
import { firstValueFrom, from, lastValueFrom, retry, tap } from 'rxjs';
import { z } from 'zod';
import { type ClientOptions, connect, GatewayError } from '../../../../actors/web/client/index.js';
import { expose, gateway } from '../../../../actors/web/gateway/index.js';
import { jsonOf } from '../../../../actors/web/gateway/json.js';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { secondTier } from '../../../harness/tiers.js';
import { eventually } from '../../../harness/waiting.js';
import { type Api, listening, startSite } from './site.js';

function clientOf(t: ExecutionContext, url: string | string[], user = 'ann', options: ClientOptions = {}) {
  const client = connect<Api>(url, { headers: { 'x-user': user }, ...options });
  t.teardown(client.close);
  return client;
}

test('a call has its arguments, its user and its result, also with any text as a key', async (t) => {
  const [{ url }] = await startSite(t);
  const [ann, bob] = [clientOf(t, url), clientOf(t, url, 'bob')];
  for (const key of ['k', '', '..', 'a/b?c=d&key=e#f+ %41 é😀', '__proto__']) {
    t.deepEqual([await ann.lists.of(key).add(key + '!'), await bob.lists.of(key).count()], [1, 1], key);
    t.deepEqual(await bob.lists.of(key).read(), [{ text: `${key}!`, at: '1970-01-01T00:00:00.000Z', isOwn: false }]);
  }
  t.is(await ann.lists.of('k').count(5), 6);
  const odd = [new Map([['a', 1n]]), new Set([2]), Uint8Array.of(255)];
  t.deepEqual(await ann.lists.of('k').echo(odd), [[['a', '1']], [2], '/w==']);
  const binary = [Uint8Array.of(255).buffer, new DataView(Uint8Array.of(0, 255).buffer, 1), Float64Array.of(1.5)];
  t.deepEqual(await ann.lists.of('k').echo(binary), ['/w==', '/w==', [1.5]]);
  t.is(jsonOf(binary), '["/w==","/w==",[1.5]]');
  t.is(await ann.lists.of('k').clear(), undefined);
  void [
    // @ts-expect-error -- an unlisted method
    (): unknown => ann.lists.of('k').unlisted,
    // @ts-expect-error -- a wrong argument
    () => ann.lists.of('k').add(5),
    // @ts-expect-error -- a missing argument
    () => ann.lists.of('k').add(),
    // @ts-expect-error -- a wrong result
    (): Promise<string> => ann.lists.of('k').add('tea'),
    // @ts-expect-error -- a hidden field
    () => ann.lists.of('k').watch(([first]) => void first?.by),
    // @ts-expect-error -- a date comes as a text
    () => ann.lists.of('k').watch(([first]): Date | undefined => first?.at),
    // @ts-expect-error -- an actor has no keys
    (): unknown => ann.total.of,
    // @ts-expect-error -- no such name
    (): unknown => ann.list,
  ];
});

test('a client learns a listed error and a refusal, and nothing of another error', async (t) => {
  const [{ url }] = await startSite(t);
  const list = clientOf(t, url, 'bob').lists.of('k');
  await t.throwsAsync(list.fail(true), { instanceOf: GatewayError, name: 'RangeError', message: 'too low' });
  await t.throwsAsync(list.fail(false), { code: 'failed', message: "the server's log has the cause" });
  await t.throwsAsync(list.clear(), { code: 'forbidden' });
  t.like(await t.throwsAsync(list.add('')), {
    code: 'invalid',
    status: 400,
    mayHaveTakenEffect: false,
    issues: [{ path: [0] }],
  });
});

test('objects, an actor and both kinds of maps are watched over one stream', async (t) => {
  const [{ url, server, total, prices, carts }] = await startSite(t);
  const client = clientOf(t, url);
  let streams = 0;
  server.on('request', ({ url }) => (streams += Number(url?.startsWith('/api/watch?v='))));
  const seen: Record<string, unknown[]> = { list: [], total: [], price: [], cart: [] };
  client.lists.of('k').watch(({ length }) => seen['list']?.push(length));
  client.total.watch((sum) => seen['total']?.push(sum));
  from(client.prices.of('tea').watch()).subscribe((price: number | null) => seen['price']?.push(price));
  client.carts.of('ann').watch((count) => seen['cart']?.push(count));
  await eventually(() => Object.values(seen).every(({ length }) => length === 1), 'the first values');
  dispatch(total, 5);
  await Promise.all([client.lists.of('k').add('tea'), prices.set('tea', 3), carts.set('ann', ['tea', 'milk'])]);
  await eventually(() => Object.values(seen).every(({ length }) => length === 2), 'the next values');
  t.deepEqual(seen, { list: [0, 1], total: [0, 5], price: [null, 3], cart: [null, 2] });
  t.deepEqual([streams, client.status.get()], [1, { state: 'live', server: 'a' }]);
});

test('a client goes on at another gateway, and a call whose answer was lost takes effect once', async (t) => {
  const servers = await startSite(t, {}, ['a', 'b']);
  const client = clientOf(
    t,
    servers.map(({ url }) => url),
  );
  const [counts, states] = [[] as number[], [] as unknown[]];
  client.status.subscribe((status) => states.push(status?.state));
  client.lists.of('k').watch(({ length }) => counts.push(length));
  await eventually(() => counts.length === 1, 'the first value');
  const first = servers.find(({ url }) => url === servers[Number(client.status.get()?.server === 'b')]?.url)!;
  first.server.prependListener('request', (_, response) => {
    response.end = (() => first.server.close().closeAllConnections()) as never;
  });
  t.is(await client.lists.of('k').add('tea'), 1);
  t.is(await client.lists.of('k').add('milk'), 2);
  await eventually(() => counts.at(-1) === 2, 'the last value');
  t.deepEqual([states, counts], [['idle', 'connecting', 'live', 'reconnecting', 'live'], [...new Set(counts)].sort()]);
});

secondTier('a renewed stream repeats no value, and a withdrawn right ends it', async (t) => {
  let [isSignedIn, visits] = [true, 0];
  const authenticate = () => (visits++, isSignedIn ? { id: 'ann' } : undefined);
  const [{ url }] = await startSite(t, { authenticate, limits: { streamMillis: 100 } });
  const [client, seen] = [clientOf(t, url), [] as unknown[]];
  const live = client.total.watch();
  from(live).subscribe({ next: (sum) => seen.push(sum), error: ({ code }: GatewayError) => seen.push(code) });
  await eventually(() => visits > 3 && seen.length > 0, 'some renewals');
  isSignedIn = false;
  await eventually(() => seen.length > 1, 'the refusal');
  t.deepEqual(seen, [0, 'unauthenticated']);
  t.throws(live.get, { code: 'unauthenticated' });
});

test('a refused subscription ends alone', async (t) => {
  const [{ url }] = await startSite(t);
  const [client, seen] = [clientOf(t, url, 'bob'), [] as unknown[]];
  for (const key of ['private', 'k'])
    client.lists.of(key).watch(
      ({ length }) => seen.push(length),
      (error) => seen.push((error as GatewayError).code),
    );
  await eventually(() => seen.length === 2, 'both');
  await client.lists.of('k').add('tea');
  await eventually(() => seen.length === 3, 'the change');
  t.deepEqual(seen, ['forbidden', 0, 1]);
});

test('a signal, the timeout and close end a call', async (t) => {
  const [{ url }] = await startSite(t);
  const client = clientOf(t, url);
  await t.throwsAsync(client.lists.of('a', { signal: AbortSignal.timeout(20) }).wait(500), {
    name: 'TimeoutError',
    any: true,
  });
  const late = clientOf(t, url, 'ann', { timeout: 50 }).lists.of('b').wait(500);
  t.like(await t.throwsAsync(late), { code: 'timeout', mayHaveTakenEffect: true });
  const open = client.lists.of('c').wait(500);
  client.close();
  await t.throwsAsync(open, { code: 'closed' });
  t.is(client.status.get()?.state, 'closed');
});

test('a repetition gets the first result, also if a schema adds something new each time', async (t) => {
  const [{ system, lists }] = await startSite(t);
  const text = z.string().transform((each) => each + String(Math.random()));
  const api = gateway(system, {
    authenticate: 'public',
    expose: { lists: expose(lists, { methods: { add: { input: [text] } } }) },
  });
  const client = connect<typeof api>(`${await listening(t, createServer(api))}/api`);
  const list = client.lists.of('k', { idempotencyKey: 'one' });
  t.deepEqual([await list.add('tea'), await list.add('tea')], [1, 1]);
  await t.throwsAsync(list.add('milk'), { code: 'conflict' });
});

test('subscriptions outlast a failure of the server, and a refused one can be tried again', async (t) => {
  const answers = [() => assert.fail('the database is down'), () => undefined];
  const [{ url }] = await startSite(t, { authenticate: () => (answers.shift() ?? (() => ({ id: 'ann' })))() });
  const errors: string[] = [];
  const noting = tap<number>({ error: ({ code }: GatewayError) => errors.push(code) });
  t.is(await firstValueFrom(from(clientOf(t, url).total.watch()).pipe(noting, retry())), 0);
  t.deepEqual(errors, ['unauthenticated']);
});

test('one subscription too many is refused alone', async (t) => {
  const [{ url }] = await startSite(t, { limits: { subscriptionsMax: 1 } });
  const client = clientOf(t, url);
  const [first, second] = ['tea', 'milk'].map((key) => firstValueFrom(from(client.prices.of(key).watch())));
  await t.throwsAsync(second!, { code: 'too-many' });
  t.is(await first, null);
});

test('a repetition says that it is one, and headers that never come do not outlast the timeout', async (t) => {
  const [{ url, server }] = await startSite(t);
  const marks: unknown[] = [];
  server.prependListener(
    'request',
    ({ headers, socket }) => marks.push(headers['idempotency-repeated']) > 1 || socket.destroy(),
  );
  t.deepEqual([await clientOf(t, url).lists.of('k').count(), marks], [0, [undefined, 'true']]);
  const stalled = clientOf(t, url, 'ann', { timeout: 50, headers: () => new Promise(() => undefined) });
  await t.throwsAsync(stalled.total.read(), { code: 'timeout' });
});

test('bad URLs, options and keys are refused at once', (t) => {
  for (const url of ['/api', '', 'ws://host', []]) t.throws(() => connect(url), { message: /connect needs/ });
  t.throws(() => connect('http://host', { header: {} } as never), { message: /no option 'header'/ });
  t.throws(() => connect('http://host', { timeout: 0 }), { message: /timeout must be .*, not 0/ });
  t.throws(() => connect<Api>('http://host').lists.of(5 as never), { message: /key must be a string, not 5/ });
});

test('an undefined argument before another is refused, since it would arrive as null', async (t) => {
  const [{ url }] = await startSite(t);
  const add = clientOf(t, url).lists.of('k').add as (...args: unknown[]) => Promise<number>;
  await t.throwsAsync(add(undefined, 5), { instanceOf: TypeError, message: /argument 0 is undefined/ });
  t.is(await add('tea', undefined), 1);
});

test('a subscription whose states cannot be had ends with an error, and the log has the cause', async (t) => {
  const [{ system, log, prices }] = await startSite(t);
  const state = ({ key }: { key: string }): number => (key === 'broken' ? assert.fail('no state for this key') : 0);
  const counters = spawnObjects(system, defineObject({ state, methods: { one: () => 1 } }), 'counters', { shards: 1 });
  const exposed = { counters: expose(counters, { watch: (n) => n }), prices: expose(prices, { watch: (n) => n }) };
  const api = gateway(system, { authenticate: 'public', expose: exposed });
  const client = connect<typeof api>(`${await listening(t, createServer(api))}/api`);
  t.teardown(client.close);
  await t.throwsAsync(lastValueFrom(from(client.counters.of('broken').watch())), { code: 'failed' });
  t.regex(JSON.stringify(log.lines), /no state for this key/);
  client.counters
    .of('broken')
    .read()
    .catch(() => undefined);
  await eventually(() => log.lines.some((line) => /a read of counters.*no state/.test(line)), 'the read is logged');
  t.teardown(client.prices.of('tea').watch(() => void prices.close()));
  await eventually(() => client.status.get()?.state === 'reconnecting', 'a closed map sends its watchers elsewhere');
});

test('subscriptions that change quicker than a stream begins still get values', async (t) => {
  const [{ url }] = await startSite(t);
  const client = clientOf(t, url, 'ann', { headers: () => nextTimer(100, { 'x-user': 'ann' }) });
  const values: unknown[] = [];
  client.lists.of('steady').watch((value) => values.push(value));
  for (let i = 0; values.length === 0; i++) {
    const stop = client.lists.of(`new ${i}`).watch(() => undefined);
    await nextTimer(20).then(stop);
  }
  t.deepEqual(values, [[]]);
});

secondTier('subscriptions that change quickly do not begin a large stream anew each time', async (t) => {
  const [{ url }] = await startSite(t);
  let streams = 0;
  const client = clientOf(t, url, 'ann', { headers: () => (streams++, { 'x-user': 'ann' }) });
  const since = performance.now();
  for (let i = 0; i < 300; i++) client.lists.of(`steady ${i}`).watch(() => undefined);
  for (let i = 0; i < 50; i++) {
    client.lists.of(`new ${i}`).watch(() => undefined);
    await nextTimer();
  }
  await new Promise((resolve) => client.lists.of('last').watch(resolve));
  t.true(streams <= 2 + (performance.now() - since) / 300, `${streams} streams`);
});

test('a result that is too large says whether inner calls have taken effect', async (t) => {
  const [{ system, lists }] = await startSite(t);
  const report = defineObject({
    state: () => 0,
    methods: {
      async make(_ctx, adds: boolean) {
        if (adds) await lists.of('k').add('tea');
        return 'x'.repeat(20_000_000);
      },
    },
  });
  const reports = expose(spawnObjects(system, report, 'reports', { shards: 1 }), {
    methods: { make: { input: [z.boolean()] } },
  });
  const api = gateway(system, { authenticate: 'public', expose: { reports } });
  const client = connect<typeof api>(`${await listening(t, createServer(api))}/api`);
  for (const adds of [false, true])
    t.like(await t.throwsAsync(client.reports.of('k').make(adds)), { code: 'too-large', mayHaveTakenEffect: adds });
});
