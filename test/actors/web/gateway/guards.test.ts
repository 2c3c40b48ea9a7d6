/** Nothing is reachable through a gateway unless it is listed, and only by those who may. */
import { createServer } from 'node:http';
import test from 'ava';
import { z } from 'zod';
import { expose, gateway } from '../../../../actors/web/gateway/index.js';
import { InvalidOption } from '../../../../actors/index.js';
import { secondTier } from '../../../harness/tiers.js';
import { eventually } from '../../../harness/waiting.js';
import { leftoversAt } from '../../../verification/objects/leftovers.js';
import { problemOfCall } from '../../../../actors/web/gateway/problem.js';
import { CallFailed } from '../../../../actors/objects/index.js';
import { ask, type Asked, outcomeOf, userOf, watching } from './asking.js';
import { listening, startSite } from './site.js';

const inherited = ['__proto__', 'constructor', 'toString', 'hasOwnProperty'];

/** A call with an idempotency key. */
function keyed(key: string, body: string, user = 'ann'): Asked {
  return { user, body, headers: { 'idempotency-key': key } };
}

test('unlisted and inherited names and methods are not found', async (t) => {
  const [{ url }] = await startSite(t);
  for (const name of [...inherited, 'unlisted', 'watch', 'read', 'dispatch', 'add/', 'add/call', ''])
    t.is(await outcomeOf(`${url}/lists/${name}?key=k`, { body: '[]' }), '404 not-found', name);
  for (const name of [...inherited, 'other']) {
    t.is(await outcomeOf(`${url}/${name}?key=k`), '404 not-found', name);
    t.is(await outcomeOf(`${url}/${name}/add?key=k`, { body: '["x"]' }), '404 not-found', name);
    t.is(await outcomeOf(`${url}/prices/${name}?key=k`, { body: '[]' }), '404 not-found', name);
  }
  const stream = await watching(url, [...inherited.map((name) => `${name}/k`), 'total']);
  t.deepEqual(await stream.untilValues(1), [0]);
  t.deepEqual(
    stream.problems,
    inherited.map((name) => `${name}/k not-found`),
  );
});

test('a body cannot reach a prototype, and other inherited names stay data', async (t) => {
  const [{ url }] = await startSite(t);
  const echo = (body: string) => ask(`${url}/lists/echo?key=k`, { body });
  for (const body of [
    '[{"__proto__":{"isAdmin":true}}]',
    '[{"a":[{"\\u005f_proto__":null}]}]',
    '[{"constructor":{"prototype":{"isAdmin":true}}}]',
  ])
    t.is((await echo(body)).outcome, '400 bad-request', body);
  for (const value of ['{"toString":1}', '{"toJSON":{"a":1},"then":2}', '{"constructor":"Ferrari"}', '"__proto__"'])
    t.like(await echo(`[${value}]`), { outcome: '200', text: value });
  t.false('isAdmin' in {});
});

test('arguments that their schemas refuse do not reach the method', async (t) => {
  const [{ url, lists }] = await startSite(t);
  for (const body of ['[]', '[""]', '[5]', '["x","y"]', '[{"toString":1}]', '[{"constructor":"x"}]'])
    t.is(await outcomeOf(`${url}/lists/add?key=k`, { body }), '400 invalid', body);
  for (const body of ['[{"toString":1}]', '[{"constructor":"x"}]'])
    t.is(await outcomeOf(`${url}/lists/count?key=k`, { body }), '400 invalid', body);
  t.is(await outcomeOf(`${url}/lists/add?key=k`, { body: '{"0":"x","length":1}' }), '400 bad-request');
  t.is(await lists.of('k').count(), 0);
});

test('a call needs POST, JSON and one key', async (t) => {
  const [{ url, lists }] = await startSite(t);
  await lists.of('k').add('x');
  t.like(await ask(`${url}/lists/clear?key=k`), { outcome: '405 wrong-verb', headers: { allow: 'POST' } });
  for (const headers of [{ 'content-type': 'text/plain' }, { 'content-encoding': 'gzip' }])
    t.is(await outcomeOf(`${url}/lists/clear?key=k`, { body: '[]', headers }), '415 not-json');
  for (const query of ['', 'key=k&key=private', 'key=%ff', `key=${'k'.repeat(4097)}`])
    t.is(await outcomeOf(`${url}/lists/clear?${query}`, { body: '[]' }), '400 bad-request', query.slice(0, 20));
  t.is(await lists.of('k').count(), 1);
});

