/**
 * One scenario for each part of the rules of leases, as callers see it.
 * Unless a scenario says otherwise, a is the proposer and the sequencer, and c has a lease.
 */
import type { Ref } from 'nact';
import test, { type ExecutionContext } from 'ava';
import { environment, flush, leave, leaveDomain, multicast, read, spawnReplicated } from '../../../actors/index.js';
import { testDomain, type TestDomain } from '../../../actors/testkit/index.js';
import { sharedMap } from '../../../actors/toolkit/index.js';
import { leaseMillis } from '../../../lib/limits.js';
import { haveLagged, haveSlept, holdBack, rejectConnections, cutOnly } from '../../harness/simulated-faults.js';
import type { Options } from './site.js';

type Domain = TestDomain<unknown>;

/** The messages by which a node learns a configuration. */
const news = ['accept', 'decided', 'config-changes'] as const;

const hasLease = (domain: Domain, name = 'c'): boolean => environment(domain.node(name).system).hasLease();

/** Nodes on machines of their own, one after the other. `groups` also holds for the nodes that start later. */
async function open<Actors>(
  t: ExecutionContext,
  names: string,
  groups: Options,
  spawn: (system: Ref<unknown>) => Actors,
) {
  const domain = await testDomain({ nodes: [], groups, spawn });
  t.teardown(() => domain.stop());
  for (const name of names) {
    if (groups.quorum === 'verified-deaths') domain.start(name);
    else domain.startApart(name, name);
    await domain.advance(500);
  }
  await domain.expectConverged();
  await domain.until(() => hasLease(domain));
  // the nodes are no newcomers any more
  await domain.advance(2 * leaseMillis);
  return domain;
}

const leased = (t: ExecutionContext, groups: Options = {}, names = 'abc') => open(t, names, groups, () => undefined);

/** True once any node has a configuration for whose nodes' names this holds. */
function hasConfig(domain: Domain, holds: (names: string) => boolean): () => boolean {
  let [seen, isFound] = [domain.trace.length, false];
  return () => {
    for (const record of domain.trace.slice(seen))
      isFound ||= record.e === 'view' && record.g === '$domain' && holds(record.m.map((id) => id[0]).join(''));
    seen = domain.trace.length;
    return isFound;
  };
}

const untilOut = (domain: Domain, within?: number): Promise<void> =>
  domain.until(
    hasConfig(domain, (names) => !names.includes('c')),
    within,
  );

/** c has no lease, and gets none while a grant could last. */
async function expectNoLease(t: ExecutionContext, domain: Domain, name = 'c'): Promise<void> {
  const end = domain.now + leaseMillis;
  await domain.until(() => hasLease(domain, name) || domain.now >= end);
  t.false(hasLease(domain, name));
}

/** Cuts c off from these nodes, which take it for ended at once. Returns the function that ends that. */
function reject(domain: Domain, from: string): () => void {
  cutOnly(
    domain,
    [...from].flatMap((name) => [[name, 'c'] as const, ['c', name] as const]),
  );
  const allow = rejectConnections(domain, [...from], 'c');
  return () => {
    allow();
    domain.heal();
  };
}

/** Waits until c's next request has been granted. The grants are held back. */
async function nextGrants(domain: Domain, count = 2) {
  const grants = holdBack(domain, { to: 'c', kinds: ['lease-grant'] });
  await domain.until(() => grants.packets.length === count);
  return grants;
}

/** Waits until c has just renewed its lease. */
async function renewal(domain: Domain, count = 2): Promise<void> {
  (await nextGrants(domain, count)).release();
  await domain.advance(1);
}

// The holder ------------------------------------------------------------------------------------------------------

test('holder: a lease needs the grant of every node', async (t) => {
  const domain = await leased(t);
  holdBack(domain, { to: 'c', kinds: news });
  reject(domain, 'a');
  await untilOut(domain);
  await expectNoLease(t, domain);
});

test('holder: a grant that comes late is worth nothing', async (t) => {
  const domain = await leased(t);
  const grants = await nextGrants(domain);
  holdBack(domain, { from: 'c' });
  holdBack(domain, { to: 'c' });
  await untilOut(domain);
  grants.release();
  await expectNoLease(t, domain);
});

test("holder: a lease ends in time although the holder's clocks run slow", async (t) => {
  const domain = await leased(t);
  await renewal(domain);
  reject(domain, 'ab');
  domain.pause('c');
  await domain.advance(0.08 * leaseMillis);
  haveLagged(domain, 'c', 0.08 * leaseMillis);
  domain.resume('c');
  await untilOut(domain);
  await expectNoLease(t, domain);
});

