/** Each mistake in a deploy soon gives its true cause, and the right program then finds all data. */
import test, { type ExecutionContext } from 'ava';
import { dispatch, type Ref } from 'nact';
import { firstValueFrom } from 'rxjs';
import { explain, type GroupRef, multicast, read, readiness, spawnReplicated } from '../../../../actors/index.js';
import { defineObject, type ObjectProps, spawnObjects } from '../../../../actors/objects/index.js';
import { type Sharded, spawnSharded } from '../../../../actors/sharding/index.js';
import { askingAt } from '../../groups/admin/asking.js';
import { domainOf } from '../scripted.js';
import { started as withStore } from '../../storage/store/keeping/kit.js';
import { phrases } from '../../../harness/phrases.js';
import { secondTier, sweep } from '../../../harness/tiers.js';

type Program = (system: Ref<never>, node: string) => { all: GroupRef<never>; add(n: number): Promise<unknown> };

const till = defineObject({
  version: 1,
  upgrade: (old: number) => old,
  state: () => 0,
  methods: { add: (ctx, n: number) => (ctx.state += n) },
});
const fail = (): never => {
  throw new Error('a slip');
};

/** The node `z` only calls. */
function objects(code: Partial<typeof till> = {}, props: ObjectProps = {}, name = 'tills', key = 'k'): Program {
  return (system, node) => {
    const all = spawnObjects(system, { ...till, ...code }, name, {
      durable: true,
      shards: 1,
      replica: node !== 'z',
      ...props,
    });
    return { all, add: (n) => all.of(key).add(n) };
  };
}

const keyed: Program = (system, node) => {
  const props = { initialState: 0, durable: true, shards: 1, version: 1, replica: node !== 'z' };
  const all = spawnSharded(system, (sum: number, n: number) => sum + n, 'tills', props);
  const add = async (n: number): Promise<number> => {
    await all.ready();
    await multicast(all.of('k'), n).delivered;
    return read(all.of('k'), Number);
  };
  return { all, add };
};

const plain: Program = (system) => {
  const all = spawnReplicated(system, (sum: number) => sum, 'tills', { initialState: 0, durable: true });
  return { all, add: () => read(all, Number) };
};

/** Two holders with a sum of 5, and an old caller. */
async function started(t: ExecutionContext, first = objects(), nodes = ['a', 'b', 'z']) {
  let program = first;
  const spawn: Program = (system, node) => (node === 'z' ? first : program)(system, node);
  const domain = await domainOf(t, { nodes, groups: { directory: 'data' }, spawn });
  const latest = new Map(domain.nodes.map((node) => [node.name, node]));
  await domain.until(domain.node('a').actors.add(5));
  return {
    domain,
    /** The sum or the error, within five seconds. */
    outcomeAt: (name: string, within = 5000) =>
      domain.until(latest.get(name)!.actors.add(0).then(String, String), within),
    async restart(
      this: void,
      next: Program,
      how: 'rolling' | 'crash' | 'leave',
      names = how === 'rolling' ? ['b', 'a'] : nodes,
    ) {
      program = next;
      if (how !== 'rolling') for (const node of domain.nodes) await domain[how](node);
      for (const name of names) {
        if (how === 'rolling') await domain.leave(name);
        latest.set(name, domain.start(name));
        if (how === 'rolling') await domain.advance(1500);
      }
    },
  };
}

const mistakes: [title: string, wrong: Program, cause: RegExp, right?: Program][] = [
  ['no previous beside an old process', objects({ version: 2 }), /version 1.* as previous/],
  ['a skipped version', objects({ version: 3, previous: { ...till, version: 2 } }), /version 1.* as previous/],
  ['a version without upgrade', objects({ version: 2, upgrade: undefined }), /give defineObject an upgrade/],
  ['a lower version', objects({ version: 0 }), /start the newer program/],
  ['other shards', objects({}, { shards: 2 }), /say shards: 1/],
  ['no durable', objects({}, { durable: false }), /leave out durable: false/],
  ['keyed actors under the name of objects', keyed, /in use for objects/],
  ['objects under the name of keyed actors', objects(), /in use for sharded actors/, keyed],
];

for (const how of sweep(['rolling', 'crash'] as const, ['crash'])) {
  for (const [title, wrong, cause, right = objects()] of mistakes)
    test(`${how}, ${title}: all processes name the cause, and nothing is lost`, async (t) => {
      const { domain, restart, outcomeAt } = await started(t, right);
      await restart(wrong, how);
      for (const name of 'az') t.regex(await outcomeAt(name), cause);
      const { system, actors } = domain.node('z');
      t.notRegex(
        [...domain.log, ...readiness(system).reasons, ...explain(actors.all).waiting].join('\n'),
        phrases('no replica', ': bring back a node', 'that group is lost'),
      );
      await restart(right, 'crash');
      t.is(await outcomeAt('z'), '5');
    });

  for (const [title, wrong, outcome, right = objects()] of [
    ['fewer replicas', objects({}, { replicas: 1 }), /^5$/],
    ['a replicated actor under the name', plain, /shards/],
    ['a state that throws', objects({ state: fail }, {}, 'tills', 'new'), /a slip/],
    [
      'an upgrade that throws',
      objects({ version: 2, previous: till, upgrade: fail }),
      /^Error: a slip$/,
      objects({ version: 2 }),
    ],
  ] as const)
    test(`${how}, ${title}: nothing is lost`, async (t) => {
      const { domain, restart, outcomeAt } = await started(t, objects(), ['a', 'b']);
      await restart(wrong, how);
      await domain.advance(3000);
      t.regex(await outcomeAt('a'), outcome);
      await restart(right, 'crash');
      t.is(await outcomeAt('a'), '5');
    });

  test(`${how}: a renamed type is reported, and storedAs finds its data`, async (t) => {
    const { domain, restart, outcomeAt } = await started(t, objects(), ['a', 'b']);
    const report = /'tills' is stored, but no process spawns it.*storedAs: 'tills'.*group delete tills/;
    await restart(objects({}, {}, 'boxes'), how);
    await domain.until(() => report.test(explain(domain.node('a').actors.all).waiting.join()), 10_000);
    t.regex(domain.log.join('\n'), report);
    await restart(objects({}, { storedAs: 'tills' }, 'boxes'), 'crash');
    t.is(await outcomeAt('a'), '5');
  });
}

