/** A migration ends, and a process without `upgrade` is safe only then. */
import test from 'ava';
import { z } from 'zod';
import { readiness, versions } from '../../../../actors/index.js';
import { migrate, type MigrationProgress, removeObject } from '../../../../actors/objects/index.js';
import { sweep } from '../../../harness/tiers.js';
import { askingAt } from '../../groups/admin/asking.js';
import { domainOf, upTo } from '../scripted.js';
import { cleaned, first, program, renamed, upgrading, withIssues } from './issues.js';

const keysOf = (count: number): string[] => upTo(count).map((n) => `k${n}`);
const three = { nodes: 3, groups: { voters: 3, directory: 'data' } };

for (const durable of sweep([true, false]))
  test(`after a migration under load, upgrade may go (${durable ? 'durable' : 'in memory'})`, async (t) => {
    const keys = keysOf(40);
    const { domain, issues, restart } = await withIssues(t, keys, three, { durable });
    await domain.until(issues().of('k1').create('ann', 'June', 2500));
    await restart(renamed);
    const census = () => askingAt(domain, 'a')('issues', 'objects.census', null);
    t.like(await census(), { shardsDone: 2, objects: 40, running: [1], states: [0], rows: [0] });
    const seen: MigrationProgress[] = [];
    const migrated = migrate(issues(), { onProgress: (progress) => seen.push(progress) });
    const views = Promise.all(keys.map((key) => issues('b').of(key).view()));
    t.like(await domain.until(migrated), { shards: 2, shardsDone: 2, objects: 40, rewritten: 40, failed: 0 });
    t.is(seen[0]?.shardsDone, 0);
    await domain.until(views);
    t.like(await census(), { states: [], rows: [] });
    t.like(await domain.until(migrate(issues())), { rewritten: 0 });
    await restart(cleaned);
    t.deepEqual(
      domain.nodes.flatMap(({ system }) => readiness(system).reasons),
      [],
    );
    const days = await domain.until(Promise.all(keys.map((key) => issues().of(key).days())));
    t.deepEqual([new Set(days.flat()), days.flat().length], [new Set(['June']), 40 + 39 * 2 + 2500]);
    t.deepEqual(new Set(await domain.until(Promise.all(keys.map((key) => issues().of(key).view())))), new Set([2]));
  });

test('a migration goes on by itself after a crash of all', async (t) => {
  const { domain, issues, restart } = await withIssues(t, keysOf(400), {}, { shards: 1 });
  await restart(upgrading);
  const census = () => askingAt(domain, 'a')('issues', 'objects.census', null);
  domain.disk('a').syncDelay = [50, 50];
  migrate(issues()).catch(() => undefined);
  let report = await census();
  while (report.rewritten === 0) report = await census();
  t.is(report.shardsDone, 0);
  domain.losePower('a');
  domain.start('a');
  await domain.advance(10_000);
  t.like(await census(), { shardsDone: 1, objects: 400, states: [], rows: [] });
});

test('a migration stores defaults, so they may go too', async (t) => {
  const { domain, issues, restart } = await withIssues(t, ['k']);
  const schemaWith = (rank: z.ZodType) => z.looseObject({ rank });
  await restart({ ...first, schema: schemaWith(z.number().default(7)) });
  t.like(await domain.until(migrate(issues())), { rewritten: 1 });
  await restart({ ...first, schema: schemaWith(z.number()) });
  t.like((await domain.until(issues().index('byOwner').get('ann')))?.state, { rank: 7 });
});

test('a migration names the objects that fail, and rewrites the others', async (t) => {
  const { domain, issues, restart } = await withIssues(t, keysOf(5));
  await domain.until(issues().of('odd').create('bob', 'never', 0));
  await restart(upgrading);
  await t.throwsAsync(domain.until(migrate(issues())), {
    message: /^1 object of 'issues' could not.*\n.*of\('odd'\).*no day/,
  });
  await domain.until(removeObject(issues().of('odd')));
  t.like(await domain.until(migrate(issues())), { objects: 5, rewritten: 0, failed: 0 });
});

test('a migration is refused until the switch, and for anything but objects', async (t) => {
  const { domain, issues, restart } = await withIssues(t, ['k'], {}, { switchWhen: 'told' });
  await restart(renamed);
  t.is(versions(issues()).current, 0);
  await t.throwsAsync(domain.until(migrate(issues())), {
    message: /still runs version 0: finish the deploy of version 1/,
  });
  await t.throwsAsync(migrate(issues().of('k') as never), { message: /must be a result of spawnObjects/ });
});

