/** V15: objects and sharded maps beside real nodes of the last release, in a domain that has not switched. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import * as core from '../../../actors/index.js';
import * as objects from '../../../actors/objects/index.js';
import * as sharding from '../../../actors/sharding/index.js';
import type { SimulatedDisk } from '../../../actors/testkit/disk.js';
import { testDomain } from '../../../actors/testkit/index.js';
import * as toolkit from '../../../actors/toolkit/index.js';
import { lastRelease, needing } from '../../system/processes/release.js';
import { keysUpTo, orderedBy, placementOf } from '../sharding/kit.js';
import { copyDisk, mixedDomain, type Program, upgraded } from './last-release.js';

const present = { ...core, ...objects, ...sharding, ...toolkit };
const beside = needing(test.serial, lastRelease);
const held = { switchWhen: 'told' } as const;
const switchFirst = /switchWhen: 'told' at a#\d+, b#\d+\. Switch first: npx nact-groups release switch --domain test/;
const refusal = { message: switchFirst };

function spawnCounters(system: Ref<never>, props: objects.ObjectProps = {}, library = present, isIndexed = true) {
  const counter = library.defineObject({
    state: () => 0,
    ...(isIndexed && { indexes: { sum: (sum: number) => sum } }),
    methods: { add: (ctx) => ++ctx.state, get: (ctx) => ctx.state },
  });
  return library.spawnObjects(system, counter, 'counters', { shards: 4, ...props });
}

function hasSwitched({ system }: { system: Ref<never> }): boolean {
  return core.environment(system).hasSwitched();
}

/** The nodes a and b run the last release, and by default hold the switch back. They spawn nothing by themselves. */
async function started(t: ExecutionContext, groups: Program<void>['groups'] = {}, lastGroups: typeof groups = held) {
  const mixed = await mixedDomain(t, { groups, spawn: () => undefined }, lastGroups);
  const { domain, last, library } = mixed;
  await mixed.joinLast('ab');
  return {
    ...mixed,
    /** Spawns at a and b, and gives what a has. */
    atLast: <Actors>(spawn: (system: Ref<never>) => Actors) => last.nodes.map(({ system }) => spawn(system))[0]!,
    order: () => domain.until(library.switchRelease(last.node('a').system)).then(() => domain.advance(2000)),
  };
}

for (const replica of [true, false]) {
  const who = replica ? 'a holder' : 'a caller';
  beside(`${who} of objects says "switch first" in a held domain, and goes on after the switch`, async (t) => {
    const { domain, library, atLast, order } = await started(t);
    const old = atLast((system) => spawnCounters(system, {}, library));
    t.is(await domain.until(old.of('tea').add()), 1);
    const { system } = domain.start('c');
    const counters = spawnCounters(system, { replica });
    const tea = counters.of('tea');
    const early = [counters.ready(), tea.add(), core.read(tea, Number), counters.count()];
    await Promise.all(early.map((call) => t.throwsAsync(call, refusal)).concat(domain.advance(5000) as never));
    await t.throwsAsync(domain.until(tea.add()), { code: 'unavailable', ...refusal });
    t.like(core.readiness(system), { isReady: false, isSafe: false });
    t.regex(core.readiness(system).reasons.join(), switchFirst);
    t.regex(core.explain(counters).waiting.join(), switchFirst);
    t.is(domain.log.filter((line) => / error /.test(line) && switchFirst.test(line)).length, 1);
    t.false(placementOf(old)?.shards.some(({ holders }) => holders.includes('c')));
    t.is(await domain.until(old.of('tea').add()), 2);

    await order();
    t.is(await domain.until(tea.add()), 3);
    t.is(await domain.until(counters.index('sum').count()), 1);
    await domain.until(() => core.readiness(system).isSafe);
    t.is(placementOf(old)?.nodes.includes('c'), replica);
  });
}

beside('shards whose only logs wait at an upgraded node are closed, not lost, and open after the switch', async (t) => {
  const { domain, last, library, atLast, joinLast, order } = await started(t, { directory: 'data' });
  const old = atLast((system) => spawnCounters(system, { durable: true, replica: false }, library));
  await joinLast('c');
  spawnCounters(last.node('c').system, { durable: true }, library);
  t.is(await domain.until(old.of('tea').add()), 1);
  last.crash('c');
  copyDisk(last.disk('c') as SimulatedDisk, domain.disk('c') as SimulatedDisk);
  spawnCounters(domain.start('c').system, { durable: true });
  await domain.advance(25_000);
  await t.throwsAsync(domain.until(old.of('tea').add()), refusal);
  await t.throwsAsync(domain.until(old.giveUp(0)), { message: /is not lost/ });
  await order();
  t.is(await domain.until(old.of('tea').add()), 2);
});

beside('a sharded map says "switch first" in a held domain, and goes on after the switch', async (t) => {
  const { domain, library, atLast, order } = await started(t);
  await domain.until(atLast((system) => library.sharedMap(system, 'prices', { shards: 4 })).set('tea', 3));
  const prices = toolkit.sharedMap(domain.start('c').system, 'prices', { shards: 4 });
  await t.throwsAsync(domain.until(prices.ready()), refusal);
  await t.throwsAsync(domain.until(prices.set('tea', 4)), refusal);
  await order();
  await domain.until(prices.ready());
  t.like(await domain.until(prices.fetch('tea')), { value: 3 });
});