test('reads and streams show only what watch picks for their user', async (t) => {
  const [{ url }] = await startSite(t);
  const streams = [await watching(url, ['lists/k']), await watching(url, ['lists/k'], { user: 'bob' })];
  for (const stream of streams) await stream.untilValues(1);
  await ask(`${url}/lists/add?key=k`, { body: '["x"]' });
  for (const [index, user] of ['ann', 'bob'].entries()) {
    const view = [{ text: 'x', at: new Date(0).toISOString(), isOwn: user === 'ann' }];
    t.deepEqual(await streams[index]!.untilValues(2), [[], view]);
    t.deepEqual(JSON.parse((await ask(`${url}/lists?key=k`, { user })).text), view);
  }
});

test('without watch nobody reads, and only true allows', async (t) => {
  const [{ system, lists }] = await startSite(t);
  const methods = { count: { input: [z.number().optional()] } } as const;
  const vague = expose(lists, { allow: () => 'yes' as never, methods });
  const api = gateway(system, { authenticate: 'public', expose: { blind: expose(lists, { methods }), vague } });
  const url = `${await listening(t, createServer(api))}/api`;
  t.is(await outcomeOf(`${url}/blind/count?key=k`, { body: '[]', user: null }), '200');
  t.is(await outcomeOf(`${url}/blind?key=k`), '404 not-found');
  t.is(await outcomeOf(`${url}/vague/count?key=k`, { body: '[]' }), '403 forbidden');
  const stream = await watching(url, ['blind/k']);
  await eventually(() => stream.events.length > 1, 'a refusal');
  t.deepEqual([stream.problems, stream.values], [['blind/k not-found'], []]);
});

test('allow guards calls, reads and streams, and a method has its own', async (t) => {
  const [{ url, lists }] = await startSite(t);
  const user = 'bob';
  await Promise.all([lists.of('private').add('x'), lists.of('k').add('x')]);
  t.is(await outcomeOf(`${url}/lists/add?key=private`, { user, body: '["y"]' }), '403 forbidden');
  t.is(await outcomeOf(`${url}/lists?key=%70rivate`, { user }), '403 forbidden');
  t.is(await outcomeOf(`${url}/lists/clear?key=k`, { user, body: '[]' }), '403 forbidden');
  // the gateway follows this key already
  await (await watching(url, ['lists/private'])).untilValues(1);
  const stream = await watching(url, ['lists/private', 'total'], { user });
  t.deepEqual([await stream.untilValues(1), stream.problems], [[0], ['lists/private forbidden']]);
  t.deepEqual([await lists.of('private').count(), await lists.of('k').count()], [1, 1]);
});

test('errors of methods show no stack, and only listed ones their message', async (t) => {
  const [{ url, log }] = await startSite(t);
  const fail = async (body: string): Promise<unknown> =>
    JSON.parse((await ask(`${url}/lists/fail?key=k`, { body })).text);
  t.deepEqual(await fail('[true]'), {
    title: 'Unprocessable Entity',
    status: 422,
    code: 'refused',
    name: 'RangeError',
    detail: 'too low',
    mayHaveTakenEffect: false,
  });
  t.deepEqual(await fail('[false]'), {
    title: 'Internal Server Error',
    status: 500,
    code: 'failed',
    detail: "the server's log has the cause",
    mayHaveTakenEffect: false,
  });
  await eventually(() => log.lines.some((line) => line.includes('swordfish')), 'the error in the log');
});

