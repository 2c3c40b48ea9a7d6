/** Jobs that stall or crash their processes, and jobs whose processes leave. A pause of a node stands for computing. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { environment } from '../../../../actors/index.js';
import { testDomain } from '../../../../actors/testkit/index.js';
import { type JobContext, jobs, type JobsOptions } from '../../../../actors/toolkit/index.js';
import { secondTier } from '../../../harness/tiers.js';
import { times } from '../trio.js';
import { sleep } from './sleeping.js';

type Work = (data: string, job: JobContext, node: { system: Ref<never>; name: string }) => unknown;

/** A node `adder` without a function, and workers. `begun` lists the attempts. */
async function crew(t: ExecutionContext, workers: readonly string[], work: Work, options: JobsOptions = {}) {
  const begun: { data: string; name: string; at: number }[] = [];
  const shop = await testDomain({
    nodes: ['adder', 'witness', ...workers],
    spawn(system, name) {
      const f = (data: string, job: JobContext) => {
        begun.push({ data, name, at: environment(system).now() });
        return work(data, job, { system, name });
      };
      return jobs<string>(system, 'work', workers.includes(name) ? f : undefined, options);
    },
  });
  t.teardown(() => shop.stop());
  await shop.until(Promise.all(shop.nodes.map(({ actors }) => actors.ready())));
  const queue = shop.node('adder').actors;
  /** Lets the process of the attempt with this place stall. */
  const stall = async (place: number, millis: number) => {
    await shop.until(() => begun.length > place);
    const name = begun[place]?.name ?? '';
    shop.pause(name);
    await shop.advance(millis);
    shop.resume(name);
  };
  return { shop, queue, begun, stall };
}

for (const replica of [true, false]) {
  test.serial(`the result of a worker that was excluded meanwhile counts, with replica: ${replica}`, async (t) => {
    const { shop, queue, begun, stall } = await crew(t, [], () => undefined, { maxCrashes: 1 });
    const { system } = await shop.join('slow');
    const slow = async () => {
      begun.push({ data: '', name: 'slow', at: 0 });
      await sleep(system, 50);
      return 'late';
    };
    jobs(system, 'work', slow, { replica });
    const { id, done } = queue.add('report');
    const incarnation = shop.node('slow').id;
    await stall(0, 4000);
    t.is(await shop.until(done), 'late');
    t.not(shop.node('slow').id, incarnation);
    t.is(begun.length, 1);
    t.like(await shop.until(queue.get(id)), { state: 'done' });
    await shop.expectConverged();
  });
}

test.serial('a job that stalls its process and goes on afterwards is kept by its first worker', async (t) => {
  const signals: AbortSignal[] = [];
  const { shop, queue, begun, stall } = await crew(t, ['a', 'b', 'c'], async (_, { signal }, { system, name }) => {
    signals.push(signal);
    await sleep(system, 10_000, signal);
    return name;
  });
  const { done } = queue.add('report');
  await stall(0, 4000);
  t.is(await shop.until(done), begun[0]?.name);
  t.deepEqual(
    signals.map(({ aborted }) => aborted),
    [false, true],
  );
  t.like(await shop.until(queue.counts()), { running: 0, done: 1 });
  await shop.expectConverged();
});

test.serial('exclusions do not add up to maxCrashes, but late throws add up to the attempts', async (t) => {
  const { shop, queue, begun, stall } = await crew(
    t,
    ['a'],
    (_, __, { system }) => sleep(system, 50).then(() => Promise.reject(new Error('no luck'))),
    { maxCrashes: 2, attempts: 4, backoff: 10 },
  );
  const { done } = queue.add('report');
  for (let attempt = 0; attempt < 4; attempt++) await stall(attempt, 2500);
  await t.throwsAsync(shop.until(done), { message: /no luck/ });
  t.is(begun.length, 4);
});

test.serial('the late result of a job that was removed does not end a new job with its id', async (t) => {
  const { shop, queue, begun } = await crew(t, ['a'], (data, _, { system }) => sleep(system, 50).then(() => data));
  void queue.add('old', { id: 'x' });
  await shop.until(() => begun.length === 1);
  shop.pause('a');
  await shop.advance(2500);
  t.true(await shop.until(queue.remove('x')));
  const { done } = await shop.until(queue.add('new', { id: 'x' }));
  shop.resume('a');
  t.is(await shop.until(done), 'new');
});

test.serial('jobs of a stalled process that had not begun there are cleared with it', async (t) => {
  const { shop, queue, begun, stall } = await crew(t, ['a'], (data) => data, { concurrency: 20, maxCrashes: 1 });
  const all = Promise.all(times(20, (n) => queue.add(`job ${n}`).done));
  await stall(0, 2500);
  const since = shop.now;
  await shop.until(all);
  t.is(begun.length, 20);
  t.true(shop.now - since < 1500);
});

test.serial('partitions do not add up to maxCrashes', async (t) => {
  const { shop, queue, begun } = await crew(
    t,
    ['a'],
    (_, { signal, attempt }, { system }) => (attempt > 3 ? 'done' : sleep(system, 1e6, signal)),
    { maxCrashes: 2 },
  );
  const { done } = queue.add('import');
  for (let cuts = 1; cuts <= 3; cuts++) {
    await shop.until(() => begun.length === cuts);
    shop.partition(['a']);
    await shop.advance(2500);
    shop.heal();
  }
  t.is(await shop.until(done), 'done');
});

