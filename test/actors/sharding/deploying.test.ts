/** A deploy takes no last copy of a shard. */
import test from 'ava';
import { dispatch, type Ref } from 'nact';
import {
  domain as domainOf,
  explain,
  isWritable,
  leaveDomain,
  read,
  readiness,
  ShardLost,
  TransferInterrupted,
} from '../../../actors/index.js';
import { type KeyedContext, spawnSharded } from '../../../actors/sharding/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { sharedMap } from '../../../actors/toolkit/index.js';
import { throttle } from '../../harness/throttle.js';
import { phrases } from '../../harness/phrases.js';
import { secondTier } from '../../harness/tiers.js';
import { first, keysUpTo, lists, placementOf, readAll, settled, started, writeAll } from './kit.js';

const keys = keysUpTo(24);
const ones = keys.map(() => [1]);
const groups = { voters: 3, directory: '/data' };
const report = { report: true } as const;
const far = { delay: [30, 31] } as const;

test('T9: a hasty rolling restart of distant hosts keeps a map with shards', async (t) => {
  const domain = await testDomain({
    groups,
    network: far,
    spawn: (system) => sharedMap<number>(system, 'stock', { shards: 16, replicas: 1, durable: false }),
  });
  t.teardown(() => domain.stop());
  await domain.until(Promise.all(keys.map((key) => domain.node('a').actors.set(key, 1))));
  for (const name of 'abc') {
    t.deepEqual(await domain.until(leaveDomain(domain.node(name).system, { ...report, grace: 0 })), []);
    const { system } = domain.start(name);
    await domain.until(() => isWritable(system));
  }
  t.deepEqual(
    await domain.until(Promise.all(keys.map((key) => domain.node('a').actors.increment(key, 0)))),
    ones.flat(),
  );
});

secondTier('T9: two hosts that leave together both stay, although only one is the donor', async (t) => {
  const domain = await started(t, {
    network: far,
    nodes: 2,
    spawn: (system) => lists(system, { shards: 1, replicas: 2 }),
  });
  await writeAll(domain, ['big'], 'x'.repeat(7.5e6));
  await domain.join('c');
  await settled(domain);
  throttle(domain, 250);
  const from = domain.now;
  const leaves = ['a', 'b'].map((name) => leaveDomain(domain.node(name).system, { ...report, grace: 1000 }));
  await domain.until(Promise.race(leaves), 200_000);
  t.true(domain.now - from > 28_000);
  t.deepEqual(await domain.until(Promise.all(leaves)), [[], []]);
  t.is(await domain.until(first(domain).count()), 1);
});

test('T9: hosts that leave without a grace do not count on each other', async (t) => {
  const domain = await started(t, {
    network: far,
    spawn: (system) => lists(system, { shards: 9, replicas: 2, moves: 1 }),
  });
  await writeAll(domain, keys, 1);
  const leaves = ['a', 'b'].map((name) => leaveDomain(domain.node(name).system, { ...report, grace: 0 }));
  t.deepEqual(await domain.until(Promise.all(leaves)), [[], []]);
  t.deepEqual(await readAll(domain, keys), ones);
});

secondTier('T9: leavers whose reports a stalled host holds up do not count on each other', async (t) => {
  const domain = await started(t, {
    groups: { detector: { timeout: 20_000 } },
    spawn: (system) => lists(system, { shards: 9, replicas: 2 }),
  });
  await writeAll(domain, keys, 1);
  domain.pause('c');
  const leaves = ['a', 'b'].map((name) => leaveDomain(domain.node(name).system, { ...report, grace: 0 }));
  await domain.advance(8000);
  domain.resume('c');
  t.deepEqual(await domain.until(Promise.all(leaves)), [[], []]);
  t.deepEqual(await readAll(domain, keys), ones);
});

secondTier('T9: a host that is excluded in its hand-over comes back to end it', async (t) => {
  const domain = await started(t, { groups, spawn: (system) => lists(system, { replicas: 1, shards: 3 }) });
  await writeAll(domain, keys, 1);
  domain.partition(['c']);
  const left = leaveDomain(domain.node('c').system, report);
  await domain.advance(12_000);
  domain.heal();
  t.deepEqual(await domain.until(left), []);
  t.deepEqual(await readAll(domain, keys), ones);
});

test('hosts that all stop wait for nobody, and name each shard', async (t) => {
  const domain = await started(t, { groups, spawn: (system) => lists(system, { shards: 2 }) });
  await writeAll(domain, keys, 1);
  const left = await domain.until(Promise.all(domain.nodes.map(({ system }) => leaveDomain(system, report))), 8000);
  t.deepEqual(
    left
      .flat()
      .map(({ group }) => group)
      .sort(),
    ['lists+0of2', 'lists+1of2'],
  );
});

