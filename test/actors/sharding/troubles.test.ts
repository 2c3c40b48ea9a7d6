/** What shards do when a copy is outdated, a move fails, or the last host goes. */
import test from 'ava';
import { dispatch, type Ref, stop } from 'nact';
import { explain, multicast, read, ShardLost, spawnReplicated } from '../../../actors/index.js';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { beginRefetch } from '../../../actors/groups/member/lifecycle/lifecycle.js';
import type { KeyedContext } from '../../../actors/sharding/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { secondTier } from '../../harness/tiers.js';
import { first, keysUpTo, lists, loadsOf, placementOf, readAll, settled, started, writeAll } from './kit.js';

test('an outdated copy fires no timer and sends nothing', async (t) => {
  type Step = { readonly to: Ref<unknown>; readonly type: 'order' | 'pay' | 'expire' };
  const taken: Step['type'][] = [];
  const act = ({ to, type }: Step, ctx: KeyedContext<unknown>): void => {
    taken.push(type);
    if (type === 'order') ctx.after(20_000, { to, type: 'expire' }, { name: 'unpaid' });
    if (type === 'pay') ctx.cancel('unpaid');
    if (type === 'expire') ctx.send(to, 'expired');
  };
  const spawn = (system: Ref<never>, name: string) => lists(system, { shards: 1, replica: name > 'd' }, act);
  const domain = await started(t, { nodes: ['e', 'f'], spawn });
  for (const name of ['a', 'b', 'c']) await domain.join(name);
  const { system, actors } = domain.node('a');
  const to = spawnReplicated(system, (got: unknown[], message) => [...got, message], 'mails', { initialState: [] });
  await domain.until(multicast(actors.of('ann'), { to, type: 'order' }).delivered);
  domain.partition(['e']);
  await domain.until(multicast(actors.of('ann'), { to, type: 'pay' }).delivered);
  await domain.advance(1000);
  domain.crash('f');
  await domain.advance(1000);
  domain.heal();
  await domain.advance(30_000);
  t.throws(() => multicast(actors.of('ann'), {}), { instanceOf: ShardLost });
  t.deepEqual(await domain.until(read(to, (got) => got)), []);
  t.false(taken.includes('expire'));
  // now it counts, with its timer
  await domain.until(actors.giveUp(0));
  await domain.advance(1000);
  t.deepEqual(await domain.until(read(to, (got) => got)), ['expired']);
});

secondTier('a shard that cannot be sent holds up no other move', async (t) => {
  const domain = await started(t, { nodes: 4, spawn: (system) => lists(system, { moves: 1 }) });
  const { shard, holders } = (await settled(domain)).shards.find((each) => each.holders.includes('d')) ?? t.fail();
  for (const name of holders) {
    const { state } = hostOf(domain.node(name).system).members.get(`lists+${shard}of8`)?.replica ?? t.fail();
    Object.assign(state as object, { unsendable: lists });
  }
  domain.crash('d');
  await domain.advance(5000);
  const short = placementOf(first(domain))?.shards.filter(({ status }) => status !== 'ok');
  t.like(short, [{ shard, status: 'short' }]);
  t.is(short?.length, 1);
  t.false(placementOf(first(domain))?.isSettled);
  t.regex(explain(first(domain)).waiting.join(), /has failed to get it: see the log/);
});

test('the only host hands over to a successor that is just starting', async (t) => {
  const domain = await started(t, { nodes: 1, spawn: (system) => lists(system) });
  const keys = keysUpTo(20);
  await writeAll(domain, keys, 1);
  domain.start('b');
  await domain.advance(5);
  await domain.leave('a');
  t.deepEqual(loadsOf(await settled(domain)), [8]);
  t.true((await readAll(domain, keys)).every((got) => got.length === 1));
});

