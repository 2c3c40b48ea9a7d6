/** What is peculiar to a mount: Fastify's hooks, Hono's middleware, and a bare `Request`. */
import cookie from '@fastify/cookie';
import session from '@fastify/session';
import test, { type ExecutionContext } from 'ava';
import fastify, { type FastifyRequest } from 'fastify';
import { type Context, Hono } from 'hono';
import { setCookie } from 'hono/cookie';
import { cors } from 'hono/cors';
import { mount } from 'hono/mount';
import { Hono as Hono4 } from 'hono4';
import { expose, gateway, type GatewayOptions } from '../../../../../actors/web/gateway/index.js';
import { eventually } from '../../../../harness/waiting.js';
import { ask, begin, outcomeOf } from '../asking.js';
import { type SiteOptions, startSite } from '../site.js';

const base = 'http://own.example/api';
const call = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '["é"]' };
const oneStream = { subscriptionsMax: 1, streamMillis: 3_600_000 };

async function siteOf<Given>(
  t: ExecutionContext,
  authenticate: GatewayOptions<never, Given>['authenticate'],
  options: SiteOptions = {},
) {
  return (await startSite(t, { ...options, authenticate: authenticate as never }))[0];
}

test("Fastify's cookies, sessions and hooks reach each kind of answer", async (t) => {
  const { api } = await siteOf(t, (request: FastifyRequest) => ({ id: request.session.sessionId }), {
    limits: { heartbeatMillis: 1, streamMillis: 200 },
  });
  const app = fastify();
  t.teardown(() => app.close());
  await app.register(cookie).register(session, { secret: 's'.repeat(32), cookie: { secure: false } });
  const ended: number[] = [];
  app.addHook('onRequest', async (_, reply) => void reply.setCookie('guest', '1'));
  app.addHook('onSend', async (_, reply) => void reply.header('x-status', reply.statusCode));
  app.addHook('onResponse', async (_, reply) => void ended.push(reply.statusCode));
  const url = `${await app.register(api.fastify).listen({ port: 0, host: '127.0.0.1' })}/api`;
  for (const [path, body, status] of [
    ['lists/count?key=k', '[]', 200],
    ['lists/wait?key=k', '[0]', 204],
    ['lists/wait?key=k&v=2', '[50]', 200],
    ['lists/fail?key=k', '[true]', 422],
    ['watch', '["total"]', 200],
  ] as const) {
    const { headers } = await ask(`${url}/${path}`, { body });
    const cookies = (headers['set-cookie'] ?? [])
      .map((each) => each.split(';')[0])
      .sort()
      .join('; ');
    t.regex(cookies, /^guest=1; sessionId=[^;]+$/, path);
    t.is(headers['x-status'], String(status));
    const again = await ask(`${url}/watch?user`, { headers: { cookie: cookies } });
    t.is(again.headers['gateway-user'], `${String(headers['gateway-user'])}; cookie`);
    await eventually(() => ended.length === 2, 'onResponse');
    t.deepEqual(ended.splice(0), [status, 204]);
  }
});

test('a hook of Fastify that fails leaves no stream behind', async (t) => {
  const [{ api }] = await startSite(t, { limits: oneStream });
  const app = fastify();
  t.teardown(() => app.close());
  app.addHook('onSend', async ({ url }) => {
    if (url.endsWith('fail')) throw new Error('the store is down');
  });
  const url = `${await app.register(api.fastify).listen({ port: 0, host: '127.0.0.1' })}/api`;
  for (const path of ['total?fail', 'watch?watch=total&fail']) t.is(await outcomeOf(`${url}/${path}`), '500');
  await eventually(async () => (await begin(`${url}/watch?watch=total`)).statusCode === 200, 'room for a stream');
});

test("Hono's middleware may name the user, set cookies and read the body", async (t) => {
  type Env = { Variables: { id: string } };
  const { api } = await siteOf(t, (_: Request, c: Context<Env>) => ({ id: c.var.id }), {
    limits: { bodyBytesMax: 20 },
  });
  for (const app of [new Hono<Env>(), new Hono<Env>().use(cors())]) {
    app.use(async (c, next) => {
      c.set('id', 'ann');
      setCookie(c, 'guest', '1');
      await c.req.json();
      await next();
    });
    app.all('/api/*', (c) => api.fetch(c.req.raw, c));
    const answer = await app.request('/api/lists/echo?key=private', call);
    const stream = await app.request('/api/watch', { ...call, body: '["total"]' });
    t.is(await answer.text(), '"é"');
    t.is(stream.headers.get('content-type'), 'text/event-stream');
    for (const { headers } of [answer, stream]) t.deepEqual(headers.getSetCookie(), ['guest=1; Path=/']);
    await stream.body?.cancel();
    t.is((await app.request('/api/lists/echo?key=k', { ...call, body: `["${'x'.repeat(17)}"]` })).status, 413);
  }
});

