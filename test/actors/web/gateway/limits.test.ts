/** No client can make a gateway hold much, or for long, and what it has held is given back. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import test, { type ExecutionContext } from 'ava';
import { dispatch } from 'nact';
import { expose, gateway, type GatewayLimits } from '../../../../actors/web/gateway/index.js';
import { leaveDomain } from '../../../../actors/index.js';
import { secondTier } from '../../../harness/tiers.js';
import { eventually } from '../../../harness/waiting.js';
import { ask, begin, headOf, outcomeOf, Reading, responsesAt, userOf, watching, written } from './asking.js';
import { listening, startSite } from './site.js';

const kib = 1024;
/** A body has more time than any test, so a refusal cannot have waited for it. */
const bodyMillis = 3_600_000;
const echo = 'POST /api/lists/echo?key=k';

/** A gateway that shows a sum. Ann sees it with so many spaces behind it. */
async function startPadded(t: ExecutionContext, spaces: number, limits: GatewayLimits) {
  const [{ system, total }] = await startSite(t);
  const padded = expose(total, {
    allow: () => true,
    watch: (sum, { id }) => (id === 'ann' ? `${sum}${' '.repeat(spaces)}` : sum),
  });
  const server = createServer(gateway(system, { authenticate: userOf, expose: { padded }, limits }));
  const url = `${await listening(t, server)}/api`;
  const bob = await watching(url, ['padded'], { user: 'bob' });
  let sum = 0;
  /** Adds one, and resolves with the sum when bob sees it. */
  const raise = async (): Promise<number> => {
    dispatch(total, 1);
    sum += 1;
    await eventually(() => bob.values.at(-1) === sum, 'the next sum for bob');
    return sum;
  };
  return { url, raise, responses: responsesAt(server) };
}

test('a body that is too large is refused before it has arrived, and its connection ends', async (t) => {
  const [{ url }] = await startSite(t, { limits: { bodyBytesMax: 100, bodyMillis } });
  const chunk = `3c\r\n${' '.repeat(60)}\r\n`;
  for (const target of [echo, 'POST /api/watch'])
    for (const sent of [
      headOf(target, 'content-length: 101'),
      headOf(target, 'transfer-encoding: chunked') + chunk + chunk,
    ])
      t.regex(await written(t, url, sent).heard, /^HTTP\/1.1 413 .*connection: close.*"too-large".*100 bytes/is);
  for (const headers of [{}, { 'transfer-encoding': 'chunked' }])
    t.is(await outcomeOf(`${url}/lists/echo?key=k`, { headers, body: '[1]'.padEnd(100) }), '200');
});

test('a client that still sends a refused body is reset only after a while', async (t) => {
  const [{ url, server }] = await startSite(t);
  const responses = responsesAt(server);
  const socket = connect({ port: Number(new URL(url).port), host: '127.0.0.1', allowHalfOpen: true });
  t.teardown(() => void socket.destroy());
  socket.write(headOf(echo, 'content-length: 1000000'));
  await once(socket.resume(), 'end');
  const accepted = responses[0]!.req.socket;
  t.false(accepted.destroyed);
  await eventually(() => accepted.destroyed, 'the end of the connection');
});

test('a body in many chunks is read whole, also if they split a character', async (t) => {
  const [{ url }] = await startSite(t);
  const head = headOf(echo, 'transfer-encoding: chunked', 'connection: close');
  const { socket, heard } = written(t, url, head);
  for (const byte of Buffer.from('["é😀 tea"]')) socket.write(Buffer.from([0x31, 13, 10, byte, 13, 10]));
  socket.write('0\r\n\r\n');
  t.regex(await heard, /^HTTP\/1.1 200 .*"é😀 tea"$/s);
});

test('a body that is too deep is refused', async (t) => {
  const [{ url }] = await startSite(t, { limits: { depthMax: 4 } });
  const nested = (depth: number): string => '['.repeat(depth) + ']'.repeat(depth);
  t.is(await outcomeOf(`${url}/lists/echo?key=k`, { body: nested(4) }), '200');
  for (const body of [nested(5), '[{"a":{"b":{"c":{}}}}]', nested(30_000), '['.repeat(60_000)])
    t.is(await outcomeOf(`${url}/lists/echo?key=k`, { body }), '400 bad-request');
});