test('a durable shard can be given up again if its new founder dies at once', async (t) => {
  const spawn = (system: Ref<never>, name: string) =>
    lists(system, { shards: 1, replicas: 1, durable: true, replica: name > 'c' });
  const domain = await started(t, { nodes: ['d'], groups: { directory: '/data' }, spawn });
  for (const name of ['a', 'b', 'c', 'e', 'f']) await domain.join(name);
  const { actors } = domain.node('a');
  const slot = () => placementOf(actors)?.shards[0];
  domain.crash('d');
  await domain.until(() => slot()?.status === 'lost');
  const first = actors.giveUp(0).catch(String);
  const founder = () => hostOf(domain.node('a').system).domain.value?.groups.get('lists+0of1')?.members[0]?.node;
  await domain.until(() => founder() !== undefined);
  domain.crash(founder()?.split('#')[0] ?? '');
  t.regex(String(await domain.until(first)), /is lost again/);
  await domain.until(actors.giveUp(0));
  await domain.until(multicast(actors.of('ann'), 1).delivered);
});

test('a member that fetches its state anew ends with its actors too', async (t) => {
  const domain = await started(t, { spawn: (system) => lists(system, { shards: 1 }) });
  const { system } = domain.node('c');
  const { members } = hostOf(system);
  const placement = members.get('lists') ?? t.fail();
  const shard = members.get('lists+0of1') ?? t.fail();
  // after some rejoins in a row, the next one has to wait
  for (let count = 0; count < 5; count++) shard.life.nextRefetchPause(hostOf(system).runtime.now());
  beginRefetch(shard);
  await domain.advance(100);
  placement.life.handOver = undefined;
  stop(domain.node('c').actors);
  await domain.advance(20_000);
  t.deepEqual([...members.keys()], []);
});

secondTier('no call waits for 100 ms while shards move', async (t) => {
  const domain = await started(t, { nodes: 4, spawn: (system) => lists(system) });
  const keys = keysUpTo(20);
  const moving = { isOver: false, longest: 0 };
  const pause = () => new Promise<void>((resolve) => hostOf(domain.node('a').system).runtime.after(20, resolve));
  const callers = keys.map(async (key) => {
    for (; !moving.isOver; await pause()) {
      const from = domain.now;
      await multicast(first(domain).of(key), 1).delivered;
      moving.longest = Math.max(moving.longest, domain.now - from);
    }
  });
  await domain.join('e');
  await settled(domain);
  await domain.leave('b');
  moving.isOver = true;
  await domain.until(Promise.all(callers));
  t.true(moving.longest > 0 && moving.longest < 100, `${moving.longest} ms`);
});

secondTier('durable shards resume soon after a restart of all, although one holder stays away', async (t) => {
  const spawn = (system: Ref<never>) => lists(system, { durable: true, shards: 4 });
  const domain = await started(t, { nodes: 5, groups: { directory: '/data' }, spawn });
  await writeAll(domain, keysUpTo(20), 1);
  domain.losePower();
  for (const name of ['a', 'b', 'c', 'd']) domain.start(name);
  await domain.until(() => placementOf(first(domain)) !== undefined);
  const from = domain.now;
  t.true((await readAll(domain, keysUpTo(20))).every((got) => got.length === 1));
  t.true(domain.now - from < 4000, `${domain.now - from} ms`);
});

test('a process that spawns, dispatches and leaves at once loses nothing on disk', async (t) => {
  const spawn = (system: Ref<never>) => lists(system, { durable: true, shards: 2 });
  const domain = await testDomain({ nodes: 1, groups: { directory: '/data' }, spawn: () => undefined });
  t.teardown(() => domain.stop());
  dispatch(spawn(domain.node('a').system).of('ann'), 1);
  await domain.leave('a');
  const again = spawn((await domain.join('a')).system);
  t.deepEqual(await domain.until(read(again.of('ann'), (got) => [...got])), [1]);
});

test('one host that calls the shards a cache gives none of them up', async (t) => {
  const spawn = (system: Ref<never>, name: string) => lists(system, { replicas: 1, waitForHolders: name !== 'odd' });
  const domain = await started(t, { spawn });
  await domain.join('odd');
  await settled(domain);
  domain.crash('c');
  await domain.advance(3000);
  await t.throwsAsync(domain.until(first(domain).count()), { instanceOf: ShardLost });
});

test("a group whose name looks like a shard's can still be listed in the option groups", async (t) => {
  const spawn = (system: Ref<never>) => spawnReplicated(system, (n: number) => n, 'batch+1of4', { initialState: 1 });
  const domain = await testDomain({ nodes: 2, groups: { groups: ['batch+1of4'] }, spawn });
  t.teardown(() => domain.stop());
  t.is(await domain.until(read(domain.node('b').actors, (n) => n)), 1);
});
