/** The examples that serve HTTP, each in several processes, one of which is killed. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { runCli } from '../../harness/commands.js';
import { freePort } from '../../harness/ports.js';
import { run, runWith, shows, type Running } from '../../harness/examples.js';
import { eventually, freshDomain } from '../../harness/waiting.js';

const urlOf = ({ output }: Running) => `http://127.0.0.1:${/listening on (\d+)/.exec(output)?.[1] ?? 0}/`;

/** Servers of the cache, connected over TCP under a key, as they would be on as many machines. */
interface Cache {
  /** Starts a server, by number up to 3. */
  readonly start: (i: number) => Running;
  /** The flags with which a command finds the servers. */
  readonly flags: readonly string[];
}

async function cache(t: ExecutionContext, size: Readonly<Record<string, string>>): Promise<Cache> {
  const directory = mkdtempSync(path.join(tmpdir(), 'cache-'));
  t.teardown(() => rmSync(directory, { recursive: true }));
  const key = path.join(directory, 'key');
  writeFileSync(key, `${randomBytes(32).toString('hex')}\n`, { mode: 0o600 });
  const domain = freshDomain();
  const ports = await Promise.all([0, 1, 2, 3].map(freePort));
  const addresses = ports.map((port) => `127.0.0.1:${port}`);
  const start = (i: number) =>
    runWith(t, 'cache-server', {
      DOMAIN: domain,
      NAME: `cache-${i}`,
      PORT: '0',
      ...size,
      NACT_GROUPS_KEY_FILE: key,
      LISTEN: addresses[i] ?? '',
      SEEDS: addresses.join(','),
    });
  return {
    start,
    flags: ['--domain', domain, '--transport', 'tcp', '--seeds', addresses.join(','), '--key-file', key],
  };
}

/** Writes keys of its own to one server after the other, until it is told to end, and notes those that were acknowledged. */
async function load(urls: readonly string[], name: string, acknowledged: string[], signal: AbortSignal): Promise<void> {
  for (let i = 0; !signal.aborted; i++) {
    const key = `${name}-${i}`;
    try {
      const { ok } = await fetch(`${urls[i % urls.length] ?? ''}${key}`, { method: 'PUT', body: `value of ${key}` });
      if (ok) acknowledged.push(key);
    } catch {
      // that one is dead: nothing was promised
    }
  }
}

/** Waits until a server answers this for a key. */
function shown(url: string, key: string, what: string | Buffer): Promise<void> {
  return eventually(
    async () => Buffer.from(await (await fetch(`${url}${key}`)).arrayBuffer()).equals(Buffer.from(what)),
    () => `${key} at ${url}`,
  );
}

test.serial('the cache keeps every acknowledged write when one of three processes is killed under load', async (t) => {
  const { start, flags } = await cache(t, { VOTERS: '3' });
  const servers = [0, 1, 2].map(start);
  for (const server of servers) await shows(server, /listening on \d+\n/);
  const urls = servers.map(urlOf);
  const [, second = '', third = ''] = urls;
  const ready = (url: string) =>
    eventually(
      async () => (await fetch(`${url}healthz`)).ok,
      () => `${url} is not ready`,
    );
  for (const url of urls) await ready(url);

  const over = new AbortController();
  const keys: string[] = [];
  const loads = ['x', 'y', 'z'].map((name) => load(urls, name, keys, over.signal));
  const written = (count: number) =>
    eventually(
      () => keys.length >= count,
      () => `${count} writes: ${keys.length}`,
    );
  await written(100);
  servers[0]?.child.kill('SIGKILL');
  await written(keys.length + 200);
  over.abort();
  await Promise.all(loads);

  // every replica has received what was acknowledged, and applies it a moment later
  await Promise.all([second, third].flatMap((url) => keys.map((key) => shown(url, key, `value of ${key}`))));
  const bytes = randomBytes(1000);
  t.is((await fetch(`${second}bytes`, { method: 'PUT', body: bytes })).status, 204);
  await shown(third, 'bytes', bytes);
  t.is((await fetch(`${second}x-0`, { method: 'DELETE' })).status, 204);
  await shown(third, 'x-0', 'no x-0\n');

  const last = start(3);
  await shows(last, /listening on \d+\n/);
  const url = urlOf(last);
  await ready(url);
  // first stopped: none of the two is to be missed alone
  for (const signal of ['SIGSTOP', 'SIGKILL'] as const) for (const { child } of servers.slice(1)) child.kill(signal);
  await eventually(
    async () => (await (await fetch(`${url}healthz`)).text()) === 'wedged\n',
    () => 'the last is not wedged',
  );
  t.is((await fetch(`${url}healthz`)).status, 503);
  const forced = await runCli('force', 'cache-3', '--yes', ...flags);
  t.is(forced.code, 0, forced.stderr);
  await ready(url);
  t.is((await fetch(`${url}x-1`)).status, 200);
  last.child.kill('SIGTERM');
});

