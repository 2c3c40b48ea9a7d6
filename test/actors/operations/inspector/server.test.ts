/** Whom the inspector's server answers, and with what. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { request } from 'node:http';
import test, { type ExecutionContext } from 'ava';
import { start } from 'nact';
import type { Spectator } from '../../../../actors/operations/inspector/watching.js';
import { groups, inspector, InvalidOption, leaveDomain, memory, memoryHub } from '../../../../actors/index.js';
import { hosts } from '../../../../actors/groups/host/registry.js';
import { outside } from '../../../../actors/groups/host/nact/nact-internals.js';
import { isOwnName, listenAt, viewersMax } from '../../../../actors/operations/inspector/server.js';
import { rememberingLogger } from '../../../harness/systems.js';
import { eventually } from '../../../harness/waiting.js';

async function server(t: ExecutionContext) {
  const viewers: Spectator[] = [];
  let closed = 0;
  const open = (viewer: Spectator) => {
    viewers.push(viewer);
    return () => (closed += 1);
  };
  const files = new Map([['a.jsonl', () => 'text\n']]);
  const { url, close } = await listenAt({ port: 0, host: '127.0.0.1', names: ['look.example'] }, { files, open });
  t.teardown(close);
  return { url, viewers, closed: () => closed };
}

function get(url: string, headers: Record<string, string> = {}, method = 'GET') {
  return new Promise<{ status: number; headers: NodeJS.Dict<string | string[]>; body: string }>((resolve, reject) => {
    const asked = request(url, { headers, method }, (response) => {
      let body = '';
      response.setEncoding('utf8');
      response.on('data', (chunk: string) => (body += chunk));
      response.on('end', () => resolve({ status: response.statusCode ?? 0, headers: response.headers, body }));
    });
    asked.on('error', reject);
    asked.end();
  });
}

test('every request is refused if its Host header is neither an address nor a name of the server', async (t) => {
  const { url } = await server(t);
  for (const path of ['', 'events', 'page.css', 'files']) {
    const { status, body } = await get(`${url}${path}`, { host: 'evil.example' });
    t.is(status, 421);
    t.notRegex(body, /<html/);
  }
  t.is((await get(url, { host: 'look.example:99' })).status, 200);
  for (const host of ['localhost:8080', '127.0.0.1', '[::1]:9', '10.1.2.3:80']) {
    t.true(isOwnName({ host: '127.0.0.1', names: [] }, host), host);
  }
  for (const host of [
    undefined,
    '',
    'evil.example',
    'localhost.evil.example',
    '127.0.0.1.evil.example',
    '1.2.3:4:5',
    '[x]',
  ]) {
    t.false(isOwnName({ host: '127.0.0.1', names: [] }, host), String(host));
  }
});

test('every answer forbids inline scripts, other origins and frames, and sets no cookie', async (t) => {
  const { url } = await server(t);
  for (const path of ['', 'nowhere', 'page.css', 'actors/operations/inspector/page/main.js']) {
    const { headers } = await get(`${url}${path}`);
    const policy = String(headers['content-security-policy']);
    t.regex(policy, /default-src 'none'/);
    t.notRegex(policy, /unsafe|https?:|\*/);
    t.regex(policy, /frame-ancestors 'none'/);
    t.is(headers['set-cookie'], undefined);
    t.is(headers['access-control-allow-origin'], undefined);
    t.is(headers['x-content-type-options'], 'nosniff');
  }
});

test('only files of the page are served, and only GET and HEAD are answered', async (t) => {
  const { url } = await server(t);
  for (const path of [
    '',
    'page.css',
    'icon.svg',
    'uplot.js',
    'uplot.css',
    'actors/operations/checker/check.js',
    'actors/operations/inspector/page/main.js',
  ]) {
    t.is((await get(`${url}${path}`)).status, 200, path);
  }
  for (const path of [
    'package.json',
    'actors/index.js',
    'actors/operations/inspector/page/main.js.map',
    'lib/../package.json',
    'lib/%2e%2e/package.json',
    'lib/..%2f..%2fpackage.js',
    'actors/operations/inspector/page/../server.js',
  ]) {
    const { status } = await get(`${url}${path}`);
    t.is(status, 404, path);
  }
  // send the path as it is: a client would normalize it
  const socket = connect(Number(new URL(url).port), '127.0.0.1');
  socket.end('GET /lib/../../package.json HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n');
  const [answer] = (await once(socket, 'data')) as [Buffer];
  t.regex(String(answer), /^HTTP\/1\.1 404/);
  for (const method of ['POST', 'PUT', 'DELETE', 'OPTIONS']) t.is((await get(url, {}, method)).status, 405, method);
  t.is((await get(`${url}files`)).body, '["a.jsonl"]');
  t.is((await get(`${url}file?name=a.jsonl`)).body, 'text\n');
  t.is((await get(`${url}file?name=/etc/passwd`)).status, 404);
});

