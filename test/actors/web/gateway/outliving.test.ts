/** What a client outlives: expired tokens, failed look-ups, limits, and gateways that say nothing. */
import assert from 'node:assert';
import { createServer, get } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { constants, createGzip } from 'node:zlib';
import test from 'ava';
import { firstValueFrom, from } from 'rxjs';
import {
  connect,
  emitted,
  type GatewayError,
  userChanged,
  type Watchable,
} from '../../../../actors/web/client/index.js';
import { secondTier } from '../../../harness/tiers.js';
import { eventually } from '../../../harness/waiting.js';
import { ask, responsesAt, watching } from './asking.js';
import { startChat } from './chat.js';
import { type Api, listening, startSite } from './site.js';

/** Notes the values, and the code of an error. */
function follow(room: Watchable<string[]>) {
  const seen: string[] = [];
  room.watch(
    (lines) => seen.push(lines.join()),
    (error) => seen.push(`(${(error as GatewayError).code})`),
  );
  const until = async (count: number): Promise<string[]> => {
    await eventually(() => seen.length >= count, `${count} values`);
    return seen;
  };
  return { seen, until };
}

for (const [what, code] of [
  ['an expired token', 'unauthenticated'],
  ['headers that throw', 'headers'],
  ['a failed look-up in allow', 'failed'],
] as const)
  test(`a watch outlives ${what}, and the status has the cause meanwhile`, async (t) => {
    const { clientOf, hall, hooks } = await startChat(t, 1, { streamMillis: 300 });
    let fault = '';
    hooks.allow = () => fault !== 'failed' || assert.fail('no database');
    const headers = (): Headers => {
      if (fault === 'headers') throw new Error('no token');
      return new Headers(fault === 'unauthenticated' ? {} : { 'X-User': 'ann' });
    };
    const client = clientOf('', { headers });
    const { until, seen } = follow(client.rooms.of('hall'));
    await until(1);
    fault = code;
    await eventually(() => client.status.get()?.error?.code === code || seen.length > 1, 'the cause');
    await hall.write(['tea']);
    t.deepEqual(seen, ['']);
    fault = '';
    t.deepEqual(await until(2), ['', 'tea']);
    t.deepEqual(client.status.get(), { state: 'live', server: '0' });
  });

test('if allow keeps failing, only a watch that has never worked ends', async (t) => {
  const { clientOf, hall, hooks } = await startChat(t);
  const { rooms } = clientOf('ann');
  const old = follow(rooms.of('hall'));
  await old.until(1);
  hooks.allow = () => assert.fail('no database');
  t.deepEqual(await follow(rooms.of('new')).until(1), ['(failed)']);
  hooks.allow = () => true;
  await hall.write(['tea']);
  t.deepEqual(await old.until(2), ['', 'tea']);
});

test("while allow fails for the next user, the last user's view is gone", async (t) => {
  const { clientOf, hooks, cut } = await startChat(t);
  let user = 'ann';
  const live = clientOf('', { headers: () => [['x-user', user]] })
    .rooms.of('hall')
    .watch();
  live.subscribe(() => undefined);
  await eventually(() => live.get() !== undefined, 'the view');
  user = 'bob';
  hooks.allow = () => assert.fail('no database');
  cut();
  await eventually(() => live.get() === undefined, 'no view');
  hooks.allow = () => true;
  await eventually(() => live.get() !== undefined, 'an equal view');
  t.deepEqual(live.get(), []);
});

test('userChanged takes the views away at once, and subscribes as the next user or as nobody', async (t) => {
  const { clientOf, hooks, hall } = await startChat(t, 1, { streamMillis: 3_600_000 });
  let user = 'ann';
  hooks.intercept = ({ headers }) => void (headers['x-user'] = user);
  const client = clientOf('');
  const heard: string[] = [];
  emitted(
    client.rooms.of('hall'),
    (item) => heard.push(item.kind === 'event' ? item.event : item.kind),
    (error) => heard.push((error as GatewayError).code),
  );
  const { until } = follow(client.rooms.of('private'));
  await Promise.all([until(1), eventually(() => heard.length > 0, 'the start')]);
  user = 'bob';
  userChanged(client);
  t.is(client.rooms.of('private').watch().get(), undefined);
  t.deepEqual(await until(2), ['', '(forbidden)']);
  await eventually(() => heard.length > 1, 'the gap');
  for (const to of ['ann', 'bob']) await hall.say(to, to);
  await eventually(() => heard.length > 2, 'an event');
  user = '';
  userChanged(client);
  await eventually(() => heard.length > 3, 'the refusal');
  t.deepEqual(heard, ['start', 'gap', 'bob', 'unauthenticated']);
});

