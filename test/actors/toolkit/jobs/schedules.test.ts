/** Jobs that repeat. */
import test, { type ExecutionContext } from 'ava';
import { environment } from '../../../../actors/index.js';
import { type JobContext, jobs, type RepeatOptions } from '../../../../actors/toolkit/index.js';
import { copyOf } from '../../../../actors/toolkit/jobs/backlog.js';
import { takeTick } from '../../../../actors/toolkit/jobs/schedules.js';
import { JobState } from '../../../../actors/toolkit/jobs/state.js';
import { tickAfter } from '../../../../actors/toolkit/jobs/timing.js';
import { times, trio } from '../trio.js';

/** Every process gives the schedule at its start. `ticks` has the tick of each run, and how late it began. */
async function repeating(t: ExecutionContext, options: RepeatOptions, durable = false) {
  const ticks: { tick: number; late: number; data: string }[] = [];
  const team = await trio(
    t,
    (system, name) => {
      const f = (data: string, { id }: JobContext) => {
        const tick = Date.parse(id.slice('report@'.length));
        ticks.push({ tick, late: environment(system).now() - tick, data });
      };
      const queue = jobs(system, 'reports', f, { durable, keep: 0, replica: name !== 'c' });
      queue.repeat('report', 'first', options).catch(() => undefined);
      return queue;
    },
    durable ? { groups: { directory: 'data' } } : {},
  );
  const gaps = () => ticks.slice(1).map(({ tick }, place) => tick - (ticks[place]?.tick ?? 0));
  return { ...team, ticks, gaps };
}

for (const options of [{ every: 1000 }, { cron: '* * * * * *', timeZone: 'Asia/Kathmandu' }]) {
  test.serial(`each tick adds one job, through crashes and restarts: ${JSON.stringify(options)}`, async (t) => {
    const { shop, ticks, gaps } = await repeating(t, options);
    for (const name of ['a', 'b', 'c']) {
      const { length } = ticks;
      await shop.until(() => ticks.length > length + 1);
      await shop.advance(500);
      await shop.leave(name);
      await shop.join(name);
    }
    await shop.join('d');
    await shop.advance(1500 - (environment(shop.node('d').system).now() % 1000));
    shop.crash('a');
    await shop.advance(10_000);
    ticks.sort((one, other) => one.tick - other.tick);
    t.true(ticks.length >= 15);
    t.deepEqual([...new Set(gaps())], [1000]);
    t.true(ticks.every(({ late }) => late >= -10));
    await shop.expectConverged();
  });
}

test.serial('the answer of a slow process brings no tick back', async (t) => {
  const { shop, ticks, gaps } = await repeating(t, { every: 100 });
  await shop.until(() => ticks.length >= 2);
  for (let stalls = 0; stalls < 3; stalls++) {
    shop.pause('c');
    await shop.advance(450);
    shop.resume('c');
    await shop.advance(300);
  }
  ticks.sort((one, other) => one.tick - other.tick);
  t.deepEqual([...new Set(gaps())], [100]);
});

test('only the first answer for the last tick counts', (t) => {
  const timing = { every: 100, cron: '', timeZone: '' };
  const queue = new JobState();
  queue.bounds = {
    ...queue.bounds,
    'repeat report': { ...timing, data: new Uint8Array(1), terms: [0, 0, 1, 0, 0], since: 0 },
  };
  const extras = copyOf();
  extras.plans.set('report', { last: 200 });
  const nextAfter = (last: number, dueAt: number) => {
    takeTick(queue, extras, ['plan', 'report', last, last + 100, dueAt, timing]);
    return extras.plans.get('report')?.next;
  };
  t.is(nextAfter(100, 200), undefined, 'an answer for an earlier tick would bring that tick back');
  for (const dueAt of [300, 305]) t.deepEqual(nextAfter(200, dueAt), { tick: 300, dueAt: 300 });
});