/** The headers with which a browser asks for a WebSocket. */
const webSocket =
  'Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n';

/** The status of the answer to a request for events with these headers. */
async function statusOf(url: string, headers: string, host = new URL(url).host): Promise<number> {
  const socket = connect(Number(new URL(url).port), '127.0.0.1');
  socket.write(`GET /events HTTP/1.1\r\nHost: ${host}\r\n${headers}\r\n`);
  const [answer] = (await once(socket, 'data')) as [Buffer];
  socket.destroy();
  return Number(/^HTTP\/1\.1 (\d+)/.exec(String(answer))?.[1]);
}

test('only pages of this server get a WebSocket; a request for another protocol is answered in HTTP', async (t) => {
  const { url, viewers, closed } = await server(t);
  const { host, origin } = new URL(url);
  t.is(await statusOf(url, webSocket), 101);
  t.is(await statusOf(url, `${webSocket}Origin: ${origin}\r\n`), 101);
  for (const other of [
    'http://evil.example',
    `http://evil.example:${new URL(url).port}`,
    'null',
    'http://127.0.0.1:1',
  ]) {
    t.is(await statusOf(url, `${webSocket}Origin: ${other}\r\n`), 403, other);
  }
  t.is(await statusOf(url, `${webSocket}Origin: http://evil.example\r\n`, 'evil.example'), 421);
  t.is(viewers.length, 2);
  await eventually(() => closed() === 2, 'both are gone');
  const h2c = { connection: 'Upgrade, HTTP2-Settings', upgrade: 'h2c', 'http2-settings': 'AAMAAABkAAQAAP__' };
  const { status, body } = await get(url, h2c);
  t.is(status, 200);
  t.regex(body, /<html/);
  t.is((await get(`http://${host}/nowhere`, h2c)).status, 404);
});

test('there is a limit on open pages, and on the data that waits for a page that reads nothing', async (t) => {
  const { url, viewers, closed } = await server(t);
  const sockets = Array.from({ length: viewersMax }, (_, i) => {
    const socket = connect(Number(new URL(url).port), '127.0.0.1');
    socket.on('error', () => undefined);
    // through a WebSocket or as server-sent events
    const how = i % 2 === 0 ? '' : webSocket;
    socket.write(`GET /events?group=g HTTP/1.1\r\nHost: localhost\r\n${how}\r\n`);
    return socket;
  });
  t.teardown(() => sockets.forEach((socket) => socket.destroy()));
  await Promise.all(sockets.map((socket) => once(socket, 'readable')));
  t.is(viewers.length, viewersMax);
  t.is((await get(`${url}events`)).status, 503);
  t.is(await statusOf(url, webSocket), 503);
  // none of them reads on, and what waits for them is limited
  const text = 'x'.repeat(100_000);
  for (const viewer of viewers.slice(0, 2)) {
    t.is(viewer.group, 'g');
    let taken = 0;
    for (let i = 0; i < 1000; i++) if (viewer.rates({ rates: text } as never)) taken += 1;
    t.true(taken >= 1 && taken < 200, `${taken}`);
  }
  for (const socket of sockets) socket.destroy();
  while (closed() < viewersMax) await new Promise((resolve) => setImmediate(resolve));
  t.pass();
});

test('wrong options, a port in use and a system without a domain cause errors that say so', async (t) => {
  const { url } = await server(t);
  t.throws(() => inspector({ port: -1 }), { instanceOf: InvalidOption, message: /port.*-1/ });
  t.throws(() => inspector({ host: '' }), { instanceOf: InvalidOption, message: /host/ });
  t.throws(() => inspector({ colour: 'red' } as never), { instanceOf: InvalidOption, message: /no option 'colour'/ });
  const second = inspector({ port: Number(new URL(url).port) });
  await t.throwsAsync(second.url, { instanceOf: InvalidOption, message: /EADDRINUSE.*port 0/ });
  const alone = inspector();
  t.teardown(alone.close);
  t.throws(() => start({ name: 'no-domain' }, alone), { instanceOf: InvalidOption, message: /start\(groups/ });
  const { logger } = rememberingLogger();
  const late = inspector();
  late.close();
  const tooLate = () => start({ name: 'late' }, groups({ domain: 'd', transport: memory(memoryHub()), logger }), late);
  t.throws(tooLate, { instanceOf: InvalidOption, message: /is closed.*create a new one/ });
  await leaveDomain(outside(hosts.get('late')!.system.reference));
  const more = inspector();
  t.teardown(more.close);
  const twice = () =>
    start({ name: 'twice' }, groups({ domain: 'd', transport: memory(memoryHub()), logger }), alone, more);
  t.throws(twice, { instanceOf: InvalidOption, message: /has an inspector already/ });
  // nact returns no ref for a system that failed to start, though it runs
  await leaveDomain(outside(hosts.get('twice')!.system.reference));
});
