/** What one request brings or causes ends no server, and reaches neither another request nor a log line of its own. */
import assert from 'node:assert';
import { AsyncLocalStorage } from 'node:async_hooks';
import { once } from 'node:events';
import { createServer } from 'node:http';
import * as http2 from 'node:http2';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import test, { type ExecutionContext } from 'ava';
import { dispatch } from 'nact';
import { z } from 'zod';
import { revive, thrownOf } from '../../../../actors/storage/codec/thrown.js';
import { expose, gateway } from '../../../../actors/web/gateway/index.js';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { eventually } from '../../../harness/waiting.js';
import { ask, outcomeOf, responsesAt, userOf, watching } from './asking.js';
import { listening, startSite } from './site.js';

function schemaOf(validate: () => unknown): never {
  return { '~standard': { version: 1, vendor: 'test', validate } } as never;
}

function oddValues(): unknown[] {
  const { proxy, revoke } = Proxy.revocable({}, {});
  revoke();
  const unreadable = Object.defineProperty(new Error(), 'message', { get: () => assert.fail() });
  const fields: object[] = [{ name: Symbol('odd') }, { message: 5n }, { toString: 'text' }, { stack: null }];
  const errors = fields.map((each) => Object.assign(new Error(), each));
  return [undefined, null, Symbol('odd'), 5n, Object.create(null), proxy, unreadable, ...errors];
}

test('the issues of a schema may be of any class, and have any path', async (t) => {
  class Issues extends Array<unknown> {
    toJSON = () => assert.fail('only for the issues of its own library');
  }
  const issues = Issues.of(
    { message: 'no', path: Issues.of<unknown>('a', { key: 5n }, Symbol('b'), null, { key: {} }) },
    {},
  );
  const [{ system, lists }] = await startSite(t);
  const methods = { echo: { input: [schemaOf(() => ({ issues }))] } } as const;
  const api = gateway(system, { authenticate: 'public', expose: { lists: expose(lists, { methods }) } });
  const answer = await ask(`${await listening(t, createServer(api))}/api/lists/echo?key=k`, { body: '[1]' });
  t.like(JSON.parse(answer.text), { code: 'invalid', issues: [{ path: [0, 'a', '5', 'Symbol(b)', 'null', '{}'] }] });
});

test('whatever a function of the program throws fails only its request', async (t) => {
  const [{ system }] = await startSite(t);
  let fault = { place: '', value: undefined as unknown };
  const pass = <T>(place: string, result: T): T => {
    if (place === fault.place) throw fault.value;
    return result;
  };
  const thing = defineObject({ state: () => 0, methods: { act: (_, n: unknown) => pass('method', n) } });
  const things = expose(spawnObjects(system, thing, 'things', { shards: 1 }), {
    allow: () => pass('allow', true),
    watch: () => pass('watch', { toJSON: () => pass('toJSON', 1) }),
    methods: { act: { input: [schemaOf(() => pass('schema', { value: 1 }))] } },
  });
  const api = gateway(system, { authenticate: () => pass('authenticate', { id: 'ann' }), expose: { things } });
  const url = `${await listening(t, createServer(api))}/api`;
  for (const value of oddValues()) {
    t.notThrows(() => String(revive(thrownOf(value))));
    for (const place of ['authenticate', 'allow', 'schema', 'method']) {
      fault = { place, value };
      t.is(await outcomeOf(`${url}/things/act?key=k`, { body: '[1]' }), '500 failed', place);
    }
    for (const place of ['allow', 'watch', 'toJSON']) {
      fault = { place, value };
      t.is(await outcomeOf(`${url}/things?key=k`), '500 failed', place);
      const stream = await watching(url, ['things/k']);
      await eventually(() => stream.problems.includes('things/k failed'), `the problem of ${place}`);
    }
  }
});

test('a middleware may decode the body, answer first, or end a stream', async (t) => {
  const [{ url, server, api }] = await startSite(t);
  server.prependOnceListener('request', (request) => request.setEncoding('utf8'));
  t.is((await ask(`${url}/lists/echo?key=k`, { body: '["é"]' })).text, '"é"');
  for (const path of ['nothing', 'total']) {
    server.prependOnceListener('request', (_, response) => response.writeHead(418).end());
    t.is(await outcomeOf(`${url}/${path}`), '418');
  }
  const responses = responsesAt(server);
  const stream = await watching(url, ['total']);
  responses[0]?.end();
  api.close();
  await stream.untilEnd();
});

test('each rule runs in the async context of its own request', async (t) => {
  const [{ system, lists, prices, carts, total }] = await startSite(t);
  const current = new AsyncLocalStorage<unknown>();
  const seen = new Set<string>();
  const note = (id: string): boolean => Boolean(seen.add(`${id} in ${String(current.getStore())}`));
  const rules = {
    allow: ({ id }: { id: string }) => note(id),
    watch: (state: unknown, { id }: { id: string }) => note(id) && { toJSON: () => note(id) && [state] },
  };
  const exposed = {
    lists: expose(lists, { ...rules, methods: { add: { input: [z.string().refine(note)] } } }),
    prices: expose(prices, rules),
    carts: expose(carts, rules),
    total: expose(total, rules),
  };
  const api = gateway(system, { authenticate: userOf, expose: exposed });
  const server = createServer((request, response) => current.run(request.headers['x-user'], api, request, response));
  const url = `${await listening(t, server)}/api`;
  const paths = ['lists/k', 'prices/k', 'carts/k', 'total'];
  const streams = await Promise.all(['ann', 'bob'].map((user) => watching(url, paths, { user })));
  for (const stream of streams) await stream.untilValues(4);
  await ask(`${url}/lists/add?key=k`, { user: 'cy', body: '["cy"]' });
  await current.run('admin', () => Promise.all([prices.set('k', 1), carts.set('k', [])]));
  current.run('admin', () => dispatch(total, 1));
  for (const path of paths) await ask(`${url}/${path.replace('/', '?key=')}`, { user: 'cy' });
  for (const stream of streams) await stream.untilValues(8);
  t.deepEqual([...seen].sort(), ['ann in ann', 'bob in bob', 'cy in cy']);
});

async function overHttp2(t: ExecutionContext) {
  const [site] = await startSite(t, { limits: { bodyBytesMax: 100 } });
  const server = http2.createServer(site.api);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const session = http2.connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  t.teardown(() => void server.close());
  t.teardown(() => session.destroy());
  const post = (method: string, type = 'application/json') =>
    session.request({
      ':method': 'POST',
      ':path': `/api/lists/${method}?key=k`,
      'x-user': 'ann',
      'content-type': type,
    });
  return { server, post };
}

test('a body without a length is read, within the same limits', async (t) => {
  const { post } = await overHttp2(t);
  t.is(await text(post('count').end('[5]')), '5');
  t.is(await text(post('count', 'text/plain').end()), '0');
  t.regex(await text(post('count', 'text/plain').end('[5]')), /not-json/);
  t.regex(await text(post('count').end('[5]'.padEnd(101))), /too-large/);
});

test('a request that is cancelled before its body is no call without arguments', async (t) => {
  const { server, post } = await overHttp2(t);
  await text(post('add').end('["tea"]'));
  const cancelled = post('clear').on('error', () => undefined);
  const [request] = (await once(server, 'request')) as [http2.Http2ServerRequest];
  cancelled.destroy(new Error('cancelled'));
  await once(request, 'close');
  t.is(await text(post('count').end()), '1');
});
