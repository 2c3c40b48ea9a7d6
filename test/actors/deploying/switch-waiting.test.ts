/** V15: nothing is lost while upgraded nodes wait for a switch that real nodes of the last release hold back. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { firstValueFrom } from 'rxjs';
import * as core from '../../../actors/index.js';
import * as objects from '../../../actors/objects/index.js';
import * as sharding from '../../../actors/sharding/index.js';
import type { SimulatedDisk } from '../../../actors/testkit/disk.js';
import { testDomain } from '../../../actors/testkit/index.js';
import * as toolkit from '../../../actors/toolkit/index.js';
import { lastRelease, needing } from '../../system/processes/release.js';
import { keysUpTo, placementOf } from '../sharding/kit.js';
import { copyDisk, mixedDomain, type Program } from './last-release.js';

const present = { ...core, ...objects, ...sharding, ...toolkit };
const beside = needing(test.serial, lastRelease);
const held = { switchWhen: 'told' } as const;
const refusal = { message: /Switch first/ };
const keys = keysUpTo(12);

function spawnCounters(system: Ref<never>, props: objects.ObjectProps = {}, library = present) {
  const counter = library.defineObject({ state: () => 0, methods: { add: (ctx) => ++ctx.state } });
  return library.spawnObjects(system, counter, 'counters', { shards: 4, ...props });
}

/** A held domain of the last release with a node for each letter. Each key has counted to 1. */
async function counted(t: ExecutionContext, names: string, props: objects.ObjectProps = {}, more = {}) {
  const groups: Program<void>['groups'] = { ...more, ...(props.durable && { directory: 'data' }) };
  const mixed = await mixedDomain(t, { groups, spawn: () => undefined }, held);
  const { domain, last, library } = mixed;
  await domain.until(Promise.all([...names].map((name) => library.ready(last.start(name).system))));
  const old = last.nodes.map(({ system }) => spawnCounters(system, props, library))[0]!;
  const addAll = async (counters: typeof old) => [
    ...new Set(await domain.until(Promise.all(keys.map((key) => counters.of(key).add())))),
  ];
  await addAll(old);
  await domain.advance(2000);
  return {
    ...mixed,
    old,
    /** Adds 1 to each key, and gives the different sums. */
    addAll,
    /** Starts an upgraded node, and waits for its domain but not for its readiness. */
    start: async (name: string) => {
      const { system } = domain.start(name);
      const counters = spawnCounters(system, props);
      await domain.until(core.ready(system));
      await domain.advance(2000);
      return { system, counters, hasSwitched: core.environment(system).hasSwitched };
    },
    leave: (name: string) => domain.until(library.leaveDomain(last.node(name).system)),
    order: () => domain.until(library.switchRelease(last.node('a').system)).then(() => domain.advance(2000)),
  };
}

for (const durable of [false, true]) {
  const where = durable ? 'on disk' : 'in memory';

  beside(`V15: a rolling restart that ignores "switch first" loses no object ${where}`, async (t) => {
    const { domain, last, old, addAll, start, leave } = await counted(t, 'abc', { durable }, { voters: 3 });
    const restart = async (name: string) => {
      await leave(name);
      if (durable) copyDisk(last.disk(name) as SimulatedDisk, domain.disk(name) as SimulatedDisk);
      return start(name);
    };
    const c = await restart('c');
    await t.throwsAsync(addAll(c.counters), refusal);
    t.deepEqual(await addAll(old), [2]);
    await restart('b');
    t.true(c.hasSwitched());
    t.regex(domain.log.join('\n'), /warn .*switches the domain/);
    t.deepEqual(await addAll(old), [3]);
    const a = await restart('a');
    t.deepEqual(await addAll(a.counters), [4]);
    await domain.until(() => core.readiness(a.system).isSafe);
  });

  beside(`V15: old holders that all leave at once, without grace, hand over objects ${where}`, async (t) => {
    const { addAll, start, domain, last, library } = await counted(t, 'abc', { durable, replicas: 2 });
    const d = await start('d');
    t.false(d.hasSwitched());
    await domain.until(Promise.all(last.nodes.map(({ system }) => library.leaveDomain(system, { grace: 0 }))));
    t.deepEqual(await addAll(d.counters), [2]);
  });
}

beside('V15: the only old holder hands a sharded map over to a node that waits', async (t) => {
  const { domain, last, library, joinLast } = await mixedDomain(t, { spawn: () => undefined }, held);
  await joinLast('a');
  await domain.until(library.sharedMap(last.node('a').system, 'prices', { shards: 4 }).set('tea', 3));
  const prices = toolkit.sharedMap(domain.start('b').system, 'prices', { shards: 4 });
  await t.throwsAsync(domain.until(prices.ready()), refusal);
  await domain.until(library.leaveDomain(last.node('a').system));
  t.like(await domain.until(prices.fetch('tea')), { value: 3 });
});