test('holder: a process that was frozen has no lease, before it has read a packet', async (t) => {
  const domain = await leased(t);
  domain.pause('c');
  await untilOut(domain);
  t.false(hasLease(domain));
});

/** c sleeps until it is excluded, and is cut off when it wakes. */
async function sleep(domain: Domain): Promise<void> {
  const from = domain.now;
  domain.pause('c');
  await domain.advance(5);
  domain.partition(['c']);
  await untilOut(domain);
  haveSlept(domain, 'c', domain.now - from);
}

test('holder: a machine that has slept has no lease, before its node has run and after', async (t) => {
  const domain = await leased(t);
  await renewal(domain);
  await sleep(domain);
  t.false(hasLease(domain));
  domain.resume('c');
  await expectNoLease(t, domain);
});

test('holder: grants that have waited in the socket during a sleep do not count', async (t) => {
  const domain = await leased(t);
  (await nextGrants(domain)).release();
  await sleep(domain);
  domain.resume('c');
  await expectNoLease(t, domain);
});

test('holder: a node that has asked to leave has no lease', async (t) => {
  const domain = await leased(t);
  await renewal(domain);
  holdBack(domain, { to: 'c', kinds: news });
  leaveDomain(domain.node('c').system).catch(() => undefined);
  await untilOut(domain);
  t.false(hasLease(domain));
});

test('holder: a lease is shorter than half of the shortest timeout', async (t) => {
  const domain = await leased(t, { detector: { heartbeat: 20, timeout: 200 } });
  await renewal(domain);
  domain.partition(['c']);
  await domain.advance(100);
  t.false(hasLease(domain));
});

// The grantor and the proposer ------------------------------------------------------------------------------------

test('proposer: a refused connection ends no lease, so the exclusion waits', async (t) => {
  const domain = await leased(t);
  await renewal(domain);
  reject(domain, 'ab');
  // sooner than silence could do it
  await untilOut(domain, leaseMillis + 50);
  await expectNoLease(t, domain);
});

test('proposer: a death that the system confirms needs no wait', async (t) => {
  const domain = await leased(t, { quorum: 'verified-deaths' });
  await renewal(domain);
  domain.crash('c');
  await t.notThrowsAsync(untilOut(domain, leaseMillis / 2));
});

test('proposer: it grants no more once it has proposed an exclusion, although it hears the node again', async (t) => {
  const domain = await leased(t);
  holdBack(domain, { to: 'c', kinds: news });
  const proposals = holdBack(domain, { to: 'b', kinds: ['accept'] });
  const allow = reject(domain, 'a');
  await domain.until(() => proposals.packets.length > 0);
  allow();
  await domain.advance(3 * leaseMillis);
  proposals.release();
  await untilOut(domain);
  await expectNoLease(t, domain);
});

test('proposer: a node that keeps asking for a lease is excluded all the same', async (t) => {
  const domain = await leased(t);
  await domain.until(() => hasLease(domain, 'b'));
  // a hears both, and they report each other
  cutOnly(domain, [
    ['c', 'b'],
    ['b', 'c'],
  ]);
  await t.notThrowsAsync(
    domain.until(
      hasConfig(domain, (names) => names.length === 2),
      5000,
    ),
  );
});

test('grantor: a node that suspects anybody grants nothing', async (t) => {
  const domain = await leased(t);
  const hasChanged = hasConfig(domain, () => true);
  cutOnly(domain, [['a', 'b']]);
  await domain.until(() => !hasLease(domain));
  t.false(hasChanged());
});

// Newcomers -------------------------------------------------------------------------------------------------------

test('newcomer: a node that has not learned of one gets no more grants', async (t) => {
  const domain = await leased(t);
  holdBack(domain, { to: 'c', kinds: news });
  domain.startApart('d', 'd');
  await domain.until(hasConfig(domain, (names) => names.includes('d')));
  await domain.advance(leaseMillis);
  await expectNoLease(t, domain);
});

test('newcomer: it waits for the lease of a node that does not know of it', async (t) => {
  const domain = await leased(t, { detector: { heartbeat: 10, timeout: 1000 } }, 'ac');
  // c votes for the newcomers, and never learns that they are in
  holdBack(domain, { to: 'c', kinds: ['decided', 'config-changes'] });
  const offers = holdBack(domain, { kinds: ['offer'] });
  for (const name of 'de') domain.startApart(name, name);
  await domain.advance(100);
  const vote = holdBack(domain, { from: 'c', kinds: ['accepted'] });
  await renewal(domain, 1);
  domain.pause('a');
  offers.release();
  await domain.advance(2);
  holdBack(domain, { to: 'c' });
  domain.resume('a');
  vote.release();
  await domain.until(hasConfig(domain, (names) => names.length === 4));
  await domain.advance(20);
  leaveDomain(domain.node('a').system).catch(() => undefined);
  await domain.until(hasConfig(domain, (names) => !names.includes('a')));
  reject(domain, 'de');
  await untilOut(domain, leaseMillis + 50);
  await expectNoLease(t, domain);
});

