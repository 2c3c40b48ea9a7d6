/** `leaveDomain` and `close` let leaders, holders of locks and jobs end before another process takes over. */
import test from 'ava';
import type { Ref } from 'nact';
import { environment, leaveDomain } from '../../../actors/index.js';
import { jobs, lock, sharedMap, type Tool, whileLeader } from '../../../actors/toolkit/index.js';
import { secondTier, sweep } from '../../harness/tiers.js';
import { sleep } from './jobs/sleeping.js';
import { trio } from './trio.js';

/** Opens a tool, and does `work` when it is this process's turn. */
type Use = (system: Ref<unknown>, work: (signal: AbortSignal) => Promise<void>) => Tool;

const uses: Record<string, Use> = {
  leader: (system, work) => whileLeader(system, 'billing', ({ signal }) => work(signal)),
  run(system, work) {
    const till = lock(system, 'till');
    void till.run(({ lost }) => work(lost));
    return till;
  },
  acquire(system, work) {
    const till = lock(system, 'till');
    void till.acquire().then(({ lost, release }) => work(lost).finally(release));
    return till;
  },
  job(system, work) {
    const queue = jobs(system, 'imports', (_, { signal }) => work(signal));
    void queue.add(null, { id: 'import' });
    return queue;
  },
};

const aborted = (signal: AbortSignal) => new Promise((resolve) => signal.addEventListener('abort', resolve));

for (const [kind, use] of Object.entries(uses)) {
  for (const how of ['leaveDomain', 'close'] as const) {
    test.serial(`${how} hands over only when the work has ended, which can still make calls: ${kind}`, async (t) => {
      const { shop, a, b, now } = await trio(t, (system) => system);
      const story: string[] = [];
      const tool = use(a, async (signal) => {
        story.push('a begins');
        await aborted(signal);
        await sleep(a, 800);
        await lock(a, 'ledger').run(({ lost }) => lost.aborted || sharedMap(a, 'notes').set('last step', 1));
        story.push('a ends');
      });
      const notes = sharedMap(b, 'notes');
      await shop.until(() => story.length === 1);
      await now(use(b, () => new Promise(() => story.push('b begins'))).ready());
      // without a timeout, closing a queue lets its jobs run to their end
      const options = kind === 'job' ? { timeout: 10 } : {};
      void (how === 'close' ? tool.close(options) : leaveDomain(a)).catch(() => undefined);
      await shop.until(() => story.length === 3, 1500);
      t.deepEqual(story, ['a begins', 'a ends', 'b begins']);
      t.truthy(await now(notes.fetch('last step')));
    });
  }

  test.serial(`leaveDomain waits no longer than its grace, and says so: ${kind}`, async (t) => {
    const { shop, a, b, now } = await trio(t, (system) => system);
    const begun: number[] = [];
    const hang = () => new Promise<void>(() => begun.push(shop.now));
    use(a, hang);
    await shop.until(() => begun.length === 1);
    await now(use(b, hang).ready());
    const since = shop.now;
    await shop.until(leaveDomain(a, { grace: 12_000 }), 15_000);
    await shop.until(() => begun.length === 2, 500);
    t.true((begun[1] ?? 0) - since >= 12_000);
    t.regex(shop.log.join('\n'), /has not ended within 12000 ms/);
  });
}

test.serial('a process that leaves takes no new lead, lock or job', async (t) => {
  const { shop, a, now } = await trio(t, (system) => system);
  let [running, begun] = [0, 0];
  const step = async () => {
    [running, begun] = [running + 1, begun + 1];
    await sleep(a, 70 + 30 * (begun % 4));
    running -= 1;
  };
  const queue = jobs(a, 'steps', step);
  for (let n = 0; n < 100; n++) {
    lock(a, 'till', { permits: 3 })
      .run(step)
      .catch(() => undefined);
    void queue.add(n);
  }
  await shop.until(() => running === 4);
  const [since, before] = [shop.now, begun];
  const left = leaveDomain(a);
  whileLeader(a, 'billing', step);
  await now(left);
  t.is(running, 0);
  t.true(begun - before <= 6);
  t.true(shop.now - since < 1000);
});

