/** Unique indexes that are added, changed and dropped. */
import test, { type ExecutionContext } from 'ava';
import { Registry } from 'prom-client';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { registerMetrics } from '../../../../actors/operations/telemetry/prometheus.js';
import { secondTier } from '../../../harness/tiers.js';
import { fail, never, nodes, upTo } from '../scripted.js';
import { lockOf, program, started, usual, type Variant, verdictOf } from './kit.js';

const none: Variant = {};
const exact: Variant = { unique: { email: ({ email }) => email } };
const reloading = { nodes: 1, groups: { reload: true } };

secondTier.serial('old duplicates are named until they are mended, also by the next coordinator', async (t) => {
  const props = { durable: true };
  const { domain, of, set, verdicts, explained } = await started(t, props, { nodes: 2 }, exact);
  await verdicts(of('ann').set('xy'), of('bob').set('XY'));
  for (const _ of upTo(2)) {
    await domain.deploy(program(usual, props));
    await domain.advance(10_000);
    t.regex(
      explained(),
      /unique index 'email' of 'users' has duplicates: ‹xy› is in users.of\('ann'\), users.of\('bob'\)/,
    );
    t.regex(domain.log.join(), /has duplicates: ‹hidden› is in users.of\('ann'\), users.of\('bob'\)/);
  }
  t.deepEqual(
    [await set('bob', 'Xy'), await set('cat', 'xy'), await set('ann'), await set('cat', 'xy')],
    ['ok', 'taken', 'ok', 'taken'],
  );
  await domain.advance(30_000);
  t.notRegex(explained(), /duplicates/);
});

test.serial('a claim waits for a short build, and a dropped index refuses nothing', async (t) => {
  const { domain, of, set, verdicts } = await started(t, { shards: 1, durable: true }, reloading, none);
  const load = (variant: Variant) => program(variant, { shards: 1, durable: true })(domain.node('a').system, 'a');
  await verdicts(...upTo(900).map((n) => of(`k${n}`).set(`e${n}`)));
  // the build must outlast its sample by several tries of the lookup
  domain.disk('a').syncDelay = [40, 40];
  load(usual);
  t.is(await set('ann', 'e99'), 'taken');
  load(none);
  t.is(await verdicts(of('ann').set('e99'), of('k1').set()), 'ok ok');
  load(usual);
  t.is(await set('bob', 'e1'), 'ok');
});

secondTier.serial('a plain index that becomes unique is searched to its end', async (t) => {
  const { domain, of, set, verdicts, listed, explained } = await started(t, {}, reloading, {
    indexes: usual.unique,
  });
  // the two lie on both sides of the end of a page
  await verdicts(...upTo(1001).map((n) => of(`k${n}`).set(n < 1000 ? `e${n}` : 'z')));
  await listed();
  program(usual)(domain.node('a').system, 'a');
  t.is(await set('ann', 'z'), 'taken');
  await domain.advance(5000);
  t.regex(explained(), /‹z› is in/);
});

test.serial('a run of the old code is bound by an index that has answered meanwhile', async (t) => {
  const { domain, set, plain, atomic, verdicts, listed } = await started(t, {}, reloading, none);
  await set('ann', 'x');
  const late = [
    plain('bob', (ctx, { sleep }) => sleep(2000).then(() => (ctx.state.email = 'x'))),
    atomic('cat', (ctx, { sleep }) => sleep(2000).then(() => (ctx.state.email = 'x'))),
  ];
  await domain.advance(100);
  program(usual)(domain.node('a').system, 'a');
  t.is(await listed(), 'ann:x');
  t.is(await verdicts(...late), 'taken taken');
});

/** Holders with a group each, whose code a test changes one by one. */
async function spread(t: ExecutionContext, variant: Variant) {
  const props = { replicas: 1, rebalanceAfter: 100 };
  const kit = await started(t, props, { nodes, groups: { reload: true } }, variant);
  await kit.split();
  await kit.domain.advance(2000);
  const load = (next: Variant, names: string): void => {
    for (const name of names) program(next, props)(kit.domain.node(name).system, name);
  };
  /** Sets an address in a transaction that then sleeps. */
  const setSlowly = (root: string, key: string, email: string, millis = 2000): Promise<string> =>
    verdictOf(
      kit.atomic(root, (_, { of, sleep }) =>
        of(key)
          .set(email)
          .then(() => sleep(millis)),
      ),
    );
  return { ...kit, load, setSlowly, a: await kit.findAt('a'), b: await kit.findAt('b'), c: await kit.findAt('c') };
}

