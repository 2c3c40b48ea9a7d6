/** This release opens each form in which release 0.4.0 stores objects, from a log and from a snapshot. */
import { basename, join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { survey } from '../../../../../actors/operations/cli/disk-survey.js';
import { hostOf } from '../../../../../actors/groups/host/registry.js';
import { explain, read } from '../../../../../actors/index.js';
import { callAs } from '../../../../../actors/objects/index.js';
import type { Shared } from '../../../../../actors/objects/replica/records/shard.js';
import type { ShardState } from '../../../../../actors/sharding/shard/state.js';
import { type TestDomain, testDomain } from '../../../../../actors/testkit/index.js';
import { leftoversAt } from '../../../../verification/objects/leftovers.js';
import { thawed } from '../../../objects/cold/thaw.js';
import { askingAt } from '../../../groups/admin/asking.js';
import { ann, dueMillis, type Files, packings, places, spawnForms } from './forms.js';
import { startFrom, unpack } from './unpacking.js';

/** The nodes start again at this time of the test kit's clock: after they were killed, and before the timers are due. */
const restartMillis = 600_000;
/** What `copy` adds if its first call gets the answer of before the restart. */
const firstAnswer = 'RangeError: too early';

/** The running nodes, and what a test needs of one kind of objects. */
interface Opened {
  readonly domain: TestDomain<unknown>;
  readonly files: Files;
  readonly statesOf: (...keys: string[]) => Promise<unknown[][]>;
  /** No caller can see sessions and past events, so this looks inside. */
  readonly shared: () => Shared;
}

async function open(t: ExecutionContext, place: (typeof places)[number]): Promise<Opened> {
  const [folder, groups] = [unpack(t, 'forms-3'), { directory: 'forms' }];
  const domain = await testDomain({ nodes: [], groups, spawn: (system) => spawnForms(system, true) });
  t.teardown(() => domain.stop());
  await domain.advance(restartMillis);
  startFrom(domain, folder, 'forms');
  await domain.expectConverged();
  const { system, actors } = domain.node('b');
  const files = actors[place];
  const stateOf = (key: string): Promise<unknown[]> => read(files.of(key), (list) => list, { linearizable: true });
  const member = hostOf(system).members.get(explain(files.of('any')).group)!;
  return {
    domain,
    files,
    statesOf: (...keys) => domain.until(Promise.all(keys.map(stateOf))),
    shared: () => thawed((member.replica.state as ShardState).shared) as Shared,
  };
}

test('one kind has its history in its logs, and the other in its snapshots', async (t) => {
  const { logs, faults } = await survey(join(unpack(t, 'forms-3'), 'forms'));
  t.deepEqual(faults, []);
  // the snapshot of a joiner may hold the shard's first message
  const placeOf = ({ messages, position }: { messages: number; position: number }): string =>
    messages === 0 ? 'snapshot' : messages >= position - 1 ? 'log' : 'both';
  t.is(logs.length, 6);
  for (const { path, cursor } of logs) t.true(basename(path).startsWith(placeOf(cursor)), path);
});

for (const place of places) {
  test.serial(`${place}: a receipt gives the first answer, and refuses other arguments`, async (t) => {
    const { domain, files, statesOf } = await open(t, place);
    const till = files.of('till');
    for (const [i, value] of packings.entries()) {
      const again = callAs(till, { user: ann, idempotencyKey: `order ${i}` });
      t.deepEqual(await domain.until(again.add(value)), value);
      await t.throwsAsync(domain.until(again.add('other')), { code: 'conflict' });
    }
    const printed = callAs(till, { idempotencyKey: 'order 0', fingerprint: 'print' });
    t.is(await domain.until(printed.add('other')), 'for nobody');
    const thrown = callAs(files.of('refused'), { idempotencyKey: 'thrown' }).shy();
    await t.throwsAsync(domain.until(thrown), { instanceOf: RangeError, message: 'too early' });
    t.deepEqual(await statesOf('till', 'refused'), [[...packings, 'for nobody'], []]);
  });

  test.serial(`${place}: memos answer a waiting send, a failed one and a repeated call`, async (t) => {
    const { domain, files, statesOf } = await open(t, place);
    const [ask, { group }] = [askingAt(domain, 'b'), explain(files.of('failed'))];
    const { rows } = await ask(group, 'failed.list', { offset: 0 });
    t.like(rows, [{ why: 'Error: not yet' }]);
    t.is(rows.length, 1);
    t.is(await ask(group, 'failed.retry', { id: rows[0]!.id }), 'done');
    await domain.until(callAs(files.of('half'), { user: ann, idempotencyKey: 'half done' }).copy());
    await domain.expectConverged();
    const keys = ['waiting', 'failed', 'half', 'discarded'];
    t.deepEqual(await statesOf(...keys), [[firstAnswer, 'behind'], [firstAnswer], [firstAnswer], []]);
    for (const copy of await statesOf(...keys.map((key) => `copy of ${key}`))) t.deepEqual(copy, ['once']);
    t.deepEqual(await statesOf('passed', 'gone'), [['quick', 'slow'], []]);
  });

  test.serial(`${place}: sessions keep their answers, and events their numbers`, async (t) => {
    const { domain, files, shared } = await open(t, place);
    const answers = [...shared().sessions.values()].flatMap((session) => [...session.answers.values()]);
    t.deepEqual(answers, [['result', 'unheard']]);
    await domain.until(files.of('new').add(2));
    await domain.expectConverged();
    const { last, count } = shared().events;
    const keys = ['gone', 'passed', 'passed', 'till', 'till', 'till', 'till', 'till', 'session', 'waiting', 'new'];
    t.deepEqual([last.map(([key]) => key), count], [keys, keys.length]);
    t.deepEqual(last[4], ['till', 'żółć']);
  });

  test.serial(`${place}: timers fire when they are due, and time ends all that is kept`, async (t) => {
    const { domain, files, statesOf } = await open(t, place);
    await domain.until(files.of('clock').cancel('cancelled later'));
    const [ask, { group }] = [askingAt(domain, 'b'), explain(files.of('failed'))];
    for (const { id } of (await ask(group, 'failed.list', { offset: 0 })).rows)
      await ask(group, 'failed.remove', { id });
    await domain.advance(dueMillis - domain.now);
    t.deepEqual(await statesOf('clock'), [[]]);
    await domain.advance(restartMillis);
    t.deepEqual(await statesOf('clock'), [['named', 'unnamed']]);
    const leftovers = (await domain.until(leftoversAt(domain.node('b').system))).filter((line) =>
      line.startsWith(group),
    );
    t.deepEqual(leftovers, []);
  });
}
