/** What operators see and do when a group holds many shards. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { Registry } from 'prom-client';
import { objectFunctions } from '../../../../actors/operations/cli/disk-objects.js';
import { deleteGroup } from '../../../../actors/operations/cli/group-commands.js';
import type { CommandContext } from '../../../../actors/operations/cli/operating.js';
import { giveUp, listActors, split } from '../../../../actors/operations/cli/shard-commands.js';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { type AuthorizeRequest, explain, leave, multicast, read, spawnReplicated } from '../../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { operatorWithin } from '../../../../actors/groups/admin/admin-endpoint.js';
import { type ShardedProps, spawnSharded } from '../../../../actors/sharding/index.js';
import type { ShardState } from '../../../../actors/sharding/shard/state.js';
import { registerMetrics } from '../../../../actors/operations/telemetry/prometheus.js';
import { testDomain, type TestDomainOptions } from '../../../../actors/testkit/index.js';
import { keysUpTo } from '../../sharding/kit.js';
import { askingAt } from './asking.js';

const add = (sum: number, n: number): number => sum + n;
const sums = (system: Ref<never>, props: ShardedProps<number> = {}) =>
  spawnSharded(system, add, 'x', {
    initialState: 0,
    packed: true,
    immutable: true,
    compare: false,
    durable: false,
    ...props,
  });
const counter = (system: Ref<never>, name: string, durable = false) =>
  spawnReplicated(system, add, name, { initialState: 0, durable });

async function started<Actors>(t: ExecutionContext, options: TestDomainOptions<Actors>) {
  const domain = await testDomain(options);
  t.teardown(() => domain.stop());
  await domain.expectConverged();
  /** Runs a command as a node, and resolves with what it says. */
  const run = async (node: string, command: (context: CommandContext) => Promise<void>): Promise<string[]> => {
    const said: string[] = [];
    const operator = operatorWithin(hostOf(domain.node(node).system));
    const say = async (text: string) => void said.push(text);
    const context = { operator, config: await operator.domain(), ask: operator.ask.bind(operator), say };
    await domain.until(command({ ...context, flags: { wait: 5, yes: true } } as unknown as CommandContext));
    return said;
  };
  return { domain, run, actors: domain.node('a').actors, system: domain.node('a').system };
}

