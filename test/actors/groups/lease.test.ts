/** Reads under a lease, as callers see them: they need no message, and see every completed write. */
import test, { type ExecutionContext } from 'ava';
import {
  domain as domainOf,
  environment,
  GroupWedged,
  leave,
  multicast,
  read,
  spawnReplicated,
} from '../../../actors/index.js';
import { spawnSharded } from '../../../actors/sharding/index.js';
import type { SimulatedDisk } from '../../../actors/testkit/disk.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { sharedMap } from '../../../actors/toolkit/index.js';
import { secondTier } from '../../harness/tiers.js';

/** Three nodes with a map and a counter, of which c has a lease. */
async function leased(t: ExecutionContext, durable = false) {
  const domain = await testDomain({
    nodes: 3,
    groups: durable ? { directory: 'data' } : {},
    spawn: (system) => ({
      map: sharedMap<{ n: number }>(system, 'map', { durable }),
      sum: spawnReplicated(system, (sum: number, more: number) => sum + more, 'sum', {
        initialState: 0,
        durable: false,
      }),
    }),
  });
  t.teardown(() => domain.stop());
  const [a, c] = [domain.node('a'), domain.node('c')];
  await domain.until(a.actors.map.set('k', { n: 0 }));
  await domain.expectConverged();
  await domain.until(() => environment(c.system).hasLease());
  return { domain, a: a.actors, c: c.actors, system: c.system };
}

for (const durable of [false, true]) {
  const where = durable ? 'on disk' : 'in memory';

  test(`a read ${where} takes no time and no packet, and gives a copy`, async (t) => {
    const { domain, c, system } = await leased(t, durable);
    const [now, { packetsOut }] = [domain.now, domainOf(system).statistics()];
    ((await domain.until(c.map.latest('k')))?.value as { n: number }).n = 7;
    t.deepEqual((await domain.until(c.map.latest('k')))?.value, { n: 0 });
    t.is(await domain.until(c.map.latest('other')), undefined);
    t.is(await domain.until(read(c.sum, (sum) => sum, { lease: true })), 0);
    t.deepEqual([domain.now, domainOf(system).statistics().packetsOut], [now, packetsOut]);
  });

  test(`a read ${where} sees the write that another node has just completed`, async (t) => {
    const { domain, a, c } = await leased(t, durable);
    for (let n = 1; n <= 30; n++) {
      await domain.until(a.map.set('k', { n }));
      t.is((await domain.until(c.map.latest('k')))?.value.n, n);
      await domain.until(multicast(a.sum, 1, { uniform: true }).delivered);
      t.is(await domain.until(read(c.sum, (sum) => sum, { lease: true })), n);
    }
  });
}

test('a read stays behind the earlier writes of its process', async (t) => {
  const { domain, c } = await leased(t);
  void c.map.set('k', { n: 1 });
  t.is((await domain.until(c.map.latest('k')))?.value.n, 1);
});

test('an entry is not read after its end', async (t) => {
  const { domain, a, c } = await leased(t);
  await domain.until(a.map.set('k', { n: 1 }, { ttl: 50 }));
  domain.pause('a');
  await domain.advance(60);
  const entry = c.map.latest('k');
  domain.resume('a');
  t.is(await domain.until(entry), undefined);
});

test('a node that is cut off has lost its lease before the others write, and its reads fail', async (t) => {
  const { domain, a, c, system } = await leased(t);
  domain.partition(['a', 'b'], ['c']);
  await domain.until(a.map.set('k', { n: 1 }));
  t.false(environment(system).hasLease());
  await domain.advance(500);
  await t.throwsAsync(domain.until(c.map.latest('k')), { instanceOf: GroupWedged });
});

test('a node has a lease again after a voter has been replaced', async (t) => {
  const domain = await testDomain({ nodes: 3, groups: { voters: 3 }, spawn: environment });
  t.teardown(() => domain.stop());
  const { hasLease } = domain.node('a').actors;
  await domain.until(hasLease);
  domain.crash('c');
  await domain.expectConverged();
  await domain.advance(1000);
  t.false(hasLease());
  await domain.join('c');
  await t.notThrowsAsync(domain.until(hasLease));
});

