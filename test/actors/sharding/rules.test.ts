/** Scenarios for the rules Z1 to Z7 of docs/internals/protocol.md. Some follow public reports of what went wrong elsewhere. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { ask, groupRef, GroupRefused, leave, leaveDomain, multicast, read, ShardLost } from '../../../actors/index.js';
import type { ShardedProps } from '../../../actors/sharding/index.js';
import type { SimulatedDisk } from '../../../actors/testkit/disk.js';
import { type TestDomain, testDomain } from '../../../actors/testkit/index.js';
import { first, keysUpTo, type Lists, lists, placementOf, readAll, settled, started, writeAll } from './kit.js';

const keys = keysUpTo(8);

function domainOf(t: ExecutionContext, nodes: number, props: ShardedProps<unknown[]>): Promise<TestDomain<Lists>> {
  const groups = props.durable ? { directory: '/data' } : {};
  return started(t, { nodes, groups, spawn: (system) => lists(system, { rebalanceAfter: 0, ...props }) });
}

/** The different states of all keys. */
async function statesAt(domain: TestDomain<Lists>, node = 'a'): Promise<string[]> {
  return [...new Set((await readAll(domain, keys, domain.node(node).actors)).map(String))].sort();
}

/** Waits until a node writes a record of this kind about a shard, and returns the node's name. */
async function untilRecord(domain: TestDomain<Lists>, kind: 'state-out' | 'leave'): Promise<string> {
  const from = domain.trace.length;
  const found = () => domain.trace.slice(from).find((each) => each.e === kind && each.g?.startsWith('lists+'));
  await domain.until(() => found() !== undefined);
  return found()!.p.split('#')[0]!;
}

const logsOf = (domain: TestDomain<Lists>, node: string): number =>
  domain
    .disk(node)
    .files()
    .filter((file) => file.endsWith('.log')).length;

// nactio/nact#95 asks for one actor for each id, across processes
test('Z1: all processes reach the one actor of a key, and the trace does not show the key', async (t) => {
  const domain = await domainOf(t, 3, { shards: 3, replicas: 1 });
  const asked = domain.nodes.map(({ actors }) => ask(actors.of('secret'), 1, { replies: 'one' }));
  t.deepEqual((await domain.until(Promise.all(asked))).map(([reply]) => String(reply?.value)).sort(), ['1', '2', '3']);
  t.like(domain.check().antecedents, { 'KEY-HISTORY': 3, 'KEY-KEPT': 3 });
  t.false(JSON.stringify(domain.trace).includes('secret'));
});

// akka/akka-core#22289: after a restart with another sharding function, a stored actor ran twice
test('Z1: a restart of all processes with another number of shards is refused', async (t) => {
  const props = { shards: 2, replicas: 1, durable: true };
  const domain = await domainOf(t, 1, props);
  await writeAll(domain, keys, 1);
  domain.crash('a');
  props.shards = 3;
  await t.throwsAsync(domain.until(domain.start('a').actors.ready()), { instanceOf: GroupRefused });
  domain.crash('a');
  props.shards = 2;
  domain.start('a');
  t.deepEqual(await statesAt(domain), ['1']);
});

// hazelcast/hazelcast#5444: data was lost if a node was killed while partitions moved
for (const victim of ['donor', 'joiner']) {
  test(`Z3: nothing is lost when the ${victim} dies in a move`, async (t) => {
    const domain = await domainOf(t, 3, { shards: 3, replicas: victim === 'donor' ? 2 : 1 });
    await domain.leave('c');
    await writeAll(domain, keys, 1);
    domain.start('d');
    const donor = await untilRecord(domain, 'state-out');
    domain.crash(victim === 'donor' ? donor : 'd');
    await settled(domain);
    t.deepEqual(await statesAt(domain, domain.nodes[0]!.name), ['1']);
  });
}