test('a call says that headers has failed, and that it has not left', async (t) => {
  const { clientOf } = await startChat(t);
  const cause = new Error('sign in again');
  const call = clientOf('', { headers: () => Promise.reject(cause) })
    .rooms.of('hall')
    .say('tea');
  t.like(await t.throwsAsync(call, { message: /sign in again/ }), {
    code: 'headers',
    cause,
    mayHaveTakenEffect: false,
  });
  await t.throwsAsync(clientOf('😀', { timeout: 100 }).rooms.of('hall').read(), { code: 'headers' });
});

// alone, since the file's other tests can hold an answer up until the client sends a probe, which would count too
for (const [status, form] of [
  [429, 'seconds'],
  [503, 'a date'],
] as const)
  test.serial(`calls and streams wait for a Retry-After in ${form}`, async (t) => {
    const { clientOf, hooks } = await startChat(t);
    const openAt = Date.now() + 1900;
    const wait = form === 'seconds' ? '2' : new Date(openAt + 1100).toUTCString();
    let refusals = 0;
    hooks.intercept = (_, response) =>
      Date.now() < openAt && ++refusals && response.writeHead(status, { 'retry-after': wait }).end();
    const hall = clientOf('ann').rooms.of('hall');
    await Promise.all([hall.say('tea'), follow(hall).until(1)]);
    t.true(refusals <= 2, `${refusals} refusals`);
  });

secondTier('a client reaches the limits of subscriptions and of keys, and passing one ends nothing else', async (t) => {
  const { clientOf, rooms } = await startChat(t);
  const client = clientOf('ann');
  const keyOf = (i: number): string => String(i).padEnd(i < 50 ? 4096 : 100, '茶');
  const all = Array.from({ length: 1023 }, (_, i) => follow(client.rooms.of(keyOf(i))));
  t.deepEqual(await follow(client.rooms.of('x'.repeat(4097))).until(1), ['(bad-request)']);
  t.deepEqual(await follow(client.rooms.of('last')).until(1), ['']);
  t.deepEqual(await follow(client.rooms.of('beyond')).until(1), ['(too-many)']);
  await eventually(() => all.every(({ seen }) => seen.length > 0), 'all values');
  t.true(all.every(({ seen }) => seen.join('|') === ''));
  await rooms.of(keyOf(0)).write(['tea']);
  t.deepEqual(await all[0]!.until(2), ['', 'tea']);
  t.deepEqual(await client.rooms.of(keyOf(0)).read(), ['tea']);
  await client.rooms.of(keyOf(0)).say('hello');
});

for (const limit of ["the user's other tab", 'a proxy'])
  test(`a subscription for which ${limit} leaves no room is refused alone`, async (t) => {
    const { clientOf, hall, hooks, url } = await startChat(t, 1, { subscriptionsMax: 2 });
    if (limit !== 'a proxy') await watching(url, ['rooms/other']);
    else
      hooks.intercept = ({ headers }, response) =>
        Number(headers['content-length']) > 20 && response.writeHead(413).end();
    const { rooms } = clientOf('ann');
    const old = follow(rooms.of('hall'));
    await old.until(1);
    t.deepEqual(await follow(rooms.of('new')).until(1), [limit === 'a proxy' ? '(http)' : '(too-many)']);
    await hall.write(['tea']);
    t.deepEqual(await old.until(2), ['', 'tea']);
  });

test('a client leaves a gateway that says nothing', async (t) => {
  const { clientOf, hall, hooks, servers } = await startChat(t, 2, { streamMillis: 3_600_000 });
  const responses = servers.map(({ server }) => responsesAt(server));
  const client = clientOf('ann');
  const { until } = follow(client.rooms.of('hall'));
  await until(1);
  const frozen = Number(client.status.get()?.server);
  hooks.intercept = (_request, _response, server) => server === frozen;
  for (const { socket } of responses[frozen]!) socket?.cork();
  await Promise.all([client.rooms.of('hall').say('tea'), hall.write(['tea'])]);
  t.deepEqual(await until(2), ['', 'tea']);
  t.is(client.status.get()?.server, String(1 - frozen));
});

