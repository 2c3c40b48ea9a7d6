/** Sends to a queue and a topic beside processes of release 0.2.0. */
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import test from 'ava';
import { dispatch, start } from 'nact';
import * as core from '../../../actors/index.js';
import * as tools from '../../../actors/toolkit/index.js';
import { rememberingLogger } from '../../harness/systems.js';
import { eventually } from '../../harness/waiting.js';
import { compile, previousRelease, secondRelease } from './release.js';

const present = { ...core, ...tools };
type Library = typeof present;

test('sends wait for the last older replica, and then reach older processes without one', async (t) => {
  const release = previousRelease();
  if ('why' in release) {
    t.log(`not tried with a previous release: ${release.why}`);
    return void t.pass();
  }
  const built = compile(t, secondRelease);
  const load = (file: string) => import(pathToFileURL(path.join(built, 'actors', file)).href) as Promise<object>;
  const older = Object.assign({}, ...(await Promise.all(['index.js', 'toolkit/index.js'].map(load)))) as Library;
  const hub = core.memoryHub();
  const { logger } = rememberingLogger();
  const open = async (library: Library, name: string, replica: boolean) => {
    const system = start({ name }, library.groups({ domain: 'd', name, logger, transport: library.memory(hub) }));
    t.teardown(() => library.leaveDomain(system));
    const [done, heard] = [[] as number[], [] as number[]];
    const work = library === older ? (n: number) => void done.push(n) : undefined;
    const mails = library.jobs<number>(system, 'mails', work, { replica, attempts: 2 });
    const news = library.topic<number>(system, 'news', { replica });
    await Promise.all([mails.ready(), news.ready()]);
    news.subscribe().subscribe((n) => heard.push(n));
    await news.ready();
    return { system, mails, news, done, heard };
  };
  const today = await open(present, 'today', true);
  const holder = await open(older, 'holder', true);
  const client = await open(older, 'client', false);
  const forward: core.ReplicatedFunc<number, number> = (count, n, ctx) => {
    ctx.send(today.mails, n);
    ctx.send(today.news, n);
    return count + 1;
  };
  const orders = core.spawnReplicated(today.system, forward, 'orders', { initialState: 0 });
  for (const n of [1, 2, 3]) dispatch(orders, n);
  const reasons = () => JSON.stringify(core.explain(orders).sends ?? []).match(/release 0\.2\.0/g)?.length;
  await eventually(() => reasons() === 2, 'both targets to refuse');
  t.deepEqual([holder.done, holder.heard, today.heard], [[], [], []]);

  await older.leaveDomain(holder.system);
  await eventually(() => client.done.length >= 3 && client.heard.length >= 3, 'the jobs and the news');
  t.deepEqual(
    [client.done, client.heard],
    [
      [1, 2, 3],
      [1, 2, 3],
    ],
  );

  await t.throwsAsync(open(older, 'late', true), { message: /upgrade that node/ });
  dispatch(orders, 4);
  await eventually(() => client.done.includes(4) && client.heard.includes(4), 'a send after the refusal');
});
