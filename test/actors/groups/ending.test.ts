/**
 * Programs that are told to stop end before Docker kills them after ten seconds: the examples, and the server in the
 * guide to metrics. A connected client does not keep them running.
 */
import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { fileURLToPath } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import { freePort } from '../../harness/ports.js';
import { dockerMillis, millisToEnd, run, runWith, shows, type Running } from '../../harness/examples.js';
import { secondTier, sweep } from '../../harness/tiers.js';
import { eventually, freshDomain } from '../../harness/waiting.js';

const head = (request: string) => `${request} HTTP/1.1\r\nHost: localhost\r\n`;

/** What clients say that then stay: nothing, half a request, one that is answered, half of what they put, one for a stream. */
const beginnings = [
  '',
  'GET /heal',
  `${head('GET /healthz')}\r\n`,
  `${head('PUT /slow')}Content-Length: 10\r\n\r\nhalf`,
  `${head('GET /events')}\r\n`,
];

/** Has one client of each kind connected to a server, and one that asks on and on. */
async function occupy(t: ExecutionContext, port: number): Promise<void> {
  const sockets = beginnings.map((text) => held(t, port, text));
  await Promise.all(sockets.map((socket) => once(socket, 'connect')));
  const busy = held(t, port, beginnings[2] as string);
  busy.on('data', () => busy.write(beginnings[2] as string));
  await once(busy, 'data');
}

function held(t: ExecutionContext, port: number, text: string): Socket {
  const socket = connect({ port, host: '127.0.0.1' }, () => socket.write(text));
  // that the server ends it is what is wanted
  socket.on('error', () => undefined);
  t.teardown(() => socket.destroy());
  return socket;
}

const portOf = ({ output }: Running, before: RegExp) =>
  Number(new RegExp(`${before.source}(\\d+)`).exec(output)?.[1] ?? 0);

for (const signal of sweep(['SIGTERM', 'SIGINT'] as const)) {
  secondTier.serial(`servers end soon after ${signal}, even if clients stay connected`, async (t) => {
    const cache = runWith(t, 'cache-server', { DOMAIN: freshDomain(), PORT: '0' });
    const board = run(t, 'departure-board', freshDomain(), 'north');
    await Promise.all([shows(cache, /listening on \d+\n/), shows(board, 'one of north')]);
    const ports = [portOf(cache, /listening on /), portOf(board, /127\.0\.0\.1:/)];
    await eventually(async () => (await fetch(`http://127.0.0.1:${ports[0] ?? 0}/healthz`)).ok, 'the cache is ready');
    await Promise.all(ports.map((port) => occupy(t, port)));
    for (const millis of await Promise.all([cache, board].map((each) => millisToEnd(each, signal)))) {
      t.true(millis < dockerMillis, `${millis} ms`);
    }
  });
}

/** Runs code of a guide as a program that has a system and a `server`, until the test ends. */
function runGuide(t: ExecutionContext, guide: string, block: RegExp, program: (code: string) => string): Running {
  const text = readFileSync(new URL(`../../../../docs/${guide}.md`, import.meta.url), 'utf8');
  const [, code = ''] = block.exec(text) ?? [];
  t.not(code, '');
  // below the package, so that it finds it by its name
  const name = `${guide}-${process.pid}`;
  const file = fileURLToPath(new URL(`../../../examples/${name}.js`, import.meta.url));
  t.teardown(() => rmSync(file));
  const imports = `import { createServer } from 'node:http';
import { setTimeout } from 'node:timers/promises';
import { start } from 'nact';
import { groups, leaveDomain } from 'nact-groups';
import { register } from 'prom-client';
import { registerMetrics } from 'nact-groups/prometheus';
const system = start(groups({ domain: process.env.DOMAIN }));
`;
  writeFileSync(
    file,
    `${imports}${program(code.replace(/^import .*$/gm, ''))}\nserver.once('listening', () => console.log('runs'));\n`,
  );
  return run(t, name, freshDomain());
}

test.serial(
  'Prometheus can read the metrics of the guide, and its connection does not keep the process alive',
  async (t) => {
    const port = await freePort();
    const program = runGuide(t, 'monitoring', /```ts\n([^`]*registerMetrics[^]*?)```/, (code) => {
      t.true(code.includes('listen(9464)'));
      return `${code.replace('9464', String(port))}process.once('SIGTERM', () => void leaveDomain(system));`;
    });
    await shows(program, 'runs');
    const response = await fetch(`http://127.0.0.1:${port}/metrics`);
    t.regex(response.headers.get('content-type') ?? '', /^text\/plain; version=0\.0\.4(;|$)/);
    t.regex(await response.text(), /^nact_groups_nodes\{/m);
    await occupy(t, port);
    const millis = await millisToEnd(program, 'SIGTERM');
    t.true(millis < dockerMillis, `${millis} ms`);
  },
);

/** A server with a gateway. Its clients have answers that do not end, and WebSockets. */
const server = (port: number) => `import { once } from 'node:events';
import { expose, gateway } from 'nact-groups/gateway';
import { sharedMap } from 'nact-groups/toolkit';
const prices = expose(sharedMap(system, 'prices'), { watch: (price) => price });
const api = gateway(system, { authenticate: 'public', expose: { prices } });
const server = createServer((request, response) => api(request, response, () => {
  response.write('x');
  if (request.url === '/healthz') response.end();
}));
server.on('upgrade', (_, socket) => {
  socket.on('error', () => undefined);
  socket.write('HTTP/1.1 101 Switching Protocols\\r\\nConnection: Upgrade\\r\\nUpgrade: websocket\\r\\n\\r\\n');
});
server.listen(${port}, '127.0.0.1');
`;

secondTier.serial('a server that ends as the guide shows does so with clients connected', async (t) => {
  const port = await freePort();
  const program = runGuide(t, 'running', /\n(for \(const signal[^]*?)```/, (code) => {
    const hint = '// with a gateway, call api.close() here';
    t.true(code.includes(hint));
    return `${server(port)}${code.replace(hint, 'api.close();')}`;
  });
  await shows(program, 'runs');
  await occupy(t, port);
  await once(held(t, port, `${head('GET /')}Connection: Upgrade\r\nUpgrade: websocket\r\n\r\n`), 'data');
  const millis = await millisToEnd(program, 'SIGTERM');
  t.true(millis < dockerMillis, `${millis} ms`);
  t.is(program.child.exitCode, 0);
});
