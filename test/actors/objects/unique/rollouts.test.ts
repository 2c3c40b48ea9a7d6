/** Holders whose programs have different indexes. */
import test from 'ava';
import { secondTier } from '../../../harness/tiers.js';
import { nodes, upTo } from '../scripted.js';
import { program, started, usual, type Variant, verdictOf } from './kit.js';
import { checkRollouts } from './rollouts.js';

const none: Variant = {};
const exact: Variant = { unique: { email: ({ email }) => email } };

secondTier.serial('a unique index binds through random deploys', checkRollouts, 2, 8);

test.serial('an index comes with its last holder, goes with its last, and is built once', async (t) => {
  const props = { shards: 1 };
  const options = { nodes, groups: { reload: true } };
  const { domain, set, plain, ways, verdicts, listed, explained } = await started(t, props, options, none);
  let looks = 0;
  const counting: Variant = { unique: { email: ({ email }, { key }) => ((looks += Number(key === 'idle')), email) } };
  const load = async (variant: Variant, ...names: string[]): Promise<void> => {
    for (const name of names) program(variant, props)(domain.node(name).system, name);
    await domain.advance(100);
  };
  await verdicts(ways[0]('idle', 'i'), ways[0]('ann', 'x'));
  const last = (await domain.until(plain('any', (_, { node }) => node))) === 'a' ? 'b' : 'a';
  const others = ['a', 'b', 'c'].filter((name) => name !== last);
  await load(counting, 'z', ...others);
  t.is(looks, 0);
  t.regex(explained(), /unique index 'email' of 'users' is not in force, since it is missing at 1 of 3 holders/);
  await load(counting, last);
  t.is(await listed(), 'idle:i ann:x');
  t.notRegex(explained(), /in force/);
  looks = 0;
  for (const name of others) await load(none, name);
  for (const [at, way] of ways.entries()) t.is(await verdicts(way('bob', 'x'), way(`k${at}`, `y${at}`)), 'taken ok');
  t.is(await listed(), 'idle:i ann:x k0:y0 k1:y1 k2:y2');
  t.is(looks, 0);
  domain.crash(last);
  t.is(await set('bob', 'x'), 'ok', 'a write outlasts the last holder with the function');
});

test.serial('a coordinator builds an index whose function it lacks', async (t) => {
  const props = { shards: 1 };
  const { domain, set, plain, listed } = await started(
    t,
    props,
    { nodes: ['a', 'b', 'z'], groups: { reload: true } },
    exact,
  );
  await set('ann', 'X');
  const coordinator = await domain.until(plain('any', (_, { node }) => node));
  for (const { system, name } of domain.nodes) program(name === coordinator ? none : usual, props)(system, name);
  t.is(await listed(), 'ann:X');
  t.is(await set('bob', 'x'), 'taken');
});

test.serial('a function stays in force while any holder has it', async (t) => {
  const { domain, set, listed } = await started(
    t,
    { shards: 1 },
    {
      spawn: (system, name) => program('az'.includes(name) ? usual : exact, { shards: 1 })(system, name),
    },
  );
  await set('ann', 'x');
  for (const name of ['b', 'c']) {
    await domain.join(name);
    await domain.advance(1500);
    t.deepEqual([await set('bob', 'X'), await listed()], ['taken', 'ann:x']);
  }
});

test.serial('a claim waits for a group that still has the old function', async (t) => {
  const props = { replicas: 1 };
  const { domain, set, split, findAt } = await started(t, props, { nodes: 2, groups: { reload: true } }, exact);
  await split();
  await domain.advance(2000);
  const [holder, claimant] = [await findAt('b'), await findAt('a')];
  await set(holder, 'x');
  program(usual, props)(domain.node('b').system, 'b');
  // the old function is remote at b, which therefore keeps it while holders are starting
  const joined = await domain.join('c');
  program(usual, props)(joined.system, 'c');
  await domain.advance(100);
  program(usual, props)(domain.node('a').system, 'a');
  t.is(await set(claimant, 'x'), 'taken');
});

test.serial('a plain index does not answer for a unique one', async (t) => {
  const { listed } = await started(
    t,
    {},
    {
      spawn: (system, name) =>
        program(name === 'z' ? exact : { indexes: exact.unique }, { timeout: 1000 })(system, name),
    },
  );
  await t.throwsAsync(listed(), { code: 'unavailable', message: /is not unique in the code of all holders/ });
});