test("the gateway follows Hono's prefixes and its choice about trailing slashes", async (t) => {
  const { api } = await siteOf(t, 'public');
  const route = (app: Hono, path = '/api/*'): Hono => app.all(path, (c) => api.fetch(c.req.raw, c));
  const byHost = (): Hono => new Hono({ getPath: ({ url }) => url.replace(/^https?:\/([^?]+).*$/, '$1') });
  for (const [app, path, status] of [
    [route(new Hono().basePath('/v1')), '/v1/api/lists/echo', 200],
    [new Hono().route('/teams/:team', route(new Hono())), '/teams/caf%C3%A9/api/lists/echo', 200],
    [new Hono().all('/v1/*', mount(api.fetch)), '/v1/api/lists/echo', 200],
    [route(new Hono().basePath('/v1').use(cors())), '/v1/api/lists/echo', 200],
    [new Hono4().basePath('/v1').all('/api/*', (c) => api.fetch(c.req.raw, c)), '/v1/api/lists/echo', 200],
    [new Hono4().mount('/v1', api.fetch), '/v1/api/lists/echo', 200],
    [route(new Hono({ strict: false })), '/api/lists/echo/', 200],
    [new Hono().notFound((c) => api.fetch(c.req.raw, c)), '/api/lists/echo', 200],
    // these would pass a middleware that guards /api/lists/echo
    [route(new Hono()), '/api/lists/echo/', 404],
    [route(new Hono(), '/*'), '/lists/echo', 404],
    [route(byHost(), '/localhost/api/*'), '/api/lists/echo', 200],
    [route(byHost(), '/localhost/api/*'), '/api/api/lists/echo', 404],
    [route(new Hono(), '/*'), '/v1/api/lists/echo', 404],
  ] as const)
    t.is((await app.request(`${path}?key=k`, call)).status, status, path);
});

test('without a base no part is a prefix, and a slash that Next.js has not asked for names nothing', async (t) => {
  const { api } = await siteOf(t, 'public', { base: '' });
  const app = new Hono().all('/lists/*', (c) => api.fetch(c.req.raw, c));
  t.is((await app.request('/lists/echo?key=k', call)).status, 200);
  t.is((await app.request('/lists/lists/echo?key=k', call)).status, 404);
  const nextUrl = new URL('http://own.example/lists/echo/?key=k');
  t.is((await api.fetch(Object.assign(new Request(nextUrl, call), { nextUrl }))).status, 404);
});

test("the gateway follows Fastify's choice about slashes and case", async (t) => {
  const { api } = await siteOf(t, 'public');
  const app = fastify({
    routerOptions: { ignoreTrailingSlash: true, ignoreDuplicateSlashes: true, caseSensitive: false },
  });
  t.teardown(() => app.close());
  const url = await app.register(api.fastify, { prefix: '/v1/' }).listen({ port: 0, host: '127.0.0.1' });
  for (const path of ['/v1/lists/echo', '/v1/lists/echo/', '/V1//lists/echo'])
    t.is(await outcomeOf(`${url}${path}?key=k`, { body: '[1]' }), '200', path);
  t.is(await outcomeOf(`${url}/v1/total/`), '200');
});

test('fetch names the remedy for a wrong argument, a wrong base and a body that is gone', async (t) => {
  const { api, log } = await siteOf(t, 'public');
  await t.throwsAsync(api.fetch({} as Request), { name: 'InvalidOption', message: /c\.req\.raw/ });
  t.regex(await (await api.fetch(new Request('http://own.example/v1/total'))).text(), /base is \\"\/api/);
  const used = new Request(`${base}/lists/count?key=k`, call);
  await used.text();
  t.is((await api.fetch(used)).status, 500);
  t.regex(JSON.stringify(log.lines), /request\.clone\(\)/);
});

test('fetch takes the host from the header, and without one from the URL', async (t) => {
  const [{ system, total }] = await startSite(t);
  const { fetch } = gateway(system, {
    authenticate: (request: Request) => ({ id: request.headers.get('x-user') ?? 'guest' }),
    expose: { total: expose(total, { allow: () => true, watch: (sum) => sum }) },
  });
  const statusWith = async (headers: Record<string, string>) =>
    (await fetch(new Request(`${base}/total`, { headers }))).status;
  t.is(await statusWith({ origin: 'http://own.example' }), 200);
  t.is(await statusWith({ origin: 'https://shop.example', host: 'shop.example' }), 200);
  t.is(await statusWith({ origin: 'http://own.example', host: 'shop.example' }), 403);
});

test('fetch notices a client that has left, by its signal or by the cancelled body', async (t) => {
  const { api } = await siteOf(t, () => ({ id: 'ann' }), { limits: oneStream });
  const watch = (signal: AbortSignal | null = null) => api.fetch(new Request(`${base}/watch?watch=total`, { signal }));
  await watch(AbortSignal.abort());
  for (const how of ['signal', 'cancel', 'signal']) {
    await new Promise(setImmediate);
    const leaving = new AbortController();
    const { status, body } = await watch(leaving.signal);
    t.deepEqual([status, (await watch()).status], [200, 429]);
    if (how === 'signal') leaving.abort();
    else await body?.cancel();
  }
});

test('fetch refuses a body that is too slow, or that breaks', async (t) => {
  const { api } = await siteOf(t, 'public', { limits: { bodyMillis: 20 } });
  for (const body of [new ReadableStream(), new ReadableStream({ pull: (source) => source.error(new Error('reset')) })])
    t.is((await api.fetch(new Request(`${base}/lists/count?key=k`, { ...call, body, duplex: 'half' }))).status, 408);
});