beside('V15: while old holders suffice they replace each other, and a node that waits can roll back', async (t) => {
  const { domain, last, library, old, addAll, start, leave } = await counted(t, 'abcd', { replicas: 2 });
  const e = await start('e');
  await leave('d');
  last.crash('c');
  await domain.advance(10_000);
  const holders = placementOf(old)?.shards.map((shard) => shard.holders.toSorted().join());
  t.deepEqual(holders, ['a,b', 'a,b', 'a,b', 'a,b']);
  const { now } = domain;
  await domain.until(core.leaveDomain(e.system));
  t.true(domain.now - now < 1000);
  await domain.until(() => library.readiness(last.node('a').system).isSafe);
  t.false(library.environment(last.node('a').system).hasSwitched());
  t.deepEqual(await addAll(old), [2]);
});

beside('V15: a node that waits switches the domain for a shard of which it has the only log', async (t) => {
  const { domain, last, old, addAll, start } = await counted(t, 'ab', { durable: true, replicas: 1 });
  t.true(placementOf(old)?.shards.some(({ holders }) => holders.includes('b')));
  last.crash('b');
  copyDisk(last.disk('b') as SimulatedDisk, domain.disk('b') as SimulatedDisk);
  await start('b');
  t.deepEqual(await addAll(old), [2]);
});

beside('V15: a node that waits does not switch the domain for a shard of which it has nothing', async (t) => {
  const { domain, last, library, old, addAll, start } = await counted(t, 'abc', { durable: true, replicas: 1 });
  const d = await start('d');
  // the balance gives it a shard of the node that has two
  await domain.advance(35_000);
  const holders = placementOf(old)?.shards.flatMap((shard) => shard.holders) ?? [];
  const victim = holders.find((name, at) => holders.indexOf(name) !== at)!;
  last.crash(victim);
  await domain.advance(5000);
  t.false(d.hasSwitched());
  const back = spawnCounters(last.start(victim).system, { durable: true, replicas: 1 }, library);
  await domain.advance(5000);
  t.deepEqual(await addAll(back), [2]);
  t.false(d.hasSwitched());
});

beside('V15: a node that waits takes no job and no lead until the switch', async (t) => {
  const { domain, last, library, old, order } = await counted(t, 'a');
  const ranAt: string[] = [];
  const program = (name: string, system: Ref<never>, counters: typeof old, { jobs, whileLeader } = present) => ({
    queue: jobs(system, 'adds', () => (ranAt.push(name), counters.of('tea').add())),
    lead: whileLeader(system, 'nightly', () => undefined),
  });
  const a = program('a', last.node('a').system, old, library);
  await domain.until(() => a.lead.isLeader);
  const { system } = domain.start('b');
  const b = program('b', system, spawnCounters(system));
  const runJobs = () => domain.until(Promise.all(keys.map((key) => a.queue.add(key).done)));
  await domain.advance(2000);
  await domain.until(a.lead.close());
  await t.notThrowsAsync(runJobs());
  t.deepEqual([ranAt.includes('b'), b.lead.isLeader], [false, false]);
  await order();
  await runJobs();
  t.deepEqual([ranAt.includes('b'), b.lead.isLeader], [true, true]);
});

beside('V15: a node that spawns its objects late hands its job and its lead back', async (t) => {
  const { domain, old, order } = await counted(t, 'a');
  const { system } = await domain.join('b');
  const lead = toolkit.whileLeader(system, 'nightly', () => undefined);
  await domain.until(() => lead.isLeader);
  let counters: typeof old | undefined;
  const queue = toolkit.jobs(system, 'adds', () => (counters ??= spawnCounters(system)).of('tea').add());
  const { done } = queue.add(null);
  await domain.advance(10_000);
  t.like(await domain.until(queue.counts()), { waiting: 1, failed: 0 });
  t.false(lead.isLeader);
  await order();
  t.is(await domain.until(done), 1);
  t.true(lead.isLeader);
});

beside('V15: `ready` and watches fail at a node that waits, and new ones work after the switch', async (t) => {
  const { domain, start, order } = await counted(t, 'a');
  const { counters } = await start('b');
  const watch = () => domain.until(firstValueFrom(sharding.watch(counters.of(keys[0]!))));
  await t.throwsAsync(domain.until(counters.ready()), refusal);
  await t.throwsAsync(watch(), refusal);
  await order();
  await domain.until(counters.ready());
  t.is(await watch(), 1);
});

test.serial("the switch ends the terms of a user's layer, so that its shards convert", async (t) => {
  let conversions = 0;
  const layer = {
    shared: () => ({}),
    commit: (state: unknown) => state,
    coordinate: () => undefined,
    convert: () => void (conversions += 1),
  };
  const domain = await testDomain({
    nodes: ['a'],
    groups: { ...held, directory: 'data' },
    spawn: (system) => sharding.spawnSharded(system, (state) => state, 'own', { shards: 2, durable: true, layer }),
  });
  t.teardown(() => domain.stop());
  const { system, actors } = domain.node('a');
  await domain.until(actors.ready());
  await domain.advance(1000);
  t.is(conversions, 0);
  await domain.until(core.switchRelease(system));
  await domain.advance(5000);
  t.is(conversions, 2);
});