secondTier.serial('old and new code never give one address to two objects', async (t) => {
  const { domain, load, set, setSlowly, ways, verdicts, a, b, c, expectRest } = await spread(t, exact);
  load(usual, 'ac');
  for (const [first, second] of [
    [a, b],
    [b, a],
  ] as const)
    for (const [at, way] of ways.entries()) {
      const [held, raced, open] = [`Held${first}${at}`, `Raced${first}${at}`, `Open${first}${at}`];
      t.is(await set(first, held), 'ok');
      t.is(await verdicts(way(second, held)), 'taken');
      t.regex(await verdicts(way(first, raced), way(second, raced)), /ok taken|taken ok/);
      if (at > 0) continue;
      const slow = setSlowly(c, first, open);
      await domain.advance(300);
      t.deepEqual([await set(second, open), await domain.until(slow)], ['taken', 'ok']);
    }
  await expectRest();
});

secondTier.serial('an intent of the old code does not outlast the change of its function', async (t) => {
  const { domain, load, set, setSlowly, a, b, c } = await spread(t, exact);
  const slow = setSlowly(c, a, 'Ann');
  await domain.advance(300);
  load(usual, 'ab');
  await domain.advance(10);
  // the root's own code stays, but no longer tells of the old value
  load(none, 'c');
  t.deepEqual([await set(b, 'Ann'), await domain.until(slow)].sort(), ['ok', 'taken']);
});

secondTier.serial('an intent from before an index claims its value', async (t) => {
  const { domain, load, set, setSlowly, a, b, c } = await spread(t, none);
  await set(b, 'x');
  load(usual, 'acz');
  const slow = setSlowly(c, a, 'x', 4000);
  await domain.advance(500);
  load(usual, 'b');
  t.is(await domain.until(slow), 'taken');
});

for (const isQueried of [true, false])
  test.serial(`a claim that has missed a holder is ${isQueried ? 'refused after a query' : 'named'}`, async (t) => {
    const props = { shards: 64, durable: true, timeLimit: 60_000 };
    const { domain, users, of, set, atomic, plain, verdicts, listed, explained } = await started(
      t,
      props,
      reloading,
      none,
    );
    await verdicts(...upTo(200).map((n) => plain(`k${n}`, (ctx) => (ctx.state.visits = 1))));
    // its shard needs the most steps, so the build comes to it last
    const crowd = upTo(4000).flatMap((n) => (users().shardOf(`z${n}`) === 0 ? `z${n}` : []));
    await verdicts(...crowd.map((key) => of(key).set()));
    const b = crowd.sort().at(-1)!;
    await set(b, 'x');
    domain.disk('a').syncDelay = [400, 400];
    program(usual, props)(domain.node('a').system, 'a');
    await domain.advance(1500);
    let hasMissed = false;
    const slow = verdictOf(
      atomic('root', async (_, here) => {
        await here.of('ann').set('x');
        hasMissed = true;
        await here.sleep(20_000);
      }),
    );
    await domain.until(() => hasMissed);
    domain.disk('a').syncDelay = [1, 1];
    if (isQueried) t.is(await listed(), `${b}:x`);
    t.is(await domain.until(slow), isQueried ? 'taken' : 'ok');
    if (!isQueried) await domain.until(() => explained().includes('‹x› is in'));
  });

test.serial('a claim that a reload overtakes begins again', async (t) => {
  const { domain, of, set, plain, verdicts } = await started(t, {}, reloading, exact);
  await set('ann', 'x1');
  const blocker = plain(lockOf('x2'), (_, { sleep }) => sleep(500));
  await domain.advance(50);
  const late = of('bob').set('x2');
  await domain.advance(50);
  program({ unique: { ...exact.unique, initial: ({ email }) => email?.[0] } })(domain.node('a').system, 'a');
  t.is(await verdicts(blocker, late), 'ok taken');
});

secondTier.serial('a long build stops claims only if values may have changed', async (t) => {
  const props = { shards: 1, durable: true, timeLimit: 5000, timeout: 10_000 };
  const pinned = (variant: Variant, revision: number): Variant => ({
    unique: { email: { by: variant.unique?.email as never, revision } },
  });
  const { domain, of, set, ways, verdicts } = await started(t, props, reloading, pinned(exact, 1));
  await verdicts(...upTo(2000).map((n) => of(`k${n}`).set(`e${n}`)));
  await set('zoe', 'Zoe');
  domain.disk('a').syncDelay = [400, 400];
  program(pinned({ unique: { email: (user) => user.email } }, 1), props)(domain.node('a').system, 'a');
  t.is(await verdicts(of('zed').set('Zoe'), of('zak').set('new')), 'taken ok');
  const registry = new Registry();
  registerMetrics(domain.node('a').system, registry);
  t.regex(await registry.metrics(), /shards_builds.*\} 1$/m);
  program(pinned(usual, 2), props)(domain.node('a').system, 'a');
  for (const error of await domain.until(
    Promise.all([ways[0]('bob', 'Zoe'), ways[1]('cat', 'other')].map((call) => call.catch(String))),
  ))
    t.regex(error as string, /'email'.*changed function/);
  t.deepEqual(await domain.until(of('bob').get()), {});
});

