/** A node that leaves hands its last copies over, however long that takes, and reports the rest (rules T8 and T9). */
import test, { type ExecutionContext } from 'ava';
import { dispatch, type Ref } from 'nact';
import { hostOf } from '../../../actors/groups/host/registry.js';
import {
  environment,
  groupRef,
  isWritable,
  leave,
  leaveDomain,
  multicast,
  read,
  readiness,
  type ReplicatedProps,
  spawnReplicated,
} from '../../../actors/index.js';
import { type TestDomain, testDomain } from '../../../actors/testkit/index.js';
import { sharedMap } from '../../../actors/toolkit/index.js';
import { throttle } from '../../harness/throttle.js';
import { secondTier } from '../../harness/tiers.js';

const far = { delay: [30, 31] } as const;
const report = { report: true } as const;

/** Its state is its last message. */
function spawnLast(system: Ref<never>, props: ReplicatedProps<unknown, unknown> = {}) {
  const keep = (_: unknown, message: unknown) =>
    message === 'spoil' ? { page: new URL('https://shop.example') } : message;
  return spawnReplicated<unknown, unknown>(system, keep, 'last', { initialState: 0, ...props });
}

/** Of two nodes, only `a` has the actor so far. */
async function pair(t: ExecutionContext, message: unknown, network = {}) {
  const domain = await testDomain({ network, nodes: 2, spawn: () => undefined });
  t.teardown(() => domain.stop());
  const [a, b] = [domain.node('a').system, domain.node('b').system];
  await domain.until(multicast(spawnLast(a), message).delivered);
  return { domain, a, b };
}

const logOf = ({ log }: Pick<TestDomain<unknown>, 'log'>): string => log.join('\n');

for (const lead of [500, 0]) {
  secondTier(`T9: the last replica stays while its state moves, to a joiner that came ${lead} ms before`, async (t) => {
    const { domain, a, b } = await pair(t, 'x'.repeat(7.5e6), far);
    throttle(domain, 250);
    const joiner = spawnLast(b);
    await domain.advance(lead);
    const from = domain.now;
    t.deepEqual(await domain.until(leaveDomain(a, report), 200_000), []);
    t.true(domain.now - from > 25_000);
    t.is(await domain.until(read(joiner, (text) => String(text).length)), 7.5e6);
  });
}

test('T9: so does that of a map', async (t) => {
  const domain = await testDomain({ network: far, nodes: 1, spawn: (system) => sharedMap<string>(system, 'stock') });
  t.teardown(() => domain.stop());
  const { system, actors } = domain.node('a');
  for (let i = 0; i < 30; i++) await domain.until(actors.set(`k${i}`, 'x'.repeat(1e5)));
  throttle(domain, 250);
  const next = domain.start('b');
  await domain.advance(500);
  t.like(readiness(next.system), { isReady: false });
  t.deepEqual(await domain.until(leaveDomain(system, report), 200_000), []);
  t.is((await domain.until(next.actors.fetch('k29')))?.value.length, 1e5);
});

for (const [timeout, least, most] of [
  [undefined, 20_000, 24_000],
  [6000, 6000, 9200],
] as const) {
  test(`T9: a hand-over that stands still ends and is reported, with the timeout ${String(timeout)}`, async (t) => {
    const { domain, a, b } = await pair(t, 1);
    spawnLast(b, { restore: () => new Promise(() => undefined) });
    await domain.advance(100);
    const from = domain.now;
    t.like(await domain.until(leaveDomain(a, { ...report, timeout }), 60_000), [{ group: 'last', why: 'unfinished' }]);
    t.true(domain.now - from >= least && domain.now - from < most, `${domain.now - from} ms`);
    t.regex(logOf(domain), /stays to hand over the last copy of 'last'[^]*error .*the last copy of 'last' ends/);
  });
}

test('T8: a joiner that cannot restore the state does not count, and is not ready', async (t) => {
  const { domain, a, b } = await pair(t, 1);
  const restore = () =>
    new Promise((_, reject) => hostOf(b).runtime.after(2000, () => reject(new Error('no such field'))));
  spawnLast(b, { restore });
  t.deepEqual(await domain.until(leaveDomain(a, report)), [
    { group: 'last', why: 'no-taker', isOnDisk: false, sends: 0 },
  ]);
  t.false(readiness(b).isReady);
  t.regex(readiness(b).reasons.join(), /'last' has stopped.*no such field/);
});

test('the report and the log count the sends that nobody has taken', async (t) => {
  const { domain, a } = await pair(t, 1);
  const to = groupRef(a, 'nobody');
  dispatch(
    spawnReplicated(a, (n: number, _: number, ctx) => (ctx.send(to, n), n), 'source', { initialState: 0 }),
    1,
  );
  await domain.advance(100);
  const [plain, reported] = await domain.until(Promise.all([leaveDomain(a), leaveDomain(a, report)]));
  t.is(plain, undefined);
  t.like(reported, [
    { group: 'last', sends: 0 },
    { group: 'source', sends: 1 },
  ]);
  t.regex(logOf(domain), /warn .*the last copy of 'last', 'source' \(with 1 unconfirmed sends\)/);
});