test('an operator splits groups, and explain and the metrics follow', async (t) => {
  const { domain, run, actors, system } = await started(t, {
    spawn: (each) => sums(each),
    groups: { authorize: ({ operation, node }) => !operation?.changes || node.name === 'a' || 'only a' },
  });
  const registry = new Registry();
  registerMetrics(system, registry);
  const keys = keysUpTo(20);
  await domain.until(Promise.all(keys.map((key) => multicast(actors.of(key), 1).delivered)));
  t.like([actors].map(explain)[0], { shards: '64 shards in 1 group: ok', groups: undefined, waiting: [] });
  t.like(explain(actors.of('k1')), { group: 'x+0of64', status: 'active' });
  await t.throwsAsync(
    run('b', (context) => split(context, 'x')),
    { message: /refuses shards.split: only a/ },
  );
  await t.throwsAsync(
    run('a', (context) => split(context, 'x', 64)),
    { message: /there is no shard 64/ },
  );
  const seen = new Set<string>();
  actors.placement.subscribe(() => seen.add([explain(actors).shards, ...explain(actors).waiting].join('. ')));
  t.deepEqual(await run('a', (context) => split(context, 'x')), [
    "Split a group of 'x' into shards 0 to 31 and shards 32 to 63.",
  ]);
  t.regex([...seen].join('\n'), /1 splitting\. .*shards 32 to 63 split off: waiting for a, b, c to get the state/);
  t.regex(domain.log.join('\n'), /operator a#\d+ splits the group of shards 0 to 63 of 'x'/);
  await run('a', (context) => split(context, 'x', 7));
  t.like(explain(actors, { groups: true }), {
    shards: '64 shards in 3 groups: ok',
    groups: [
      { group: 'x+0of64', first: 0, last: 15, holders: ['a', 'b', 'c'], coordinator: 'a' },
      { first: 16, last: 31, coordinator: 'c' },
      { first: 32, last: 63, coordinator: 'b' },
    ],
  });
  t.regex(String(await run('a', (context) => split(context, 'x'))), /32 to 47 and shards 48 to 63/);
  t.deepEqual((await run('b', (context) => listActors(context, 'x'))).sort(), keys.sort());
  for (const [name, value] of Object.entries({ held: 64, groups: 4, splitting: 0 }))
    t.regex(await registry.metrics(), new RegExp(`nact_groups_shards_${name}\\{.*"x"\\} ${value}\n`));
});

test('a lost group is one range, and is given up as a whole', async (t) => {
  const { domain, run, actors } = await started(t, {
    spawn: (system, node) => sums(system, { replicas: 1, replica: node !== 'a' }),
  });
  const holder = explain(actors, { groups: true }).groups?.[0]?.holders[0] as string;
  t.like(explain(actors.of('ann')), { status: 'active', why: `shard ${actors.shardOf('ann')} of 'x' is on ${holder}` });
  await domain.until(multicast(actors.of('ann'), 1).delivered);
  domain.crash(holder);
  await t.throwsAsync(domain.expectConverged(), { message: /give up the keys of all shards of its group, 0 to 63/ });
  const { waiting, summary, shards } = explain(actors);
  t.is(shards, '64 shards in 1 group: lost');
  t.regex(waiting.join('\n'), /^shards 0 to 63 are lost; .* give-up x 0, which gives up all of them$/);
  t.deepEqual(summary?.[1]?.rows, [['0 to 63', 'lost', `last on ${holder}`, '', '']]);
  t.like(explain(actors.of('ann')), { status: 'wedged', waiting });
  t.deepEqual(await run('a', (context) => giveUp(context, 'x', 7)), [
    "Gave up shards 0 to 63 of 'x'. They work again.",
  ]);
  t.is(await domain.until(read(actors.of('ann'), Number)), 0);
});

test('a repair compares all shards of a group', async (t) => {
  const { domain, system } = await started(t, { spawn: (each) => sums(each) });
  const state = hostOf(system).members.get('x+0of64')?.replica.state as ShardState;
  state.others?.[9]?.actors.set('stray', 1);
  t.deepEqual(await askingAt(domain, 'b')('x+0of64', 'group.repair', { keep: undefined }), ['a']);
});

test('a state from the middle of a split shows all its objects, on disk and when it is set aside', async (t) => {
  const till = defineObject({ state: () => 0, methods: { add: (ctx) => (ctx.state += 1) } });
  const { domain, actors, system } = await started(t, { spawn: (each) => spawnObjects(each, till, 'x') });
  const keys = keysUpTo(20).sort();
  await domain.until(Promise.all(keys.map((key) => actors.of(key).add())));
  const { replica, behavior } = hostOf(system).members.get('x+0of64')!;
  const state = replica.state as ShardState;
  const splitting = actors.split(0);
  await domain.until(() => state.parting !== undefined);
  const shown = async (width: number) => {
    const found: string[] = [];
    for await (const line of objectFunctions(hostOf(system).shards.tablets).linesOf!(state, width))
      found.push((line as { key: string }).key);
    return found.sort();
  };
  t.truthy(state.parting);
  t.deepEqual(await shown(Infinity), keys);
  t.deepEqual(
    await shown(32),
    keys.filter((key) => actors.shardOf(key) < 32),
  );
  t.deepEqual([...(behavior.setAside!(state) as Map<string, unknown>).keys()].sort(), keys);
  await domain.until(splitting);
});

const onlyX = ({ node, ...request }: AuthorizeRequest) =>
  !('group' in request) || node.name === 'a' || request.group === 'x' || 'only x';

test('one stored group keeps the name of its actors, and a group that only has its name does not', async (t) => {
  const { domain, run, system } = await started(t, {
    spawn: () => undefined,
    groups: { directory: '/data', authorize: onlyX },
  });
  const stored = () => askingAt(domain, 'a')(null, 'groups.stored', null);
  const actors = sums(system, { durable: true, shards: 2 });
  await domain.until(multicast(actors.of('ann'), 1).durable);
  await domain.until(leave(actors));
  await domain.advance(1000);
  t.deepEqual(await stored(), ['x+0of2']);
  await t.throwsAsync(domain.until(read(counter(system, 'x'), Number)), { message: /in use with shards/ });
  await run('b', (context) => deleteGroup(context, 'x'));
  t.deepEqual(await stored(), []);

  const own = counter(system, 'x+0of2', true);
  await domain.until(multicast(own, 7).durable);
  await domain.until(leave(own));
  await t.throwsAsync(
    run('a', (context) => deleteGroup(context, 'x')),
    { message: /has no group 'x'/ },
  );
  await t.throwsAsync(askingAt(domain, 'b')('x+0of2', 'group.delete', null), { message: /only x/ });
  t.is(await domain.until(read(counter(system, 'x'), Number)), 0);
});