test('errors of authenticate, allow, watch and schemas go to the log alone', async (t) => {
  const [{ system, lists }] = await startSite(t);
  const fail = (): never => {
    throw new RangeError('the password is swordfish');
  };
  const api = gateway(system, {
    authenticate: (request) => userOf(request) ?? fail(),
    expose: {
      lists: expose(lists, {
        allow: (_, key) => key === 'k' || fail(),
        watch: fail,
        methods: {
          add: { input: [{ '~standard': { version: 1, vendor: 'test', validate: fail } }], errors: ['RangeError'] },
        },
      }),
    },
  });
  const url = `${await listening(t, createServer(api))}/api`;
  for (const { outcome, text } of [
    await ask(`${url}/lists?key=k`, { user: null }),
    await ask(`${url}/lists?key=other`),
    await ask(`${url}/lists/add?key=k`, { body: '["x"]' }),
    await ask(`${url}/lists?key=k`),
  ]) {
    t.is(outcome, '500 failed');
    t.notRegex(text, /swordfish|\.js/);
  }
  const stream = await watching(url, ['lists/other', 'lists/k']);
  await eventually(() => stream.problems.length === 2, 'two problems');
  t.deepEqual(stream.problems, ['lists/other failed', 'lists/k failed']);
  t.notRegex(JSON.stringify(stream.events), /swordfish|\.js/);
});

test('an idempotency key belongs to its user, its object and its arguments, at any gateway', async (t) => {
  const [a, b] = await startSite(t, {}, ['a', 'b']);
  t.is((await ask(`${a.url}/lists/add?key=k`, keyed('one', '["x"]'))).text, '1');
  t.is((await ask(`${b!.url}/lists/add?key=k`, keyed('one', '["x"]', 'bob'))).text, '2', 'not the result of ann');
  t.is((await ask(`${b!.url}/lists/add?key=k`, keyed('one', '["y"]', 'cy'))).text, '3', 'no conflict to learn from');
  t.is((await ask(`${b!.url}/lists/add?key=k`, keyed('"one"', '[ "x" ]'))).text, '1');
  t.is(await outcomeOf(`${b!.url}/lists/add?key=k`, keyed('one', '["y"]')), '422 conflict');
  t.is(await outcomeOf(`${a.url}/lists/clear?key=k`, keyed('one', '[]')), '422 conflict');
  await ask(`${a.url}/lists/add?key=other`, keyed('one', '["x"]'));
  t.deepEqual([await a.lists.of('k').count(), await a.lists.of('other').count()], [3, 1]);
});

test('any 1 to 255 characters are an idempotency key', async (t) => {
  const [{ url }] = await startSite(t);
  for (const key of ['k'.repeat(255), 'é'.repeat(255), '__proto__', 'a\tb'])
    t.is(await outcomeOf(`${url}/lists/add?key=k`, keyed(key, '["x"]')), '200', key.slice(0, 10));
  for (const key of ['', '""', 'k'.repeat(256)])
    t.is(await outcomeOf(`${url}/lists/add?key=k`, keyed(key, '["x"]')), '400 bad-request');
});

test('a request without a user gets nowhere', async (t) => {
  const [{ url, lists }] = await startSite(t);
  t.is(await outcomeOf(`${url}/lists/add?key=k`, { user: null, body: '["x"]' }), '401 unauthenticated');
  for (const path of ['lists?key=k', 'total', 'watch?watch=total', 'lists/unlisted'])
    t.is(await outcomeOf(`${url}/${path}`, { user: null }), '401 unauthenticated', path);
  t.is(await lists.of('k').count(), 0);
});

test('what authenticate returns is no user without an id', async (t) => {
  const results = [false, true, 'ann', {}, { id: '' }, { id: 7 }];
  const [{ url }] = await startSite(t, { authenticate: () => results.pop() as never });
  while (results.length > 0) t.regex(await outcomeOf(`${url}/total`), /^(401|500) /);
});

test("other sites' pages get nowhere, and own pages do", async (t) => {
  const [{ url, lists }] = await startSite(t, { origins: ['https://shop.example'] });
  const own = new URL(url).origin;
  const others = ['https://other.example', 'null', 'https://shop.example.other.example', 'http://shop.example'];
  for (const headers of [
    ...[...others, 'http://127.0.0.1:1'].map((origin) => ({ origin })),
    ...['cross-site', 'same-site'].map((site) => ({ 'sec-fetch-site': site })),
    { origin: own, 'sec-fetch-site': 'cross-site' },
  ])
    for (const [path, asked] of [
      ['lists/add?key=k', { body: '["x"]' }],
      ['lists/add?key=k', { method: 'OPTIONS' }],
      ['lists?key=k', {}],
      ['watch?watch=total', {}],
    ] as const) {
      const answer = await ask(`${url}/${path}`, { ...asked, headers });
      t.is(answer.outcome, '403 other-site', JSON.stringify(headers));
      t.false('access-control-allow-origin' in answer.headers);
    }
  t.is(await lists.of('k').count(), 0);
  const proxied = { origin: 'https://front.example', 'sec-fetch-site': 'same-origin' };
  for (const headers of [{ origin: own }, { 'sec-fetch-site': 'none' }, proxied])
    t.is(await outcomeOf(`${url}/total`, { headers }), '200', JSON.stringify(headers));
});