test('a node that is cut off cannot tell, and of nodes that leave together one reports', async (t) => {
  const domain = await testDomain({ spawn: (system) => spawnLast(system) });
  t.teardown(() => domain.stop());
  await domain.until(multicast(domain.node('a').actors, 1).stable);
  domain.partition(['c']);
  t.like(await domain.until(leaveDomain(domain.node('c').system, report)), [{ why: 'cut-off' }]);
  const all = await domain.until(Promise.all(['a', 'b'].map((name) => leaveDomain(domain.node(name).system, report))));
  t.deepEqual(
    all.flat().map(({ why }) => why),
    ['no-taker'],
  );
});

test('a state that cannot be sent is reported soon, once, and with its path', async (t) => {
  const { domain, a, b } = await pair(t, 'spoil');
  const lines = () => domain.log.filter((line) => /error .*'last'.*state.page cannot be sent/.test(line)).length;
  await domain.advance(1100);
  t.is(lines(), 1);
  dispatch(groupRef(b, 'last'), 'spoil');
  await domain.advance(3000);
  t.is(lines(), 1);
  t.like(readiness(a), { isReady: true, isSafe: false });
  t.regex(readiness(a).reasons.join(), /'last'.*state.page cannot be sent/);
  dispatch(groupRef(b, 'last'), 1);
  await domain.advance(1200);
  t.true(readiness(a).isSafe);
});

test('a process is neither writable nor ready from a refused spawn until one succeeds', async (t) => {
  const { domain, b } = await pair(t, 1);
  spawnLast(b, { order: 'causal' });
  await domain.advance(500);
  t.deepEqual([isWritable(b), readiness(b).isReady], [false, false]);
  t.regex(readiness(b).reasons.join(), /causal/);
  spawnLast(b);
  await domain.advance(500);
  t.deepEqual(readiness(b), { isReady: true, isSafe: true, reasons: [], canStop: true, stopReasons: [] });
  t.throws(() => leaveDomain(b, { timeout: -1 }), { message: /timeout must be a number of milliseconds.*-1/ });
  t.throws(() => readiness(undefined as never), { message: /readiness takes a system/ });
});

const snapshots = {
  value: (state: unknown) => ({ state }),
  async *iterable(state: unknown) {
    yield await Promise.resolve(state);
  },
};

for (const [kind, snapshot] of Object.entries(snapshots)) {
  test(`a snapshot that passes on what cannot be sent is reported soon, also after a hand-over: ${kind}`, async (t) => {
    const domain = await testDomain({ nodes: 2, spawn: (system) => spawnLast(system, { snapshot, restore: () => 0 }) });
    t.teardown(() => domain.stop());
    for (const { name, system, actors } of [...domain.nodes]) {
      dispatch(actors, 'spoil');
      await domain.advance(1500);
      t.regex(readiness(system).reasons.join(), /'last'.*\.page cannot be sent/);
      dispatch(actors, 1);
      await domain.advance(1500);
      t.true(readiness(system).isSafe);
      await domain.leave(name);
    }
  });
}

for (const [what, initial, message, expected] of [
  ['stays plain', 0, 1, 0],
  ['never was plain', new URL('https://shop.example'), 'spoil', 0],
  ['ceases to be plain', 0, 'spoil', 1],
] as const) {
  test(`the checks make ${expected} calls of a sound snapshot whose state ${what}`, async (t) => {
    let calls = 0;
    const props = { initialStateFunc: () => initial, snapshot: () => ++calls };
    const domain = await testDomain({ nodes: 1, spawn: (system) => spawnLast(system, props) });
    t.teardown(() => domain.stop());
    for (let n = 0; n < 3; n++) {
      dispatch(domain.node('a').actors, message);
      await domain.advance(1500);
    }
    t.deepEqual([calls, readiness(domain.node('a').system).reasons], [expected, []]);
  });
}

test('T9: a last copy is reported whose member leaves within the grace', async (t) => {
  const { domain, b } = await pair(t, 'x');
  const own = spawnReplicated(b, (_: number, n: number) => n, 'own', { initialState: 0 });
  const shared = spawnLast(b);
  await domain.until(Promise.all([multicast(own, 1).delivered, multicast(shared, 'y').delivered]));
  environment(b).onLeave(() => Promise.all([leave(own), leave(shared)]));
  t.deepEqual(await domain.until(leaveDomain(b, report)), [
    { group: 'own', why: 'no-taker', isOnDisk: false, sends: 0 },
  ]);
  t.regex(logOf(domain), /the last copy of 'own' ends/);
});
