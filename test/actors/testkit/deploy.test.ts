/** Rehearsed deploys and restores, and whom the test kit blames. */
import test from 'ava';
import type { Ref } from 'nact';
import {
  ask,
  type GroupRef,
  groupRef,
  multicast,
  read,
  type ReplicatedContext,
  spawnReplicated,
  switchVersion,
  versions,
} from '../../../actors/index.js';
import { spawnSharded } from '../../../actors/sharding/index.js';
import {
  GuaranteeViolated,
  MembersStopped,
  Misused,
  ReplicasDiffer,
  testDomain,
  type TestDomain,
  type TestNode,
} from '../../../actors/testkit/index.js';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { secondTier } from '../../harness/tiers.js';

type Till = GroupRef<number, number>;
type Rule = (
  sum: number,
  n: number,
  ctx: Pick<ReplicatedContext<number>, 'reply' | 'send' | 'after'>,
  bank: Ref<number>,
) => number;

const add = (sum: number, n: number, ctx: Parameters<Rule>[2]): number => (ctx.reply(0), sum + n);
const groups = { directory: 'data' };
const during = ({ actors }: TestNode<Till>) => ask(actors, 1, { replies: 'one' });
const pay = (domain: TestDomain<Till>) => domain.until(multicast(domain.node('a').actors, 1).durable);
const sumAt = (domain: TestDomain<Till>) =>
  domain.until(read(domain.node('a').actors, (sum) => sum, { linearizable: true }));

function program(kind: string, rule: Rule, more: object = {}): (system: Ref<unknown>) => Till {
  return (system) => {
    const props = { initialState: 0, durable: true };
    spawnReplicated(system, (sum: number, n: number) => sum + n, 'bank', props);
    const f: typeof add = (sum, n, ctx) => rule(sum, n, ctx, groupRef(system, 'bank'));
    if (kind === 'replicated') return spawnReplicated(system, f, 'till', { ...props, ...more });
    return spawnSharded(system, f, 'till', { ...props, ...more, shards: 1 }).of('tea');
  };
}

const changes = {
  state: (sum, n, ctx) => add(sum, 2 * n, ctx),
  replies: (sum, n, ctx) => (ctx.reply(1), sum + n),
  sends: (sum, n, ctx, bank) => (ctx.send(bank, n), add(sum, n, ctx)),
  timers: (sum, n, ctx) => (n > 0 && ctx.after(50, 0), add(sum, n, ctx)),
} satisfies Record<string, Rule>;

secondTier.serial(
  'a deploy with crashes changes rule and state, and the next one may drop the old function',
  async (t) => {
    const old = await testDomain({
      groups,
      spawn: (system) => spawnReplicated(system, add, 'till', { initialState: 0, durable: true }),
    });
    const f = ({ cents }: { cents: number }, n: number) => ({ cents: cents + 100 * n });
    const props = { initialState: { cents: 0 }, durable: true, version: 1 };
    const previous = { version: 0, f: add, upgrade: (sum: number) => ({ cents: 100 * sum }) };
    let [sent, confirmed] = [0, 0];
    const domain = await old.deploy((system) => spawnReplicated(system, f, 'till', { ...props, previous }), {
      crashes: 2,
      during: ({ actors }) => (sent++, multicast(actors, 1).durable.then(() => confirmed++)),
    });
    t.like(versions(domain.node('a').actors), { current: 1, unneeded: [0] });
    t.is(domain.trace.filter(({ e }) => e === 'start').length, 3 + 3 + 2);
    await domain.deploy((system) => spawnReplicated(system, f, 'till', props), { atOnce: true });
    const euros = await domain.until(read((await domain.join('d')).actors, ({ cents }) => cents / 100));
    t.true(confirmed > 50 && confirmed <= euros && euros <= sent, `${confirmed} ${euros} ${sent}`);
    domain.stop();
  },
);

secondTier.serial('a deploy leaves a switch that has to be told to the test', async (t) => {
  const domain = await testDomain({ groups, spawn: program('replicated', add) });
  await domain.deploy(
    program('replicated', changes.state, { version: 1, switchWhen: 'told', previous: { version: 0, f: add } }),
    { during },
  );
  t.is(versions(domain.node('a').actors).current, 0);
  t.is(await domain.until(switchVersion(domain.node('a').actors)), 1);
  domain.stop();
});