for (const [what, other] of Object.entries({ 'no index': none, 'another function': exact }))
  test.serial(`an index outlasts a stop of all, although the first holder has ${what}`, async (t) => {
    const props = { durable: true, shards: 1 };
    let isMixed = false;
    const { domain, set, listed, explained } = await started(t, props, {
      nodes: ['a'],
      spawn: (system, name) => program(isMixed && name === 'a' ? other : usual, props)(system, name),
    });
    await set('ann', 'x');
    await listed();
    isMixed = true;
    domain.crash('a');
    await domain.join('a');
    await domain.advance(200);
    await domain.join('b');
    await domain.join('z');
    t.is(await set('bob', 'X'), 'taken');
    t.is(await listed(), 'ann:x');
    t.regex(explained(), /'email' of 'users' is in force with a function that is missing at 1 of 2/);
  });

for (const hasDeparture of [false, true])
  test.serial(`a start waits for holders ${hasDeparture ? 'after one has gone' : 'if balance does not'}`, async (t) => {
    const props = { durable: true, shards: 1, replicas: 1, ...(!hasDeparture && { rebalanceAfter: 0 }) };
    let isMixed = false;
    const { domain, set, listed } = await started(t, props, {
      nodes: ['a'],
      spawn: (system, name) => program(isMixed && name !== 'c' ? none : usual, props)(system, name),
    });
    await set('ann', 'x');
    await listed();
    isMixed = true;
    domain.crash('a');
    await domain.join('a');
    if (hasDeparture) {
      await domain.join('b');
      await domain.advance(100);
      await domain.leave('b');
    }
    await domain.advance(200);
    await domain.join('c');
    t.is(await set('bob', 'x'), 'taken');
  });

const renamed: Variant = { unique: { address: ({ email }) => email } };

for (const isStarting of [false, true])
  secondTier.serial(
    `a renamed index binds through a long build${isStarting ? ' while holders start' : ''}`,
    async (t) => {
      const props = { shards: 1, replicas: 1, durable: true };
      const { domain, of, set, verdicts } = await started(t, props, { nodes: 1, groups: { reload: true } }, exact);
      await verdicts(...upTo(1500).map((n) => of(`k${n}`).set()));
      await set('zoe', 'x');
      if (isStarting) await domain.join('b');
      await domain.advance(100);
      domain.disk('a').syncDelay = [400, 400];
      for (const { system, name } of domain.nodes) {
        program(renamed, props)(system, name);
        await domain.advance(100);
      }
      t.is(await set('bob', 'x'), 'taken');
    },
  );

secondTier.serial('a renamed index binds while one group hears of it before another', async (t) => {
  const props = { replicas: 1 };
  const options = { nodes: 3, groups: { reload: true } };
  const { domain, set, ways, verdicts, split, findAt } = await started(t, props, options, exact);
  await split();
  await domain.advance(2000);
  await set(await findAt('b'), 'x');
  domain.network.loss = 0.2;
  for (const round of upTo(12)) {
    const calls = ways.map((way, at) => verdictOf(way(`rival ${round} ${at}`, 'x')));
    await domain.advance(round);
    for (const { system, name } of domain.nodes) program(round % 2 ? renamed : exact, props)(system, name);
    t.is(await verdicts(ways[0](`late ${round}`, 'x')), 'taken');
    t.deepEqual(await domain.until(Promise.all(calls)), ['taken', 'taken', 'taken']);
  }
});

test.serial('a dropped index that fails for a new state leaves that out, and stops no call', async (t) => {
  const strict: Variant = { indexes: { email: ({ email }) => email!.toLowerCase() } };
  const options = { nodes: ['a', 'b', 'z'], groups: { reload: true } };
  const { domain, set, plain, listed } = await started(t, { shards: 1 }, options, strict);
  await set('ann', 'x');
  const coordinator = String(await domain.until(plain('ann', (_, { node }) => node)));
  program(none, { shards: 1 })(domain.node(coordinator).system, coordinator);
  t.is(await set('ann'), 'ok');
  t.is(await listed(), '');
  t.regex(domain.log.join('\n'), /the index 'email' cannot take the state of users.of\('ann'\)/);
});
