/** The stores for Keyv, express-session and express-rate-limit at their edges, and the node that they share. */
import { once } from 'node:events';
import { promisify } from 'node:util';
import test from 'ava';
import { rateLimit } from 'express-rate-limit';
import type { SessionData } from 'express-session';
import Keyv from 'keyv';
import { RateLimitStore } from '../../../../actors/web/adapters/express-rate-limit.js';
import { SessionStore } from '../../../../actors/web/adapters/express-session.js';
import { KeyvStore } from '../../../../actors/web/adapters/keyv.js';
import { domain, GroupWedged, InvalidOption, memory, memoryHub, NotAMember, ready } from '../../../../actors/index.js';
import { sharedMap } from '../../../../actors/toolkit/index.js';
import { stageOf } from '../../../harness/stage.js';
import { cuttable, first, patient, system } from '../../../harness/systems.js';
import { eventually } from '../../../harness/waiting.js';

/** A session whose cookie ends in so many milliseconds, or never. */
function sessionOf(visits: number, millis?: number): SessionData {
  return { visits, cookie: { originalMaxAge: null, expires: millis ? new Date(Date.now() + millis) : null } };
}

function callsOf(store: SessionStore) {
  return (method: 'get' | 'set' | 'touch' | 'destroy' | 'all' | 'length' | 'clear', ...args: unknown[]) =>
    (promisify(store[method].bind(store)) as (...all: unknown[]) => Promise<unknown>)(...args);
}

test.serial('adapters share one node, which leaves with the last of them', async (t) => {
  const hub = memoryHub();
  const detector = { timeout: 10_000, discovery: 100 };
  const other = system(t, hub, 'other', { detector });
  await ready(other);
  const cache = new KeyvStore({ domain: 'd', transport: memory(hub), detector });
  const counts = new RateLimitStore({ domain: 'd' });
  const refused = (message: RegExp) => ({ instanceOf: InvalidOption, message });
  t.throws(() => new KeyvStore({ domain: 'd', rekey: true }), refused(/another 'rekey'/));
  t.throws(() => new KeyvStore({ domain: 'd', durable: true } as never), refused(/'durable'.*second argument/));
  t.throws(() => new KeyvStore({ domain: 'd', dir: 'x' } as never), refused(/no option 'dir'.*directory/));
  t.throws(() => new KeyvStore('redis://localhost' as never), refused(/{ domain: 'name' }.*redis:/));
  t.throws(() => new SessionStore({ domain: 'd' }, { ttl: -1 }), refused(/ttl .*-1/));
  t.throws(() => new RateLimitStore({ domain: 'd' }, { prefix: 'x' } as never), refused(/'prefix'.*name/));
  await cache.set('tea', '3');
  await Promise.all([cache.disconnect(), cache.disconnect()]);
  await t.throwsAsync(cache.get('tea'), { instanceOf: NotAMember });
  t.like(await counts.increment('ann'), { totalHits: 1 });
  await first(domain(other).views, ({ nodes }) => nodes.length === 2);
  await counts.shutdown();
  await first(domain(other).views, ({ nodes }) => nodes.length === 1);
});

test.serial('Keyv: namespaces stay apart, and entries that have ended free their memory', async (t) => {
  const node = system(t, memoryHub(), 'a');
  const outer = new Keyv(new KeyvStore(node), { namespace: 'a' });
  const inner = new Keyv(new KeyvStore(node), { namespace: 'a:b' });
  await inner.set('0', 'inner');
  const entries = Array.from({ length: 2500 }, (_, i) => ({ key: `b:${i}`, value: i }));
  t.deepEqual(await outer.setMany(entries), Array(2500).fill(true));
  t.deepEqual(await outer.hasMany(['b:2499', '__proto__']), [true, false]);
  await outer.clear();
  t.deepEqual(await Promise.all([outer.set('brief', 1, 0.5), outer.set('over', 1, -5)]), [true, true]);
  const map = sharedMap(node, 'keyv');
  await eventually(() => map.size === 1, 'one entry');
  t.is(await inner.get('0'), 'inner');
});

test.serial('two Keyvs on one store keep their entries, and neither can clear those of the other', async (t) => {
  const store = new KeyvStore(system(t, memoryHub(), 'a'));
  const users = new Keyv(store, { throwOnErrors: true });
  users.namespace = 'users';
  await users.clear();
  await users.set('1', 'ann');
  const pages = new Keyv(store, { namespace: 'pages' });
  await pages.set('1', 'home');
  await t.throwsAsync(users.clear(), { instanceOf: InvalidOption, message: /'users', 'pages'.*store of its own/ });
  t.deepEqual([await users.get('1'), await pages.get('1')], ['ann', 'home']);
});