test.serial('a cache takes no writes before it has joined, and ends if it is refused', async (t) => {
  const { start } = await cache(t, { VOTERS: '2' });
  const first = start(0);
  await shows(first, /listening on \d+\n/);
  const put = await fetch(`${urlOf(first)}early`, { method: 'PUT', body: 'nobody will expect it later' });
  t.deepEqual([put.status, await put.text()], [503, 'joining\n']);
  const second = start(1);
  for (const server of [first, second])
    await eventually(async () => (await fetch(`${urlOf(server)}healthz`)).ok, 'ready');
  t.is((await fetch(`${urlOf(first)}early`)).status, 404);
  // the same port of the domain once more
  const third = start(1);
  await once(third.child, 'exit');
  t.is(third.child.exitCode, 1);
  await shows(third, /TransportError: .*EADDRINUSE/);
});

/** The events of a departure board, as they come. */
async function* eventsOf(url: string, signal: AbortSignal): AsyncGenerator<{ kind: string; data: unknown }> {
  const { body } = await fetch(`${url}events`, { signal });
  let text = '';
  for await (const chunk of body?.pipeThrough(new TextDecoderStream()) ?? []) {
    const blocks = (text += chunk).split('\n\n');
    text = blocks.pop() ?? '';
    for (const block of blocks) {
      const [, kind = '', data = ''] = /^event: (.*)\ndata: (.*)$/.exec(block) ?? [];
      yield { kind, data: JSON.parse(data) };
    }
  }
}

interface Board {
  readonly total: number;
  readonly last: readonly { readonly number: number; readonly by: string }[];
}

test.serial(
  'a page of the departure board finds the other replicas, and the board survives the loss of one',
  async (t) => {
    const domain = freshDomain();
    const replicas = ['north', 'east', 'south', 'west'].map((name) => run(t, 'departure-board', domain, name));
    for (const replica of replicas) await shows(replica, /one of (\w+, ){3}\w+\n/);
    const over = new AbortController();
    t.teardown(() => over.abort());
    const urls = replicas.map(({ output }) => /http:\S+/.exec(output)?.[0] ?? '');
    const [first = '', second = ''] = urls;

    t.regex(await (await fetch(first)).text(), /<title>Departures</);
    const airports = (await (await fetch(`${first}airports`)).json()) as unknown[];
    t.true(airports.length > 3000);

    let named: unknown;
    for await (const { kind, data } of eventsOf(first, over.signal)) {
      if (kind === 'urls') named = data;
      if (kind === 'board') break;
    }
    t.deepEqual((named as string[]).sort(), [...urls].sort());

    replicas[0]?.child.kill('SIGKILL');
    await shows(replicas[1] as Running, /one of \w+, \w+, \w+\n/);
    let numbers: number[] = [];
    for await (const { kind, data } of eventsOf(second, over.signal)) {
      if (kind !== 'board') continue;
      const { total, last } = data as Board;
      numbers = last.map(({ number }) => number);
      t.is(numbers[0], total);
      if (new Set(last.map(({ by }) => by)).size === 3 && !last.some(({ by }) => by === 'north')) break;
    }
    t.deepEqual(
      numbers,
      numbers.map((_, i) => (numbers[0] ?? 0) - i),
    );
    for (const { child } of replicas) child.kill('SIGTERM');
  },
);
