/** Time limits, cancelling, failures, events and the pause of a queue. */
import test from 'ava';
import { environment } from '../../../../actors/index.js';
import { type JobContext, type JobFailed, jobs } from '../../../../actors/toolkit/index.js';
import { secondTier } from '../../../harness/tiers.js';
import { collect, times, trio } from '../trio.js';
import { sleep } from './sleeping.js';

/** Node `a` has the only worker, and `c` no replica. A job sleeps, or hangs without heeding its signal. */
function oneWorker(t: Parameters<typeof trio>[0], signals: AbortSignal[] = [], timeLimit?: number) {
  return trio(t, (system, name) => {
    const f = (millis: number | 'hang', { signal }: JobContext) => {
      signals.push(signal);
      return millis === 'hang'
        ? new Promise<number>(() => undefined)
        : sleep(system, millis, signal).then(() => millis);
    };
    return jobs(system, 'work', name === 'a' ? f : undefined, name === 'a' ? { timeLimit } : { replica: name === 'b' });
  });
}

for (const data of [1e6, 'hang'] as const) {
  test.serial(`a time limit ends each attempt, and frees its place: ${data}`, async (t) => {
    const signals: AbortSignal[] = [];
    const { c, now, fails } = await oneWorker(t, signals);
    const [stuck, next] = [c.add(data, { timeLimit: 500, attempts: 2, backoff: 0 }), c.add(1000)];
    await fails(stuck.done, 'JobFailed', /TimeoutError: the job has run for 500 ms/);
    t.is(await now(next.done), 1000);
    t.deepEqual(
      signals.map(({ reason }) => (reason as Error | undefined)?.name),
      ['TimeoutError', 'TimeoutError', undefined],
    );
  });

  for (const how of ['cancel', 'remove'] as const) {
    test.serial(`any process can ${how} a running job: ${data}`, async (t) => {
      const signals: AbortSignal[] = [];
      const { shop, b, c, now, fails } = await oneWorker(t, signals);
      const [stuck, next] = [b.add(data, { attempts: 3 }), b.add(10)];
      await shop.until(() => signals.length === 1);
      t.true(await now(how === 'cancel' ? c.cancel(stuck.id) : c.remove(stuck.id, { force: true })));
      t.like(await fails(stuck.done, 'JobFailed'), { outcome: how === 'cancel' ? 'cancelled' : 'removed' });
      t.is(await now(next.done), 10);
      t.true(signals[0]?.aborted);
      t.is((await now(c.get(stuck.id)))?.state, how === 'cancel' ? 'failed' : undefined);
      t.false(await now(c.cancel(next.id)));
      t.is(signals.length, 2);
      await shop.expectConverged();
    });
  }
}

test.serial("a worker's time limit holds for jobs without one, and a job's own goes first", async (t) => {
  const { b, now, fails } = await oneWorker(t, [], 100);
  await fails(b.add(200).done, 'JobFailed', /100 ms/);
  t.is(await now(b.add(200, { timeLimit: Infinity }).done), 200);
});

test.serial('a timeout ends only the wait; whoever has given up can then remove the running job', async (t) => {
  const signals: AbortSignal[] = [];
  const { b, c, now, fails } = await oneWorker(t, signals);
  const { id, done } = b.add(1e6, { timeout: 500 });
  await fails(done, 'WaitTimedOut');
  t.false(await now(c.remove(id)));
  t.false(signals[0]?.aborted);
  t.true(await now(b.remove(id)));
});

test.serial('the end of a removed attempt does not end a new job with the same id', async (t) => {
  const { shop, a, b, now } = await trio(t, (system, name) =>
    jobs(system, 'work', name === 'a' ? (n: number) => sleep(system, n).then(() => n) : undefined, { concurrency: 2 }),
  );
  await now(a.ready());
  await now(b.add(100, { id: 'x' }));
  await shop.advance(10);
  void b.remove('x', { force: true });
  t.is(await now(b.add(500, { id: 'x' }).done), 500);
});

test.serial('a failure keeps its stack and its causes, for all processes, and the log names the job', async (t) => {
  function callTheBank(): never {
    const refused = Object.assign(new Error('connect failed'), { code: 'ECONNREFUSED', port: 443, socket: () => 1 });
    throw new TypeError('fetch failed', { cause: new AggregateError([refused], '') });
  }
  const { shop, a, c, now, fails } = await trio(t, (system, name) =>
    jobs(system, 'pay', callTheBank, { replica: name !== 'c' }),
  );
  const { cause, why } = (await fails(c.add(null, { id: 'order 7' }).done, 'JobFailed')) as JobFailed;
  t.is(why, 'TypeError: fetch failed');
  t.regex((cause as Error).stack ?? '', /callTheBank/);
  t.like(cause, { name: 'TypeError', cause: { errors: [{ code: 'ECONNREFUSED', port: 443 }] } });
  for (const queue of [a, c, (await shop.join('d')).actors]) {
    const [job] = await now(queue.failed());
    t.like(job, { error: why, cause: { name: 'AggregateError', errors: [{ code: 'ECONNREFUSED' }] } });
    t.regex(job?.stack ?? '', /^TypeError: fetch failed\n.*callTheBank[^]*Caused by: \[ECONNREFUSED\]/);
  }
  t.regex(shop.log.join('\n'), /job 'order 7'[^]*callTheBank/);
});

