/** Nodes save work among many nodes or many groups. That must change nothing that a program can see. */
import test from 'ava';
import { dispatch, type Ref, spawnStateless, stop } from 'nact';
import { read, spawnReplicated, multicast } from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { secondTier } from '../../harness/tiers.js';

secondTier('twenty nodes that start at once agree through loss, the crash of the oldest and a partition', async (t) => {
  const domain = await testDomain({
    nodes: [],
    network: { loss: 0.05 },
    spawn: (system) => spawnReplicated(system, (sum: number, n: number) => sum + n, 'sum', { initialState: 0 }),
  });
  for (let i = 0; i < 20; i++) domain.start(`n${i}`);
  await domain.expectConverged();
  for (const { actors } of domain.nodes.slice(1, 15)) dispatch(actors, 1);
  domain.crash('n0');
  domain.partition(domain.nodes.slice(-2));
  await domain.advance(2000);
  domain.heal();
  await domain.expectConverged();
  t.is(await domain.until(read(domain.node('n19').actors, (sum) => sum)), 14);
});

secondTier('of twenty nodes on one machine, one goes on alone when all others die at once', async (t) => {
  const domain = await testDomain({
    nodes: 20,
    groups: { quorum: 'verified-deaths' },
    spawn: (system) => spawnReplicated(system, (sum: number, n: number) => sum + n, 'sum', { initialState: 0 }),
  });
  for (const { actors } of domain.nodes) dispatch(actors, 1);
  await domain.advance(2000);
  const [survivor] = domain.nodes.slice(10);
  t.true(hostOf(survivor!.system).incarnation.core!.membership.relay.isKnown, 'the oldest relays');
  for (const node of domain.nodes) if (node !== survivor) domain.crash(node.name);
  await domain.advance(1000);
  t.is(await domain.until(read(survivor!.actors, (sum) => sum)), 20);
});

const counter = (system: Ref<unknown>, name: string) =>
  spawnReplicated(system, (sum: number, n: number) => sum + n, name, { initialState: 0 });

test('a message to one actor follows earlier multicasts in many groups', async (t) => {
  let remote: Ref<number> | undefined;
  let applied = 0;
  const take = (name: string, ref: Ref<number> | null): number => {
    if (ref && name === 'a') remote = ref;
    if (!ref && name === 'b') applied += 1;
    return 0;
  };
  const domain = await testDomain({
    nodes: 2,
    spawn: (system, name) =>
      Array.from({ length: 20 }, (_, i) =>
        spawnReplicated(system, (_: number, ref: Ref<number> | null) => take(name, ref), `g${i}`, { initialState: 0 }),
      ),
  });
  const missed: number[] = [];
  const { system, actors } = domain.node('b');
  dispatch(
    actors[0]!,
    spawnStateless(system, (sent: number) => void missed.push(sent - applied)),
  );
  await domain.expectConverged();
  for (let round = 1; round <= 8; round++) {
    for (const group of domain.node('a').actors) dispatch(group, null);
    dispatch(remote!, 20 * round);
    await domain.advance(100);
  }
  t.deepEqual(missed, new Array(8).fill(0));
});

secondTier('idle groups do not delay the new view of another', async (t) => {
  const domain = await testDomain({ spawn: () => undefined });
  counter(domain.node('b').system, 'hot');
  await domain.advance(100);
  const hot = counter(domain.node('a').system, 'hot');
  for (let i = 0; i < 400; i++) counter(domain.node('a').system, `idle${i}`);
  for (let i = 0; i < 8; i++) {
    counter((await domain.join(`x${i}`)).system, 'hot');
    await domain.advance(500);
    domain.crash(`x${i}`);
    await t.notThrowsAsync(domain.until(multicast(hot, 1).stable, 150));
  }
});

test('a node stops asking to leave a group that has ended together with another node', async (t) => {
  const domain = await testDomain({ nodes: 4, seed: 3, spawn: () => undefined });
  await domain.advance(500);
  const early = counter(domain.node('b').system, 'g');
  await domain.advance(0.05);
  stop(early);
  counter(domain.node('c').system, 'h');
  await domain.advance(0.45);
  domain.crash('d');
  for (let i = 0; i < 8; i++) {
    counter(domain.node('a').system, `k${i}`);
    await domain.advance(0.5);
  }
  await domain.advance(1000);
  t.is(hostOf(domain.node('b').system).incarnation.core?.membership.pendingChanges.requestTries, 0);
});