secondTier('a gateway that is slow to authenticate serves all the same, and each call counts once', async (t) => {
  const [{ url }] = await startSite(t, { authenticate: () => sleep(2500, { id: 'ann' }) });
  const client = connect<Api>(url);
  t.teardown(client.close);
  const watched = new Promise((resolve) => client.total.watch(resolve));
  t.deepEqual([await client.lists.of('k').add('tea'), await client.lists.of('k').count(), await watched], [1, 1, 0]);
});

test.serial('clients do not swamp an authenticate that has a queue', async (t) => {
  let lookUps = 0;
  const opened = eventually(() => lookUps > 0, 'a look-up').then(() => sleep(5000, { id: 'ann' }));
  const [{ url }] = await startSite(t, { authenticate: () => (lookUps++, opened) });
  const clients = Array.from({ length: 10 }, () => connect<Api>(url));
  for (const { close } of clients) t.teardown(close);
  await Promise.all(clients.map(({ total }) => new Promise((resolve) => total.watch(resolve))));
  t.is(lookUps, 10);
});

test('a path that has worked before, or a released client, does not wait for ever for allow', async (t) => {
  const { clientOf, hooks, url } = await startChat(t);
  const client = clientOf('ann');
  const live = client.rooms.of('hall').watch();
  await firstValueFrom(from(live));
  await eventually(() => client.status.get()?.state === 'idle', 'the end of the stream');
  hooks.allow = () => assert.fail('no such room');
  const released = await watching(url, ['rooms/hall'], { headers: { 'last-event-id': 'some' } });
  await t.throwsAsync(firstValueFrom(from(live)), { code: 'failed' });
  await eventually(() => released.problems.includes('rooms/hall failed'), 'the problem');
});

test('a small change to a large view takes few bytes, also after a renewal', async (t) => {
  const { clientOf, hall, server, url } = await startChat(t, 1, { streamMillis: 3_600_000 });
  const lines = Array.from({ length: 2000 }, (_, i) => `line ${i} é😀`.padEnd(50));
  await hall.write(lines);
  const released = await watching(url, ['rooms/hall']);
  const responses = responsesAt(server);
  const { rooms } = clientOf('ann');
  const { until } = follow(rooms.of('hall'));
  await until(1);
  for (let round = 2; round < 6; round++) {
    if (round === 4) await follow(rooms.of('other')).until(1);
    const { socket } = responses.at(-1)!.req;
    const before = socket.bytesWritten;
    lines.push(lines.shift()!);
    lines[1000] = `changed ${round}`;
    await hall.write(lines);
    t.is((await until(round)).at(-1), lines.join());
    t.true(socket.bytesWritten - before < 1000, `${socket.bytesWritten - before} bytes`);
  }
  await eventually(() => String(released.values.at(-1)) === lines.join(), 'a whole value on the released wire');
});

test('a stream may pass a proxy that compresses it', async (t) => {
  const { clientOf, hall, url } = await startChat(t);
  const proxy = createServer((_, response) => {
    response.writeHead(200, { 'content-type': 'text/event-stream', 'content-encoding': 'gzip' });
    get(`${url}/watch?v=2&watch=rooms/hall`, { headers: { 'x-user': 'ann' } }, (answer) =>
      answer.pipe(createGzip({ flush: constants.Z_SYNC_FLUSH })).pipe(response),
    );
  });
  const { until } = follow(clientOf('ann', {}, [await listening(t, proxy)]).rooms.of('hall'));
  await until(1);
  await hall.write(['tea']);
  t.deepEqual(await until(2), ['', 'tea']);
});

test('an EventSource is told to come back to a closed gateway, but not without a user', async (t) => {
  const { api, url } = await startChat(t);
  const headers = { accept: 'text/event-stream' };
  t.is((await ask(`${url}/watch?watch=rooms/k`, { headers, user: null })).outcome, '401 unauthenticated');
  api.close();
  const { outcome, text } = await ask(`${url}/watch?watch=rooms/k`, { headers });
  t.regex(`${outcome} ${text}`, /^200 retry: 1000\nevent: delayed\n.*unavailable/);
});
