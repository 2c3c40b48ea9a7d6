/** A gateway in `node:http`, Express and Fastify, beside the program's own routes. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { connect as connectTls } from 'node:tls';
import test, { type ExecutionContext } from 'ava';
import express from 'express';
import fastify from 'fastify';
import { whyNoOpenssl } from '../../../harness/openssl.js';
import { ask, outcomeOf, type Reading, userOf, watching } from './asking.js';
import { listening, startSite } from './site.js';

/** Makes a call, a read and a stream at a gateway, and asks the program's route `own` beside it. Leaves the stream open. */
async function tryAll(t: ExecutionContext, url: string): Promise<Reading> {
  const stream = await watching(url, ['lists/k']);
  await stream.untilValues(1);
  t.is(stream.response.headers['transfer-encoding'], undefined, 'without chunks a frame is one write');
  const call = { body: '["é"]', headers: { 'idempotency-key': 'one' } };
  for (let i = 0; i < 2; i++) t.like(await ask(`${url}/lists/add?key=k`, call), { outcome: '200', text: '1' });
  t.like((await stream.untilValues(2))[1], [{ text: 'é', isOwn: true }]);
  t.is((await ask(`${url}/total`)).text, '0');
  t.is((await ask(`${url}/lists/count?key=k`, { method: 'POST' })).text, '1');
  t.is(await outcomeOf(`${url}/lists/unlisted?key=k`, { body: '[]' }), '404 not-found');
  t.is(await outcomeOf(`${url}/lists/echo?key=k`, { body: '[{"__proto__":{}}]' }), '400 bad-request');
  t.is(await outcomeOf(`${url}/lists/echo?key=k`, { body: '['.repeat(40) + ']'.repeat(40) }), '400 bad-request');
  t.is(await outcomeOf(`${url}/total`, { user: null }), '401 unauthenticated');
  t.is(await outcomeOf(`${url}/total`, { headers: { origin: 'https://other.example' } }), '403 other-site');
  t.is((await ask(`${url}/own`, { user: null, body: '{"a":1}' })).text, '{"a":1}');
  return stream;
}

for (const base of [undefined, '/v1/live', ''])
  test(`node:http passes other paths to next, with the base ${JSON.stringify(base)}`, async (t) => {
    const [{ api }] = await startSite(t, { base });
    const server = createServer((request, response) => api(request, response, () => void request.pipe(response)));
    const url = (await listening(t, server)) + (base ?? '/api');
    await tryAll(t, url);
    for (const path of ['/totals', '/', '/watching']) t.is((await ask(url + path, { body: 'own' })).text, 'own');
  });

for (const path of ['/', '/v1'])
  for (const parser of ['before', 'behind'])
    test(`Express serves it at ${path}, ${parser} express.json()`, async (t) => {
      const [{ api }] = await startSite(t, {
        authenticate: (request) => userOf({ headers: { 'x-user': (request as express.Request).get('x-user') } }),
      });
      const [app, base] = [express(), path === '/' ? '/api' : path];
      if (parser === 'behind') app.use(express.json());
      app.use(path, api);
      app.post(`${base}/own`, express.json(), (request, response) => void response.json(request.body));
      await tryAll(t, (await listening(t, createServer(app))) + base);
    });

for (const prefix of ['', '/v1'])
  test(`Fastify serves it with the prefix '${prefix}', and its close ends the streams`, async (t) => {
    const users = new WeakMap<object, ReturnType<typeof userOf>>();
    const [{ api }] = await startSite(t, {
      authenticate: (request) => users.get(request),
      limits: { streamMillis: 3_600_000 },
    });
    const [app, base] = [fastify(), prefix || '/api'];
    t.teardown(() => app.close());
    app.addHook('preHandler', async (request, reply) => {
      users.set(request, userOf(request));
      void reply.header('x-hook', 'ran');
    });
    await app.register(api.fastify, prefix ? { prefix } : {});
    app.post(`${base}/own`, async ({ body }) => body);
    const stream = await tryAll(t, (await app.listen({ port: 0, host: '127.0.0.1' })) + base);
    t.is(stream.response.headers['x-hook'], 'ran');
    await app.close();
    await stream.untilEnd();
  });

test("openApi has the listed methods and reads with zod's schemas, and no other", async (t) => {
  const [{ api }] = await startSite(t, { base: '/v1' });
  const info = { title: 'Lists', version: '2' };
  const text = JSON.stringify(api.openApi(info));
  const document = JSON.parse(text) as { paths: Record<string, object> };
  const { paths } = document;
  t.like(document, { openapi: '3.1.0', info, servers: [{ url: '/v1' }] });
  const methods = ['add', 'count', 'echo', 'wait', 'fail', 'clear'].map((name) => `post /lists/${name}`);
  t.deepEqual(
    Object.entries(paths).map(([path, verbs]) => `${Object.keys(verbs).join()} ${path}`),
    ['get /lists', ...methods, 'get /total', 'get /prices', 'get /carts'],
  );
  const taking = (schema: object): object => ({
    post: { requestBody: { content: { 'application/json': { schema } } } },
  });
  t.like(paths['/lists/add'], taking({ type: 'array', prefixItems: [{ type: 'string', minLength: 1 }], maxItems: 1 }));
  t.like(paths['/lists/clear'], taking({ prefixItems: undefined, maxItems: 0 }));
  t.like(paths['/lists/add'], { post: { parameters: [{ name: 'key', required: true }, { name: 'Idempotency-Key' }] } });
  t.notRegex(JSON.stringify(paths['/total']), /"key"/);
  t.notRegex(text, /unlisted|secret/);
});

test('Fastify closes although a connection has never been used', async (t) => {
  const [{ api }] = await startSite(t);
  const app = fastify();
  await app.register(api.fastify);
  const { port } = new URL(await app.listen({ host: '127.0.0.1', port: 0 }));
  const socket = connect(Number(port), '127.0.0.1').on('error', () => undefined);
  t.teardown(() => void socket.destroy());
  await once(app.server, 'connection');
  await t.notThrowsAsync(Promise.all([app.close(), once(socket, 'close')]));
});

const lack = whyNoOpenssl();
if (lack) console.log(`Fastify is not tried with TLS: ${lack}`);

(lack ? test.skip : test)('Fastify closes although a connection with TLS has never been used', async (t) => {
  const [{ api }] = await startSite(t);
  const request = 'req -x509 -newkey ed25519 -nodes -subj /CN=localhost -keyout - -out -'.split(' ');
  const pem = execFileSync('openssl', request, { stdio: 'pipe' });
  const app = fastify({ https: { key: pem, cert: pem } });
  await app.register(api.fastify);
  const port = Number(new URL(await app.listen({ host: '127.0.0.1', port: 0 })).port);
  const socket = connectTls({ port, host: '127.0.0.1', servername: 'localhost', ca: pem }).on('error', () => undefined);
  t.teardown(() => void socket.destroy());
  await once(app.server, 'secureConnection');
  await t.notThrowsAsync(Promise.all([app.close(), new Promise((resolve) => socket.resume().on('close', resolve))]));
});
