/** The stores for express-rate-limit and `@fastify/rate-limit` in the test kit, mostly during deploys. */
import { createRequire } from 'node:module';
import fastifyRateLimit, { type RateLimitOptions, type RateLimitPluginOptions } from '@fastify/rate-limit';
import test, { type ExecutionContext } from 'ava';
import { type Options, rateLimit } from 'express-rate-limit';
import Fastify, { type FastifyInstance, type InjectOptions } from 'fastify';
import type { Ref } from 'nact';
import { RateLimitStore, type RateLimitStoreOptions } from '../../../../actors/web/adapters/express-rate-limit.js';
import {
  rateLimitStore,
  type LimiterCounts,
  type FastifyRateLimitOptions,
} from '../../../../actors/web/adapters/fastify-rate-limit.js';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { memoryHub } from '../../../../actors/index.js';
import { system } from '../../../harness/systems.js';
import { secondTier } from '../../../harness/tiers.js';
import { trio } from '../../toolkit/trio.js';

const plugin = createRequire(import.meta.url)('@fastify/rate-limit/package.json') as { version: string };

function limiter(node: Ref<never>, terms: Partial<Options>, options?: RateLimitStoreOptions): RateLimitStore {
  const store = new RateLimitStore(node, options);
  rateLimit({ ...terms, store, validate: false });
  return store;
}

async function nodes(t: ExecutionContext) {
  const all = await trio(t, (node) => node);
  /** One more request at each store, and the counts. */
  const hit = async (...stores: RateLimitStore[]) => {
    const counts = [];
    for (const store of stores) counts.push((await all.now(store.increment('ann'))).totalHits);
    return counts;
  };
  return { ...all, hit };
}

test.serial('Express: limiters without names keep their own counts when others come, go and move', async (t) => {
  const { a, b, c, hit } = await nodes(t);
  const [api, search, login] = [{ limit: 1000 }, { limit: () => 20 }, { limit: 1000, windowMs: 5000 }];
  const [oldApi, oldSearch] = [limiter(a, api), limiter(a, search)];
  t.deepEqual(await hit(oldApi, oldApi, oldApi, oldSearch), [1, 2, 3, 1]);
  t.deepEqual(await hit(...[login, search, api].map((terms) => limiter(b, terms))), [1, 2, 4]);
  t.deepEqual(await hit(limiter(c, search), limiter(c, { ...api, skipSuccessfulRequests: true }), oldApi), [3, 1, 5]);
});

test.serial('Express: limiters with the same terms are told apart by the code that makes them', async (t) => {
  const { shop, a, b, c, hit } = await nodes(t);
  const makers = {
    login: (node: Ref<never>) => limiter(node, { limit: 5 }),
    signup: (node: Ref<never>) => limiter(node, { limit: 5 }),
  };
  const program = (node: Ref<never>, ...names: (keyof typeof makers)[]) => names.map((name) => makers[name](node));
  t.deepEqual(await hit(...program(a, 'login')), [1]);
  const [signup, login] = program(b, 'signup', 'login') as [RateLimitStore, RateLimitStore];
  t.deepEqual(await hit(signup, signup, login), [1, 2, 1]);
  t.deepEqual(await hit(...program(c, 'login', 'signup')), [2, 3]);
  t.regex(shop.log.join(), /two limiters are 'express-rate-limit: 5 in 60000 ms'.*give each store a name/);
  const looped = [];
  for (const [name, count] of Object.entries({ d: 2, e: 2, f: 3 })) {
    const { system: node } = await shop.join(name);
    looped.push(await hit(...program(node, ...Array<'login'>(count).fill('login'))));
  }
  t.deepEqual(looped.flat(), [1, 1, 2, 2, 1, 1, 1]);
});

test.serial('Express: a store with a name keeps its counts and follows the new window', async (t) => {
  const { shop, a, b, hit, now, fails } = await nodes(t);
  const old = limiter(a, { limit: 5, windowMs: 3_600_000 }, { name: 'api' });
  t.deepEqual(await hit(old), [1]);
  const changed = limiter(b, { limit: 9, windowMs: 10_000 }, { name: 'api', exact: false });
  await now(changed.ready());
  t.deepEqual(await hit(changed), [2]);
  await shop.advance(10_000);
  t.deepEqual(await hit(changed), [1]);
  await now(changed.shutdown());
  await fails(changed.increment('ann'), 'NotAMember');
  await fails(changed.ready(), 'NotAMember');
});

test.serial('Express: a clock that is a little ahead adds nothing to the time of a reset', async (t) => {
  const { shop, a, b, now } = await nodes(t);
  const [here, ahead] = [limiter(a, {}), limiter(b, {})];
  const { runtime } = hostOf(b);
  const wall = runtime.wall.bind(runtime);
  runtime.wall = () => wall() + 500;
  await now(ahead.ready());
  await shop.advance(1000);
  await now(ahead.increment('ann'));
  const { resetTime } = await now(here.increment('ann'));
  t.true(resetTime.getTime() <= hostOf(a).runtime.wall() + 60_000);
});