secondTier.serial('calls go on while a deploy adds the index, and each duplicate is named', async (t) => {
  const { domain, of, ways, split, explained, expectRest } = await started(
    t,
    {},
    { nodes, groups: { reload: true } },
    none,
  );
  await split();
  const doubled: string[] = [];
  const setTwice = async (email: string, way: (typeof ways)[number]): Promise<void> => {
    const verdicts = await Promise.all([of(`one ${email}`).set(email), way(`other ${email}`, email)].map(verdictOf));
    if (!verdicts.includes('taken')) doubled.push(email);
  };
  for (const name of ['z', 'a', 'b', 'c']) {
    program(usual)(domain.node(name).system, name);
    await domain.until(Promise.all(ways.map((way, at) => setTwice(name + at, way))));
    await domain.advance(2000);
  }
  await domain.advance(12_000);
  t.deepEqual([...new Set(explained().match(/\w+(?=› is in)/g))].sort(), doubled.toSorted());
  t.regex(doubled.join(), /^z[^c]*$/);
  await expectRest();
});

test.serial('a caller keeps its value although a second index fails for its state', async (t) => {
  const { domain, set, atomic, verdicts } = await started(t, {}, reloading);
  await set('ann', 'x');
  const phone = (_: unknown, { key }: { key: string }) => (key === 'ann' ? fail() : undefined);
  program({ unique: { ...usual.unique, phone } })(domain.node('a').system, 'a');
  t.is(await verdicts(atomic('ann', (_, { of }) => of('bob').set('x'))), 'taken');
});

test.serial('a value is claimed although the old function has listed the object there', async (t) => {
  const { domain, plain, verdicts } = await started(t, {}, reloading, exact);
  const store = (key: string, email: string, nick: string) =>
    verdicts(plain(key, (ctx) => (ctx.state = { email, nick })));
  await store('ann', 'x', 'a');
  await store('bob', 'y', 'x');
  program({ unique: { email: ({ nick }) => nick } })(domain.node('a').system, 'a');
  t.is(await store('ann', 'y', 'x'), 'taken');
});

secondTier.serial('a claim that was put off still meets the other function', async (t) => {
  const { load, set, a, b } = await spread(t, exact);
  await set(a, 'Ann');
  load(usual, 'a');
  t.is(await set(b, 'Ann'), 'taken');
});

secondTier.serial('a query of an index that binds disturbs no transaction in a later term', async (t) => {
  const props = { durable: true };
  const { domain, atomic, listed } = await started(t, props, { nodes: 2 });
  await listed();
  await domain.deploy(program(usual, props));
  let runs = 0;
  const slow = atomic('root', async (_, { of, sleep }) => {
    await of('ann').set('x');
    runs += 1;
    await sleep(2000);
  });
  await domain.until(() => runs > 0);
  t.is(await listed(), '');
  await domain.until(slow);
  t.is(runs, 1);
});

/** Leaves an intent and the lock of a value, whose root nobody runs. */
async function orphaned(t: ExecutionContext) {
  const props = { shards: 1, durable: true };
  const kit = await started(t, props, { nodes: ['a', 'b', 'z'], groups: { reload: true } }, exact);
  const hang = (): Promise<never> =>
    kit
      .of('locked')
      .set('held')
      .then(() => never);
  const root = defineObject({ state: () => 0, atomic: ['hang'], methods: { hang } });
  await kit.set('ann', 'x');
  spawnObjects(kit.domain.node('z').system, root, 'roots', props).of('lost').hang().catch(String);
  await kit.domain.advance(3000);
  kit.domain.crash('z');
  return { ...kit, props };
}

secondTier.serial('a lost root stops only the claims of an index that is being built, and is named', async (t) => {
  const { domain, props, set, plain } = await orphaned(t);
  for (const { system, name } of domain.nodes)
    program({ unique: { ...usual.unique, ...exact.unique } }, props)(system, name);
  t.deepEqual([await set('bob', 'x'), await set('bob', 'y')], ['taken', 'ok']);
  await t.throwsAsync(domain.until(plain('cat', (ctx) => (ctx.state.nick = 'c'))), {
    code: 'unavailable',
    message: /'nick'.*'hang' of 'roots'/,
  });
});

secondTier.serial('a query that a lost root has stopped does not count as having bound the index', async (t) => {
  const { domain, listed } = await orphaned(t);
  for (const _ of upTo(2)) {
    await t.throwsAsync(listed(), { code: 'unavailable', message: /claims that began before/ });
    await domain.advance(3000);
  }
});