for (const kind of ['replicated', 'keyed']) {
  const begin = (more = {}) => testDomain({ groups, spawn: program(kind, add, more) });

  for (const [what, rule] of Object.entries(changes)) {
    secondTier.serial(
      `${kind}: the function is blamed for a change of ${what}, between replicas and in a replay`,
      async (t) => {
        for (const durable of [false, true]) {
          const domain = await begin({ durable });
          const blamed = { instanceOf: ReplicasDiffer, message: durable ? /replay differs/ : /replicas of 'till/ };
          await t.throwsAsync(domain.deploy(program(kind, rule, { durable }), { during, atOnce: durable }), blamed);
          t.regex(t.throws(() => domain.stop(), blamed).group, /^till/);
        }
      },
    );
  }

  secondTier.serial(`${kind}: a missing version is named`, async (t) => {
    for (const [durable, atOnce] of [
      [false, false],
      [true, false],
      [true, true],
    ]) {
      const domain = await begin({ version: 1, durable });
      const deployed = domain.deploy(program(kind, add, { version: 2, durable }), { during, atOnce });
      await t.throwsAsync(deployed, { instanceOf: MembersStopped, message: /'till.*needs version 1.*previous/ });
      domain.stop();
    }
  });

  secondTier.serial(`${kind}: an upgrade is blamed if it throws, or is not deterministic`, async (t) => {
    const deploy = async (upgrade: () => unknown) => {
      const previous = { version: 0, f: add, upgrade, ...(kind === 'keyed' && { initialState: 0 }) };
      await (await begin()).deploy(program(kind, add, { version: 1, previous }), { during, atOnce: true });
    };
    await t.throwsAsync(
      deploy(() => BigInt('x')),
      { instanceOf: MembersStopped, message: /upgrade threw.*BigInt/ },
    );
    await t.throwsAsync(deploy(Math.random), { instanceOf: ReplicasDiffer });
  });

  secondTier.serial(`${kind}: nobody is blamed for a restore, and what came before it is still checked`, async (t) => {
    const domain = await testDomain({
      groups,
      spawn: program(kind, (...all) => (changes.sends(...all), all[1] > 0 && all[2].after(500, 0), all[0] + all[1])),
    });
    await pay(domain);
    const restores = ['a', 'b', 'c'].map((name) => [name, domain.disk(name).backUp()] as const);
    for (let round = 0; round < 2; round++) {
      await pay(domain);
      await domain.advance(1000);
      domain.losePower();
      for (const [name, restore] of restores) {
        restore();
        domain.start(name);
      }
      await domain.expectConverged();
      t.is(await sumAt(domain), 1);
    }
    domain.stop();
    Object.assign(
      domain.trace.find(({ e }) => e === 'deliver')!,
      { h: 'other' },
    );
    t.throws(() => domain.check(), { instanceOf: GuaranteeViolated });
  });
}

/** Replicas that differ, before any of them has noticed. */
async function differing(): Promise<TestDomain<Till>> {
  const ruleAt =
    (name: string): Rule =>
    (...all) =>
      changes.sends(...all) + Number(name === 'c');
  const domain = await testDomain({ groups, spawn: (system, name) => program('replicated', ruleAt(name))(system) });
  await pay(domain);
  await pay(domain);
  await domain.join('d');
  await domain.until(() => domain.missing() === undefined);
  return domain;
}

test.serial('in a deploy, a difference that is gone by the end is blamed on the function', async (t) => {
  const domain = await differing();
  await domain.leave('c');
  await domain.expectConverged();
  const deployed = domain.deploy(program('replicated', changes.sends));
  await t.throwsAsync(
    deployed.then(() => domain.expectConverged()),
    {
      instanceOf: ReplicasDiffer,
      message: /c differ in the state|c and . differ/,
    },
  );
});

const faults = {
  'TOTAL-POS': ['deliver', { pos: 99 }],
  STATE: ['state-in', { h: 'other' }],
  SEND: ['taken', { n: 1 }],
} as const;
for (const [property, [kind, change]] of Object.entries(faults)) {
  test.serial(`replicas that differ do not hide a violation of ${property}`, async (t) => {
    const domain = await differing();
    Object.assign(
      domain.trace.findLast(({ e }) => e === kind)!,
      change,
    );
    await t.throwsAsync(domain.expectConverged(), { instanceOf: GuaranteeViolated, message: new RegExp(property) });
  });
}

test.serial(
  "a state that changes in a transfer is the library's fault, unless the user's restore has had it",
  async (t) => {
    const restore = (sum: number) => sum + 1;
    const own = await testDomain({ groups, spawn: program('replicated', add, { restore }) });
    await t.throwsAsync(own.expectConverged(), { instanceOf: ReplicasDiffer });
    const domain = await testDomain({ groups, spawn: program('replicated', add) });
    const { replica } = hostOf(domain.start('d').system).members.get('till')!;
    Object.defineProperty(replica, 'state', { get: () => 7, set: () => undefined });
    await t.throwsAsync(domain.expectConverged(), { instanceOf: GuaranteeViolated });
  },
);

test.serial('a deploy refuses bad options, and fails if its load does', async (t) => {
  const spawn = program('replicated', add);
  const domain = await testDomain({ nodes: 1, groups, spawn });
  await t.throwsAsync(domain.deploy({} as never), { instanceOf: Misused, message: /spawn function, not \{\}/ });
  for (const options of [{ crashes: -1 }, { during: 1 }, { atOnce: 1 }, { crash: 1 }, null])
    await t.throwsAsync(domain.deploy(spawn, options as never), { instanceOf: Misused });
  await t.throwsAsync(domain.deploy(spawn, { during: () => Promise.reject(new Error('mine')) }), { message: 'mine' });
  domain.stop();
  await t.throwsAsync(domain.deploy(spawn), { instanceOf: Misused, message: /none runs/ });
});
