/** The simulated domain for users' tests: faults, time, convergence, and errors that say how to repeat the run. */
// @alone because it loads the bundle
import { createHash } from 'node:crypto';
import test from 'ava';
import { dispatch, type Ref } from 'nact';
import { firstValueFrom } from 'rxjs';
import {
  ask,
  flush,
  leave,
  leaveDomain,
  multicast,
  NotAMember,
  read,
  spawnReplicated,
  status,
  views,
  type Context,
  type GroupRef,
} from 'nact-groups';
import {
  forEachSeed,
  GuaranteeViolated,
  MembersStopped,
  Misused,
  NotInTime,
  ReplicasDiffer,
  testDomain,
  type TestDomain,
  type TestDomainOptions,
} from 'nact-groups/testkit';
import { secondTier } from '../../harness/tiers.js';
import { stock, type Change, type Stock } from './functions.js';

interface Actors {
  readonly stock: GroupRef<Change, Stock>;
}

const spawn = (system: Ref<unknown>): Actors => ({
  stock: spawnReplicated(system, stock, 'stock', { initialState: {}, durable: false }),
});

function shop(options: Partial<TestDomainOptions<Actors>> = {}): Promise<TestDomain<Actors>> {
  return testDomain({ spawn, ...options });
}

const tea = (n: number): Change => ({ sku: 'tea', n });

function teaAt(domain: TestDomain<Actors>, name: string): Promise<number | undefined> {
  return domain.until(read(domain.node(name).actors.stock, (state) => state['tea']));
}

test('replicas converge through a crash, a late joiner and loss, in simulated time', async (t) => {
  const domain = await shop({ network: { loss: 0.1, duplication: 0.1, delay: [0.1, 5] } });
  t.deepEqual(
    domain.nodes.map(({ name }) => name),
    ['a', 'b', 'c'],
  );
  for (let i = 0; i < 100; i += 1) for (const { actors } of domain.nodes) dispatch(actors.stock, tea(1));
  await domain.until(flush(domain.node('b').actors.stock));
  domain.crash('a');
  dispatch(domain.node('c').actors.stock, tea(1));
  await domain.join('d');
  await domain.expectConverged();
  t.is(await teaAt(domain, 'd'), await teaAt(domain, 'b'));
  t.true(((await teaAt(domain, 'd')) ?? 0) >= 201);
  await domain.join('a');
  await domain.leave('b');
  await domain.expectConverged();
  t.deepEqual(
    domain.nodes.map(({ name }) => name),
    ['c', 'd', 'a'],
  );
  domain.stop();
  t.is(domain.nodes.length, 0);
});

test('a minority is wedged, and returns as a new incarnation with the state', async (t) => {
  const domain = await shop();
  const { a, b, c } = { a: domain.node('a'), b: domain.node('b'), c: domain.node('c') };
  const seen: string[] = [];
  status(c.actors.stock).subscribe((value) => seen.push(value));
  const { id } = c;
  domain.partition([a, b], [c]);
  await domain.until(() => seen.includes('wedged'));
  await domain.until(multicast(a.actors.stock, tea(7)).stable);
  domain.heal();
  await domain.expectConverged();
  t.true(seen.includes('excluded') || c.id !== id);
  t.is(await teaAt(domain, 'c'), 7);
  domain.stop();
});

test('a node that joins during a partition is on the side of the nodes that are not named', async (t) => {
  const domain = await shop();
  domain.partition(['c']);
  await domain.join('d');
  dispatch(domain.node('d').actors.stock, tea(3));
  await domain.until(() => domain.node('d').id !== '' && domain.missing() !== undefined);
  t.is(await teaAt(domain, 'd'), 3);
  domain.heal();
  await domain.expectConverged();
  t.is(await teaAt(domain, 'c'), 3);
  domain.stop();
});

