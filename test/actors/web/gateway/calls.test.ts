/** The names, keys, values and limits of calls, and a gateway that is loaded again. */
import { createServer } from 'node:http';
import test from 'ava';
import * as fc from 'fast-check';
import { start } from 'nact';
import { z } from 'zod';
import { expose, gateway } from '../../../../actors/web/gateway/index.js';
import { groups, leaveDomain, memory, memoryHub, spawnReplicated } from '../../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { secondTier } from '../../../harness/tiers.js';
import { freshDomain } from '../../../harness/waiting.js';
import { ask, begin, outcomeOf, Reading, watching } from './asking.js';
import { listening, startSite } from './site.js';

function post(path: string, body: string): Request {
  return new Request(`http://own.example/api/${path}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body,
  });
}

test('a method may have any name, but a plain one has one spelling', async (t) => {
  const [{ system }] = await startSite(t);
  const names = ['clear', '$reset', '茶', 'a b', 'a/b?', '100%', '%41'];
  const thing = defineObject({ state: () => 0, methods: Object.fromEntries(names.map((name) => [name, () => name])) });
  const methods = Object.fromEntries(names.map((name) => [name, { input: [] } as const]));
  const things = expose(spawnObjects(system, thing, 'things', { shards: 1 }), { methods });
  const url = await listening(t, createServer(gateway(system, { authenticate: 'public', expose: { things } })));
  const call = (method: string) => ask(`${url}/api/things/${method}?key=k`, { body: '[]' });
  for (const name of names) t.is((await call(encodeURIComponent(name))).text, `"${name}"`);
  t.is((await call('$reset')).text, '"$reset"');
  for (const method of ['%63lear', '%ff']) t.is((await call(method)).outcome, '404 not-found');
});

test('a key in the body names the same call, and leaves the arguments their room', async (t) => {
  const [{ url }] = await startSite(t);
  const headers = { 'idempotency-key': encodeURIComponent('茶'.repeat(255)) };
  const text = 'x'.repeat(64 * 1024 - '[""]'.length);
  t.is((await ask(`${url}/lists/add?key=k`, { headers, body: `["${text}"]` })).text, '1');
  t.is((await ask(`${url}/lists/add?key-in-body`, { headers, body: `["k","${text}"]` })).text, '1');
  t.is(await outcomeOf(`${url}/lists/add?key-in-body`, { body: `["k","${text}x"]` }), '413 too-large');
  t.like(JSON.parse((await ask(`${url}/lists/read?key-in-body`, { body: '["k"]' })).text), [{ text }]);
});

secondTier('the default limits can be reached all at once', async (t) => {
  const [{ api }] = await startSite(t, {
    authenticate: () => ({ id: 'ann' }),
    limits: { bodyMillis: 120_000 },
    props: { timeout: 120_000 },
  });
  const body = `${'['.repeat(32)}"${'x'.repeat(64 * 1024 - 66)}"${']'.repeat(32)}`;
  const path = `lists/echo?key=${'k'.repeat(4096)}`;
  const answers = await Promise.all(Array.from({ length: 257 }, () => api.fetch(post(path, body))));
  t.deepEqual(
    answers.map(({ status }) => status),
    [...Array.from({ length: 256 }, () => 200), 429],
  );
});

test('a body that can never fit into bytesMax is too large, and no reason to try again', async (t) => {
  const [{ url }] = await startSite(t, { limits: { bytesMax: 32 * 1024 } });
  t.is(await outcomeOf(`${url}/lists/echo?key=k`, { body: '[1]'.padEnd(4096) }), '200');
  t.is(await outcomeOf(`${url}/lists/echo?key=k`, { body: '[1]'.padEnd(4097) }), '413 too-large');
});

test('a value that JSON changes travels as it is written, with one warning for each place', async (t) => {
  const [{ system, log }] = await startSite(t);
  const thing = defineObject({
    state: () => Infinity,
    methods: { give: () => NaN, take: (_, n: number) => n > 0, fine: (_, n: number) => n },
  });
  const things = expose(spawnObjects(system, thing, 'things', { shards: 1 }), {
    watch: (state) => state,
    methods: { give: { input: [] }, take: { input: [z.number()] }, fine: { input: [z.number()] } },
  });
  const api = gateway(system, { authenticate: 'public', expose: { things } });
  const call = async (method: string, body: string) =>
    (await api.fetch(post(`things/${method}?key-in-body`, body))).text();
  for (let i = 0; i < 2; i++) {
    t.is(await call('give', '["k"]'), 'null');
    t.is(await call('read', '["k"]'), 'null');
    t.is(await call('take', '["k",9007199254740993]'), 'true');
    t.is(await call('fine', '["k",9007199254740991]'), '9007199254740991');
  }
  t.deepEqual(JSON.stringify(log.lines).match(/(?<=JSON changes a value of ).*?(?=\. )/g), [
    'things.give: NaN',
    'things: Infinity',
    'things.take: an integer beyond 2^53 in the arguments',
  ]);
});

test('a gateway that is closed lets a streamed call end', async (t) => {
  const [{ url, api }] = await startSite(t, { limits: { heartbeatMillis: 1 } });
  const stream = new Reading(await begin(`${url}/lists/wait?key=k&v=2`, { body: '[100]' }));
  api.close();
  await stream.untilEnd();
  t.deepEqual(stream.events.at(-1), { event: 'result', data: '{}' });
});

test('no mix of parameters and bodies makes a call fail at the server', async (t) => {
  const [{ api }] = await startSite(t, { authenticate: () => ({ id: 'bob' }) });
  const parameter = fc.oneof(
    fc.constantFrom('key=k', 'key-in-body', 'v=2', 'v=%ff', 'after=%0A', 'after=%'),
    fc.tuple(fc.constantFrom('key=', 'after=', 'serial=', 'call-by='), fc.string()).map((parts) => parts.join('')),
  );
  const path = fc.constantFrom('lists/echo', 'lists/read', 'total/read', 'lists/:presence', 'lists/', 'watch');
  const items = fc.array(fc.oneof(fc.string(), fc.jsonValue({ maxDepth: 2 })), { maxLength: 2 });
  const property = fc.property(path, fc.array(parameter, { maxLength: 3 }), items, async (where, query, body) => {
    const response = await api.fetch(post(`${where}?${query.join('&')}`, JSON.stringify(body)));
    await response.body?.cancel();
    return response.status < 500;
  });
  await t.notThrowsAsync(fc.assert(property, { numRuns: 500 }));
});

test('with reload, a new gateway renews earlier streams, also those that began before its first request', async (t) => {
  const system = start(groups({ domain: freshDomain(), transport: memory(memoryHub()), reload: true }));
  t.teardown(() => leaveDomain(system));
  const total = spawnReplicated(system, (sum: number) => sum, 'total', { initialState: 0 });
  const load = (view: string) =>
    gateway(system, {
      authenticate: 'public',
      expose: { total: expose(total, { watch: () => view }) },
      limits: { streamMillis: 3_600_000 },
    });
  let api = load('old');
  const url = `${await listening(
    t,
    createServer((request, response) => api(request, response)),
  )}/api`;
  const first = await watching(url, ['total']);
  const loaded = load('new');
  await first.untilEnd();
  const early = await watching(url, ['total']);
  api = loaded;
  t.deepEqual(await (await watching(url, ['total'])).untilValues(1), ['new']);
  await early.untilEnd();
  for (const { events } of [first, early]) t.is(events.at(-1)?.event, 'renew');
});

test('a page may call a renamed method by either name, under the same rules', async (t) => {
  const [{ system }] = await startSite(t);
  const thing = defineObject({ state: () => 0, formerly: { raise: 'up' }, methods: { raise: (ctx) => ++ctx.state } });
  const things = expose(spawnObjects(system, thing, 'things', { shards: 1 }), {
    allow: () => true,
    methods: { raise: { input: [], allow: (_user, key) => key === 'k' } },
  });
  const url = await listening(
    t,
    createServer(gateway(system, { authenticate: () => ({ id: 'ann' }), expose: { things } })),
  );
  const call = (path: string) =>
    ask(`${url}/api/things/${path}`, { headers: { 'idempotency-key': 'once' }, body: '[]' });
  for (const method of ['up', 'raise']) t.is((await call(`${method}?key=k`)).text, '1');
  t.is((await call('up?key=other')).outcome, '403 forbidden');
});