// akkadotnet/akka.net#6973 reports shards that ran twice
test('Z3: a silent holder gets no successor, however long it takes', async (t) => {
  const domain = await domainOf(t, 3, { shards: 3, replicas: 1 });
  await writeAll(domain, keys, 1);
  domain.pause('c');
  await domain.advance(15_000);
  await t.throwsAsync(writeAll(domain, keys, 2), { instanceOf: ShardLost });
  domain.resume('c');
  await settled(domain);
  t.true((await statesAt(domain)).every((state) => state.startsWith('1')));
});

// akka/akka-core#29549: the only node began to move its shards when it was shut down
test('Z4: the only host leaves at once', async (t) => {
  const domain = await domainOf(t, 1, { shards: 3 });
  const { now } = domain;
  await domain.leave('a');
  t.true(domain.now - now < 1000);
});

for (const what of ['the domain', 'the actors']) {
  test(`Z4: two hosts that leave ${what} together hand over to the third`, async (t) => {
    const domain = await domainOf(t, 3, { shards: 6, replicas: 1, moves: 1 });
    await writeAll(domain, keys, 1);
    const left = domain.nodes
      .slice(1)
      .map(({ system, actors }) => (what === 'the domain' ? leaveDomain(system) : leave(actors)));
    await domain.until(Promise.all(left));
    t.deepEqual(await statesAt(domain), ['1']);
  });
}

test('Z4: a host that leaves and comes back within one view change is a host again', async (t) => {
  const domain = await domainOf(t, 3, { shards: 1, replicas: 1 });
  const { actors, system } = domain.node('c');
  const again = leave(actors).then(() => lists(system, { shards: 1, replicas: 1 }));
  // b holds the view change up
  await domain.until(() => domain.trace.some((each) => each.e === 'leave' && each.g === 'lists'));
  domain.pause('b');
  await domain.advance(300);
  domain.resume('b');
  await domain.until(again);
  await domain.advance(500);
  t.deepEqual(placementOf(first(domain))?.nodes, ['a', 'b', 'c']);
});

// dapr/dapr#7110: calls failed now and then while pods came and went
test('Z5: calls that meet a move take effect once and in order', async (t) => {
  const domain = await domainOf(t, 3, { shards: 3, replicas: 1 });
  const left = leaveDomain(domain.node('b').system);
  const sent: Promise<unknown>[] = [];
  for (let n = 0; n < 30; n++) {
    sent.push(...keys.map((key) => multicast(first(domain).of(key), n).delivered));
    await domain.advance(1);
  }
  await domain.until(Promise.all([left, ...sent]));
  t.deepEqual(await statesAt(domain), [Array.from({ length: 30 }, (_, n) => n).join()]);
});

test('Z5: calls before the shards have begun wait for them', async (t) => {
  const domain = await testDomain({ nodes: [], spawn: (system) => lists(system, { shards: 2 }) });
  t.teardown(() => domain.stop());
  domain.start('a');
  await writeAll(domain, keys, 1);
  t.deepEqual(await statesAt(domain), ['1']);
});

test("Z5: a holder's read sees its own open call", async (t) => {
  const domain = await domainOf(t, 1, { shards: 1 });
  const ref = domain.start('b').actors.of('k');
  // b is no holder yet, so a becomes its contact
  multicast(ref, 1);
  await settled(domain);
  await domain.advance(500);
  multicast(ref, 2);
  t.deepEqual(await domain.until(read(ref, (got) => [...got])), [1, 2]);
});

test("Z5: a lease that outlasts the quorum lets no read overtake the holder's open call", async (t) => {
  const domain = await started(t, {
    nodes: 3,
    groups: { directory: '/data' },
    spawn: (system) => lists(system, { shards: 1 }),
  });
  const ref = domain.node('c').actors.of('k');
  await domain.until(read(ref, String, { lease: true }));
  await domain.advance(500);
  domain.crash('a');
  domain.crash('b');
  await domain.advance(5);
  multicast(ref, 1);
  const reading = read(ref, (got) => [...got], { lease: true });
  t.true(await domain.until(read(ref, (_, { wedged }) => wedged)));
  domain.start('b');
  t.deepEqual(await domain.until(reading), [1]);
});