test('a body that is too slow is refused, also if it keeps trickling', async (t) => {
  const [{ url, server }] = await startSite(t, { limits: { bodyMillis: 50 } });
  t.regex(await written(t, url, `${headOf(echo, 'content-length: 9')}[`).heard, /^HTTP\/1.1 408 .*"too-slow"/s);
  const responses = responsesAt(server);
  const { socket, heard } = written(t, url, headOf(echo, 'content-length: 60000'));
  const timer = setInterval(() => socket.write(' '), 5);
  await heard.finally(() => clearInterval(timer));
  // a reset may overtake the answer of a client that still writes
  t.is(responses[0]?.statusCode, 408);
});

test('a body that is not UTF-8 is refused, and a byte order mark is skipped', async (t) => {
  const [{ url }] = await startSite(t);
  for (const body of [
    Buffer.from('["é"]', 'latin1'),
    Buffer.from('\ufeff["x"]', 'utf16le'),
    '["\\ud83d"]',
    '[{"\\ud83d":1}]',
  ])
    t.is(await outcomeOf(`${url}/lists/echo?key=k`, { body }), '400 bad-request');
  t.is((await ask(`${url}/lists/echo?key=k`, { body: '\ufeff["\ufeffé"]' })).text, '"\ufeffé"');
});

test("a user's open calls are bounded, and cost others nothing", async (t) => {
  const [{ url, server }] = await startSite(t, { limits: { callsMax: 2, bodyMillis } });
  const responses = responsesAt(server);
  const open = [1, 2].map(() => written(t, url, headOf(echo, 'content-length: 3', 'connection: close')));
  await eventually(() => responses.length === 2, 'two open calls');
  const refused = { outcome: '429 too-many', headers: { 'retry-after': '1' } };
  t.like(await ask(`${url}/lists/count?key=k`, { body: '[]' }), refused);
  t.like(await ask(`${url}/total`), refused);
  t.is(await outcomeOf(`${url}/lists/count?key=k`, { user: 'bob', body: '[]' }), '200');
  for (const { socket, heard } of open) {
    socket.write('[7]');
    t.regex(await heard, /^HTTP\/1.1 200 .*7$/s);
  }
  t.is(await outcomeOf(`${url}/total`), '200');
});

test("a user's subscriptions are bounded over all streams, and cost others nothing", async (t) => {
  const [{ url, server }] = await startSite(t, { limits: { subscriptionsMax: 2 } });
  const responses = responsesAt(server);
  const first = await watching(url, ['total', 'lists/a', 'total']);
  await t.throwsAsync(watching(url, ['lists/b']), { message: /"too-many"/ });
  await t.throwsAsync(watching(url, ['lists/a', 'lists/b', 'lists/c'], { user: 'bob' }), { message: /"too-many"/ });
  await (await watching(url, ['lists/a', 'lists/b'], { user: 'bob' })).untilValues(2);
  first.response.destroy();
  await eventually(() => responses[0]!.closed, 'the end of the first stream');
  t.deepEqual(await (await watching(url, ['lists/b', 'lists/c'])).untilValues(2), [[], []]);
});

test('at a public gateway each connection is a client', async (t) => {
  const [{ url }] = await startSite(t, { authenticate: 'public', limits: { subscriptionsMax: 1 } });
  for (let i = 0; i < 3; i++) t.deepEqual(await (await watching(url, ['total'])).untilValues(1), [0]);
  await t.throwsAsync(watching(url, ['total', 'lists/k']), { message: /"too-many"/ });
});

test('a client that does not read skips states, and catches up with the latest', async (t) => {
  const frame = 500 * kib;
  const { url, raise, responses } = await startPadded(t, frame, { streamMillis: 3_600_000 });
  const unread = await begin(`${url}/watch?watch=padded`);
  let sum = 0;
  while (sum < 40) {
    sum = await raise();
    t.true(responses[0]!.writableLength < 2 * frame, `${responses[0]!.writableLength} bytes wait`);
  }
  const ann = new Reading(unread);
  await eventually(() => ann.events.at(-1)?.data?.includes(`"${sum} `) === true, 'the latest sum');
  const seen = ann.values.map(Number);
  t.true(seen.length < sum, `${seen.length} values`);
  t.true(seen.every((each, index) => each > (seen[index - 1] ?? -1)));
  await raise();
  t.is(Number((await ann.untilValues(seen.length + 1)).at(-1)), sum + 1);
});