test('a process without the storage engine names that, and nothing is lost', async (t) => {
  const { domain, disk, edit, edits } = await withStore(t);
  await edit();
  await domain.advance(500);
  domain.crash('a');
  disk().hasEngine = false;
  domain.start('a');
  await t.throwsAsync(edits(), { message: /needs the storage engine/ });
  await domain.until(() => domain.nodes.length === 0);
  disk().hasEngine = true;
  domain.start('a');
  t.deepEqual(new Set(await edits()), new Set([1]));
});

secondTier('an old caller of a renamed type is told that nobody spawns it', async (t) => {
  const { restart, outcomeAt } = await started(t);
  await restart(objects({}, {}, 'boxes'), 'rolling');
  t.regex(await outcomeAt('z', 25_000), /does not spawn it.*storedAs: 'tills'/);
});

for (const [title, wrong, cause] of [
  ['a lower version', objects({ version: 0 }), /is not lost.*start the newer program/],
  ['other shards', objects({}, { shards: 2 }), /is not lost.*say shards: 1/],
  ['a renamed type', objects({}, {}, 'boxes'), /is not lost.*storedAs/],
] as const)
  secondTier(`a closed shard counts as starting, and cannot be given up: ${title}`, async (t) => {
    const { domain, restart, outcomeAt } = await started(t);
    await restart(wrong, 'rolling');
    await outcomeAt('z', 25_000);
    const all = domain.node('z').actors.all as unknown as Sharded<unknown>;
    t.like(await domain.until(firstValueFrom(all.placement)), { shards: [{ status: 'starting' }] });
    await t.throwsAsync(domain.until(all.giveUp(0)), { message: cause });
    t.is(explain(all.of('k')).status, 'wedged');
    t.notThrows(() => dispatch(all.of('k'), ['add', 1]));
    await restart(objects(), 'crash');
    t.is(await outcomeAt('z'), '5');
  });

test('an operator who may not send to an object may not remove it', async (t) => {
  const domain = await domainOf(t, {
    nodes: 1,
    groups: { authorize: (asked) => !('operation' in asked && asked.operation?.action === 'actor.send') || 'no' },
    spawn: objects({}, { durable: false }),
  });
  await domain.until(domain.node('a').actors.add(5));
  await t.throwsAsync(askingAt(domain, 'a')('tills', 'actor.remove', { key: 'k' }), { message: /refuses actor.send/ });
});

test('a process without previous is refused beside old holders, which go on', async (t) => {
  const { domain, restart, outcomeAt } = await started(t);
  await restart(objects({ version: 2 }), 'rolling', ['a']);
  t.regex(await outcomeAt('a'), /as previous, or stop all old processes/);
  t.false(readiness(domain.node('a').system).isReady);
  t.is(await outcomeAt('z'), '5');
});

test('holders without previous serve once the last old caller has gone', async (t) => {
  const { domain, restart, outcomeAt } = await started(t);
  await restart(objects({ version: 2 }), 'crash');
  t.regex(await outcomeAt('a'), /waits for that version at z/);
  t.false(readiness(domain.node('a').system).isReady);
  await domain.leave('z');
  await domain.until(() => readiness(domain.node('a').system).isReady, 2000);
  t.is(await outcomeAt('a'), '5');
});

for (const how of ['crash', 'leave'] as const)
  test(`after a ${how} of all, upgrade needs no previous, and a rollback is refused`, async (t) => {
    const { restart, outcomeAt } = await started(t, objects(), ['a', 'b']);
    const next = objects({ version: 3, upgrade: (old: number, { version }) => 100 * old + version });
    await restart(next, how);
    t.is(await outcomeAt('a'), '501');
    await restart(objects(), 'crash');
    t.regex(await outcomeAt('a'), /needs version 3.*start the newer program/);
    await restart(next, 'crash');
    t.is(await outcomeAt('b'), '501');
  });

for (const how of ['leave', 'crash', 'new one first'] as const)
  secondTier(`the switch follows the last voter, although all have new names: ${how}`, async (t) => {
    let program = objects({}, { durable: false });
    const domain = await domainOf(t, { groups: { voters: 3 }, spawn: (system, node) => program(system, node) });
    program = objects({ version: 2, previous: till }, { durable: false });
    for (const name of 'abc') {
      if (how !== 'new one first') await domain[how](name);
      const { system } = await domain.join(`${name}2`);
      await domain.until(() => readiness(system).isSafe);
      if (how === 'new one first') await domain.leave(name);
    }
    await t.notThrowsAsync(domain.until(() => explain(domain.node('c2').actors.all).versions?.current === 2, 3000));
  });
