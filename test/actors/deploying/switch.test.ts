/** V9 to V13: the switch. switch-first.test.ts has nodes of the last release. */
import test, { type ExecutionContext } from 'ava';
import { hostOf } from '../../../actors/host/registry.js';
import {
  domain as domainOf,
  environment,
  groups,
  multicast,
  spawnReplicated,
  switchRelease,
} from '../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../actors/objects/index.js';
import { describeSwitch } from '../../../actors/operating/switching.js';
import type { SimulatedDisk } from '../../../actors/testkit/disk.js';
import { testDomain, type TestDomainOptions } from '../../../actors/testkit/index.js';
import { holdBack } from '../../harness/simulated-faults.js';
import { secondTier } from '../../harness/tiers.js';

type Options = NonNullable<TestDomainOptions<unknown>['groups']>;

const voters = { voters: 3, directory: 'data' };

/** Nodes a, b and c. `seen` tells for each message whether its node had switched. */
async function started(t: ExecutionContext, options: Options, isNeeded = true) {
  const seen: boolean[] = [];
  const domain = await testDomain({
    groups: options,
    spawn(system) {
      const env = environment(system);
      if (isNeeded) env.needSwitch();
      const add = (sum: number, n: number): number => {
        seen.push(env.hasSwitched());
        return sum + n;
      };
      return spawnReplicated(system, add, 'sum', { initialState: 0, durable: options.directory !== undefined });
    },
  });
  t.teardown(() => domain.losePower());
  const systemOf = (name: string) => domain.node(name).system;
  /** Those of these nodes that have switched after so many milliseconds. */
  const switchedAfter = async (millis: number, names = 'abc'): Promise<string> => {
    await domain.advance(millis);
    return [...names].filter((name) => environment(systemOf(name)).hasSwitched()).join('');
  };
  const formatAt = (name: string): number | undefined => {
    const disk = domain.disk(name) as SimulatedDisk;
    return disk.read(disk.files().find((file) => file.includes('votes'))!)[14];
  };
  const waiting = (): string => describeSwitch(hostOf(systemOf('a'))).waiting.join();
  return { domain, seen, systemOf, switchedAfter, formatAt, waiting };
}

for (const options of [{}, voters]) {
  secondTier(`a new domain has switched before the first method runs: ${JSON.stringify(options)}`, async (t) => {
    for (let seed = 1; seed <= 5; seed++) {
      const answers: Promise<boolean>[] = [];
      const domain = await testDomain({
        seed,
        groups: options,
        network: { loss: 0.05 },
        spawn(system, name) {
          const probe = defineObject({ state: () => 0, methods: { ask: () => environment(system).hasSwitched() } });
          answers.push(spawnObjects(system, probe, 'probes', { shards: 2 }).of(name).ask());
        },
      });
      t.deepEqual(await domain.until(Promise.all(answers)), [true, true, true]);
      domain.stop();
    }
  });
}

secondTier('a domain that has no use for the switch keeps the format of its votes', async (t) => {
  const { switchedAfter, formatAt } = await started(t, voters, false);
  t.is(await switchedAfter(70_000), '');
  t.is(formatAt('a'), 2);
});

secondTier('a node waits a minute for an absent voter whose release it has never seen', async (t) => {
  const weights = { a: 1, b: 1, c: 1, z: 0 };
  const { domain, switchedAfter } = await started(t, { ...voters, weights }, false);
  domain.crash('c');
  await domain.advance(5000);
  const { system } = await domain.join('z');
  environment(system).needSwitch();
  t.is(await switchedAfter(55_000, 'abz'), '');
  t.regex(describeSwitch(hostOf(system)).waiting.join(), /^c#\d+ has just gone/);
  t.is(await switchedAfter(10_000, 'abz'), 'abz');
});

secondTier('a held domain switches when it is told, and its votes then have format 6', async (t) => {
  const { domain, systemOf, switchedAfter, formatAt, waiting } = await started(t, { ...voters, switchWhen: 'told' });
  t.is(await switchedAfter(70_000), '');
  t.regex(waiting(), /b#\d+ has the option switchWhen: 'told'/);
  await domain.until(switchRelease(systemOf('b')));
  t.is(await switchedAfter(100), 'abc');
  t.deepEqual([...'abc'].map(formatAt), [6, 6, 6]);
  domain.losePower();
  for (const name of 'abc') domain.start(name);
  t.is(await switchedAfter(5000), 'abc');
});

test('a vote for the switch has format 6 before it is decided', async (t) => {
  const { domain, systemOf, switchedAfter, formatAt } = await started(t, { ...voters, switchWhen: 'told' });
  const votes = holdBack(domain, { to: 'a', kinds: ['accepted'] });
  const order = switchRelease(systemOf('a'));
  t.is(await switchedAfter(300), '');
  t.is(formatAt('b'), 6);
  votes.release();
  await domain.until(order);
});

for (const options of [{}, voters]) {
  test(`a forced lineage stays switched: ${JSON.stringify(options)}`, async (t) => {
    const { domain, systemOf, switchedAfter } = await started(t, { ...options, switchWhen: 'told' });
    await domain.until(switchRelease(systemOf('a')));
    domain.losePower('b', 'c');
    await domain.advance(5000);
    await domain.until(domainOf(systemOf('a')).forceOn(['a']));
    domain.start('d');
    t.is(await switchedAfter(5000, 'ad'), 'ad');
  });
}

test('a node that misses the switch gets no later multicast before it has caught up', async (t) => {
  const { domain, systemOf, seen, switchedAfter } = await started(t, { switchWhen: 'told' });
  const news = holdBack(domain, { to: 'c', kinds: ['accept', 'decided', 'config-changes'] });
  await domain.until(switchRelease(systemOf('a')));
  multicast(domain.node('a').actors, 1);
  t.is(await switchedAfter(300), 'ab');
  news.release();
  await domain.advance(1000);
  t.deepEqual(seen, [true, true, true]);
});

test('a wrong switchWhen is refused', (t) => {
  t.throws(() => groups({ domain: 'd', switchWhen: 'later' as never }), { message: /'ready' or 'told', not 'later'/ });
});
