/** What `explain`, the metrics and operators learn of sharded actors. */
import test from 'ava';
import { dispatch, type Ref } from 'nact';
import { Registry } from 'prom-client';
import { explain, type GroupRef, leave, multicast, read, ShardLost, spawnReplicated } from '../../../actors/index.js';
import { registerMetrics } from '../../../actors/operations/telemetry/prometheus.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { secondTier } from '../../harness/tiers.js';
import { askingAt } from '../groups/admin/asking.js';
import { first, keysUpTo, type Lists, lists, placementOf, readAll, started, writeAll } from './kit.js';

function table(actors: Lists, name: string) {
  return explain(actors).summary?.find(({ title }) => title === name)?.rows;
}

test('explain shows the hosts, short shards and a hand-over that waits', async (t) => {
  const domain = await started(t, {
    nodes: 2,
    metadata: (node) => ({ zone: `zone-${node}` }),
    spawn: (system) => lists(system, { shards: 12, spreadBy: 'zone' }),
  });
  const actors = first(domain);
  t.deepEqual(explain(actors).waiting, [
    'shards 0, 1, 2, 3, 4, 5, 6, 7 and 4 more have fewer than 3 replicas: start 1 more of the processes that hold shards',
  ]);
  t.deepEqual(table(actors, 'Shards'), [[12, 3, 0, 0, 12, 0, 0]]);
  t.deepEqual(table(actors, 'Shards that are not at rest')?.[0], [0, 'short', 'a b', '', '']);
  t.deepEqual(table(actors, 'Hosts')?.[1], ['b', 'zone-b', 'b', 12, 0, 0]);
  for (const name of ['c', 'd']) await domain.join(name);
  await domain.expectConverged();
  t.deepEqual(explain(actors).waiting, []);
  const left = leave(domain.node('d').actors);
  await domain.until(() =>
    explain(actors).waiting.some((line) => /^the hand-over of d: shards \d.* wait for [abc]/.test(line)),
  );
  t.is(table(actors, 'Hosts')?.[0]?.[0], 'd (leaves)');
  await domain.until(left);
});

test("a key's shard is explained at every process, and an operator gives it up when it is lost", async (t) => {
  const domain = await testDomain({
    spawn: (system, node) => lists(system, { shards: 2, replicas: 1, replica: node !== 'a' }),
    groups: { authorize: ({ operation, node }) => operation?.changes !== true || node.name === 'a' || 'only a' },
  });
  t.teardown(() => domain.stop());
  const actors = first(domain);
  const shard = actors.shardOf('ann');
  const [holder = ''] = placementOf(actors)?.shards[shard]?.holders ?? [];
  await writeAll(domain, ['ann'], 'tea');
  await domain.advance(500);
  for (const node of domain.nodes) {
    const explained = explain(node.actors.of('ann'));
    t.like(explained, { group: `lists+${shard}of2`, status: 'active', waiting: [] });
    t.deepEqual(explained.summary?.[0]?.rows, [[shard, 'ok', holder, '', '']]);
  }
  const [ask, askAsOther] = [askingAt(domain, 'a'), askingAt(domain, holder === 'b' ? 'c' : 'b')];
  await t.throwsAsync(ask('lists', 'shards.give-up', { shard }), { message: /is not lost: it is on/ });
  domain.crash(holder);
  await t.throwsAsync(domain.expectConverged(), { instanceOf: ShardLost });
  const line = `shard ${shard} is lost; it was last on ${holder}: bring back a node that has it, or run nact-groups shards give-up lists ${shard}`;
  t.deepEqual(explain(actors).waiting, [line]);
  t.like(explain(actors.of('ann')), { status: 'wedged', why: line, waiting: [line], view: null });
  t.deepEqual(await ask(null, 'shards.names', null), ['lists']);
  t.like((await ask('lists', 'shards.list', null)).shards[shard], { status: 'lost', last: [holder] });
  await t.throwsAsync(askAsOther('lists', 'shards.give-up', { shard }), { message: /refuses shards.give-up: only a/ });
  await t.throwsAsync(ask('lists', 'shards.give-up', { shard: 2 }), { message: /has the shards 0 to 1, not 2/ });
  await ask('lists', 'shards.give-up', { shard });
  t.deepEqual(await readAll(domain, ['ann']), [[]]);
  t.regex(domain.log.join('\n'), /operator a#\d+ gives up shard \d of 'lists'/);
});

test('a process without sharded actors explains a keyed ref that it got in a message', async (t) => {
  const domain = await testDomain({
    spawn: (system, node) => ({
      actors: node === 'c' ? lists(system, { shards: 1 }) : undefined,
      box: spawnReplicated(system, (_: GroupRef<never> | undefined, ref: GroupRef<never>) => ref, 'box'),
    }),
  });
  t.teardown(() => domain.stop());
  const { actors, box } = domain.node('c').actors;
  dispatch(box, (actors as Lists).of('ann'));
  await domain.expectConverged();
  const ref = (await domain.until(read(domain.node('a').actors.box, (kept) => kept))) as GroupRef<never>;
  t.like(explain(ref), { status: 'active', why: "shard 0 of 'lists' is on c", waiting: [] });
  domain.crash('c');
  await domain.expectConverged();
  t.deepEqual(explain(ref).waiting, ["no process has shard 0 of 'lists'"]);
});

secondTier('the metrics count shards by status, and have one series for all shards', async (t) => {
  const registry = new Registry();
  const spawn = (system: Ref<never>, node: string): Lists => {
    registerMetrics(system, registry, { node });
    return lists(
      system,
      { shards: 16, replicas: 2 },
      (message, ctx) => message === 'later' && ctx.after(60_000, 'now'),
    );
  };
  const domain = await started(t, { nodes: 1, spawn });
  const sumOf = async (name: string, labels: Record<string, string>): Promise<number> => {
    const { values = [] } = (await registry.getSingleMetric(`nact_groups_${name}`)?.get()) ?? {};
    const fitting = values.filter((each) => Object.entries(labels).every(([key, value]) => each.labels[key] === value));
    return fitting.reduce((sum, { value }) => sum + value, 0);
  };
  const all = { nact_groups_group: 'lists+*' };
  t.is(await sumOf('shards', { nact_groups_group: 'lists', nact_groups_status: 'short' }), 16);
  for (const key of keysUpTo(40)) dispatch(first(domain).of(key), 'later');
  await domain.until(multicast(first(domain).of('k0'), 'last').delivered);
  await domain.expectConverged();
  const delivered = await sumOf('deliveries_total', { ...all, node: 'a' });
  t.true(delivered > 40);
  for (const name of ['b', 'c']) await domain.join(name);
  await domain.expectConverged();
  t.is(await sumOf('shards', { node: 'c', nact_groups_status: 'ok' }), 16);
  t.is(await sumOf('shards', { nact_groups_status: 'short' }), 0);
  t.is(await sumOf('shards_held', {}), 32);
  t.is(await sumOf('members', { ...all, node: 'a' }), 2);
  t.is(await sumOf('timers_pending', all), 40);
  t.true((await sumOf('deliveries_total', { ...all, node: 'a' })) >= delivered, 'shards that go keep their counts');
  t.notRegex(await registry.metrics(), /of16/);
});