secondTier(
  'each host of a first boot gets ready when it has its copies, and a later crash leaves it ready',
  async (t) => {
    const domain = await testDomain({ nodes: [], spawn: (system) => lists(system, { moves: 1 }) });
    t.teardown(() => domain.stop());
    for (const name of 'abcd') {
      const { system, actors } = domain.start(name);
      await domain.until(() => readiness(system).isReady);
      t.true(placementOf(actors)?.shards.every(({ holders }) => holders.length === Math.min(3, domain.nodes.length)));
    }
    domain.crash('a');
    const answer = () => readiness(domain.node('d').system);
    await domain.until(() => !answer().isSafe);
    t.regex(answer().reasons.join(), /'lists': shards 0, 1, .* are short of a copy/);
    await domain.until(() => answer().isSafe || !answer().isReady);
    t.true(answer().isSafe);
  },
);

test('a host with another number of shards is never ready', async (t) => {
  const domain = await started(t, { spawn: (system, name) => lists(system, { shards: name === 'd' ? 4 : 2 }) });
  const { system } = domain.start('d');
  await t.throwsAsync(domain.until(() => readiness(system).isReady || isWritable(system), 3000));
  t.regex(readiness(system).reasons.join(), /say shards: 2/);
});

function spoil(message: { page?: unknown }, ctx: KeyedContext<unknown>): void {
  if (typeof message !== 'object') return;
  message.page = ctx.key === 'cycle' ? message : new URL('https://shop.example');
  ctx.after(60_000, 'timer');
}

for (const durable of [false, true]) {
  secondTier(
    `Z8: a state that cannot be sent is reported, and costs only its key, with durable: ${durable}`,
    async (t) => {
      const domain = await started(t, { groups, spawn: (system) => lists(system, { shards: 1, durable }, spoil) });
      await writeAll(domain, keys, 1);
      await writeAll(domain, ['ann', 'cycle'], {});
      await domain.advance(1200);
      t.regex(
        domain.log.join('\n'),
        /error .*key 'ann': state\[0\].page cannot be sent.*URL.*key 'cycle'.*contains itself/,
      );
      t.is(await domain.until(first(domain).count()), keys.length + 2);
      await domain.leave('c');
      const { system } = domain.start('c');
      // ever more keys get such a state meanwhile
      for (let n = 0; n < 1000 && !readiness(system).isSafe; n++) {
        dispatch(first(domain).of(`more${n}`), {});
        await domain.advance(2);
      }
      t.true(readiness(system).isSafe);
      await domain.expectConverged();
      t.true((domainOf(domain.node('a').system).setAside.get('lists+0of1') as Map<string, unknown>).has('ann'));
      await writeAll(domain, ['bob'], {});
      t.is((await readAll(domain, ['bob']))[0]?.length, 1);
      if (durable) {
        domain.losePower();
        for (const name of 'abc') domain.start(name);
        await settled(domain);
      }
      await domain.advance(61_000);
      t.deepEqual(await readAll(domain, [...keys, 'ann']), [...ones, []]);
    },
  );
}

for (const durable of [false, true]) {
  secondTier(`Z8: a key that spoils its state and then throws is dropped too, with durable: ${durable}`, async (t) => {
    const keep = (got: unknown[], message: unknown, ctx: KeyedContext<unknown, number>): unknown[] => {
      if (message === 'begin') ctx.after(10_000, 'timer');
      got.push(message === 'spoil' ? new URL('https://shop.example') : message);
      if (message === 'spoil') throw new Error('spoilt');
      ctx.reply(got.length);
      return got;
    };
    const spawn = (system: Ref<never>) => spawnSharded(system, keep, 'lists', { initialState: [], shards: 1, durable });
    const domain = await started(t, { groups, spawn });
    await writeAll(domain, keys, 1);
    await domain.leave('c');
    const { system } = domain.start('c');
    const spoilt: string[] = [];
    while (spoilt.length < 500 && !readiness(system).isSafe) {
      const key = `more${spoilt.length}`;
      spoilt.push(key);
      for (const message of ['begin', 'spoil']) dispatch(first(domain).of(key), message);
      await domain.advance(4);
    }
    t.true(readiness(system).isSafe);
    const dropped = [...(domainOf(domain.node('a').system).setAside.get('lists+0of1') as Map<string, unknown>).keys()];
    await writeAll(domain, ['last'], 1);
    const count = await domain.until(first(domain).count());
    t.is(count, keys.length + 1 + spoilt.length - dropped.length);
    if (durable) {
      domain.losePower();
      for (const name of 'abc') domain.start(name);
      await settled(domain);
    }
    await domain.advance(11_000);
    t.deepEqual(await readAll(domain, [...keys, ...dropped]), [...ones, ...dropped.map(() => [])]);
  });
}