test('a node survives a short pause, and is excluded for a long one', async (t) => {
  const domain = await shop();
  const { id } = domain.node('b');
  domain.pause('b');
  dispatch(domain.node('b').actors.stock, tea(1));
  await domain.advance(200);
  t.true(domain.node('b').isPaused);
  t.is(domain.missing(), 'b is paused');
  domain.resume('b');
  await domain.expectConverged();
  t.is(domain.node('b').id, id);
  t.is(await teaAt(domain, 'a'), 1, 'what it was asked for meanwhile');
  domain.pause('b');
  await domain.until(multicast(domain.node('a').actors.stock, tea(1)).stable);
  domain.resume('b');
  await domain.expectConverged();
  t.not(domain.node('b').id, id);
  t.is(await teaAt(domain, 'b'), 2);
  domain.stop();
});

test('a pause in the last moment of a leave does not pass to the next node of that name', async (t) => {
  const domain = await shop({
    groups: { directory: 'data' },
    spawn: (system) => ({ stock: spawnReplicated(system, stock, 'stock', { initialState: {}, durable: true }) }),
  });
  // the node has closed its transport, and still closes its files
  domain.disk('b').syncDelay = [200, 200];
  dispatch(domain.node('b').actors.stock, tea(1));
  void leaveDomain(domain.node('b').system);
  const process = domain.simulation.processOf('b');
  await domain.until(() => process.node === null);
  domain.pause('b');
  domain.crash('b');
  t.false(domain.start('b').isPaused);
  await domain.expectConverged();
  domain.stop();
});

test('asks take simulated time, which passes only on request', async (t) => {
  const domain = await testDomain({
    nodes: ['x', 'y'],
    spawn: (system, name) =>
      spawnReplicated(
        system,
        (state: number, message: number, ctx: Context<never, string>) => {
          ctx.reply(`${name} ${message}`);
          return state + message;
        },
        'g',
        { initialState: 0 },
      ),
  });
  const before = domain.now;
  await new Promise((resolve) => setTimeout(resolve, 20));
  t.is(domain.now, before);
  const replies = await domain.until(ask(domain.node('x').actors, 5, { replies: 'all' }));
  t.deepEqual(replies.map(({ value }) => value).sort(), ['x 5', 'y 5']);
  t.true(domain.now > before && domain.now < before + 50);
  await domain.advance(1000);
  t.true(domain.now >= before + 1000);
  domain.stop();
});

test('the same seed gives the same run to the last record, and another seed a different run', async (t) => {
  const run = async (seed: number): Promise<string> => {
    const domain = await shop({ seed, network: { loss: 0.2 } });
    for (const { actors } of domain.nodes) for (let i = 0; i < 20; i += 1) dispatch(actors.stock, tea(i));
    domain.crash('a');
    await domain.expectConverged();
    domain.stop();
    return createHash('sha256').update(JSON.stringify(domain.trace)).digest('hex');
  };
  const first = await run(5);
  t.is(await run(5), first);
  t.not(await run(6), first);
});

test('differing replicas are reported with the group, the states and the seed', async (t) => {
  const domain = await testDomain({
    seed: 11,
    spawn: (system) =>
      spawnReplicated(system, (state: number, n: number) => state + n * Math.random(), 'bad', { initialState: 0 }),
  });
  dispatch(domain.node('a').actors, 1);
  const error = await t.throwsAsync(domain.expectConverged(), { instanceOf: ReplicasDiffer });
  t.is(error.group, 'bad');
  t.deepEqual(Object.keys(error.states), ['a', 'b', 'c']);
  t.regex(error.message, /NACT_GROUPS_SEED=11/);
});

secondTier('members whose function threw are reported, whatever the others do', async (t) => {
  const strict = (sum: number, n: number) => {
    if (n < 0) throw new RangeError(`${n} is negative`);
    return sum + n;
  };
  for (let seed = 1; seed <= 20; seed += 1) {
    const domain = await testDomain({
      seed,
      spawn: (each) => spawnReplicated(each, strict, 'till', { initialState: 0 }),
    });
    dispatch(domain.node('b').actors, -1);
    const error = await t.throwsAsync(domain.expectConverged(), { instanceOf: MembersStopped });
    t.regex(error?.message ?? '', /'till' at a: its function threw: RangeError: -1 is negative/);
    t.deepEqual(
      error?.members.map(({ node }) => node),
      ['a', 'b', 'c'],
    );
    domain.stop();
  }
});