test('a stream whose backlog does not fit into bytesMax is cut off', async (t) => {
  const bytesMax = 400 * kib;
  const { url, raise, responses } = await startPadded(t, 100 * kib, { bytesMax, streamMillis: 3_600_000 });
  await begin(`${url}/watch?watch=padded`);
  const [response] = responses;
  for (let sum = 0; sum < 300 && !response!.destroyed; sum = await raise()) t.true(response!.writableLength < bytesMax);
  t.true(response!.destroyed);
  await raise();
  t.is(await outcomeOf(`${url}/padded`), '200', 'ann has her share back');
});

secondTier('large answers are refused while unread ones fill bytesMax', async (t) => {
  const { url, raise, responses } = await startPadded(t, 12 * kib * kib, { bytesMax: 30 * kib * kib });
  const first = await begin(`${url}/padded`);
  t.is(await outcomeOf(`${url}/padded`), '429 too-many');
  await eventually(() => responses[1]!.closed, 'the end of the second answer');
  t.false(responses[0]!.closed);
  t.is(await outcomeOf(`${url}/padded`, { user: 'bob' }), '200');
  first.destroy();
  await eventually(() => responses[0]!.closed, 'the end of the first answer');
  await raise();
  t.is(Number(JSON.parse((await ask(`${url}/padded`)).text)), 1);
});

test('an answer or a stream that nobody reads ends after streamMillis', async (t) => {
  const { url, responses } = await startPadded(t, 12 * kib * kib, { streamMillis: 200 });
  for (const path of ['padded', 'watch?watch=padded']) await begin(`${url}/${path}`).catch(() => undefined);
  await eventually(() => responses.every(({ closed }) => closed), 'the end of both');
  t.is(responses.length, 2);
});

test('all is given back after answers, refusals and aborts', async (t) => {
  // there is room for one request
  const limits = { bytesMax: 32 * kib, bodyBytesMax: 100, callsMax: 1, subscriptionsMax: 1, bodyMillis };
  const [{ url, server }] = await startSite(t, { limits });
  const responses = responsesAt(server);
  const untilFree = () => eventually(async () => (await outcomeOf(`${url}/total`)) === '200', 'room for a read');
  for (const [sent, isHeld] of [
    [`${headOf(echo, 'content-length: 9')}[`, true],
    [`${headOf('POST /api/watch', 'transfer-encoding: chunked')}1\r\n[\r\n`, true],
    [headOf('GET /api/watch?watch=lists/k'), true],
    [`${headOf('POST /api/lists/wait?key=k', 'content-length: 4')}[50]`, false],
    [`${headOf('POST /api/lists/fail?key=k', 'content-length: 7')}[false]`, false],
    [`${headOf(echo, 'content-length: 1')}[`, false],
    [headOf('GET /api/watch?watch=lists/k&watch=total'), false],
  ] as const) {
    const before = responses.length;
    const { socket } = written(t, url, sent);
    await eventually(() => responses.length > before, 'the request');
    if (isHeld) t.is(await outcomeOf(`${url}/total`, { user: 'bob' }), '429 too-many', sent);
    socket.destroy();
    await untilFree();
  }
  t.deepEqual(await (await watching(url, ['total'])).untilValues(1), [0]);
});

test('all is given back if a client leaves while authenticate runs', async (t) => {
  const [{ url, server }] = await startSite(t, {
    limits: { bytesMax: 32 * kib, bodyMillis },
    async authenticate(request: Parameters<typeof userOf>[0] & { socket: { closed: boolean } }) {
      if (userOf(request)?.id === 'ann') await eventually(() => request.socket.closed, 'the abort');
      passed += 1;
      return userOf(request);
    },
  });
  let passed = 0;
  const responses = responsesAt(server);
  for (const sent of [headOf('GET /api/watch?watch=total'), headOf(echo, 'content-length: 9')]) {
    const before = responses.length;
    const { socket } = written(t, url, sent);
    await eventually(() => responses.length > before, 'the request');
    socket.destroy();
    await eventually(() => passed > before, 'its user');
    await eventually(async () => (await outcomeOf(`${url}/total`, { user: 'bob' })) === '200', 'room for a read');
  }
  t.pass();
});