test.serial('a second call changes a schedule, and stopRepeating ends it', async (t) => {
  const { shop, a, c, now, ticks, gaps } = await repeating(t, { every: 1000 });
  await shop.until(() => ticks.length === 2);
  await now(c.repeat('report', 'second', { every: 3000 }));
  const [schedule] = await now(c.schedules());
  t.like(schedule, { name: 'report', data: 'second', every: 3000 });
  await shop.until(() => ticks.length === 4);
  t.like(ticks[2], { tick: schedule?.nextAt, data: 'second' });
  t.is(gaps()[2], 3000);
  t.deepEqual([await now(a.stopRepeating('report')), await now(a.stopRepeating('report'))], [true, false]);
  await shop.advance(10_000);
  t.is(ticks.length, 4);
  t.deepEqual(await now(a.schedules()), []);
});

test.serial('one job stands for the ticks of a long pause, and of a long time without power', async (t) => {
  const { shop, a, now, ticks, gaps } = await repeating(t, { every: 5000 }, true);
  await shop.until(() => ticks.length === 1);
  await now(a.pause());
  await shop.advance(30_000);
  await now(a.resume());
  await shop.until(() => ticks.length === 3);
  await shop.advance(500);
  shop.losePower();
  await shop.advance(60_000);
  for (const name of ['a', 'b']) shop.start(name);
  await shop.until(() => ticks.length === 5);
  t.deepEqual(
    gaps().map((gap) => gap > 5000),
    [false, true, false, true],
  );
});

test('a daily tick comes once on the days on which clocks change', (t) => {
  const days = (from: string) => {
    let time = Date.parse(from);
    const next = () => (time = tickAfter({ every: 0, cron: '30 2 * * *', timeZone: 'Europe/Berlin' }, time) ?? NaN);
    return times(3, () => new Date(next()).toISOString().slice(5, 16));
  };
  t.deepEqual(days('2026-03-27T12:00Z'), ['03-28T01:30', '03-29T01:00', '03-30T00:30']);
  t.deepEqual(days('2026-10-23T12:00Z'), ['10-24T00:30', '10-25T00:30', '10-26T01:30']);
});

test.serial('a schedule that cannot work is refused with its cause', async (t) => {
  const { a, fails } = await trio(t, (system) => jobs(system, 'reports'), { nodes: 1 });
  const bad: [unknown, RegExp][] = [
    [undefined, /options of repeat/],
    [{}, /either every or cron/],
    [{ every: 5, cron: '* * * * *' }, /either every or cron/],
    [{ every: '5' }, /every must be.*'5'/],
    [{ every: 5, timeZone: 'UTC' }, /timeZone must be left out/],
    [{ cron: '61 * * * *' }, /cron must be.*'61 \* \* \* \*'/],
    [{ cron: '2030-01-01T00:00:00' }, /cron must be/],
    [{ cron: '0 0 30 2 *' }, /some time to come/],
    [{ cron: '* * * * *', timeZone: 'Mars/Olympus' }, /timeZone must be.*Mars/],
    [{ cron: '* * * * *', tz: 'UTC' }, /no option 'tz'/],
    [{ every: 5, timeLimit: -1 }, /timeLimit must be/],
  ];
  for (const [options, why] of bad)
    await fails(a.repeat('report', null, options as RepeatOptions), 'InvalidOption', why);
});

for (const timing of [{ every: 1000 }, { cron: '* * * * * *', timeZone: 'UTC' }]) {
  test.serial(`with skipStale no ticks pile up behind a job: ${JSON.stringify(timing)}`, async (t) => {
    let [runs, isDown] = [0, true];
    const back: (() => void)[] = [];
    const f = (_: number) => (runs++, isDown && new Promise<void>((resolve) => back.push(resolve)));
    const { shop, a, c, now, fails } = await trio(t, (system, name) =>
      jobs<number>(system, 'sync', name === 'a' ? undefined : f, { replica: name !== 'c' }),
    );
    await fails(a.repeat('sync', 0, { ...timing, skipStale: 1 as never }), 'InvalidOption', /skipStale/);
    await now(a.repeat('sync', 0, { ...timing, skipStale: true }));
    await shop.advance(5000);
    await shop.join('d');
    await now(c.repeat('sync', 0, { ...timing, skipStale: true }));
    t.like(await now(a.schedules()), [{ ...timing, skipStale: true }]);
    t.like(await now(a.counts()), { waiting: 0, running: 1 });
    isDown = false;
    for (const resolve of back) resolve();
    await shop.advance(3000);
    t.true(runs === 3 || runs === 4, `${runs} runs`);
    await shop.expectConverged();
  });
}
