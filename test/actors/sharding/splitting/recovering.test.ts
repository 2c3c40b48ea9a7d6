/** A hand-over that needs more than waiting: a clearer, an operator, or another version. */
import test from 'ava';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { domain as domainOf, ShardLost, versions } from '../../../../actors/index.js';
import { Rollout } from '../../../../actors/groups/member/versions/rollout.js';
import { defineObject } from '../../../../actors/objects/index.js';
import { testDomain } from '../../../../actors/testkit/index.js';
import { nameOf, type NodeId } from '../../../../lib/ids.js';
import { secondTier, sweep } from '../../../harness/tiers.js';
import { placementOf } from '../kit.js';
import { counter, programOf, Stage } from './stage.js';

const lost = { code: 'unavailable', message: /has no replica/ };

test.serial('another node clears the child if the clearer dies too', async (t) => {
  const stage = await Stage.open(t, 'abcyz', { durable: true });
  await stage.splitUntil('the child has a member');
  stage.domain.crash(stage.founder);
  let clearer: string | undefined;
  await stage.until(({ slot }) => (clearer ??= slot?.clearer));
  stage.domain.crash(nameOf(clearer as NodeId));
  await stage.expectSplit();
});

secondTier.serial('the log of a founder does not count after a clearing', async (t) => {
  const stage = await Stage.open(t, 'abcz', { durable: true });
  await stage.splitUntil('the child has a state');
  const { domain, founder } = stage;
  domain.crash(founder);
  await stage.until(({ slot }) => slot?.clearer);
  await stage.expectSplit();
  domain.losePower();
  for (const node of 'abcz') domain.start(node);
  await stage.expectSplit();
});

for (const durable of sweep([false, true], [true])) {
  const where = durable ? 'on disk' : 'in memory';

  for (const order of [
    [0, 1],
    [1, 0],
  ] as const) {
    test.serial(`a lost parent takes its child along, and shard ${order[0]} is given up first, ${where}`, async (t) => {
      const stage = await Stage.open(t, 'abz', { durable, replicas: 1 });
      const { domain, counters } = stage;
      const { ended } = await stage.splitUntil('the child has a slot');
      domain.crash(stage.founder);
      t.true((await domain.until(ended)) instanceof ShardLost);
      for (const shard of order) {
        await t.throwsAsync(domain.until(stage.add(shard)), lost);
        await domain.until(counters.giveUp(shard));
        stage.counts[shard] = 0;
        await stage.count(shard);
      }
      await stage.expectSplit();
    });
  }

  for (const [shard, who] of ['parent', 'child'].entries()) {
    test.serial(`after a split only the ${who} is lost and given up, ${where}`, async (t) => {
      const stage = await Stage.open(t, 'abz', { durable, replicas: 1 });
      const { domain, counters } = stage;
      await domain.until(counters.split(0));
      await stage.expectSplit();
      t.notDeepEqual(stage.holdersOf(0), stage.holdersOf(1));
      domain.crash(stage.holdersOf(shard)[0]!);
      await t.throwsAsync(domain.until(stage.add(shard)), lost);
      await stage.count(1 - shard);
      await domain.until(counters.giveUp(shard));
      stage.counts[shard] = 0;
      await stage.expectSplit();
    });
  }

  for (const step of ['the parent has split', 'the child has a member'] as const) {
    secondTier.serial(`each object is upgraded once if the version switches when ${step}, ${where}`, async (t) => {
      const stage = await Stage.open(t, 'abc', { durable });
      const { domain } = stage;
      const next = defineObject({ ...counter, version: 1, previous: counter, upgrade: (old: number) => old + 100 });
      await domain.deploy(programOf({ durable, switchWhen: 'told' }, next));
      await stage.rest();
      await stage.splitUntil(step);
      hostOf(domain.node('a').system).members.get('counters')!.extensions.find(Rollout)!.allow(1);
      await stage.rest();
      await domain.until(() => versions(stage.counters).unneeded.includes(0));
      stage.counts.fill(101);
      await stage.expectSplit();
    });
  }
}

secondTier.serial('a child that is given up begins from what its parent still keeps', async (t) => {
  const stage = await Stage.open(t, 'abcdz', { durable: true, replicas: 2 });
  await stage.splitUntil('the child has a state');
  const { domain, founder } = stage;
  domain.losePower();
  for (const node of 'abcdz') if (node !== founder) domain.start(node);
  await stage.count(0);
  // the new placement cannot know that the child has never served
  await t.throwsAsync(domain.until(stage.add(1)), lost);
  await domain.until(stage.counters.giveUp(1));
  await stage.expectSplit();
});

// the seed decides whether the disk keeps the command that it has not synced
for (const seed of [1, 2, 3, 4]) {
  test.serial(`the command to split is repeated if no disk has synced it, seed ${seed}`, async (t) => {
    const stage = await Stage.open(t, 'ayz', { durable: true }, seed);
    const { domain } = stage;
    const release = domain.disk('a').holdSyncs();
    const { ended } = await stage.splitUntil('the parent has split');
    await domain.advance(100);
    t.is(stage.sight.slot?.phase, 'inside');
    domain.losePower('a');
    release();
    domain.start('a');
    t.is(await domain.until(ended), 'done');
    await stage.expectSplit();
  });
}

test.serial('a parent that is forced back before its split does not serve the shards of its child', async (t) => {
  const stage = await Stage.open(t, 'abyz', { durable: true });
  const { domain, counters } = stage;
  domain.crash('a');
  await domain.until(counters.split(0));
  await stage.expectSplit();
  domain.crash('b');
  const { system, actors } = await domain.join('a');
  await t.throwsAsync(domain.until(stage.add(0)), lost);
  await domain.until(domainOf(system).forceOn(['a', 'y', 'z']));
  await domain.until(() => placementOf(actors)?.shards[0]?.holders.length === 1);
  t.false(hostOf(system).shards.routes.get('counters+0of2')?.isOpen());
  await domain.until(() => stage.holdersOf(0).length > 0);
  stage.counts[0] = 1;
  await stage.count(0);
  await t.throwsAsync(domain.until(stage.add(1)), lost);
  await domain.join('b');
  await stage.rest();
  await stage.expectSplit();
});

test.serial('a placement that goes on from an old copy learns of later splits from the ledger', async (t) => {
  const domain = await testDomain({
    seed: 1,
    nodes: [...'abz'],
    spawn: () => undefined,
    groups: { directory: '/data' },
  });
  t.teardown(() => domain.stop());
  const spawnAt = (node: string) => programOf({ durable: true })(domain.node(node).system, node);
  const atHost = spawnAt('a');
  const atCaller = spawnAt('z');
  await domain.until(atCaller.of('k0').add());
  domain.partition(['z']);
  await domain.until(atHost.split(0));
  domain.crash('a');
  await domain.join('a');
  domain.heal();
  await domain.until(() => hostOf(domain.node('b').system).incarnation.domain?.groups.has('counters') === true);
  await domain.advance(5000);
  // this host has no log, so only the ledger tells of the child
  spawnAt('b');
  await domain.until(() => placementOf(atCaller)?.nodes.join() === 'b');
  t.is(placementOf(atCaller)?.groups.length, 2);
  spawnAt('a');
  t.is(await domain.until(atCaller.of('k0').add()), 2);
});