test.serial('the crash of one process leaves the jobs of the others alone', async (t) => {
  const { shop, queue, begun } = await crew(t, ['a', 'b', 'c'], (_, __, { system }) => sleep(system, 6000));
  const { done } = queue.add('report');
  await shop.until(() => begun.length === 1);
  shop.crash('c');
  await shop.until(done);
  t.is(begun.length, 1);
});

/** Crashes the process of each attempt at `poison`, and starts it again after so many milliseconds. */
async function poisoned(t: ExecutionContext, workers: readonly string[], downMillis: number, options: JobsOptions) {
  const running = new Map<string, Set<string>>();
  const neighbours: number[] = [];
  const down = new Set<string>();
  let mostDown = 0;
  const team = await crew(
    t,
    workers,
    async (data, _, { system, name }) => {
      const here = running.get(name) ?? new Set();
      running.set(name, here.add(data));
      await sleep(system, data === 'poison' || data === 'brief' ? 100 : 600);
      here.delete(data);
      if (data !== 'poison') return data;
      neighbours.push(here.size);
      running.delete(name);
      mostDown = Math.max(mostDown, down.add(name).size);
      team.shop.crash(name);
      void sleep(team.shop.node('adder').system, downMillis).then(() => down.delete(name) && team.shop.start(name));
      return new Promise(() => undefined);
    },
    options,
  );
  return { ...team, neighbours, mostDown: () => mostDown };
}

for (const maxCrashes of [1, 4]) {
  secondTier.serial(
    `a job that crashes its process runs again after a pause and alone, up to ${maxCrashes}`,
    async (t) => {
      const { shop, queue, begun, neighbours } = await poisoned(t, ['a'], 200, { concurrency: 4, maxCrashes });
      const poison = queue.add('poison');
      // these come due while the suspects run
      for (let delay = 1000; delay < 12_000; delay += 90) void queue.add('brief', { delay });
      const healthy = times(12, (n) => `job ${n}`);
      t.deepEqual(await shop.until(Promise.all(healthy.map((data) => queue.add(data).done))), healthy);
      await t.throwsAsync(shop.until(poison.done), { message: /maxCrashes/ });
      t.deepEqual(neighbours, [3, ...times(Math.max(1, maxCrashes - 1), () => 0)]);
      const starts = begun.filter(({ data }) => data === 'poison').map(({ at }) => at);
      t.true(starts.every((at, place) => at - (starts[place - 1] ?? 0) >= 1000));
      for (const data of healthy) t.true(begun.filter((each) => each.data === data).length <= 2);
      await shop.expectConverged();
    },
  );
}

secondTier.serial('a job that crashes its processes spares the last one while the others start again', async (t) => {
  const { shop, queue, mostDown } = await poisoned(t, ['a', 'b', 'c'], 15_000, { maxCrashes: 5 });
  await t.throwsAsync(shop.until(queue.add('poison').done, 200_000), { message: /lost 5 times/ });
  t.is(mostDown(), 2);
});

secondTier.serial('the pause after a crash counts from the crash, also if the queue was quiet for long', async (t) => {
  const { shop, queue, begun } = await crew(t, ['a', 'b'], (_, __, { system }) => sleep(system, 1e6), {
    concurrency: 2,
  });
  void queue.add('hungry');
  await shop.advance(40_000);
  shop.crash('a');
  await shop.advance(5000);
  t.is(begun.length, 1);
  await shop.until(() => begun.length === 2);
  void queue.add('neighbour');
  await shop.advance(20_000);
  t.is(begun.length, 2);
});

test.serial('the last process does get the job of one that stays away', async (t) => {
  const { shop, queue, begun } = await crew(t, ['a', 'b'], (_, __, { system, name }) =>
    sleep(system, 100).then(() => name),
  );
  const { done } = queue.add('report');
  await shop.until(() => begun.length === 1);
  shop.crash('a');
  t.is(await shop.until(done, 10_000), 'b');
});

test.serial('suspects do not hold up a queue for long, not even if running jobs wait for them', async (t) => {
  const { shop, queue, begun } = await crew(
    t,
    ['a'],
    (data, _, { system }) => (data === 'parent' ? jobs(system, 'work').result('child') : sleep(system, 5000)),
    { concurrency: 50 },
  );
  const all = [queue.add('parent'), ...times(48, () => queue.add('long')), queue.add('long', { id: 'child' })];
  await shop.advance(4000);
  t.is(begun.length, 50);
  shop.crash('a');
  shop.start('a');
  await t.notThrowsAsync(shop.until(Promise.all(all.map(({ done }) => done)), 45_000));
});

for (const heeds of [true, false]) {
  test.serial(`an orderly leave is no crash, if the job ${heeds ? 'heeds' : 'ignores'} its signal`, async (t) => {
    const { shop, queue, begun } = await crew(
      t,
      ['a'],
      (_, { signal, attempt }, { system }) => (attempt > 3 ? 'done' : sleep(system, 1e6, heeds ? signal : undefined)),
      { maxCrashes: 1 },
    );
    const { done } = queue.add('import');
    for (let deploys = 1; deploys <= 3; deploys++) {
      await shop.until(() => begun.length === deploys);
      await shop.leave('a');
      t.like(await shop.until(queue.counts()), { waiting: 1 });
      shop.start('a');
    }
    t.is(await shop.until(done), 'done');
  });
}
