/** `readiness(system).canStop`: the others keep their quorum and all data if this node leaves now. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { ask, leaveDomain, multicast, read, readiness, spawnReplicated } from '../../../../actors/index.js';
import type { ReplicatedProps } from '../../../../actors/index.js';
import { spawnSharded } from '../../../../actors/sharding/index.js';
import { type TestDomain, testDomain, type TestDomainOptions } from '../../../../actors/testkit/index.js';
import { throttle } from '../../../harness/throttle.js';
import { sweep } from '../../../harness/tiers.js';

type Nodes = Pick<TestDomain<unknown>, 'nodes' | 'node' | 'until'>;

const threeVoters = { voters: 3, directory: 'data' } as const;
const nothing = (): undefined => undefined;

function spawnSum(system: Ref<never>, props: ReplicatedProps<number, number> = {}) {
  return spawnReplicated(system, (sum: number, n: number) => sum + n, 'sum', {
    initialState: 0,
    durable: false,
    ...props,
  });
}

function spawnSums(system: Ref<never>, props: { replicas?: number; replica?: boolean; durable?: boolean } = {}) {
  return spawnSharded<number, number, number>(system, (sum, n, ctx) => (ctx.reply(sum + n), sum + n), 'sums', {
    initialState: 0,
    shards: 2,
    durable: false,
    ...props,
  });
}

async function opened<Actors>(t: ExecutionContext, options: TestDomainOptions<Actors>): Promise<TestDomain<Actors>> {
  const domain = await testDomain(options);
  t.teardown(() => domain.stop());
  await untilSafe(domain);
  return domain;
}

const untilSafe = (domain: Nodes) => domain.until(() => domain.nodes.every(({ system }) => readiness(system).isSafe));
const at = (domain: Nodes, name: string) => readiness(domain.node(name).system);
const why = (domain: Nodes, name: string): string => at(domain, name).stopReasons.join('; ');

/** The names of the nodes that can stop, in one word. */
function stoppable({ nodes }: Nodes): string {
  return nodes.flatMap(({ name, system }) => (readiness(system).canStop ? name : [])).join('');
}

/** Resolves in the moment in which a node suspects another. */
function untilSuspicious(domain: Nodes, name: string): Promise<unknown> {
  const { incarnation } = hostOf(domain.node(name).system);
  return domain.until(() => incarnation.core?.membership.suspects.size === 1);
}

test('the reasons tell a node that has stopped for good from one that is starting', async (t) => {
  const domain = await opened(t, { groups: threeVoters, spawn: nothing });
  const { system } = domain.node('c');
  domain.disk('c').failsToSync = true;
  t.deepEqual(readiness(domain.start('d').system).reasons, ['this node is not in its domain']);
  await domain.advance(10_000);
  t.regex(readiness(system).reasons.join(), /^this node has stopped for good/);
});

test('the log advises a longer timeout for a silent node, but not for one that has crashed', async (t) => {
  const domain = await opened(t, { nodes: 5, spawn: (system) => spawnSum(system) });
  const said = (): string => domain.log.findLast((line) => line.includes('suspected: ')) ?? '';
  domain.pause('d');
  await domain.advance(3000);
  t.regex(said(), /raise detector\.timeout/);
  domain.crash('e');
  await domain.advance(3000);
  t.regex(said(), /that node has crashed\. Start it again/);
});

for (const how of ['crash', 'leave'] as const) {
  test(`canStop: false after the ${how} of one of three voters, while isSafe and reasons stay`, async (t) => {
    const domain = await opened(t, { groups: threeVoters, spawn: (system) => spawnSum(system) });
    t.is(stoppable(domain), 'abc');
    await domain[how]('c');
    await domain.advance(3000);
    t.is(stoppable(domain), '');
    t.like(at(domain, 'a'), { isReady: true, isSafe: true });
    t.deepEqual(at(domain, 'a').reasons, []);
    t.regex(why(domain, 'a'), /only 1 of the 3 voters would remain.*c\b.* is missing/);
    domain.start('c');
    await domain.until(() => stoppable(domain) === 'abc');
    t.deepEqual(at(domain, 'a').stopReasons, []);
  });
}

test('canStop: a voter does not count from the moment in which it is suspected', async (t) => {
  const domain = await opened(t, { groups: threeVoters, spawn: nothing });
  domain.pause('c');
  await untilSuspicious(domain, 'b');
  t.like(at(domain, 'b'), { isSafe: true, canStop: false });
});

test('canStop: a voter does not count while it hands its shards over', async (t) => {
  const domain = await opened(t, { groups: threeVoters, spawn: (system) => spawnSums(system) });
  const placement = hostOf(domain.node('a').system).members.get('sums');
  void leaveDomain(domain.node('c').system);
  await domain.until(() => placement?.sharded?.waiting().some((line) => line.includes('hand-over')) === true);
  t.like(at(domain, 'a'), { isSafe: true, canStop: false });
});

test('canStop: five voters can do without two, and no more', async (t) => {
  const domain = await opened(t, { nodes: 5, groups: { ...threeVoters, voters: 5 }, spawn: nothing });
  await domain.leave('e');
  t.is(stoppable(domain), 'abcd');
  await domain.leave('a');
  await domain.advance(100);
  t.is(stoppable(domain), '');
});

