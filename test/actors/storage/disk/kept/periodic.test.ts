/** This release opens the repeating timers of release 0.4.0 and the forms that came with them, from logs and snapshots. */
import { basename, join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { dispatch } from 'nact';
import { survey } from '../../../../../actors/operations/cli/disk-survey.js';
import { explain, type GroupRef, read } from '../../../../../actors/index.js';
import { callAs } from '../../../../../actors/objects/index.js';
import { type TestDomain, testDomain } from '../../../../../actors/testkit/index.js';
import { askingAt } from '../../../groups/admin/asking.js';
import { ann, places } from './forms.js';
import { every, type Periodic, spawnPeriodic } from './periodic.js';
import { startFrom, unpack } from './unpacking.js';

/** The nodes start again at this time of the test kit's clock: after they were killed, and before the second ticks. */
const restartMillis = 15_000;

async function open(t: ExecutionContext, isMended = true): Promise<TestDomain<Periodic>> {
  const groups = { directory: 'periodic' };
  const domain = await testDomain({ nodes: [], groups, spawn: (system) => spawnPeriodic(system, isMended) });
  t.teardown(() => domain.stop());
  await domain.advance(restartMillis);
  startFrom(domain, unpack(t, 'periodic-3'), 'periodic');
  await domain.advance(5000);
  return domain;
}

function statesOf(domain: TestDomain<unknown>, ...refs: GroupRef<never, string[]>[]): Promise<string[][]> {
  return domain.until(Promise.all(refs.map((ref) => read(ref, (list) => list, { linearizable: true }))));
}

test('each history is where its name says, and follows today’s rules', async (t) => {
  const { logs, faults } = await survey(join(unpack(t, 'periodic-3'), 'periodic'));
  t.deepEqual(faults, []);
  t.is(logs.length, 27);
  for (const { path, cursor } of logs) {
    const { messages, position, rules } = cursor;
    // the snapshot of a joiner may hold the group's first messages
    const place = messages === 0 ? 'snapshot' : messages > position / 2 ? 'log' : 'both';
    t.true(basename(path).includes(place === 'log' ? 'log-' : place), path);
    t.is(rules, 'current', path);
  }
});

test.serial('a send to a plain actor is replayed without a throw, and not sent again', async (t) => {
  const domain = await open(t);
  const { log, both } = domain.node('b').actors;
  const heard = (): string[] => ['a', 'b', 'c'].flatMap((node) => domain.node(node).actors.heard);
  for (const list of await statesOf(domain, log.actor, log.keyed, log.objects.of('k'))) t.is(list[0], 'tell');
  t.deepEqual(await statesOf(domain, both), [Array<string>(6).fill('tell')]);
  t.deepEqual(heard(), []);
  dispatch(both, 'tell');
  await domain.expectConverged();
  t.deepEqual(heard(), ['told', 'told', 'told']);
});

for (const place of places) {
  test.serial(`${place}: the timers of an actor, a keyed actor and an object go on repeating`, async (t) => {
    const domain = await open(t, false);
    const { actor, keyed, objects } = domain.node('b').actors[place];
    for (const ticks of [1, 2, 3]) {
      const list = ['tell', 'start', ...Array<string>(ticks).fill('tick')];
      t.deepEqual(await statesOf(domain, actor, keyed, objects.of('k')), [list, list, list]);
      if (ticks < 3) await domain.advance(every);
    }
  });

  test.serial(`${place}: a failed timer has its name, and a receipt the error of its repetition`, async (t) => {
    const domain = await open(t);
    const { objects } = domain.node('b').actors[place];
    const [ask, { group }] = [askingAt(domain, 'b'), explain(objects.of('k'))];
    const why = "timer 'alarm': RangeError: too early";
    t.like((await ask(group, 'failed.list', { offset: 0 })).rows, [{ why }, { why }]);
    await domain.until(objects.of('cancelled').cancel('alarm'));
    const { rows } = await ask(group, 'failed.list', { offset: 0 });
    t.is(rows.length, 1);
    t.is(await ask(group, 'failed.retry', { id: rows[0]!.id }), 'done');
    const again = callAs(objects.of('refused'), { user: ann, idempotencyKey: 'thrown' }).ring();
    await t.throwsAsync(domain.until(again), { instanceOf: RangeError, message: 'too early' });
    await domain.advance(1000);
    const refs = ['retried', 'cancelled', 'refused'].map((key) => objects.of(key));
    t.deepEqual(await statesOf(domain, ...refs), [['rung'], [], []]);
  });

  test.serial(`${place}: a schedule with skipStale waits for its job, and then goes on`, async (t) => {
    const domain = await open(t, false);
    const { queue } = domain.node('b').actors[place];
    const unfinished = async (): Promise<number> => {
      const { waiting, running, delayed } = await domain.until(queue.counts());
      return waiting + running + delayed;
    };
    t.like(await domain.until(queue.schedules()), [
      { name: 'every', every: 1000, skipStale: true },
      { name: 'cron', cron: '* * * * * *', timeZone: 'UTC', skipStale: true },
    ]);
    t.is(await unfinished(), 2);
    const mended = await open(t);
    const { done } = await mended.until(mended.node('b').actors[place].queue.counts());
    t.true(done > 4, `${done} jobs are done`);
  });
}