test('a listed origin passes its preflight without a user, and can read results, problems and streams', async (t) => {
  const origin = 'https://shop.example';
  const [{ url }] = await startSite(t, { origins: [origin] });
  const headers = { origin, 'sec-fetch-site': 'cross-site' };
  const cors = { 'access-control-allow-origin': origin, 'access-control-allow-credentials': 'true' };
  const wanted = 'content-type,idempotency-key,x-user';
  const preflight = { ...headers, 'access-control-request-method': 'POST', 'access-control-request-headers': wanted };
  const add = `${url}/lists/add?key=k`;
  t.like(await ask(add, { method: 'OPTIONS', user: null, headers: preflight }), {
    outcome: '204',
    headers: { ...cors, 'access-control-allow-headers': wanted },
  });
  t.like(await ask(add, { headers, body: '["x"]' }), { text: '1', headers: cors });
  t.like(await ask(add, { headers, body: '["x"]', user: null }), { outcome: '401 unauthenticated', headers: cors });
  t.like((await watching(url, ['total'], { headers })).response.headers, cors);
});

test('refused, failed, reading and watching requests leave nothing in the shards', async (t) => {
  const [{ url, lists, system }] = await startSite(t);
  const calls = [
    ['add', '[5]', '400 invalid'],
    ['unlisted', '[]', '404 not-found'],
    ['clear', '[]', '403 forbidden'],
    ['fail', '[true]', '422 refused'],
    ['fail', '[false]', '500 failed'],
    ['count', '[]', '200'],
    ['echo', '["x"]', '200'],
  ] as const;
  for (const [key, [method, body, outcome]] of calls.entries())
    t.is(await outcomeOf(`${url}/lists/${method}?key=${key}`, keyed('one', body, 'bob')), outcome);
  t.is(await outcomeOf(`${url}/lists?key=read`), '200');
  await (await watching(url, ['lists/watched'])).untilValues(1);
  // a process has one session in a shard, however many calls it makes
  const kept = async () => (await leftoversAt(system)).filter((each) => !each.includes('keeps 1 sessions'));
  t.deepEqual([await lists.count(), await kept()], [0, []]);
  await ask(`${url}/lists/add?key=k`, keyed('one', '["x"]'));
  t.deepEqual([await lists.count(), (await kept()).length], [1, 1], 'this test sees what a call leaves');
});