test('canStop: a script has no vote to lose, and replaces no voter', async (t) => {
  const domain = await opened(t, {
    nodes: ['a', 'b', 'c', 's'],
    groups: { ...threeVoters, weights: { s: 0 } },
    spawn: (system, name) => spawnSums(system, { replica: name !== 's' }),
  });
  await domain.leave('c');
  await domain.expectConverged();
  t.is(stoppable(domain), 's');
});

for (const quorum of ['majority', 'verified-deaths'] as const) {
  test(`canStop: without voters and with '${quorum}', all but the last can leave, the oldest too`, async (t) => {
    const domain = await opened(t, { groups: { quorum }, spawn: (system) => spawnSum(system) });
    for (const names of ['abc', 'bc']) {
      await domain.until(() => stoppable(domain) === names);
      await domain.leave(names.charAt(0));
      await domain.until(multicast(domain.node('c').actors, 1).delivered);
    }
    await domain.advance(100);
    t.like(at(domain, 'c'), { isSafe: true, canStop: false });
    t.regex(why(domain, 'c'), /only node of its domain.*last copy of 'sum'/);
  });
}

test('canStop: without voters, a silent node counts against the rest until it is excluded', async (t) => {
  const domain = await opened(t, { spawn: nothing });
  domain.pause('a');
  await untilSuspicious(domain, 'b');
  t.regex(why(domain, 'b'), /only 1 of the 2 other nodes would remain.*a\b.* is missing/);
  await domain.until(() => at(domain, 'b').canStop);
});

test('canStop: the last node with a weight stays', async (t) => {
  const domain = await opened(t, { nodes: 2, groups: { weights: { b: 0 } }, spawn: nothing });
  t.is(stoppable(domain), 'b');
});

test('canStop: false whenever isSafe is, with the same reasons', async (t) => {
  const domain = await opened(t, { spawn: nothing });
  const { isSafe, reasons, canStop, stopReasons } = readiness(domain.start('d').system);
  t.deepEqual([isSafe, canStop, stopReasons], [false, false, reasons]);
});

for (const durable of [false, true]) {
  test(`canStop: the last copy of an actor keeps its node, with durable: ${String(durable)}`, async (t) => {
    const domain = await opened(t, { groups: threeVoters, spawn: nothing });
    await domain.until(multicast(spawnSum(domain.node('a').system, { durable }), 1).delivered);
    t.is(stoppable(domain), 'bc');
    t.regex(why(domain, 'a'), /last copy of 'sum'/);
    spawnSum(domain.node('b').system, { durable });
    await domain.until(() => stoppable(domain) === 'abc');
  });
}

test('canStop: a state that says that it is empty keeps no node', async (t) => {
  const domain = await opened(t, { spawn: nothing });
  await domain.until(read(spawnSum(domain.node('a').system, { isEmpty: (sum) => sum === 0 }), (sum) => sum));
  t.is(stoppable(domain), 'abc');
});

test('canStop: a replica is no copy while it fetches or restores the state', async (t) => {
  const domain = await opened(t, { spawn: nothing });
  const [a, b] = [domain.node('a').system, domain.node('b').system];
  const spawnText = (system: Ref<never>, props: ReplicatedProps<string, string> = {}) =>
    spawnReplicated(system, (_: string, text: string) => text, 'text', { initialState: '', ...props });
  await domain.until(multicast(spawnText(a), 'x'.repeat(100_000)).delivered);
  throttle(domain, 100);
  let finish: (() => void) | undefined;
  spawnText(b, { restore: () => new Promise((resolve) => (finish = () => resolve('restored'))) });
  await domain.advance(300);
  t.regex(why(domain, 'a'), /last copy of 'text'.*b\b.* is still getting it/);
  await domain.advance(2000);
  t.false(at(domain, 'a').canStop);
  finish?.();
  await domain.until(() => at(domain, 'a').canStop, 100);
});

test('canStop: a replica is no copy once it is suspected', async (t) => {
  const domain = await opened(t, { nodes: 4, spawn: (system, name) => (name < 'c' ? spawnSum(system) : undefined) });
  domain.pause('b');
  await untilSuspicious(domain, 'a');
  t.regex(why(domain, 'a'), /^this node has the last copy of 'sum'/);
});

test('canStop: the only host of shards stays, although others call', async (t) => {
  const domain = await opened(t, { spawn: (system, name) => spawnSums(system, { replica: name < 'b' }) });
  t.is(stoppable(domain), 'bc');
  t.regex(why(domain, 'a'), /'sums': shards? 0.* no other copy/);
});

for (const durable of sweep([false, true])) {
  test(`canStop: with one replica, a host can hand over to another, with durable: ${String(durable)}`, async (t) => {
    const domain = await opened(t, {
      groups: threeVoters,
      spawn: (system) => spawnSums(system, { replicas: 1, durable }),
    });
    const addToAll = async (): Promise<unknown[]> => {
      const calls = [...'klmnop'].map((key) => ask(domain.node('c').actors.of(key), 1, { replies: 'one' }));
      return (await domain.until(Promise.all(calls))).map(([reply]) => reply?.value);
    };
    await addToAll();
    t.is(stoppable(domain), 'abc');
    await domain.leave('a');
    t.deepEqual(await addToAll(), [2, 2, 2, 2, 2, 2]);
  });
}