test.serial('whatever a function throws becomes a failure of bounded size', async (t) => {
  const circle = new Error('x'.repeat(1e6));
  circle.cause = circle;
  const hostile = Object.defineProperty(new Error('odd'), 'message', { get: () => JSON.parse('{') as string });
  const thrown = [circle, hostile, undefined, 'half \ud800', Object.create(null), Symbol('s')] as Error[];
  const { a, now, fails } = await trio(t, (system) =>
    jobs(system, 'odd', (n: number) => Promise.reject(thrown[n] as Error)),
  );
  for (const n of thrown.keys()) await fails(a.add(n).done, 'JobFailed');
  t.true(JSON.stringify(await now(a.failed())).length < 150_000);
});

test.serial('every subscriber hears the progress and the end of each job, in order', async (t) => {
  const { shop, a, b, c, now, fails } = await trio(t, (system, name) => {
    const f = async (steps: number, { progress }: JobContext) => {
      if (steps < 0) throw new Error('no steps');
      for (let step = 1; step <= steps; step++) progress({ step });
      await sleep(system, 100);
      return steps;
    };
    return jobs(system, 'work', name === 'a' ? f : undefined, { replica: name !== 'c' });
  });
  const heard = [a, b, c].map(({ events }) => collect(events));
  await now(Promise.all([a.ready(), b.ready(), c.ready()]));
  const good = await now(b.add(2, { id: 'good' }));
  await shop.advance(50);
  t.deepEqual((await now(c.list('running')))[0]?.progress, { step: 2 });
  await now(good.done);
  await fails(b.add(-1, { id: 'bad', attempts: 2, backoff: 10 }).done, 'JobFailed');
  await shop.advance(100);
  for (const events of heard) {
    t.is(events.length, 5);
    t.like(events, [
      { kind: 'progress', id: 'good', progress: { step: 1 } },
      { kind: 'progress', id: 'good', progress: { step: 2 } },
      { kind: 'completed', id: 'good', result: 2 },
      { kind: 'retrying', id: 'bad', attempt: 1 },
      { kind: 'failed', id: 'bad', attempt: 2, error: 'Error: no steps' },
    ]);
  }
  await now(b.add(100_000).done);
  const flood = heard[1]?.slice(5) ?? [];
  t.true(flood.length < 100);
  t.like(flood.at(-2), { progress: { step: 100_000 } });
});

secondTier.serial('a pause holds at all processes, also at new ones and after a power cut', async (t) => {
  let begun = 0;
  const { shop, a, b, now } = await trio(
    t,
    (system) => jobs(system, 'work', () => sleep(system, 100).then(() => ++begun), { durable: true }),
    { groups: { directory: 'data' } },
  );
  const first = await now(a.add(null));
  await now(b.pause());
  t.is(await now(first.done), 1);
  await now(Promise.all(times(3, () => a.add(null))));
  await shop.join('d');
  shop.losePower();
  const [queue] = ['a', 'b', 'c', 'd'].map((name) => shop.start(name).actors) as [typeof a];
  t.true(await now(queue.isPaused()));
  await shop.advance(5000);
  t.is(begun, 1);
  await now(queue.resume());
  await shop.until(() => begun === 4);
  t.false(await now(queue.isPaused()));
});

test.serial('a pause also stops the jobs that wait in a worker for their turn', async (t) => {
  let begun = 0;
  const { shop, a, b, now } = await trio(t, (system, name) => {
    const f = () => void (begun += 1);
    return jobs(system, 'work', name === 'a' ? f : undefined, { concurrency: 50 });
  });
  await now(Promise.all([a.ready(), b.ready()]));
  shop.pause('a');
  const all = Promise.all(times(50, () => b.add(null).done));
  await shop.advance(20);
  const paused = b.pause();
  await shop.advance(20);
  shop.resume('a');
  await now(paused);
  await shop.advance(100);
  t.true(begun < 50);
  await now(b.resume());
  await now(all);
  t.is(begun, 50);
});

test.serial('the event loop turns between the starts of jobs, also of different queues', async (t) => {
  let [turns, lastStart] = [0, -1];
  const { a, now } = await trio(
    t,
    (system) => {
      const f = () => {
        t.not(turns, lastStart);
        lastStart = turns;
        environment(system).soon(() => (turns += 1));
      };
      return ['one', 'other'].map((name) => jobs(system, name, f, { concurrency: 10 }));
    },
    { nodes: 1 },
  );
  await now(Promise.all(a.flatMap((queue) => times(10, () => queue.add(null).done))));
});
