/** `jobs` in the test kit. */
import test from 'ava';
import { type Ref, spawnStateless, stop } from 'nact';
import { environment } from '../../../actors/index.js';
import { type JobContext, jobs, type JobsOptions } from '../../../actors/toolkit/index.js';
import { secondTier } from '../../harness/tiers.js';
import { times, trio } from './trio.js';

/** A queue whose jobs take as many milliseconds as their data says, and return the node's name and the attempt. */
function sleepers(options: JobsOptions = {}, begun: JobContext[] = []) {
  return (system: Ref<unknown>, name: string) => {
    const sleep = (millis: number, job: JobContext) =>
      new Promise<string>((resolve, reject) => {
        begun.push(job);
        environment(system).after(millis, () => resolve(`${name}${job.attempt}`));
        job.signal.addEventListener('abort', reject);
      });
    return jobs(system, 'sleep', sleep, { ...options, replica: name !== 'c' });
  };
}

test.serial('the least busy process gets a job, up to its concurrency', async (t) => {
  const { a, c, now } = await trio(t, sleepers({ concurrency: 2 }));
  void c.add(5000);
  for (const name of ['b1', 'c1', 'b1', 'c1']) t.is(await now(c.add(1).done), name);
  void times(9, () => a.add(5000));
  t.deepEqual(await now(a.counts()), { delayed: 0, waiting: 4, running: 6, done: 4, failed: 0 });
  t.deepEqual(
    a.explain().summary?.map(({ rows }) => [...rows].length),
    [1, 10, 3],
  );
});

for (const fault of ['crash', 'partition'] as const) {
  test.serial(
    `after a ${fault} another process does the job, and its result reaches the one that added it`,
    async (t) => {
      const begun: JobContext[] = [];
      const { shop, a, now } = await trio(t, sleepers({}, begun));
      let { done } = await now(a.add(2000, { id: 'mine' }));
      if (fault === 'crash') shop.crash('a');
      else shop.partition(['a']);
      await shop.advance(4000);
      shop.heal();
      if (fault === 'crash') ({ done } = shop.start('a').actors.add(2000, { id: 'mine' }));
      t.is(await now(done), 'b2');
      t.deepEqual(
        begun.map(({ signal }) => signal.aborted),
        [true, false],
      );
    },
  );
}

test.serial('jobs begin by priority and delay, and can be listed and removed', async (t) => {
  const { shop, a, c, now, fails } = await trio(t, (system, name) =>
    jobs<string>(system, 'mails', { replica: name !== 'c' }),
  );
  const late = a.add('late', { delay: 1000, priority: -9 });
  const unwanted = a.add('unwanted');
  await now(
    Promise.all([a.add('last', { priority: 2 }), a.add('second', { id: 'x' }), a.add('first', { priority: -1 })]),
  );
  t.like(await now(c.add('again', { id: 'x' })), { isNew: false });
  t.true(await now(c.remove(unwanted.id)));
  t.like(await fails(unwanted.done, 'JobFailed'), { outcome: 'removed' });
  await fails(a.result('x', { timeout: 10 }), 'WaitTimedOut');
  const order = ['first', 'second', 'last', 'late'];
  for (const each of [a, c])
    t.deepEqual(
      (await now(each.waiting())).map(({ data }) => data),
      order,
    );
  const done: string[] = [];
  jobs(shop.node('b').system, 'mails', (mail: string) => done.push(mail));
  await now(late.done);
  t.deepEqual(done, order);
  t.like(await now(c.get('x')), { state: 'done', result: 2, attempt: 1 });
});

test.serial('a job that throws is tried again after growing pauses, then fails, and can be retried', async (t) => {
  const begun: number[] = [];
  const { a, b, now, fails } = await trio(t, (system) => {
    const f = () => (begun.push(environment(system).now()) > 3 ? 'sent' : Promise.reject(new Error('no line')));
    return jobs(system, 'mails', f, { attempts: 3, backoff: 200 });
  });
  const { id, done } = a.add(null);
  await fails(done, 'JobFailed', /no line/);
  t.deepEqual(
    begun.map((at) => Math.floor((at - (begun[0] ?? 0)) / 100)),
    [0, 2, 6],
  );
  t.like(await now(b.failed()), [{ id, attempt: 3, error: 'Error: no line' }]);
  t.deepEqual(await now(Promise.all([b.retry(id), b.retry(id), b.result(id)])), [true, false, 'sent']);
});

test.serial('the backlog and the kept results have limits', async (t) => {
  const { a, now, fails } = await trio(t, sleepers({ maxBacklog: 2, keep: 1, maxBytes: 100 }));
  await fails(a.add(1, { id: 'x'.repeat(100) }), 'ToolFull', /maxBytes/);
  const [first, second] = [a.add(100), a.add(200)];
  await fails(a.add(1).done, 'ToolFull', /maxBacklog is 2/);
  t.false(await now(a.remove(first.id)));
  await now(second.done);
  t.like(await fails(a.result(first.id), 'JobFailed'), { outcome: 'unknown' });
});

test.serial('close waits for running jobs, and its timeout hands them on', async (t) => {
  const { a, b, c, now, fails } = await trio(t, sleepers());
  const [short, long] = [c.add(200), c.add(1000)];
  await now(long);
  await now(Promise.all([a.ready(), b.ready()]));
  await fails(b.close({ timeout: 10 }), 'WaitTimedOut');
  t.deepEqual(await now(Promise.all([short.done, long.done])), ['a1', 'c2']);
  const { done } = await now(a.add(100));
  await now(a.close());
  t.is(await done, 'a1');
});

secondTier.serial(
  'a job whose result cannot be sent is done, and only those who wait for the result get an error',
  async (t) => {
    const results = { odd: Symbol('odd'), large: Buffer.alloc(70 * 1024 * 1024) };
    const { a, b, now, fails } = await trio(t, (system) =>
      jobs(system, 'odd', (which: keyof typeof results) => results[which], { attempts: 3 }),
    );
    for (const [which, why] of [
      ['odd', /NotEncodable/],
      ['large', /MessageTooLarge/],
    ] as const) {
      t.like(await fails(a.add(which, { id: which }).done, 'JobFailed', why), { outcome: 'unsendable' });
      await fails(b.result(which), 'JobFailed', why);
      const job = await now(b.get(which));
      t.like(job, { state: 'done', attempt: 1, result: undefined });
      t.regex(job?.error ?? '', why);
    }
    t.deepEqual(await now(a.failed()), []);
  },
);

test.serial('the stop of a parent aborts its jobs, and a job that loses too many processes fails', async (t) => {
  const { shop, a, b, c, now, fails } = await trio(t, (system) => system);
  const begun: JobContext[] = [];
  const parent = spawnStateless(a, () => undefined, 'parent');
  sleepers({ maxCrashes: 1 }, begun)(parent, 'a');
  const { done } = jobs(c, 'sleep').add(1e6);
  await shop.expectConverged();
  const copy = { ...begun[0] };
  stop(parent);
  t.true(copy.signal?.aborted);
  await now(sleepers({ keep: 5 }, begun)(b, 'b').ready());
  await shop.until(() => begun.length === 2);
  shop.crash('b');
  await fails(done, 'JobFailed', /maxCrashes/);
});
