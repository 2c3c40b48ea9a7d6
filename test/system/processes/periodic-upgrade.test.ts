/** A keyed actor's `every` and a schedule's `skipStale` work beside the last release, and after it. */
import test from 'ava';
import { start } from 'nact';
import * as core from '../../../actors/index.js';
import * as sharding from '../../../actors/sharding/index.js';
import * as toolkit from '../../../actors/toolkit/index.js';
import { patient, rememberingLogger } from '../../harness/systems.js';
import { eventually, freshDomain } from '../../harness/waiting.js';
import { lastRelease, load, needing } from './release.js';

const present = { ...core, ...sharding, ...toolkit };
const every = 50;

/** Keeps its ticks, and how each try to start them has ended. */
function beat(list: string[], message: string, ctx: sharding.KeyedContext<string>): string[] {
  try {
    if (message === 'start') ctx.after(every, 'tick', { name: 'beat', every });
    return [...list, message];
  } catch (error) {
    return [...list, (error as Error).name];
  }
}

needing(test.serial, lastRelease)(
  'every and skipStale work through the upgrade, and replicas stay equal',
  async (t) => {
    t.timeout(120_000);
    const [domain, { logger, lines }] = [freshDomain(), rememberingLogger()];
    const older = await load<typeof present>(lastRelease, 'index.js', 'sharding/index.js', 'toolkit/index.js');
    let [runs, isDown] = [0, true];
    const back: (() => void)[] = [];
    const work = async (_: null, { signal }: toolkit.JobContext): Promise<void> => {
      if (isDown) await new Promise<void>((resolve) => back.push((signal.onabort = () => resolve())));
      else runs++;
    };
    const open = async (name: string, library: typeof present) => {
      const system = start(library.groups({ ...patient, domain, name, logger }));
      const leave = async (): Promise<void> => void (await library.leaveDomain(system));
      t.teardown(leave);
      const keyed = library.spawnSharded(system, beat, 'keyed', { initialState: [], shards: 1, rebalanceAfter: 0 });
      const queue = library.jobs(system, 'queue', work);
      const list = (): Promise<string[]> => library.read(keyed.of('k'), (all) => all, { linearizable: true });
      const begin = (): Promise<unknown> => library.multicast(keyed.of('k'), 'start').delivered;
      const unfinished = (): Promise<number> => queue.counts().then((n) => n.waiting + n.running + n.delayed);
      await Promise.all([queue.ready(), list()]);
      let size = 0;
      keyed.placement.subscribe(({ isSettled, nodes }) => (size = isSettled ? nodes.length : 0));
      return { queue, members: (): number => size, list, begin, unfinished, leave };
    };
    const [a, b] = [await open('a', present), await open('b', older)];
    await eventually(() => a.members() === 2 && b.members() === 2, 'two replicas of the shard');
    await a.begin();
    await a.queue.repeat('sync', null, { every, skipStale: true });
    const ticked = (count: number): Promise<void> =>
      eventually(async () => (await a.list()).filter((each) => each === 'tick').length >= count, `${count} ticks`);
    await ticked(10);
    const piled = await a.unfinished();
    await ticked((await a.list()).length + 10);
    t.true((await a.unfinished()) <= piled + 1);
    t.deepEqual((await b.list()).slice(0, 3), ['start', 'tick', 'tick']);

    await b.leave();
    await eventually(() => a.members() === 1, 'one replica of the shard');
    await ticked((await a.list()).length + 10);
    isDown = false;
    for (const resolve of back) resolve();
    await eventually(() => runs > piled + 3, 'further jobs of the schedule');
    t.notRegex(JSON.stringify(lines), /differ|malformed/);
  },
);