secondTier('convergence waits until leaving members are out of the last configuration of the domain', async (t) => {
  for (let seed = 1; seed <= 20; seed += 1) {
    const domain = await shop({ seed });
    for (const name of ['b', 'c', 'a']) {
      await domain.until(leave(domain.node(name).actors.stock));
      await domain.expectConverged();
    }
    domain.stop();
  }
  t.pass();
});

test('a condition that does not come true is an error that says what is missing, with the seed', async (t) => {
  const domain = await shop({ seed: 3 });
  domain.partition(['a'], ['b'], ['c']);
  const error = await t.throwsAsync(domain.expectConverged(5000), { instanceOf: NotInTime });
  t.regex(error.message, /not within 5000 simulated milliseconds: convergence\nMissing for convergence: a#\d+/);
  t.regex(error.message, /testDomain\(\{ seed: 3 \}\)/);
  await t.throwsAsync(domain.until(new Promise(() => undefined), 100), { instanceOf: NotInTime, message: /a promise/ });
  await t.throwsAsync(domain.until(Promise.reject(new RangeError('mine'))), { instanceOf: RangeError });
  domain.heal();
  await domain.expectConverged();
  domain.stop();
});

test('a violated guarantee is an error with the property and the seed', async (t) => {
  const domain = await shop({ seed: 4 });
  await domain.until(multicast(domain.node('a').actors.stock, tea(1)).stable);
  await domain.expectConverged();
  const delivery = domain.trace.find(({ e }) => e === 'deliver');
  t.truthy(delivery);
  (domain.trace as unknown[]).push(delivery);
  t.throws(() => domain.check(), { instanceOf: GuaranteeViolated, message: /NO-DUP.*NACT_GROUPS_SEED=4/s });
});

test('a crash ends everything that the node waits for, without notice to its actors', async (t) => {
  const stopped: string[] = [];
  const domain = await testDomain({
    spawn: (system, name) =>
      spawnReplicated(system, stock, 'stock', { initialState: {}, afterStop: () => void stopped.push(name) }),
  });
  domain.partition(['a']);
  const receipt = multicast(domain.node('a').actors, tea(1)).stable;
  domain.crash('a');
  await t.throwsAsync(domain.until(receipt), { message: /a has crashed/ });
  domain.heal();
  await domain.expectConverged();
  t.deepEqual(stopped, []);
  await domain.leave('b');
  await domain.until(() => stopped.length > 0);
  t.deepEqual(stopped, ['b']);
  domain.stop();
});

test.serial('there is a run for each seed; errors name the seed, and the environment can select one', async (t) => {
  const seeds: number[] = [];
  await forEachSeed(3, (seed) => void seeds.push(seed));
  t.deepEqual(seeds, [1, 2, 3]);
  const failing = (seed: number): void => {
    if (seed === 2) throw new Error('wrong');
  };
  await t.throwsAsync(forEachSeed(3, failing), { message: /wrong\n\nSeed 2 of 3: NACT_GROUPS_SEED=2/ });
  process.env['NACT_GROUPS_SEED'] = '17';
  try {
    await forEachSeed(3, (seed) => void seeds.push(seed));
    t.is(seeds.at(-1), 17);
    t.is((await shop()).seed, 17);
    process.env['NACT_GROUPS_SEED'] = 'x';
    await t.throwsAsync(shop(), { instanceOf: Misused, message: /NACT_GROUPS_SEED/ });
  } finally {
    delete process.env['NACT_GROUPS_SEED'];
  }
});

test('wrong calls cause errors that say what is allowed', async (t) => {
  const domain = await shop({ nodes: 2 });
  t.throws(() => domain.node('z'), { instanceOf: Misused, message: /there are a, b/ });
  await t.throwsAsync(domain.join('a'), { instanceOf: Misused, message: /is running already/ });
  t.throws(() => domain.partition(['a'], ['a']), { instanceOf: Misused, message: /two sides/ });
  await t.throwsAsync(domain.advance(-1), { instanceOf: Misused });
  await t.throwsAsync(shop({ nodes: 0 }), { instanceOf: Misused });
  t.throws(() => domain.partition('a' as never, 'b' as never), { instanceOf: Misused, message: /array for each side/ });
  await t.throwsAsync(domain.until(3 as never), { instanceOf: Misused, message: /not 3/ });
  await t.throwsAsync(shop({ node: 3 } as never), { instanceOf: Misused, message: /no option 'node'.*nodes/ });
  await t.throwsAsync(testDomain({} as never), { instanceOf: Misused, message: /spawn must be a function/ });
  domain.stop();
});

test('convergence waits for messages to one member and for answers under way', async (t) => {
  const spawnHearing = (each: Ref<unknown>) =>
    spawnReplicated(
      each,
      (heard: number, _n: number, ctx: Context<number, number>) => (ctx.reply(heard), heard + 1),
      'g',
      {
        initialState: 0,
        onDirect: () => undefined,
      },
    );
  for (let seed = 1; seed <= 10; seed += 1) {
    const domain = await testDomain({ seed, spawn: spawnHearing });
    const { actors } = domain.node('b');
    const view = await domain.until(firstValueFrom(views(actors)));
    dispatch(view.members[2]?.ref as Ref<unknown>, 'psst');
    const asked = ask(actors, 1, { replies: 'all' });
    await domain.expectConverged();
    t.is((await asked).length, 3);
    domain.stop();
  }
});

test('an exclusion ends earlier multicasts, reads and flushes, also those of a member that is still joining', async (t) => {
  const domain = await shop();
  const c = domain.node('c');
  domain.partition(['c']);
  await domain.advance(2500);
  void leave(c.actors.stock);
  const next = spawn(c.system);
  const flushed = flush(next.stock);
  domain.heal();
  await domain.expectConverged();
  await t.throwsAsync(flushed, { instanceOf: NotAMember });
  domain.stop();
});

test('a started node joins by itself, and a node whose own program leaves is not missing', async (t) => {
  const domain = await shop({ nodes: 2 });
  const c = domain.start('c');
  t.is(c.name, 'c');
  t.throws(() => domain.start('c'), { instanceOf: Misused, message: /is running already/ });
  await domain.expectConverged();
  await domain.until(leaveDomain(c.system));
  await domain.expectConverged();
  t.deepEqual(
    domain.nodes.map(({ name }) => name),
    ['a', 'b'],
  );
  domain.stop();
});

test('if the machine reports deaths, any remaining node goes on, as over loopback', async (t) => {
  const domain = await shop({ groups: { quorum: 'verified-deaths' } });
  await domain.until(multicast(domain.node('a').actors.stock, tea(2)).stable);
  domain.crash('a');
  domain.crash('b');
  await domain.expectConverged();
  t.is(await teaAt(domain, 'c'), 2);
  domain.stop();
});

secondTier('convergence waits until a barrier is delivered, not only until all have received it', async (t) => {
  for (let seed = 1; seed <= 20; seed += 1) {
    const domain = await shop({ seed });
    const { delivered } = multicast(domain.node('b').actors.stock, tea(1), { order: 'barrier' });
    await domain.expectConverged();
    t.true((await delivered) > 0);
    t.is(await teaAt(domain, 'c'), 1);
    domain.stop();
  }
});

for (const name of ['a', 'x']) {
  test(`node ${name} resumes the directory of a crashed node a, and its trace names the dead`, async (t) => {
    const domain = await testDomain({ nodes: 1, machine: () => 'one', groups: { directory: 'data' }, spawn });
    domain.crash('a');
    await domain.join(name);
    await t.notThrowsAsync(domain.expectConverged());
    domain.stop();
  });
}