for (const holder of 'abc') {
  test(`Z5: the exclusion of holder ${holder} confirms none of its own calls`, async (t) => {
    const domain = await domainOf(t, 3, { shards: 1 });
    await domain.advance(500);
    domain.partition([holder]);
    const failed = t.throwsAsync(multicast(domain.node(holder).actors.of('k0'), 1).delivered, {
      name: 'MulticastFailed',
    });
    await domain.advance(2500);
    domain.heal();
    await domain.until(failed);
  });
}

// dapr/dotnet-sdk#986: a host that got its actor back used the state that it had cached
test('Z5: a holder that returns has what it has missed', async (t) => {
  const domain = await domainOf(t, 3, { shards: 1 });
  await writeAll(domain, keys, 1);
  await domain.advance(20);
  t.deepEqual(await statesAt(domain, 'c'), ['1']);
  domain.partition(['c']);
  await writeAll(domain, keys, 2);
  domain.heal();
  await settled(domain);
  t.deepEqual(await statesAt(domain, 'c'), ['1,2']);
});

test('Z6: an outdated copy serves no call until the shard is given up', async (t) => {
  const props = { shards: 1, replicas: 2, rebalanceAfter: 0 };
  const domain = await testDomain({
    nodes: 5,
    spawn: (system, node) => lists(system, { ...props, replica: node > 'c' }),
  });
  t.teardown(() => domain.stop());
  await settled(domain, 2);
  await writeAll(domain, keys, 1);
  domain.partition(['e']);
  await writeAll(domain, keys, 2);
  await domain.advance(100);
  domain.crash('d');
  domain.heal();
  await domain.advance(5000);
  await t.throwsAsync(statesAt(domain, 'e'), { instanceOf: ShardLost });
  // a process without the placement does not know that the shard is lost
  await domain.until(leave(domain.node('b').actors));
  const direct = groupRef(domain.node('b').system, 'lists+0of1', { timeout: 500 });
  await t.throwsAsync(domain.until(multicast(direct, ['k0', 3]).delivered));
  await domain.until(first(domain).giveUp(0));
  t.deepEqual(await statesAt(domain), ['1']);
});

test('Z6: a copy that resumes with an undelivered clear() has lost its timers too', async (t) => {
  const spawn = (system: Ref<never>, node: string) =>
    lists(system, { shards: 1, replicas: 2, replica: node > 'c' }, (message, ctx) => {
      if (message === 1) ctx.after(8000, 'timer');
    });
  const domain = await testDomain({ nodes: 5, spawn });
  t.teardown(() => domain.stop());
  await settled(domain, 2);
  await writeAll(domain, keys, 1);
  await domain.advance(500);
  domain.partition(['d'], ['e']);
  const failed = t.throwsAsync(domain.node('d').actors.clear(), { name: 'MulticastFailed' });
  await domain.advance(3000);
  domain.crash('e');
  domain.heal();
  await domain.advance(7000);
  await domain.until(failed);
  t.is(await domain.until(first(domain).count()), 0);
});

test('Z7: a log stays until the view without its member is on the disks of the holders', async (t) => {
  const domain = await domainOf(t, 1, { shards: 2, replicas: 1, durable: true });
  await writeAll(domain, keys, 1);
  domain.start('b');
  await untilRecord(domain, 'leave');
  const release = domain.disk('b').holdSyncs();
  await domain.until(() => domain.trace.some((each) => each.e === 'left'));
  await domain.advance(1500);
  t.is(logsOf(domain, 'a'), 2);
  release();
  await domain.advance(2000);
  t.is(logsOf(domain, 'a'), 1);
});

test('Z7: a log goes although the members of its shard change while it is read', async (t) => {
  const domain = await domainOf(t, 1, { shards: 2, replicas: 1, durable: true });
  let isReading = false;
  const release = (domain.disk('a') as SimulatedDisk).hold(({ kind }) => kind === 'read' && (isReading = true));
  domain.start('b');
  await domain.until(() => isReading);
  domain.crash('b');
  domain.start('b');
  await domain.advance(3000);
  await settled(domain);
  t.is(logsOf(domain, 'a'), 2);
  release();
  await domain.advance(2000);
  t.is(logsOf(domain, 'a'), 1);
});
