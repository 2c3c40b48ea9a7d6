/** Directories that releases 0.2.0 and 0.3.0 have written. Their logs replay by the rules of their time. */
import { cpSync } from 'node:fs';
import path from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { Nobody, start } from 'nact';
import { RateLimitStore } from '../../../actors/web/adapters/express-rate-limit.js';
import { hostOf } from '../../../actors/groups/host/registry.js';
import * as core from '../../../actors/index.js';
import * as tools from '../../../actors/toolkit/index.js';
import { stageOf } from '../../harness/stage.js';
import { patient, rememberingLogger } from '../../harness/systems.js';
import { eventually } from '../../harness/waiting.js';
import { load, needing, type Release } from './release.js';

const present = { ...core, ...tools, hostOf, RateLimitStore };
const modules = ['index.js', 'toolkit/index.js', 'host/registry.js', 'adapters/express-rate-limit.js'];
const withReleases = needing(test.serial, '0.2.0', '0.3.0');
const hour = 3_600_000;
const durable = true;
let systems = 0;

/** Returns a function that starts nodes of one domain, of this tree by default. */
function domainOf(t: ExecutionContext) {
  const { folder } = stageOf(t);
  const hub = core.memoryHub();
  const { logger } = rememberingLogger();
  return async (name: string, release?: Release) => {
    const library = release ? await load<typeof present>(release, ...modules) : present;
    // the nodes of this tree that join 'crashed' share its directory, as the processes of one machine must
    const directory = path.join(folder, release || name === 'a' ? name : 'crashed');
    const options = { ...patient, domain: 'd', name, logger, directory, transport: library.memory(hub) };
    const system = start({ name: `${name}${++systems}` }, library.groups(options));
    const leave = () => library.leaveDomain(system);
    t.teardown(async () => void (await leave()));
    /** Gives the name `crashed` what a crash of this node would leave: logs without a last snapshot. */
    const crash = async (): Promise<void> => {
      const filter = (source: string) => !path.basename(source).includes('lock');
      cpSync(directory, path.join(folder, 'crashed'), { recursive: true, filter });
      await leave();
    };
    return { library, system, leave, crash };
  };
}

type Node = Awaited<ReturnType<ReturnType<typeof domainOf>>>;

withReleases('a queue replays each part of its log by the rules under which it was written', async (t) => {
  const open = domainOf(t);
  const queueOf = ({ library, system }: Node, work?: (data: string) => string) =>
    library.jobs<string>(system, 'work', work, { durable });
  const a = await open('a', '0.3.0');
  const queue = queueOf(a, (data) => data);
  await queue.pause();
  for (const id of ['cancelled', 'done']) await queue.add(id, { id });
  await queue.cancel('cancelled');
  // the pause did not hold beside 0.2.0
  const b = await open('b', '0.2.0');
  await queueOf(b).ready();
  t.is(await queue.result('done'), 'done');
  await b.leave();
  await eventually(() => queue.isPaused(), 'the pause holds again');
  await queue.add('waiting', { id: 'waiting' });
  await a.crash();

  const again = queueOf(await open('crashed'));
  const jobs = await Promise.all(['cancelled', 'done', 'waiting'].map((id) => again.get(id)));
  t.like(jobs, [{ state: 'failed' }, { state: 'done', result: 'done' }, { state: 'waiting' }]);
  t.true(await again.isPaused());
});

withReleases('a timer that was refused beside 0.2.0 is refused in the replay too', async (t) => {
  const open = domainOf(t);
  const attempt = (outcomes: readonly string[], _: null, ctx: core.ReplicatedContext<null>) => {
    try {
      ctx.after(hour, null);
      return [...outcomes, 'set'];
    } catch {
      return [...outcomes, 'refused'];
    }
  };
  const attemptAt = async ({ library, system }: Node) => {
    const ref = library.spawnReplicated(system, attempt, 'attempts', { initialState: [], durable });
    await library.multicast(ref, null).durable;
    return library.read(ref, (outcomes) => outcomes, { linearizable: true });
  };
  const a = await open('a', '0.2.0');
  await attemptAt(a);
  const b = await open('b', '0.3.0');
  await attemptAt(b);
  await a.leave();
  await b.crash();
  t.deepEqual(await attemptAt(await open('crashed')), ['refused', 'refused', 'set']);
});

withReleases('every and a send to an actor, which 0.3.0 refused, are refused in the replay too', async (t) => {
  const open = domainOf(t);
  const attempt = (ends: string[], call: string, ctx: core.ReplicatedContext<string>): string[] => {
    try {
      if (call === 'send') ctx.send(new Nobody(), 1);
      else ctx.after(hour, 'tick', { name: 'beat', every: 1000 });
      return [...ends, 'works'];
    } catch (error) {
      return [...ends, (error as Error).name];
    }
  };
  const attemptAt = async (node: Node): Promise<string[]> => {
    const { library, system } = node;
    const ref = library.spawnReplicated(system, attempt, 'attempts', { initialState: [], durable });
    for (const call of ['send', 'after']) await library.multicast(ref, call).durable;
    return library.read(ref, (ends) => ends, { linearizable: true });
  };
  const a = await open('a', '0.3.0');
  await attemptAt(a);
  await a.crash();
  const [refused, works] = [
    ['InvalidOption', 'InvalidOption'],
    ['works', 'works'],
  ];
  const again = await open('crashed');
  t.deepEqual(await attemptAt(again), [...refused, ...works]);
  await again.leave();
  t.deepEqual(await attemptAt(await open('crashed')), [...refused, ...works, ...works]);
});

withReleases('entries of 0.2.0 expire in time, although its clock was far ahead', async (t) => {
  const open = domainOf(t);
  const a = await open('a', '0.2.0');
  a.library.hostOf(a.system).runtime.wall = () => Date.now() + 1000 * hour;
  const old = a.library.sharedMap(a.system, 'codes', { durable });
  await old.set('long', 1, { ttl: 10 * hour });
  await old.set('brief', 1, { ttl: 1000 });
  await a.leave();

  const map = tools.sharedMap((await open('a')).system, 'codes', { durable });
  await map.ready();
  await eventually(() => !map.has('brief'), 'the entry expires');
  t.deepEqual([...map.keys()], ['long']);
});

withReleases('a map of 0.2.0 evicts in the replay as it did, and its limit ends then', async (t) => {
  const open = domainOf(t);
  const a = await open('a', '0.2.0');
  const old = a.library.sharedMap(a.system, 'm', { durable, maxEntries: 2, whenFull: 'evict' });
  for (const key of 'wxy') await old.set(key, 1);
  await a.crash();

  const map = tools.sharedMap((await open('crashed')).system, 'm', { durable });
  await map.set('z', 1);
  t.deepEqual([...map.keys()], ['x', 'y', 'z']);
});

withReleases(
  'the counts of 0.2.0 go on in a store without a name, if it is the only one and its window fits',
  async (t) => {
    const open = domainOf(t);
    const storeOf = ({ library, system }: Node, windowMs: number) => {
      const store = new library.RateLimitStore(system, { durable });
      store.init({ windowMs });
      return async () => (await store.increment('ann')).totalHits;
    };
    const a = await open('a', '0.2.0');
    const old = storeOf(a, hour);
    t.deepEqual([await old(), await old()], [1, 2]);
    await a.crash();

    t.is(await storeOf(await open('crashed'), hour)(), 3);
    t.is(await storeOf(await open('b'), 60_000)(), 1);
    const c = await open('c');
    const [added] = [storeOf(c, 2 * hour), storeOf(c, hour)];
    t.is(await added(), 1);
  },
);