secondTier(
  'calls wait for hosts that restart beside the caller, and nobody is advised to give a disk up',
  async (t) => {
    const spawn = (system: Ref<never>, name: string) =>
      lists(system, { shards: 2, replicas: 1, durable: name > 'c', replica: name > 'c' });
    const domain = await testDomain({ nodes: 5, groups: { ...groups, voters: 5 }, spawn });
    t.teardown(() => domain.stop());
    await writeAll(domain, keys, 1);
    for (const name of 'de') domain.crash(name);
    const reading = Promise.all(keys.map((key) => read(first(domain).of(key), (got) => got)));
    for (const name of 'de') {
      await domain.advance(12_000);
      domain.start(name);
    }
    t.deepEqual(await domain.until(reading), ones);
    domain.crash('e');
    await t.throwsAsync(readAll(domain, keys), { instanceOf: ShardLost, message: /Its keys are on disk/ });
    t.notRegex([...domain.log, ...explain(first(domain)).waiting].join(), phrases('give-up'));
    t.like(readiness(domain.node('d').system), { isReady: true, isSafe: false });
  },
);

secondTier('a shard whose holder is cut off outlives all other processes, and their placement', async (t) => {
  const domain = await started(t, { groups, spawn: (system) => lists(system, { shards: 3, replicas: 1 }) });
  const { shards } = await settled(domain);
  const held = keys.filter((key) => shards[first(domain).shardOf(key)]?.holders.includes('c'));
  await writeAll(domain, held, 1);
  domain.partition(['c']);
  await domain.advance(15_000);
  for (const name of 'ab') domain.crash(name);
  for (const name of 'ab') domain.start(name);
  await domain.advance(5000);
  await t.throwsAsync(readAll(domain, held, domain.node('a').actors));
  domain.heal();
  await domain.advance(5000);
  t.deepEqual(await readAll(domain, held), ones.slice(0, held.length));
});

for (const durable of [false, true]) {
  test(`Z8: a getter that throws is reported, and costs only its key, with durable: ${durable}`, async (t) => {
    const get = (): never => {
      throw new Error('no price');
    };
    const addGetter = (message: unknown) =>
      typeof message === 'object' && Object.defineProperty(message, 'total', { enumerable: true, get });
    const domain = await started(t, { groups, spawn: (system) => lists(system, { shards: 1, durable }, addGetter) });
    await writeAll(domain, keys, 1);
    await writeAll(domain, ['ann'], {});
    t.deepEqual(await readAll(domain, keys), ones);
    await domain.advance(1200);
    t.regex(domain.log.join('\n'), /key 'ann': state\[0\].total cannot be sent.*no price/);
    for (const name of 'abc') {
      await domain.leave(name);
      const { system } = domain.start(name);
      await domain.until(() => readiness(system).isSafe);
    }
    t.deepEqual(await readAll(domain, keys), ones);
    t.notRegex(domain.log.join('\n'), new RegExp(`${phrases('onView threw').source}|${TransferInterrupted.name}`));
  });
}

test('a shard that waits for its holder is not said to start from the initial state', async (t) => {
  const spawn = (system: Ref<never>, name: string) => lists(system, { shards: 1, replica: 'ad'.includes(name) });
  const domain = await testDomain({ network: far, spawn });
  t.teardown(() => domain.stop());
  await writeAll(domain, ['big'], 'x'.repeat(2e6));
  throttle(domain, 250);
  domain.start('d');
  await domain.advance(2000);
  domain.crash('a');
  await domain.until(() => domain.log.some((line) => line.includes('give-up')), 60_000);
  t.notRegex(domain.log.join('\n'), phrases('starts from the initial state'));
});

secondTier('T9: a host that runs out of time names no shard that has arrived', async (t) => {
  const domain = await started(t, { network: far, nodes: 1, spawn: (system) => lists(system, { shards: 4 }) });
  await writeAll(domain, keys, 1);
  await writeAll(domain, ['big'], 'x'.repeat(6e6));
  throttle(domain, 250);
  const { actors } = domain.start('b');
  await domain.advance(1500);
  const left = await domain.until(leaveDomain(domain.node('a').system, { ...report, timeout: 7000 }));
  t.deepEqual(
    left.map(({ group, why }) => [group, why]),
    [[`lists+${actors.shardOf('big')}of4`, 'unfinished']],
  );
  // the node may stay after the grace, so that line announces no leave
  const graceOver = domain.log.find((line) => line.includes('the grace of leaveDomain is over')) ?? '';
  t.regex(graceOver, /shards are still moving/);
  t.notRegex(graceOver, /\bleaves\b/);
});