secondTier('a node asks for no lease when nobody has wanted one for a minute', async (t) => {
  const { domain, system } = await leased(t);
  await domain.advance(61_000);
  t.false(environment(system).hasLease());
});

/** A durable counter. b has a lease, and has applied a write that the disk of a holds back. */
async function heldBack(t: ExecutionContext, look = (sum: number) => sum) {
  const domain = await testDomain({
    nodes: 3,
    groups: { directory: 'data', voters: 3 },
    spawn: (system) =>
      spawnReplicated(system, (sum: number, more: number) => sum + more, 'sum', { initialState: 0, durable: true }),
  });
  t.teardown(() => domain.stop());
  const b = domain.node('b');
  await domain.until(multicast(b.actors, 1).durable);
  await domain.until(() => environment(b.system).hasLease());
  const latest = () => read(b.actors, look, { lease: true });
  const now = domain.now;
  t.deepEqual([await domain.until(latest()), domain.now], [1, now], 'with all on disk, the read does not wait');
  const release = domain.disk('a').holdSyncs();
  await domain.until(multicast(b.actors, 1, { uniform: true }).delivered);
  const results: unknown[] = [];
  const note = (result: unknown) => results.push(result);
  void latest().then(note, note);
  await domain.advance(100);
  return { domain, release, results };
}

test('a read of a durable actor shows a write only once all disks have it', async (t) => {
  const { domain, release, results } = await heldBack(t);
  t.deepEqual(results, []);
  release();
  await domain.advance(100);
  t.deepEqual(results, [2]);
});

test('a read that waits for the disks fails if its node is excluded', async (t) => {
  const { domain, release, results } = await heldBack(t);
  domain.partition(['b']);
  release();
  await domain.advance(5000);
  domain.heal();
  await domain.expectConverged();
  t.like(results, [{ name: 'NotAMember' }]);
});

test('a read of an idle durable actor ends without a lease, at a joiner, and after a restart of all', async (t) => {
  const domain = await testDomain({
    nodes: 3,
    groups: { directory: 'data' },
    spawn: (system) =>
      spawnReplicated(system, (sum: number, more: number) => sum + more, 'sum', { initialState: 0, durable: true }),
  });
  t.teardown(() => domain.stop());
  const latestAt = (name: string) =>
    domain.until(
      read(domain.node(name).actors, (sum) => sum, { lease: true }),
      1000,
    );
  const leasedAt = async (name: string): Promise<number> => {
    await domain.expectConverged();
    await domain.until(() => environment(domain.node(name).system).hasLease());
    return latestAt(name);
  };
  await domain.until(multicast(domain.node('a').actors, 1).durable);
  t.is(await latestAt('b'), 1);
  domain.start('d');
  t.is(await leasedAt('d'), 1);
  domain.losePower();
  for (const name of 'abcd') domain.start(name);
  t.is(await leasedAt('a'), 1);
});

test('a read of a durable actor shows what onView has done only once all disks have that view', async (t) => {
  const domain = await testDomain({
    nodes: 3,
    groups: { directory: 'data' },
    spawn: (system) =>
      spawnReplicated(system, (size: number) => size, 'size', {
        initialState: 0,
        durable: true,
        onView: (_, { members }) => members.length,
      }),
  });
  t.teardown(() => domain.stop());
  const b = domain.node('b');
  await domain.until(multicast(b.actors, 1).durable);
  await domain.until(() => environment(b.system).hasLease());
  // the domain's own votes must still reach that disk
  const release = (domain.disk('a') as SimulatedDisk).hold(
    ({ kind, path }) => kind === 'sync' && path.includes('size'),
  );
  await domain.until(leave(domain.node('c').actors));
  await domain.advance(50);
  t.is(await domain.until(read(b.actors, (size) => size)), 2);
  t.true(environment(b.system).hasLease('size'));
  const results: number[] = [];
  void read(b.actors, (size) => size, { lease: true }).then((size) => results.push(size));
  await domain.advance(100);
  t.deepEqual(results, []);
  release();
  await domain.advance(100);
  t.deepEqual(results, [2]);
});