secondTier.serial('Fastify: penalties and windows last as the options say', async (t) => {
  const { shop, a, b, now } = await nodes(t);
  const roots = [a, b].map((node) => new (rateLimitStore(node))({}));
  const route = (url: string, terms: object) => roots.map((root) => root.child({ ...terms, routeInfo: { url } }));
  /** The counts of requests after these pauses, at the two nodes in turn. */
  const play = async (stores: LimiterCounts[], pauses: number[], window = 10_000) => {
    const counts = [];
    for (const [at, pause] of pauses.entries()) {
      await shop.advance(pause * 1000);
      const count = new Promise<string>((resolve, reject) =>
        stores[at % 2]?.incr(
          'ann',
          (e, n) => (n ? resolve(`${n.current} ${Math.ceil(n.ttl / 1000)}s`) : reject(e ?? new Error('no count'))),
          window,
          1,
        ),
      );
      counts.push(await now(count));
    }
    return counts.join(', ');
  };
  t.is(await play(roots, [0, 6, 6]), '1 10s, 2 4s, 1 10s');
  t.is(await play(roots, [3], 2000), '1 2s');
  t.is(await play(roots, [0, 0], 0), '1 0s, 1 0s');
  t.is(await play(route('/on', { continueExceeding: true }), [0, 6, 6, 11]), '1 10s, 2 10s, 3 10s, 1 10s');
  t.is(await play(route('/up', { exponentialBackoff: true }), [0, 6, 6, 15, 41]), '1 10s, 2 10s, 3 20s, 4 40s, 1 10s');
  const flood = await play(route('/far', { exponentialBackoff: true }), Array<number>(50).fill(0));
  t.regex(flood, /50 9007199254741s$/);
  await t.throwsAsync(play(roots, [0], NaN), { name: 'InvalidOption', message: /window.*NaN/ });
  await shop.expectConverged();
});

/** Makes applications, each on a node of its own. */
function servers(t: ExecutionContext) {
  const hub = memoryHub();
  let count = 0;
  return async (options: RateLimitPluginOptions, ofStore?: FastifyRateLimitOptions) => {
    const node = system(t, hub, `n${++count}`);
    const store = rateLimitStore(node, ofStore);
    const app = Fastify().addHook('onClose', () => store.close());
    t.teardown(() => app.close());
    await Promise.all([app.register(fastifyRateLimit, { ...options, timeWindow: '1 hour', store }), store.ready()]);
    return { app, node, store };
  };
}

async function left(app: FastifyInstance, ...requests: (string | InjectOptions)[]): Promise<string> {
  const answers = [];
  for (const request of requests) answers.push(await app.inject(request));
  return answers
    .map(({ statusCode, headers }) => (statusCode === 200 ? headers['x-ratelimit-remaining'] : statusCode))
    .join(' ');
}

test.serial('Fastify: routes and decorators keep their own counts over a deploy', async (t) => {
  const serve = servers(t);
  const own = (rateLimit: RateLimitOptions) => ({ config: { rateLimit } });
  const ok = () => 'ok';
  const { app: old } = await serve({ max: 10 });
  old.get('/', ok).get('/other', ok);
  old.get('/api', own({ max: 5 }), ok).get('/api', { ...own({ max: 5 }), constraints: { version: '2.0.0' } }, ok);
  old.get('/hooked', { config: { rateLimit: false }, onRequest: old.rateLimit({ max: 7 }) }, ok);
  old.get('/named', { config: { rateLimit: false }, onRequest: old.rateLimit({ max: 7, groupId: 'n' }) }, ok);
  const second = { url: '/api', headers: { 'accept-version': '2.0.0' } };
  t.is(await left(old, '/', '/other', '/api', '/api', second, '/hooked', '/named'), '9 8 4 3 4 6 6');

  const { app, store } = await serve({ max: () => 20 });
  const check = app.createRateLimit({ max: 2 });
  app.get('/check', { config: { rateLimit: false } }, async (request) => {
    const steps = [{}, {}, { increment: false }, { refund: true }, { refund: true }, { refund: true }];
    const results = [];
    for (const step of steps) results.push(await check(request, step));
    return results.map((result) => !result.isAllowed && result.remaining);
  });
  app.get('/named', { config: { rateLimit: false }, onRequest: app.rateLimit({ max: 9, groupId: 'n' }) }, ok);
  app.get('/hooked', { config: { rateLimit: false }, onRequest: app.rateLimit({ max: 7 }) }, ok);
  app.post('/api', own({ max: 1, ban: 1 }), ok).get('/api', own({ max: 6 }), ok);
  app.get('/', ok);
  const post = { method: 'POST', url: '/api' } as const;
  t.is(await left(app, '/', '/api', '/hooked', '/named', post, post, post), '17 3 5 7 0 429 403');
  // version 10 neither peeks nor refunds
  const expected = parseInt(plugin.version) > 10 ? [1, 0, 0, 1, 2, 2] : [1, 0, 0, 0, 0, 0];
  t.deepEqual((await app.inject('/check')).json(), expected);
  await store.close();
  t.is(await left(app, '/'), '500');
});

test.serial('Fastify: two registrations count apart, and so do stores with different names', async (t) => {
  const { app, node } = await servers(t)({ max: 3, global: false }, { name: 'outer' });
  const store = rateLimitStore(node);
  for (const [prefix, each] of Object.entries({ '/a': store, '/b': store, '/c': rateLimitStore(node) })) {
    const scope = async (inner: FastifyInstance) => {
      await inner.register(fastifyRateLimit, { max: 3, store: each });
      inner.get('/x', () => 'ok');
    };
    await app.register(scope, { prefix });
  }
  t.is(await left(app, '/a/x', '/a/x', '/b/x', '/c/x'), '2 1 2 2');
  t.throws(() => rateLimitStore(node, { max: 1 } as never), { name: 'InvalidOption', message: /no option 'max'/ });
});