test('a process without upgrade is not ready beside one that has it, and never safe', async (t) => {
  const { domain, issues, restart } = await withIssues(t, keysOf(4), three);
  await restart(renamed);
  const stateAt = (node: string) => readiness(domain.node(node).system);
  await restart(cleaned, ['a']);
  t.like(stateAt('a'), { isReady: false, isSafe: false });
  t.regex(stateAt('a').reasons.join(), /'issues' has no upgrade here, but has states of version 0: .*migrate issues/);
  t.true(stateAt('b').isSafe);
  await restart(cleaned, ['b', 'c']);
  for (const node of ['a', 'b', 'c']) t.like(stateAt(node), { isReady: true, isSafe: false });
  t.like(await domain.until(issues().index('byOwner').list()), { items: [], isIncomplete: true });
  await domain.until(Promise.all(keysOf(4).map((key) => removeObject(issues().of(key)))));
  await domain.until(() => stateAt('c').isSafe, 120_000);
});

test('a process without upgrade is never ready by mistake while it asks', async (t) => {
  const { domain, restart } = await withIssues(t, ['k'], three);
  await restart(renamed);
  await domain.leave('a');
  const next = await domain.deploy(program(cleaned)).catch((error: Error) => error.message);
  t.regex(next as string, /has no upgrade here, but has states of version 0/);
});

test('a process without upgrade is safe if calls have upgraded all states, or if none was ever older', async (t) => {
  const { domain, issues, restart } = await withIssues(t, ['k'], three);
  await restart(renamed);
  await domain.until(issues().of('k').view());
  await restart({ ...cleaned, collections: upgrading.collections }, ['a']);
  t.true(readiness(domain.node('a').system).isSafe);
  const fresh = await domainOf(t, { nodes: 1, groups: { directory: 'data' }, spawn: program(cleaned, { shards: 64 }) });
  await fresh.until(() => readiness(fresh.node('a').system).isSafe, 1000);
});

test('an upgrade that leaves an old field behind gets one warning', async (t) => {
  const { domain, restart } = await withIssues(t, keysOf(3));
  await restart({ ...upgrading, upgrade: (old) => old });
  t.is(domain.log.filter((line) => /upgrade of issues\.of\('k\d'\) leaves state\.due, /.test(line)).length, 1);
});

test('a field that a new version of rows has dropped without an upgrade gets one warning', async (t) => {
  const { domain, restart } = await withIssues(t, keysOf(3));
  await restart({ ...upgrading, collections: cleaned.collections });
  t.is(domain.log.filter((line) => /the row \d in 'notes' .* has value\.due, .*upgrade/.test(line)).length, 1);
});

test('a process without any upgrade takes no old row for a new one, and is not safe', async (t) => {
  const { domain, issues, restart } = await withIssues(t, ['k']);
  await restart(upgrading);
  await domain.until(issues().of('k').view());
  await restart(cleaned);
  await t.throwsAsync(domain.until(issues().of('k').days()), { message: /the row 1 in 'notes' .* has version 0/ });
  t.regex(readiness(domain.node('a').system).reasons.join(), /has no upgrade here, but has rows of version 0/);
});

test('no method and no migration takes a row whose upgrade has gone too early', async (t) => {
  const { domain, issues, restart } = await withIssues(t, ['k']);
  await restart(upgrading);
  await restart({ ...upgrading, collections: cleaned.collections });
  const message = /the row \d in 'notes' .* has version 0, and this code has 1/;
  await t.throwsAsync(domain.until(issues().of('k').days()), { message });
  await t.throwsAsync(domain.until(migrate(issues())), { message });
  await restart(upgrading);
  t.deepEqual(await domain.until(issues().of('k').days()), ['June', 'June', 'June']);
});

test("a process that lacks only a collection's upgrade is not ready beside one that has it, and never safe", async (t) => {
  const { domain, issues, restart } = await withIssues(t, keysOf(4), three);
  await restart(renamed);
  const stateAt = (node: string) => readiness(domain.node(node).system);
  const hasty = { ...upgrading, collections: cleaned.collections };
  await restart(hasty, ['a']);
  t.like(stateAt('a'), { isReady: false, isSafe: false });
  t.regex(stateAt('a').reasons.join(), /'issues' has no upgrade of 'notes' here, but has rows of version 0/);
  await restart(hasty, ['b', 'c']);
  t.like(stateAt('a'), { isReady: true, isSafe: false });
  await restart(upgrading);
  await domain.until(migrate(issues()));
  await restart(hasty, ['a']);
  t.true(stateAt('a').isSafe);
});

test('a later version needs no upgrade for the rows that calls have upgraded', async (t) => {
  const { domain, issues, restart } = await withIssues(t, ['idle', 'k']);
  await restart(upgrading);
  await domain.until(issues().of('k').create('ann', 'May', 2));
  await restart({ ...cleaned, version: 2, upgrade: (state) => state });
  t.deepEqual(await domain.until(issues().of('k').days()), ['May', 'May', 'May']);
});