test.serial('a session ends with its cookie, and a touch only prolongs it', async (t) => {
  const node = system(t, memoryHub(), 'a');
  const call = callsOf(new SessionStore(node));
  const map = sharedMap(node, 'sessions');
  const hoursOf = (id: string) => Math.round(((map.entry(id)?.expiresAt ?? 0) - Date.now()) / 3_600_000);
  await call('set', 'ann', sessionOf(1));
  t.is(hoursOf('ann'), 24);
  await call('touch', 'ann', sessionOf(2, 48 * 3_600_000));
  t.is(hoursOf('ann'), 48);
  await call('touch', 'gone', sessionOf(1));
  await call('set', 'over', sessionOf(1, -1));
  await call('set', 'brief', sessionOf(1, 20));
  await eventually(async () => (await call('get', 'brief')) === null, 'the end of a session');
  t.deepEqual(await call('all'), { ann: sessionOf(1) });
  await t.throwsAsync(call('set', 'ann', { large: 1n }), { message: /BigInt/ });
  t.is(await call('length'), 1);
  await call('clear');
  t.is(await call('length'), 0);
});

test.serial('limiters count apart, each in its own window, whatever their keys are', async (t) => {
  const node = system(t, memoryHub(), 'a');
  const [long, brief] = [new RateLimitStore(node), new RateLimitStore(node)];
  const limiter = rateLimit({ windowMs: 600_000, store: long });
  rateLimit({ windowMs: 20, store: brief });
  for (const key of ['ann', 7, undefined, '\ud800', '__proto__'] as string[]) {
    for (const store of [long, brief]) t.like(await store.increment(key), { totalHits: 1 });
  }
  await eventually(async () => (await brief.get('ann')) === undefined, 'the end of the window', 30_000);
  t.like(await long.increment('ann'), { totalHits: 2 });
  await long.decrement('ann');
  t.like(await limiter.getKey('ann'), { totalHits: 1 });
  await limiter.resetKey('ann');
  t.is(await long.get('ann'), undefined);
  await long.resetAll();
  t.is(await long.get('7'), undefined);
});

test.serial('cut off, stores fail without a crash, and only local reads go on', async (t) => {
  const { hub, cut } = cuttable(t);
  const start = (name: string) => system(t, hub, name, { detector: { timeout: 1500, discovery: 100 } });
  for (const other of ['a', 'b'].map(start)) {
    await Promise.all([new KeyvStore(other).set('tea', '3'), callsOf(new SessionStore(other))('length')]);
  }
  const node = start('c');
  const local = new KeyvStore(node, { linearizable: false });
  t.is(await local.get('tea'), '3', 'the first read waits for the state');
  const counts = new RateLimitStore(node);
  const call = callsOf(new SessionStore(node));
  await Promise.all([counts.increment('ann'), call('set', 'ann', sessionOf(1))]);
  cut(node);
  await t.throwsAsync(call('get', 'ann'));
  await t.throwsAsync(new KeyvStore(node).get('tea'), { instanceOf: GroupWedged });
  await t.throwsAsync(counts.increment('ann'), { instanceOf: GroupWedged });
  const [warning] = await Promise.all([once(process, 'warning'), counts.decrement('ann')]);
  t.regex(String(warning), /not lowered: GroupWedged/);
  t.is(await local.get('tea'), '3');
});

test.serial('durable stores have their data after the last process has left', async (t) => {
  const directory = stageOf(t).folder;
  const open = () => {
    const node = { domain: 'kept', directory, transport: memory(memoryHub()), ...patient };
    const durable = { durable: true };
    return [new KeyvStore(node, durable), new SessionStore(node, durable), new RateLimitStore(node, durable)] as const;
  };
  for (const run of [1, 2]) {
    const [cache, sessions, counts] = open();
    await Promise.all([cache.set(`run ${run}`, ''), callsOf(sessions)('set', `run ${run}`, sessionOf(1))]);
    t.true(await cache.has('run 1'));
    t.is(await callsOf(sessions)('length'), run);
    t.like(await counts.increment('ann'), { totalHits: run });
    await Promise.all([cache.disconnect(), sessions.close(), counts.shutdown()]);
  }
});