/** As {@link heldBack}, with a keyed actor. */
async function keyHeldBack(t: ExecutionContext, look = (sum: number) => sum) {
  const domain = await testDomain({
    nodes: 3,
    groups: { directory: 'data', voters: 3 },
    spawn: (system) =>
      spawnSharded(system, (sum: number, more: number) => sum + more, 'sums', {
        initialState: 0,
        durable: true,
        shards: 1,
      }).of('k'),
  });
  t.teardown(() => domain.stop());
  const [b, c] = [domain.node('b'), domain.node('c')];
  await domain.until(multicast(c.actors, 1).durable);
  await domain.expectConverged();
  await domain.until(() => environment(b.system).hasLease());
  const latest = () => read(b.actors, look, { lease: true });
  const now = domain.now;
  t.deepEqual([await domain.until(latest()), domain.now], [1, now], 'with all on disk, the read does not wait');
  const release = domain.disk('a').holdSyncs();
  multicast(c.actors, 1).delivered.catch(() => undefined);
  await domain.advance(20);
  t.is(await domain.until(read(b.actors, (sum) => sum)), 2);
  const results: unknown[] = [];
  const note = (result: unknown) => results.push(result);
  void latest().then(note, note);
  await domain.advance(100);
  return { domain, release, results };
}

test('a read of a durable keyed actor shows a write only once all disks have it', async (t) => {
  const { domain, release, results } = await keyHeldBack(t);
  t.deepEqual(results, []);
  release();
  await domain.advance(100);
  t.deepEqual(results, [2]);
});

test('a read of a keyed actor that waits for the disks is made again if its node is excluded', async (t) => {
  const { domain, release, results } = await keyHeldBack(t);
  domain.partition(['b']);
  release();
  await domain.advance(5000);
  await domain.until(multicast(domain.node('c').actors, 1).durable);
  domain.heal();
  await domain.expectConverged();
  t.deepEqual(results, [3]);
});

test('a change to the result of a keyed read that has waited for the disks stays out of the replica', async (t) => {
  const domain = await testDomain({
    nodes: 3,
    groups: { directory: 'data' },
    spawn: (system) =>
      spawnSharded(system, (list: number[], more: number[]) => [...list, ...more], 'lists', {
        initialState: [],
        durable: true,
        shards: 1,
      }),
  });
  t.teardown(() => domain.stop());
  const [b, c] = [domain.node('b'), domain.node('c')];
  // the guard cannot keep a copy of so large a shard, only of what a read has given out
  const ballast = Array.from({ length: 3000 }, (_, index) => index);
  for (let key = 0; key < 40; key++) multicast(c.actors.of(`ballast ${key}`), ballast);
  await domain.until(multicast(c.actors.of('k'), [3, 1]).durable);
  await domain.expectConverged();
  await domain.until(() => environment(b.system).hasLease());
  const release = domain.disk('a').holdSyncs();
  multicast(c.actors.of('k'), [2]);
  await domain.advance(20);
  const reading = read(b.actors.of('k'), (list) => list, { lease: true });
  await domain.advance(20);
  release();
  (await domain.until(reading)).reverse();
  await domain.until(multicast(c.actors.of('k'), [9]).durable);
  t.deepEqual(await domain.until(read(b.actors.of('k'), (list) => [...list])), [3, 1, 2, 9]);
});

for (const [kind, setUp] of Object.entries({ replicated: heldBack, keyed: keyHeldBack })) {
  test(`the error of a reader of a ${kind} actor waits for the disks as a result does`, async (t) => {
    const { domain, release, results } = await setUp(t, (sum) => {
      if (sum > 1) throw new Error(`sold out at ${sum}`);
      return sum;
    });
    t.deepEqual(results, []);
    release();
    await domain.advance(100);
    t.like(results, [{ message: 'sold out at 2' }]);
  });
}