test.serial('a job that ends during close adds its follow-up, and later calls are refused', async (t) => {
  const { shop, a, b, now, fails } = await trio(t, (system) => system);
  const adder = jobs<number>(b, 'pages');
  const queue = jobs<number, boolean>(a, 'pages', async (page, { signal }): Promise<boolean> => {
    await sleep(a, 500, signal);
    return (await queue.add(page + 1, { id: 'next' })).isNew;
  });
  await now(queue.ready());
  const { done } = await now(adder.add(1));
  await shop.advance(50);
  await now(queue.close());
  t.true(await now(done));
  t.like(await now(adder.get('next')), { state: 'waiting', data: 2 });
  await fails(queue.add(3), 'NotAMember');
});

test.serial('a job that is done during a leave is not done again', async (t) => {
  const { shop, a, b, now } = await trio(t, (system, name) => ({
    queue: jobs(system, 'mails', () => sleep(system, 500).then(() => name)),
  }));
  const { done } = await now(b.queue.add(null));
  await now(a.queue.ready());
  await shop.leave('a');
  t.is(await now(done), 'a');
});

test.serial('close takes back a hold that is never released, and does not wait for its own caller', async (t) => {
  const { shop, a, b, now } = await trio(t, (system) => lock(system, 'till'));
  await now(a.acquire());
  await now(a.close());
  t.regex(shop.log.join('\n'), /not released within 5000 ms/);
  await t.notThrowsAsync(
    shop.until(
      b.run(() => b.close()),
      500,
    ),
  );
});

test.serial('leaveDomain checks its options, and still works in map', async (t) => {
  const { a, b, c, now } = await trio(t, (system) => system);
  t.throws(() => leaveDomain(a, { grace: -1 }), { name: 'InvalidOption', message: /grace.*-1/ });
  t.throws(() => leaveDomain(a, { patience: 1 } as never), { name: 'InvalidOption', message: /no option 'patience'/ });
  await now(Promise.all([a, b, c].map(leaveDomain)));
  t.true(environment(a).isStopped());
});

test.serial('a listener that always returns a promise does not hold up a leave', async (t) => {
  const { shop, a } = await trio(t, (system) => system);
  environment(a).onLeave(() => Promise.resolve());
  await t.notThrowsAsync(shop.until(leaveDomain(a), 1000));
});

for (const options of sweep([{}, { replica: false }, { shards: 4 }, { shards: 4, replica: false }] as const, [
  { shards: 4 },
])) {
  secondTier.serial(`leaveDomain finishes a map's writes of several steps: ${JSON.stringify(options)}`, async (t) => {
    const { a, b, now } = await trio(t, (system) => system);
    const [own, other] = [
      sharedMap<number>(a, 'm', options as object),
      sharedMap<number>(b, 'm', { ...options, replica: true } as object),
    ];
    await now(Promise.all([own.ready(), other.ready()]));
    const writes = [
      own.update('sum', () => sleep(a, 500).then(() => 1)),
      own.setMany(Array.from({ length: 4001 }, (_, i) => [`k${i}`, i] as const)),
      own.increment('sum'),
    ];
    await now(Promise.all([...writes, leaveDomain(a)]));
    t.like(await now(Promise.all([other.fetch('sum'), other.fetch('k4000')])), [{ value: 2 }, { value: 4000 }]);
  });
}

test.serial('leaveDomain finishes the open calls of tools without a replica', async (t) => {
  const { a, b, now } = await trio(t, (system) => system);
  const [map, queue] = [sharedMap(a, 'm', { replica: false }), jobs(a, 'q', { replica: false })];
  await now(Promise.all([sharedMap(b, 'm'), jobs(b, 'q'), map, queue].map((tool) => tool.ready())));
  t.like(await now(Promise.all([map.increment('sum'), queue.add(1), leaveDomain(a)])), [1, { isNew: true }]);
});

test.serial('the calls of a map that nobody holds do not hold up a leave', async (t) => {
  const { shop, a, now } = await trio(t, (system) => system);
  const map = sharedMap(a, 'm', { replica: false });
  const calls = Promise.allSettled([map.set('j', 1), map.update('k', () => 1)]);
  await shop.until(leaveDomain(a), 1000);
  t.like(await now(calls), [{ status: 'rejected' }, { status: 'rejected' }]);
});