test('bad options of gateway are refused with their value and a remedy', async (t) => {
  const [{ system, total }] = await startSite(t);
  const good = expose(total, { watch: (sum) => sum });
  const cases: [options: object, message: RegExp][] = [
    [{ authenticate: undefined }, /authenticate must be a function .* or 'public' .*, not undefined/],
    [{ authenticate: true }, /'public' .*, not true/],
    [{ expose: undefined }, /expose must be an object of names, not undefined/],
    [
      { expose: { total: { watch: 1 } } },
      /expose\.total must be a result of expose\(target, rules\), not { watch: 1 }/,
    ],
    [{ expose: { watch: good } }, /none of watch, .*, not 'watch'/],
    [{ expose: { 'a/b': good } }, /a word of letters.*, not 'a\/b'/],
    [{ base: '/api/' }, /base must be a path such as '\/api'.*, not '\/api\/'/],
    [{ origins: ['*'] }, /without paths or wildcards, not \[ '\*' ]/],
    [{ origins: ['https://shop.example/'] }, /without paths .*shop\.example\/'/],
    [{ origins: 'https://shop.example' }, /origins must be an array such as/],
    [{ name: 5 }, /name must be .*, not 5/],
    [{ limits: { callsMax: 0 } }, /limits\.callsMax must be a whole number of 1 or more, not 0/],
    [{ limits: { callMax: 1 } }, /no option 'callMax'; it has .*callsMax/],
    [{ limits: null }, /limits must be an object with .*, not null/],
    [{ origin: [] }, /no option 'origin'; it has .*origins/],
  ];
  for (const [options, message] of cases) {
    const make = () => gateway(system, { authenticate: 'public', expose: {}, ...options });
    const error: unknown = t.throws(make, { message }, String(message));
    t.true(error instanceof InvalidOption, String(message));
  }
});

test('bad arguments of expose are refused with their value and a remedy', async (t) => {
  const [{ lists, total }] = await startSite(t);
  const watch = (): number => 0;
  const cases: [target: unknown, rules: unknown, message: RegExp][] = [
    [
      lists,
      undefined,
      /an object with allow, watch, methods, errors, events, presence, collections, queries, not undefined/,
    ],
    [lists, {}, /needs watch, or some methods/],
    [lists, { watch: true }, /watch must be a function, not true/],
    [lists, { watch, allow: false }, /allow must be a function, not false/],
    [lists, { watch, alow: watch }, /no option 'alow'; it has allow/],
    [lists, { methods: { add: true } }, /'add' must be an object with input, allow, errors, not true/],
    [lists, { methods: { add: {} } }, /a Standard Schema for each argument, not undefined/],
    [lists, { methods: { add: { input: [5] } } }, /a Standard Schema for each argument, not \[ 5 ]/],
    [lists, { methods: { add: { input: [], allow: true } } }, /allow of 'add' must be a function, not true/],
    [lists, { methods: { add: { input: [], errors: [Date] } } }, /an array of names, or of classes.*, not .*Date/],
    [total, { methods: { add: { input: [] } } }, /'add', which is no method of spawned objects/],
    ...[...inherited, 'missing'].map((name): [unknown, unknown, RegExp] => [
      lists,
      { methods: { [name]: { input: [] } } },
      new RegExp(`'${name}', which is no method`),
    ]),
    [undefined, { watch }, /must be .*undefined/],
    ['lists', { watch }, /must be .*'lists'/],
  ];
  for (const [target, rules, message] of cases)
    t.throws(() => expose(target as never, rules as never), { instanceOf: InvalidOption, message }, String(message));
});

secondTier('failed calls that claim to be repetitions leave room for all calls that commit', async (t) => {
  const [{ url }] = await startSite(t, { authenticate: 'public', props: { shards: 1, rememberBytesMax: 64 * 1024 } });
  const outcomes = new Set<string>();
  for (let i = 0; i < 200; i++) {
    const headers = { 'idempotency-key': `no ${i}`, 'idempotency-repeated': 'true' };
    outcomes.add(await outcomeOf(`${url}/lists/fail?key=${i}`, { headers, body: '[true]' }));
  }
  t.deepEqual([...outcomes], ['422 refused', '503 unavailable']);
  for (let i = 0; i < 100; i++) t.is(await outcomeOf(`${url}/lists/add?key=k`, keyed(`yes ${i}`, '["x"]')), '200');
});

test("only a reused idempotency key is a conflict for a client, not that of a method's own call", (t) => {
  t.is(problemOfCall(new CallFailed('conflict', 'reused'))?.code, 'conflict');
  t.is(problemOfCall(new CallFailed('conflict', 'other arguments than in an earlier run', true)), undefined);
});

test("one user's failed repetitions leave room for those of others", async (t) => {
  const [{ url }] = await startSite(t, { props: { shards: 1, rememberBytesMax: 64 * 1024 } });
  const repeat = (user: string, method: string, body: string) =>
    outcomeOf(`${url}/lists/${method}?key=k`, {
      user,
      body,
      headers: { 'idempotency-key': method, 'idempotency-repeated': 'true' },
    });
  t.is(await repeat('ann', 'echo', JSON.stringify(['x'.repeat(10_000)])), '200');
  t.is(await repeat('ann', 'fail', '[true]'), '503 unavailable');
  t.is(await repeat('bob', 'fail', '[true]'), '422 refused');
});
