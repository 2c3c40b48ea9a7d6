/** Excluded nodes whose domain has ended without them (J13): their wait, the log's advice, and what `cuts` excuses. */
import test, { type ExecutionContext } from 'ava';
import { domain as domainOf, explain, type GroupsOptions, multicast, spawnReplicated } from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { resumeStreams } from '../../../transport/simulation/medium.js';
import { cut, mend } from '../../../transport/simulation/network.js';
import { forceFromOutside } from '../../harness/operator.js';
import { forceOrphans } from '../excusing/orphans.js';
import { areOrphans, forceOrphansOn } from './orphans.js';
import { World } from './world.js';

type Domain = World['domain'];

/** Starts these nodes in turn, so that the first is the oldest. */
async function startInTurn(domain: Domain, names: string, start: (name: string) => unknown): Promise<void> {
  for (const name of names) {
    start(name);
    await domain.expectConverged();
  }
}

/** Nobody hears these nodes, one after another, so a excludes them. They learn of that. Returns the repair of the network. */
async function exclude(domain: Domain, names: string): Promise<() => void> {
  const { simulation } = domain;
  const links: (readonly [string, string])[] = [];
  for (const name of names) {
    const mute = simulation.processes.find((one) => one.name === name)!;
    for (const other of simulation.processes.filter((one) => one !== mute)) {
      cut(simulation.network, mute.address, other.address);
      links.push([mute.address, other.address]);
    }
    await domain.advance(3000);
  }
  return () => {
    for (const [from, to] of links) mend(simulation.network, from, to);
    resumeStreams(simulation);
  };
}

/** A domain of a, b and c with the sum 1. */
async function written(t: ExecutionContext, groups: Partial<GroupsOptions> = {}): Promise<Domain> {
  const domain: Domain = await testDomain({
    nodes: ['a'],
    groups: { quorum: 'majority', ...groups },
    spawn: (system) =>
      spawnReplicated(system, (sum: number, n: number) => sum + n, 'till', { initialState: 0, durable: false }),
  });
  t.teardown(() => domain.stop());
  await startInTurn(domain, 'bc', (name) => domain.start(name));
  await domain.until(multicast(domain.node('a').actors, 1).stable);
  return domain;
}

/** A domain with the sum 1, in which b and c are excluded. `strike` meets a before the network is repaired. */
async function staged(t: ExecutionContext, strike: (domain: Domain) => unknown, groups: Partial<GroupsOptions> = {}) {
  const domain = await written(t, groups);
  const repair = await exclude(domain, 'cb');
  await strike(domain);
  repair();
  await domain.advance(35_000);
  return domain;
}

const adviceOf = (domain: Domain): string =>
  domain.log.findLast((line) => / b warn the restart waits/.test(line)) ?? '';

async function expectWrites(t: ExecutionContext, domain: Domain): Promise<void> {
  await domain.expectConverged();
  await domain.until(multicast(domain.node('b').actors, 1, { uniform: true }).stable);
  await domain.expectConverged();
  for (const { actors } of domain.nodes) t.is(explain(actors).status, 'active');
}

const forcing: Readonly<Record<string, (domain: Domain) => Promise<unknown>>> = {
  forceOn(domain) {
    const [, names = ''] = /forceOn\(\['(.+?)'\]\)/.exec(adviceOf(domain)) ?? [];
    return domain.until(domainOf(domain.node('b').system).forceOn(names.split("', '")));
  },
  'npx nact-groups force': forceFromOutside,
};

