/** A clock that was far ahead, beside replicas of a release whose time then stalled, and in a directory of that release. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import test from 'ava';
import { start } from 'nact';
import { hostOf } from '../../../actors/host/registry.js';
import * as core from '../../../actors/index.js';
import * as tools from '../../../actors/toolkit/index.js';
import { rememberingLogger } from '../../harness/systems.js';
import { eventually } from '../../harness/waiting.js';
import { compile, previousRelease, secondRelease } from './release.js';

const hour = 3_600_000;
const present = { ...core, ...tools, hostOf };

test.serial('the time of an older state runs on, and an older replica stays equal', async (t) => {
  const release = previousRelease();
  if ('why' in release) {
    t.log(`not tried with a previous release: ${release.why}`);
    t.pass();
    return;
  }
  const built = compile(t, secondRelease);
  const load = (file: string) => import(pathToFileURL(path.join(built, 'actors', file)).href) as Promise<object>;
  const parts = await Promise.all(['index.js', 'toolkit/index.js', 'host/registry.js'].map(load));
  const older = Object.assign({}, ...parts) as typeof present;
  const folder = mkdtempSync(path.join(tmpdir(), 'nact-groups-clocks-'));
  const hub = core.memoryHub();
  const { logger } = rememberingLogger();
  const leavers: (() => Promise<void>)[] = [];
  t.teardown(async () => {
    await Promise.allSettled(leavers.map((leave) => leave()));
    rmSync(folder, { recursive: true, force: true });
  });
  const open = async (library: typeof present, name: string, ahead: () => number) => {
    const options = { domain: 'd', name, logger, directory: path.join(folder, name), transport: library.memory(hub) };
    const system = start({ name: `${name}${leavers.length}` }, library.groups(options));
    library.hostOf(system).runtime.wall = () => Date.now() + ahead();
    const leave = () => library.leaveDomain(system);
    leavers.push(leave);
    const map = library.sharedMap<number>(system, 'codes', { durable: true });
    await map.ready();
    return { map, leave };
  };

  const first = await open(older, 'a', () => 1000 * hour);
  await first.map.set('brief', 1, { ttl: 1000 });
  await first.map.set('long', 1, { ttl: 10 * hour });
  await first.leave();

  let slept = 0;
  const [a, b] = [await open(present, 'a', () => slept), await open(older, 'b', () => slept)];
  await eventually(() => !a.map.has('brief') && !b.map.has('brief'), 'the entry expires at both');

  // the older replica's write gets the time of the last message, which is two hours ago
  slept = 2 * hour;
  await b.map.set('by the older', 1, { ttl: hour });
  await a.map.set('by the newer', 1, { ttl: 50 });
  await eventually(() => !a.map.has('by the newer'), 'the entry expires');
  await b.map.fetch('');
  const versions = ({ map }: typeof a) => [...map.keys()].map((key) => [key, map.entry(key)?.version]);
  t.deepEqual([...a.map.keys()], ['long', 'by the older']);
  t.deepEqual(versions(b), versions(a));

  await a.leave();
  const c = await open(present, 'c', () => slept);
  await c.map.set('below the older', 1, { ttl: 50 });
  await eventually(() => !c.map.has('below the older'), 'the entry expires while the older replica is the oldest');
  await b.map.fetch('');
  t.deepEqual(versions(b), versions(c));
});
