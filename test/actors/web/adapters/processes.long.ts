/**
 * The four adapters with the real packages in three processes. Under requests, the oldest process is killed and a new one
 * is added, until none of the first three is left. Nothing that was confirmed is lost or counted twice.
 */
import test, { type ExecutionContext } from 'ava';
import { type Remote, startRemote } from '../../../harness/remote.js';
import { stageOf } from '../../../harness/stage.js';
import { eventually, freshDomain } from '../../../harness/waiting.js';
import type { App } from './app.js';
import { type Client, connect } from './clients.js';

interface Server extends Remote<App>, Client {
  readonly url: string;
}

/** What the servers have confirmed so far. */
interface Confirmed {
  readonly keys: string[];
  cookie: string;
  /** What was left of the limit after each request that passed. */
  readonly left: number[];
}

const upTo = (length: number): number[] => Array.from({ length }, (_, i) => i);

async function startServer(t: ExecutionContext, domain: string, name: string): Promise<Server> {
  const remote = startRemote<App>(stageOf(t), name, new URL('app.js', import.meta.url), { domain, name });
  const url = await remote.call('url', null);
  return { ...remote, url, ...(await connect(t, url, name)) };
}

async function visit({ url }: Server, confirmed: Confirmed): Promise<unknown> {
  const response = await fetch(`${url}/visit`, { headers: { cookie: confirmed.cookie } });
  confirmed.cookie = response.headers.get('set-cookie')?.split(';')[0] ?? confirmed.cookie;
  return response.json();
}

async function hit(t: ExecutionContext, { url }: Server, { left }: Confirmed): Promise<void> {
  const response = await fetch(`${url}/limited`);
  await response.text();
  if (response.ok) left.push(Number(response.headers.get('x-ratelimit-remaining')));
  else t.is(response.status, 429);
}

/** Uses each adapter on each server in turn. Each step must see the one before it, which another process took. */
async function useAll(t: ExecutionContext, servers: readonly Server[], confirmed: Confirmed): Promise<void> {
  const { keys } = confirmed;
  for (const server of servers) {
    const key = `key ${keys.length}`;
    const [values, visits] = await Promise.all([
      server.call('get', keys),
      visit(server, confirmed),
      server.call('set', [key, key]),
      server.call('emit', key),
      ...servers.map((each) => hit(t, each, confirmed)),
    ]);
    t.deepEqual(values, keys, 'Keyv');
    t.is(visits, keys.push(key), 'express-session');
    await eventually(() => servers.every(({ news }) => news.at(-1) === key), `the broadcast of ${key}`);
  }
}

test('all adapters go on while every process is killed and replaced', async (t) => {
  const domain = freshDomain();
  const confirmed: Confirmed = { keys: [], cookie: '', left: [] };
  const servers = [await startServer(t, domain, 'a')];
  servers.push(...(await Promise.all(['b', 'c'].map((name) => startServer(t, domain, name)))));
  await useAll(t, servers, confirmed);

  for (const name of ['d', 'e', 'f']) {
    const doomed = servers.shift() as Server;
    const [asker, other] = servers as [Server, Server];
    const [answers] = await Promise.all([asker.call('who', doomed.name), useAll(t, servers, confirmed)]);
    t.deepEqual(answers, [other.name], 'a question does not wait for a server that has died');
    await doomed.exited;
    const [added] = await Promise.all([startServer(t, domain, name), useAll(t, servers, confirmed)]);
    servers.push(added);
    await useAll(t, servers, confirmed);
    const names = servers.map((each) => each.name);
    t.deepEqual(await added.call('sockets', null), names);
    t.deepEqual(((await asker.call('poll', null)) as string[]).sort(), names);
  }

  const left = confirmed.left.toSorted((one, other) => one - other);
  t.deepEqual(left, upTo(50), 'exactly 50 of the 60 requests have passed');
  for (const { news } of servers) t.deepEqual(news, confirmed.keys.slice(-news.length), 'each broadcast once');
  const [one, two] = servers as [Server, Server];
  await fetch(`${one.url}/logout`, { headers: { cookie: confirmed.cookie } });
  t.is(await visit(two, confirmed), 1, 'a logout holds everywhere at once');

  await Promise.all(servers.map((server) => server.call('close', null)));
  await eventually(() => servers.every(({ child }) => child.exitCode === 0), 'the processes end by themselves');
});
