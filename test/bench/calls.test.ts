/** The verdicts of the benchmark of single calls, and the checks of its client. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import test, { type ExecutionContext } from 'ava';
import { judge } from '../../bench/calls/command.js';
import { rows } from '../../bench/calls/rows.js';
import { type Client, openClient } from '../../bench/calls/web.js';

function verdictOf(row: 'limiter' | 'limiter-16', own: number[], other: number[]): unknown[] {
  const figures = [own, other].map((values) => ({
    ...{ calls: 1, median: 1, p99: 1, cpu: 1, cpus: [], datagrams: 1 },
    medians: row === 'limiter' ? values : [],
    rates: row === 'limiter' ? [] : values,
  }));
  const [, line] = judge(row, rows[row].slice(0, 2), figures);
  return [line?.ratio?.median, line?.verdict];
}

test('a time must not exceed its goal, in the median of the ratios of the rounds', (t) => {
  t.deepEqual(verdictOf('limiter', [125, 900, 200], [100, 100, 200]), [1.25, 'reached']);
  t.deepEqual(verdictOf('limiter', [126], [100]), [1.26, 'missed']);
});

test('a rate must not stay below its goal', (t) => {
  t.deepEqual(verdictOf('limiter-16', [200], [100]), [2, 'reached']);
  t.deepEqual(verdictOf('limiter-16', [99], [100]), [0.99, 'missed']);
});

/** The client of an app whose cookie is the user's name, and whose answers `bodyOf` makes. */
async function clientOf(t: ExecutionContext, bodyOf: (user: string) => string): Promise<Client> {
  const server = createServer(({ url = '', headers }, response) => {
    const [, route, user = ''] = url.split('/');
    response.setHeader('Set-Cookie', user).end(route === 'login' ? ';' : bodyOf(headers.cookie ?? ''));
  }).listen(0, '127.0.0.1');
  t.teardown(() => void server.close());
  await once(server, 'listening');
  return openClient([(server.address() as AddressInfo).port], true);
}

test('the client notices a session that was not read', async (t) => {
  const client = await clientOf(t, () => 'nobody 0;');
  await t.throwsAsync(client('session', 1, 1), { message: 'user 0 was taken for nobody' });
});

test('the client notices requests that the limiter has not counted once', async (t) => {
  let [count, step] = [0, 1];
  const client = await clientOf(t, (user) => `${user} ${(count += step)};`);
  t.is((await client('limited', 2, 1)).micros.length, count);
  step = 0;
  await t.throwsAsync(client('limited', 2, 1), { message: /requests were counted as/ });
});