for (const [how, force] of Object.entries(forcing)) {
  for (const isRestarted of [false, true]) {
    test(`J13: the log advises ${how}, which ends the wait${isRestarted ? ' that a restart has not' : ''}`, async (t) => {
      const domain = await staged(t, (each) => each.leave('a'));
      t.regex(adviceOf(domain), /If they have ended, a restart does not help/);
      t.true(adviceOf(domain).includes(how));
      if (isRestarted) {
        domain.start('a');
        await domain.advance(20_000);
      }
      t.regex(explain(domain.node('b').actors).waiting.join(), /forceOn\(\['b', 'c'\]\).*missing: a#1/);
      await force(domain);
      await expectWrites(t, domain);
    });
  }
}

/** b has learned of its exclusion, and asks c to let it in. a has excluded c too and has crashed, so c never learns that. */
async function stagedWithMember(t: ExecutionContext): Promise<Domain> {
  const domain = await written(t);
  const repair = await exclude(domain, 'b');
  domain.partition(['a'], ['b'], ['c']);
  await domain.advance(3000);
  domain.crash('a');
  repair();
  domain.heal();
  await domain.advance(35_000);
  return domain;
}

test('J13: a joiner names the member at which forceOn ends the wait, in its log and in its refusal', async (t) => {
  const domain = await stagedWithMember(t);
  const forceAt = (name: string) => domain.until(domainOf(domain.node(name).system).forceOn(['b', 'c']));
  t.regex(adviceOf(domain), /c is still in the domain: .* force it on there, which would give up .* missing: a#1/);
  await t.throwsAsync(forceAt('b'), { name: 'CannotForce', message: /c is still in the domain: .* force it on there/ });
  await forceAt('c');
  await expectWrites(t, domain);
});

test("a run that follows a joiner's advice names the nodes that the member hears", async (t) => {
  const domain = await stagedWithMember(t);
  // it runs, but has not yet said a word
  domain.start('d');
  t.is(await forceOrphans(domain, 'b', domain.node('b').actors), 'the wait for a#1');
  await expectWrites(t, domain);
});

test('J13: npx nact-groups force finds the member that a joiner waits for', async (t) => {
  const domain = await stagedWithMember(t);
  t.like(await forceFromOutside(domain), { id: 'c#3', place: 'wedged' });
  await expectWrites(t, domain);
});

test('D7: a node that still passes its exclusion on says when forceOn will work, and it works then', async (t) => {
  const domain = await written(t);
  domain.partition(['a', 'b'], ['c']);
  await domain.advance(2000);
  domain.pause('b');
  await domain.advance(2000);
  domain.crash('a');
  domain.heal();
  domain.resume('b');
  await domain.advance(1000);
  const force = () => domain.until(domainOf(domain.node('c').system).forceOn(['b', 'c']));
  await t.throwsAsync(force(), { name: 'CannotForce', message: /excluded, and starts anew within 10 s.* try again/ });
  await domain.advance(15_000);
  await force();
  await expectWrites(t, domain);
});

test('J13: a joiner that was admitted unawares brings the domain back with the vote of that incarnation', async (t) => {
  const domain = await written(t);
  (await exclude(domain, 'c'))();
  const sizesAt = (name: string): string =>
    domain.trace
      .flatMap((one) => (one.e === 'view' && one.g === '$domain' && one.p[0] === name ? one.m.length : []))
      .join('');
  await domain.until(() => /2+3$/.test(sizesAt('a')));
  domain.partition(['c']);
  await domain.advance(100);
  domain.crash('a');
  await domain.advance(10_000);
  domain.heal();
  await expectWrites(t, domain);
});

test('J13: the log advises to bring back a missing node that still runs, which ends the wait', async (t) => {
  const domain = await staged(t, (each) => each.pause('a'));
  t.regex(adviceOf(domain), /missing: a#1\. If these nodes still run, bring them back in reach/);
  domain.resume('a');
  await expectWrites(t, domain);
});

test('J13: where deaths are verified, the log advises to end a node that hangs, which ends the wait', async (t) => {
  const domain = await staged(t, (each) => each.pause('a'), { quorum: 'verified-deaths' });
  t.regex(adviceOf(domain), /missing: a#1\. .*If they hang, end their processes/);
  domain.crash('a');
  await expectWrites(t, domain);
});

test('J13: with directories, the log advises to start the missing node, which ends the wait', async (t) => {
  const domain = await staged(t, (each) => each.crash('a'), { directory: 'data' });
  t.regex(adviceOf(domain), /missing: a#1\. Start these nodes/);
  domain.start('a');
  await expectWrites(t, domain);
});

test('cuts excuses the wait only once the last member has ended, and forces newcomers on too', async (t) => {
  const world = new World(1);
  const { domain } = world;
  t.teardown(() => domain.stop());
  t.like(world.setup, { quorum: 'majority', isDurable: false });
  await startInTurn(domain, 'abc', (name) => world.start(name));
  const repair = await exclude(domain, 'cb');
  t.false(areOrphans(world));
  domain.crash('a');
  repair();
  await domain.advance(5000);
  world.start('d');
  await domain.advance(20_000);
  t.is(explain(domain.node('d').actors).status, 'joining');
  t.true(areOrphans(world));
  for (const other of [
    { hasVoters: true },
    ...[{ isDurable: true }, { quorum: 'verified-deaths' }].map((setup) => ({ setup: { ...world.setup, ...setup } })),
  ])
    t.false(areOrphans(Object.create(world, Object.getOwnPropertyDescriptors(other)) as World), JSON.stringify(other));
  await forceOrphansOn(world);
  t.deepEqual(
    world.excused.map(({ covers }) => covers),
    [['the wait for a#1']],
  );
  await domain.expectConverged();
  t.false(areOrphans(world));
});

test('cuts takes the advice of a joiner if the first orphan has not learned of its exclusion', async (t) => {
  const world = new World(1);
  const { domain } = world;
  t.teardown(() => domain.stop());
  await startInTurn(domain, 'abc', (name) => world.start(name));
  const repair = await exclude(domain, 'c');
  domain.partition(['a'], ['b'], ['c']);
  await domain.advance(3000);
  domain.crash('a');
  repair();
  domain.heal();
  await domain.advance(20_000);
  t.true(areOrphans(world));
  t.regex(explain(domain.node('b').actors).waiting.join(), /^a quorum: these cannot be heard: a#1/);
  await forceOrphansOn(world);
  await domain.expectConverged();
});

test('cuts excuses no wait of a newcomer alone, nor of an earlier member that was not excluded', async (t) => {
  const world = new World(1);
  const { domain } = world;
  t.teardown(() => domain.stop());
  await startInTurn(domain, 'abc', (name) => world.start(name));
  await exclude(domain, 'cb');
  domain.crash('a');
  t.true(areOrphans(world));
  const trace = domain.trace.map((one) =>
    one.e === 'view' ? { ...one, left: one.left.map(([id, cause]) => [id, id === 'b#2' ? 'left' : cause]) } : one,
  );
  t.false(areOrphans(Object.create(world, { domain: { value: { trace, nodes: domain.nodes } } }) as World));
  for (const name of 'bc') domain.crash(name);
  world.start('d');
  t.false(areOrphans(world));
});

test('cuts excuses the wait although a restarted node has founded a domain of its own, once that has ended', async (t) => {
  const world = new World(1);
  const { domain } = world;
  t.teardown(() => domain.stop());
  await startInTurn(domain, 'abc', (name) => world.start(name));
  const repair = await exclude(domain, 'cb');
  domain.crash('a');
  world.start('a');
  const { id } = domain.node('a');
  domain.partition(['a']);
  await domain.until(() => domain.trace.some((one) => one.e === 'view' && one.primary && one.dom === id));
  t.false(areOrphans(world));
  await domain.leave('a');
  repair();
  domain.heal();
  await domain.advance(20_000);
  t.true(areOrphans(world));
  await forceOrphansOn(world);
  t.deepEqual(
    world.excused.map(({ covers }) => covers),
    [['the wait for a#1']],
  );
  await domain.expectConverged();
});