test('recovery round: restarted voters wait for the leases that they may have granted', async (t) => {
  const domain = await leased(t, {
    voters: 3,
    directory: 'data',
    detector: { heartbeat: 10, timeout: 1000, discovery: 20 },
  });
  await renewal(domain);
  cutOnly(
    domain,
    [...'ab'].flatMap((name) => [[name, 'c'] as const, ['c', name] as const]),
  );
  for (const name of 'ab') domain.crash(name);
  for (const name of 'ab') domain.startApart(name, name);
  await untilOut(domain);
  await expectNoLease(t, domain);
});

// Reads -----------------------------------------------------------------------------------------------------------

const add = (sum: number, more: number): number => sum + more;

async function counters(t: ExecutionContext, order: 'total' | 'causal' | 'fifo' = 'total') {
  const domain = await open(t, 'abc', {}, (system) =>
    spawnReplicated(system, add, 'sum', { initialState: 0, order, durable: false }),
  );
  const ref = (name: string) => domain.node(name).actors;
  return { domain, ref, sumAt: (name: string) => read(ref(name), (sum) => sum, { lease: true }) };
}

for (const order of ['total', 'causal', 'fifo'] as const) {
  test(`read: it waits for a uniform multicast that another node has delivered, in ${order} order`, async (t) => {
    const { domain, ref, sumAt } = await counters(t, order);
    const acknowledgements = holdBack(domain, { from: 'b', to: 'c' });
    await domain.until(multicast(ref('a'), 1, { uniform: true }).delivered);
    const sum = sumAt('c');
    acknowledgements.release();
    t.is(await domain.until(sum), 1);
    t.true(domain.check().antecedents.LEASE > 0);
  });
}

test('read: it waits for a flushed multicast that has no position here yet', async (t) => {
  const { domain, ref, sumAt } = await counters(t);
  const assignments = holdBack(domain, { from: 'a', to: 'c' });
  multicast(ref('b'), 1);
  await domain.until(flush(ref('b')));
  t.true(hasLease(domain));
  const sum = sumAt('c');
  assignments.release();
  t.is(await domain.until(sum), 1);
});

test('read: it waits for a member whose turns are cut short', async (t) => {
  const { domain, ref, sumAt } = await counters(t, 'fifo');
  const acknowledgements = holdBack(domain, { from: 'b', to: 'c' });
  const receipts = Array.from({ length: 200 }, () => multicast(ref('a'), 1, { uniform: true }));
  await domain.until(Promise.all(receipts.map(({ delivered }) => delivered)));
  const sum = sumAt('c');
  domain.simulation.preemption = 1;
  acknowledgements.release();
  t.is(await domain.until(sum), 200);
});

test('read: a member that has asked to leave its group answers with no old state', async (t) => {
  const { domain, ref, sumAt } = await counters(t);
  await renewal(domain);
  const held = holdBack(domain, { to: 'c', kinds: news });
  leave(ref('c')).catch(() => undefined);
  await domain.advance(20);
  await domain.until(multicast(ref('a'), 1, { uniform: true }).delivered);
  t.true(hasLease(domain));
  const sum = sumAt('c');
  held.release();
  await t.throwsAsync(domain.until(sum), { name: 'NotAMember' });
});

test('read: without a lease it goes through the group', async (t) => {
  const { domain, ref, sumAt } = await counters(t);
  domain.pause('c');
  domain.partition(['c']);
  await domain.until(multicast(ref('a'), 1, { uniform: true }).delivered);
  const sum = sumAt('c').catch(() => 'refused');
  domain.resume('c');
  domain.heal();
  t.not(await domain.until(sum), 0);
});

test('read: a durable map shows only what is on all disks', async (t) => {
  const domain = await open(t, 'abc', { directory: 'data' }, (system) => sharedMap(system, 'map', { durable: true }));
  const [a, c] = [domain.node('a').actors, domain.node('c').actors];
  const isOnDisks = (pos: number) => domain.trace.some((record) => record.e === 'durable' && record.pos >= pos);
  void a.set('k', 1).catch(() => undefined);
  await domain.until(() => c.has('k'));
  const pos = domain.trace.findLast((record) => record.e === 'deliver')?.pos ?? Infinity;
  t.false(isOnDisks(pos));
  t.is((await domain.until(c.latest('k')))?.value, 1);
  t.true(isOnDisks(pos));
});