for (const packed of [false, true]) {
  beside(`${packed ? 'packed' : 'plain'} keyed actors run in a held domain, which stays as it is`, async (t) => {
    const { domain, library, atLast } = await started(t);
    const props = { initialState: 0, shards: 4, packed, immutable: true, compare: false };
    const add = (sum: number, n: number): number => sum + n;
    const old = atLast((system) => library.spawnSharded(system, add, 'sums', props));
    await domain.until(library.multicast(old.of('tea'), 1).delivered);
    const node = domain.start('c');
    const sums = sharding.spawnSharded(node.system, add, 'sums', props);
    await domain.until(() => core.readiness(node.system).isSafe);
    await domain.until(core.multicast(sums.of('tea'), 2).delivered);
    t.is(await domain.until(library.read(old.of('tea'), Number, { linearizable: true })), 3);
    t.deepEqual(placementOf(sums)?.nodes, ['a', 'b', 'c']);
    t.false(hasSwitched(node));
  });
}

for (const groups of [{}, held]) {
  beside(
    `an upgraded node that is the first with objects switches the domain: ${JSON.stringify(groups)}`,
    async (t) => {
      const { domain, library, atLast } = await started(t, groups, { switchWhen: 'ready' });
      const node = await domain.join('c');
      await domain.advance(5000);
      t.false(hasSwitched(node));
      const counters = spawnCounters(node.system);
      t.is(await domain.until(counters.of('tea').add()), 1);
      t.is(placementOf(counters)?.groups.length, 1);
      const old = atLast((system) => spawnCounters(system, {}, library));
      t.is(await domain.until(old.of('tea').add()), 2);
    },
  );
}

beside('the first objects of a held domain begin when its last node of the last release has gone', async (t) => {
  const { domain, last, library } = await started(t, held);
  const tea = spawnCounters((await domain.join('c')).system).of('tea');
  await t.throwsAsync(domain.until(tea.add()), refusal);
  for (const { system } of last.nodes) await domain.until(library.leaveDomain(system));
  await domain.advance(1000);
  t.is(await domain.until(tea.add()), 1);
});

test.serial("objects of a new domain need no order, even with switchWhen: 'told'", async (t) => {
  const domain = await testDomain({ groups: held, spawn: (system) => spawnCounters(system) });
  t.teardown(() => domain.stop());
  t.is(await domain.until(domain.node('a').actors.of('tea').add()), 1);
  t.is(placementOf(domain.node('a').actors)?.groups.length, 1);
});

beside('a held domain that is stopped whole switches as it opens, and its holders take turns to order', async (t) => {
  const domain = await upgraded(
    {
      groups: { ...held, voters: 3 },
      spawn: (system, _, library) => spawnCounters(system, { durable: true, shards: 12 }, library),
    },
    (old) => old.until(Promise.all(keysUpTo(20).map((key) => old.node('a').actors.of(key).add()))),
  );
  t.teardown(() => domain.stop());
  const counters = domain.node('a').actors;
  t.true(domain.nodes.every(hasSwitched));
  t.is(await domain.until(counters.index('sum').count()), 20);
  t.is(await domain.until(counters.of('k1').add()), 2);
  t.deepEqual(domain.nodes.map(orderedBy), [4, 4, 4]);
  t.notRegex(domain.log.join('\n'), /Switch first/);
});

for (const groups of [{}, { directory: 'data' }]) {
  const where = groups.directory ? 'on disk' : 'in memory';
  const props = { durable: groups.directory !== undefined };

  /** The held domain has counted to 1. The node c has then begun a lineage behind a partition, and switched that. */
  const apart = async (t: ExecutionContext) => {
    const all = await started(t, groups);
    const { domain, library, atLast } = all;
    const old = atLast((system) => spawnCounters(system, props, library, false));
    await domain.until(old.of('tea').add());
    const node = domain.start('c');
    domain.simulation.separate([['c']]);
    // the catalog of an index would count as a write
    const counters = spawnCounters(node.system, props, present, false);
    t.is(await domain.until(counters.of('tea').get()), 0);
    t.true(hasSwitched(node));
    const heal = (): Promise<void> => (domain.heal(), domain.advance(20_000));
    return { ...all, old, node, counters, heal };
  };

  beside(`V14: a node that has switched alone and only read does not switch a held domain: ${where}`, async (t) => {
    const { domain, old, node, counters, heal, order } = await apart(t);
    await heal();
    t.false(hasSwitched(node));
    await t.throwsAsync(domain.until(counters.of('tea').add()), refusal);
    t.is(await domain.until(old.of('tea').add()), 2);
    await order();
    t.is(await domain.until(counters.of('tea').add()), 3);
    await domain.until(() => core.readiness(node.system).isSafe);
  });

  beside(`V11: a node that has switched alone and written switches the domain that it joins: ${where}`, async (t) => {
    const { domain, last, library, node, counters, heal } = await apart(t);
    const sum = core.spawnReplicated(node.system, (all: number, n: number) => all + n, 'sum', {
      initialState: 0,
      ...props,
    });
    await domain.until(core.multicast(sum, 1).stable);
    await heal();
    t.true(library.environment(last.node('a').system).hasSwitched());
    t.is(await domain.until(counters.of('tea').add()), 2);
  });
}