test('all is given back if a connection closes with requests that wait behind a stream', async (t) => {
  const [{ url, server }] = await startSite(t, { limits: { callsMax: 1, subscriptionsMax: 2 } });
  const responses = responsesAt(server);
  const targets = ['GET /api/watch?watch=total', 'GET /api/total', 'GET /api/watch?watch=lists/k'];
  const { socket } = written(t, url, targets.map((target) => headOf(target)).join(''));
  await eventually(() => responses.length === 3 && responses.every(({ headersSent }) => headersSent), 'three answers');
  socket.destroy();
  await eventually(() => responses[0]!.closed, 'the end of the connection');
  const stream = await begin(`${url}/watch?watch=total&watch=lists/k`);
  t.deepEqual([await outcomeOf(`${url}/total`), stream.statusCode], ['200', 200]);
});

test('a stream that is cut off while it begins leaves no subscription behind', async (t) => {
  const [{ system, total }] = await startSite(t);
  const shownTo = new Set<string>();
  const sum = expose(total, { allow: () => true, watch: (state, { id }) => (shownTo.add(id), state) });
  const server = createServer(
    // only what exceeds this counts as a backlog
    { highWaterMark: 16 * kib },
    gateway(system, { authenticate: userOf, expose: { sum }, limits: { bytesMax: 120 * kib } }),
  );
  const [url, responses] = [`${await listening(t, server)}/api`, responsesAt(server)];
  // the request fits into bytesMax, but not together with its refusals
  const unknown = Array.from({ length: 8 }, (_, index) => String(index).repeat(4000));
  await begin(`${url}/watch`, { body: JSON.stringify([...unknown, 'sum']) }).catch(() => undefined);
  await eventually(() => responses[0]!.closed, 'the end of the stream');
  t.false(responses[0]!.writableEnded, 'the stream was cut off');
  const bob = await watching(url, ['sum'], { user: 'bob' });
  await bob.untilValues(1);
  shownTo.clear();
  dispatch(total, 1);
  await bob.untilValues(2);
  t.deepEqual([responses[0]!.statusCode, [...shownTo]], [200, ['bob']]);
});

test('Last-Event-ID leaves out the values that a client has, at any gateway', async (t) => {
  const [a, b] = await startSite(t, {}, ['a', 'b']);
  const paths = ['lists/same', 'lists/changed'];
  const first = await watching(a.url, paths);
  await first.untilValues(2);
  await a.lists.of('changed').add('x');
  const headers = {
    'last-event-id': first.events
      .slice(1, 3)
      .map(({ id }) => id)
      .join(','),
  };
  const second = await watching(b!.url, paths, { headers });
  // a stream that joins later is served no earlier
  await (await watching(b!.url, paths)).untilValues(2);
  await a.lists.of('same').add('y');
  const texts = async (count: number) =>
    ((await second.untilValues(count)) as { text: string }[][]).map((items) => items[0]?.text);
  t.deepEqual(await texts(2), ['x', 'y']);
  await a.lists.of('changed').clear();
  t.deepEqual(await texts(3), ['x', 'y', undefined], 'a value that comes back is sent again');
});

test('a stream ends by itself, and asks its client to renew it', async (t) => {
  const [{ url }] = await startSite(t, { limits: { streamMillis: 100 } });
  const stream = await watching(url, ['total']);
  await stream.untilEnd();
  t.is(stream.events.at(-1)?.event, 'renew');
});

for (const how of ['is closed', 'leaves'])
  test(`a gateway that ${how} ends its streams, and answers 503`, async (t) => {
    const [a, b] = await startSite(t, { limits: { streamMillis: 3_600_000 } }, ['a', 'b']);
    const stream = await watching(a.url, ['lists/k', 'total']);
    await stream.untilValues(2);
    if (how === 'leaves') await leaveDomain(a.system);
    else a.api.close();
    await stream.untilEnd();
    const refused = { outcome: '503 unavailable', headers: { 'retry-after': '1' } };
    for (const path of ['total', 'watch?watch=total']) t.like(await ask(`${a.url}/${path}`), refused);
    t.like(await ask(`${a.url}/lists/add?key=k`, { body: '["x"]' }), refused);
    t.is((await ask(`${b!.url}/lists/add?key=k`, { body: '["x"]' })).text, '1');
  });
