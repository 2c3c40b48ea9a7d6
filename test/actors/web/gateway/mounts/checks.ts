/** What every mount must do. Each check has a user of its own, whose name is also a fresh key. */
import type { IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ExecutionContext } from 'ava';
import { eventually } from '../../../../harness/waiting.js';
import { Reading } from '../asking.js';
import { limits, listed } from './app.js';
import type { Visitor } from './visitor.js';

/** One test of a mount. */
export type Check = (t: ExecutionContext, ann: Visitor) => Promise<void>;

const echo = 'rooms/echo?key=k';
const allSubscriptions = 'watch?watch=rooms/a&watch=rooms/b&watch=rooms/c';

/** Resolves when so many wait at a gate of the app, with a function that opens it. */
export async function untilWaiting(visitor: Visitor, count = 1): Promise<() => Promise<unknown>> {
  const keeper = visitor.as('keeper');
  await eventually(async () => (await keeper.call('waiting', 'gate', visitor.user)) === String(count), 'the gate');
  return () => keeper.call('open', 'gate', visitor.user);
}

function untilStatus(visitor: Visitor, path: string, status: number): Promise<void> {
  return eventually(async () => (await visitor.begin(path)).status === status, `${status} for ${path}`);
}

/** The checks of the wire, by their titles. */
export const checks: Record<string, Check> = {
  async 'calls take effect once, and reads and streams show them'(t, ann) {
    const key = `${ann.user}/a+b &%41é😀`;
    const query = `?key=${encodeURIComponent(key)}`;
    const streams = [
      await ann.read(`watch?watch=rooms/${encodeURIComponent(key)}`),
      await ann.read('watch', { body: JSON.stringify([`rooms/${key}`]) }),
    ];
    for (const stream of streams) await stream.untilValues(1);
    const call = { method: 'POST', headers: { 'idempotency-key': 'one' } };
    const headers = { 'content-type': 'application/json', 'cache-control': 'no-store, no-transform' };
    for (let i = 0; i < 2; i++) t.like(await ann.ask(`rooms/erh%C3%B6he${query}`, call), { text: '1', headers });
    for (const stream of streams) t.deepEqual(await stream.untilValues(2), ['0', '1']);
    t.is((await ann.ask(`rooms${query}`)).text, '"1"');
    t.is(await ann.call('echo', 'k', 'é😀'), '"é😀"');
    t.is(await ann.outcome(echo, { body: '[]' }), '204');
    t.is(await ann.outcome('rooms/fail?key=k', { body: '[]' }), '422 refused');
    t.regex(String((await ann.ask('watch?user')).headers['gateway-user']), /^[\w-]{16}$/);
    t.is(await ann.outcome('watch?user'), '204');
  },

  async 'the guards refuse'(t, ann) {
    for (const path of ['rooms?key=k', allSubscriptions])
      t.is(await ann.outcome(path, { user: null }), '401 unauthenticated');
    for (const [path, body, outcome] of [
      ['rooms?key=private', undefined, '403 forbidden'],
      ['rooms/echo?key=private&v=2', '[]', '403 forbidden'],
      ['rooms/echo?key-in-body', '["private"]', '403 forbidden'],
      ['rooms/read?key-in-body', '["private"]', '403 forbidden'],
      ['rooms/echo?key-in-body&key=k', '["private"]', '400 bad-request'],
      ['rooms/echo?key-in-body', '[["private"]]', '400 bad-request'],
      ['rooms?key=k&key=private', undefined, '400 bad-request'],
      ['rooms/constructor?key=k', '[]', '404 not-found'],
      ['rooms/open?key=k', '[1]', '400 invalid'],
      [echo, undefined, '405 wrong-verb'],
      [echo, '[{"__proto__":{}}]', '400 bad-request'],
      [echo, Buffer.from('["é"]', 'latin1'), '400 bad-request'],
    ] as const)
      t.is(await ann.outcome(path, body ? { body } : {}), outcome, path);
    t.is(await ann.outcome(echo, { body: '[]', headers: { 'content-type': 'text/plain' } }), '415 not-json');
    t.regex(await ann.outcome('nothing'), /^404/);
    const stream = await ann.read('watch?watch=rooms/private');
    await eventually(() => stream.problems.includes('rooms/private forbidden'), 'the refusal');
  },

  async 'only its own site and listed ones get in'(t, ann) {
    const from = (headers: Record<string, string>) => ann.ask(echo, { body: '[1]', headers });
    const { origin, port } = new URL(ann.url);
    t.is((await from({ origin })).outcome, '200');
    for (const other of ['https://other.example', `http://localhost:${port}`, 'null'])
      t.is((await from({ origin: other })).outcome, '403 other-site');
    t.is((await from({ 'sec-fetch-site': 'same-site' })).outcome, '403 other-site');
    const allowed = {
      'access-control-allow-origin': listed,
      'access-control-expose-headers': 'retry-after, gateway-user',
    };
    t.like((await from({ origin: listed })).headers, allowed);
    t.like((await ann.begin(allSubscriptions, { headers: { origin: listed } })).headers, allowed);
    const headers = { origin: listed, 'access-control-request-headers': 'x-user' };
    t.like(await ann.ask(echo, { method: 'OPTIONS', user: null, headers }), {
      outcome: '204',
      headers: { 'access-control-allow-headers': 'x-user' },
    });
  },

  async 'bodies and keys can reach their limits, and no more'(t, ann) {
    for (const above of [0, 1]) {
      const bySize = above ? '413 too-large' : '200';
      const byForm = above ? '400 bad-request' : '200';
      const body = '[1]'.padEnd(limits.bodyBytesMax + above);
      t.is(await ann.outcome(echo, { body }), bySize);
      const longest = JSON.stringify('\u0001'.repeat(4096));
      for (const key of ['"\\""', longest])
        t.is(await ann.outcome('rooms/echo?key-in-body', { body: `[${key},${body.slice(1)}` }), bySize);
      const depth = limits.depthMax + above;
      t.is(await ann.outcome(echo, { body: '['.repeat(depth) + ']'.repeat(depth) }), byForm);
      t.is(await ann.outcome(`rooms?key=${'k'.repeat(4096 + above)}`), byForm);
      t.is(await ann.outcome('rooms/read?key-in-body', { body: `["${'茶'.repeat(4096 + above)}"]` }), byForm);
      for (const character of ['k', '茶', '😀']) {
        const headers = { 'idempotency-key': encodeURIComponent(character.repeat(255 + above)) };
        t.is(await ann.outcome(echo, { body: '[1]', headers }), byForm);
      }
    }
  },

  async 'a body that is too large is refused before its end, and holds nothing'(t, ann) {
    for (let i = 0; i <= limits.callsMax; i++) {
      const { sent, begun } = ann.open(echo);
      sent.write(' '.repeat(limits.bodyBytesMax + 1));
      const { status, body } = await begun;
      t.is(status, 413);
      body.resume();
    }
    await untilStatus(ann, 'rooms?key=k', 200);
  },

  async 'open calls can reach their limit, and one more harms none of them'(t, ann) {
    const held = Array.from({ length: limits.callsMax }, (_, index) => ann.call('hold', ann.user + index));
    const open = await untilWaiting(ann, limits.callsMax);
    t.like(await ann.ask('rooms?key=k'), { outcome: '429 too-many', headers: { 'retry-after': '1' } });
    await open();
    for (const each of held) t.is(await each, '"done"');
    await untilStatus(ann, 'rooms?key=k', 200);
  },

  async 'a slow call has heartbeats, and then its result'(t, ann) {
    const stream = await ann.read(`rooms/hold?key=${ann.user}&v=2`, {
      body: '[]',
      headers: { 'accept-encoding': 'gzip' },
    });
    let all = '';
    stream.response.on('data', (bytes) => (all += String(bytes)));
    await eventually(() => all.includes('\n:\n\n'), 'a heartbeat');
    const open = await untilWaiting(ann);
    await open();
    await stream.untilEnd();
    t.deepEqual(stream.events, [
      { event: 'hello', data: '{"beat":1000}' },
      { event: 'result', data: '{"value":"done"}' },
    ]);
  },

  async 'a slow allow holds up no probe, and then has its verdict'(t, ann) {
    const allowed = ann.outcome('rooms/echo?key=slow&v=2', { body: '["tea"]' });
    const refused = ann.outcome('rooms/echo?key=slow-private&v=2', { body: '[no JSON' });
    const open = await untilWaiting(ann, 2);
    await sleep(600);
    t.is((await ann.ask('watch?failed')).text, 'false');
    await open();
    t.deepEqual([await allowed, await refused], ['200', '403 forbidden']);
  },

  async 'a slow allow leaves a late body whole'(t, ann) {
    const { sent, begun } = ann.open('rooms/echo?key=slow&v=2', { headers: { 'content-length': '7' } });
    sent.write('[');
    const open = await untilWaiting(ann);
    t.is(await Promise.race([begun.then(() => 'an answer'), sleep(1000, 'none')]), 'none');
    await open();
    sent.end('"tea"]');
    t.regex(await text((await begun).body), /"tea"/);
  },

  async 'a needless escape names nothing'(t, ann) {
    for (const path of ['rooms/%65cho', '%72ooms/echo'])
      t.regex(await ann.outcome(`${path}?key=k`, { body: '[1]' }), /^404/, path);
  },

  async 'a ride outlives its request'(t, ann) {
    const carrier = await ann.read('watch?v=2&page=one&carry=1', { body: '["rooms/k"]' });
    await carrier.untilValues(1);
    const { address } = JSON.parse(carrier.events[0]!.data!) as { address: string };
    const rider = ann.as('rider+1');
    t.is(await rider.outcome(`watch?v=2&page=two&via=${address}&ride=r`, { body: `["rooms/${ann.user}"]` }), '204');
    rider.leave();
    await ann.call('erhöhe', ann.user);
    await eventually(
      () => carrier.events.some(({ event, data }) => event === 'ride' && data!.includes('"1 ')),
      () => `the rider's view in ${JSON.stringify(carrier.events)}`,
    );
  },

  async 'a client that leaves its stream gets its subscriptions back'(t, ann) {
    await (await ann.read(allSubscriptions)).untilValues(limits.subscriptionsMax);
    t.is(await ann.outcome('watch?watch=rooms/d'), '429 too-many');
    ann.leave();
    await untilStatus(ann, allSubscriptions, 200);
  },

  async 'a client that leaves while authenticate runs holds nothing'(t, ann) {
    const late = ann.as(`late ${ann.user}`);
    void late.begin(allSubscriptions);
    for (let i = 0; i < limits.callsMax; i++) late.open(echo).sent.write('[');
    await untilWaiting(late, 1 + limits.callsMax);
    late.leave();
    const open = await untilWaiting(late, 1 + limits.callsMax);
    await open();
    await t.notThrowsAsync(untilStatus(ann, allSubscriptions, 200));
    await untilStatus(ann, 'rooms?key=k', 200);
  },

  async 'a client that leaves within its body has made no call'(t, ann) {
    const late = ann.as(`late ${ann.user}`);
    for (let i = 0; i < limits.callsMax; i++)
      late.open(`rooms/erh%C3%B6he?key=${ann.user}`, { headers: { 'content-length': '3' } }).sent.write('[]');
    const open = await untilWaiting(late, limits.callsMax);
    await open();
    await untilStatus(ann, 'rooms?key=k', 429);
    late.leave();
    await untilStatus(ann, 'rooms?key=k', 200);
    t.is(await ann.as('bob').call('erhöhe', ann.user), '1');
  },

  async 'a client that does not read skips states, and catches up'(t, ann) {
    const changes = 30;
    const path = `watch?watch=rooms/${ann.user}`;
    const unread = await ann.as(`${ann.user}+1000000`).begin(path);
    const quick = await ann.read(path);
    for (let count = 1; count <= changes; count++) {
      await quick.untilValues(count);
      await ann.call('erhöhe', ann.user);
    }
    const slow = new Reading(unread.body as IncomingMessage);
    await eventually(() => slow.events.at(-1)?.data?.includes(`"${changes} `) === true, 'the latest state');
    t.true(slow.events.length < changes - 5, `${slow.events.length} events`);
  },

  async 'a large answer counts until it is read, and one beyond bytesMax is refused'(t, ann) {
    const spaces = 12 * 1024 * 1024;
    const greedy = ann.as(`${ann.user}+${spaces}`);
    const first = await greedy.begin('rooms?key=k');
    t.is(await greedy.outcome('rooms?key=k'), '429 too-many');
    t.is(await ann.outcome('rooms?key=k'), '200');
    t.is((await text(first.body)).length, spaces + 3);
  },
};
