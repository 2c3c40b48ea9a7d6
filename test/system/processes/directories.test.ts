/** On one machine, a domain has one directory, and a directory has one domain (D25). */
import { cpSync, mkdirSync, readdirSync, symlinkSync } from 'node:fs';
import { join, relative } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import test, { type ExecutionContext } from 'ava';
import type { EventProcess } from '../../harness/event-process.js';
import { freePort } from '../../harness/ports.js';
import { root } from '../../harness/stage.js';
import { secondTier } from '../../harness/tiers.js';
import { call, kill, machineOf, told } from './sessions.js';

function projects(t: ExecutionContext, setup: Parameters<typeof machineOf>[1] = {}) {
  const machine = machineOf(t, { handles: 'by ready', ...setup });
  return { ...machine, books: join(machine.folder, 'books'), teas: join(machine.folder, 'teas') };
}

/** How a start ends: `ready`, or the name of the failure. */
async function outcomeOf(node: EventProcess): Promise<unknown> {
  const { event, name } = await node.event(({ event }) => event === 'ready' || event === 'failure', 'outcome');
  return name ?? event;
}

test.serial('a newcomer with another directory is refused, and leaves nothing in it', async (t) => {
  const { join: start, run, books, teas } = projects(t);
  const first = await start('books', { directory: books });
  await call(first, 'set ann in');
  const failure = await told(run('teas', { directory: teas }), 'failure');
  t.is(failure['name'], 'DomainRefused');
  for (const part of [`'${books}'`, `'${teas}'`, 'a domain name of its own'])
    t.true(String(failure['message']).includes(part), part);
  t.deepEqual(readdirSync(teas), []);
  t.like(await call(first, 'fetch ann'), { value: 'in' });
  t.is(Math.max(...first.events.map(({ size }) => Number(size ?? 0))), 1);
});

test.serial('another path to the same directory gets in, and so does a script', async (t) => {
  const { join: start, books, teas } = projects(t);
  await call(await start('books', { directory: books }), 'set ann in');
  symlinkSync(books, teas);
  const others = [
    start('link', { directory: relative(root, teas) }),
    start('script', { directory: books, script: true }),
  ];
  for (const other of await Promise.all(others)) t.like(await call(other, 'fetch ann'), { value: 'in' });
});

secondTier.serial('a refused project keeps its older data, and does not displace the running one', async (t) => {
  const { join: start, run, books, teas } = projects(t);
  const earlier = await start('teas', { directory: teas });
  await call(earlier, 'set bob in');
  await kill(earlier);
  const first = await start('books', { directory: books });
  t.is(await outcomeOf(run('teas', { directory: teas })), 'DomainRefused');
  t.like(await call(first, 'fetch bob'), { value: null });
  await kill(first);
  t.like(await call(await start('teas', { directory: teas }), 'fetch bob'), { value: 'in' });
});

const stallingProjects = {
  'on the default transport': { setup: {}, hasDirectory: true },
  'over UDP multicast': { setup: { over: 'udp', insecure: true }, hasDirectory: true },
  'without a directory': { setup: {}, hasDirectory: false },
} as const;

for (const [how, { setup, hasDirectory }] of Object.entries(stallingProjects)) {
  secondTier.serial(`a project with older data does not displace one that stalls ${how}`, async (t) => {
    const { join: start, run, books, teas } = projects(t, setup);
    const earlier = await start('teas', { directory: teas });
    await call(earlier, 'set bob in');
    await kill(earlier);
    const first = await start('books', hasDirectory ? { directory: books } : {});
    await call(first, 'set ann in');
    first.child.kill('SIGSTOP');
    const outcome = outcomeOf(run('teas', { directory: teas }));
    // enough time to recover the older data, if the newcomer tried
    await Promise.race([outcome, sleep(3000)]);
    first.child.kill('SIGCONT');
    t.is(await outcome, 'DomainRefused');
    t.like(await call(first, 'fetch ann'), { value: 'in' });
  });
}

secondTier.serial('a copy of the directory is another one', async (t) => {
  const { join: start, run, books, teas } = projects(t);
  await call(await start('books', { directory: books }), 'set ann in');
  cpSync(books, teas, { recursive: true });
  t.is(await outcomeOf(run('copy', { directory: teas })), 'DomainRefused');
});

secondTier.serial('of two projects that start together, one runs', async (t) => {
  const { run, books, teas } = projects(t);
  const both = [run('books', { directory: books }), run('teas', { directory: teas })];
  const outcomes = await Promise.all(both.map(outcomeOf));
  t.deepEqual(outcomes.map(String).sort(), ['DomainRefused', 'ready']);
});

const brisk = { detector: { heartbeat: 50, timeout: 400 } };

async function threePorts(): Promise<[number, number, number]> {
  return [await freePort(), await freePort(), await freePort()];
}

/** A transport that hears only its seeds, and those whose seed it is. */
function apart(port: number, ...seeds: number[]) {
  const at = (each: number): string => `127.0.0.1:${each}`;
  return { over: { listen: at(port), seeds: seeds.map(at) }, insecure: true };
}

secondTier.serial('of processes that share a directory and start together unheard, one runs', async (t) => {
  const { run, books } = projects(t, brisk);
  mkdirSync(books);
  const ports = await threePorts();
  const all = ports.map((port) => run(`at ${port}`, { directory: books, ...apart(port) }));
  const outcomes = await Promise.all(all.map(outcomeOf));
  t.deepEqual(outcomes.map(String).sort(), ['DomainRefused', 'DomainRefused', 'ready']);
});

secondTier.serial('a process joins no second domain beside the one that uses its directory', async (t) => {
  const { join: start, run, books } = projects(t, brisk);
  const [a, b, c] = await threePorts();
  await Promise.all([start('a', { directory: books, ...apart(a) }), start('b', apart(b))]);
  const failure = await told(run('c', { directory: books, ...apart(c, b) }), 'failure');
  t.regex(String(failure['message']), /in use by a process that it cannot hear/);
});

secondTier.serial('a restart does not wait for a domain with which it shares only a seed that is down', async (t) => {
  const { join: start, books } = projects(t);
  const [own, other, seed] = await threePorts();
  const earlier = await start('books', { directory: books, ...apart(own, seed) });
  await call(earlier, 'set ann in');
  await kill(earlier);
  await start('other', apart(other, seed));
  t.like(await call(await start('books', { directory: books, ...apart(own, seed) }), 'fetch ann'), { value: 'in' });
});

secondTier.serial('a project with older data does not displace a stalled one that has it as a seed', async (t) => {
  const { join: start, run, books, teas } = projects(t);
  const [own, other] = await threePorts();
  const earlier = await start('teas', { directory: teas, ...apart(own) });
  await call(earlier, 'set bob in');
  await kill(earlier);
  const first = await start('books', { directory: books, ...apart(other, own) });
  await call(first, 'set ann in');
  first.child.kill('SIGSTOP');
  const outcome = outcomeOf(run('teas', { directory: teas, ...apart(own) }));
  await Promise.race([outcome, sleep(3000)]);
  first.child.kill('SIGCONT');
  t.is(await outcome, 'DomainRefused');
  t.like(await call(first, 'fetch ann'), { value: 'in' });
});
