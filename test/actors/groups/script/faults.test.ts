/** No server waits for a script, whatever becomes of it. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { domain as domainOf, readiness, ready } from '../../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { sweep } from '../../../harness/tiers.js';
import { setups, shop } from './shop.js';

const counter = defineObject({ state: () => ({ n: 0 }), methods: { add: ({ state }) => ++state.n } });

type Case = readonly [setup: keyof typeof setups, servers: string, durable: boolean];

async function started(t: ExecutionContext, [setup, names, durable]: Case, areRunning = true) {
  const spawn = (system: Ref<never>) => spawnObjects(system, counter, 'counters', { shards: 1, durable });
  const servers = names.split('');
  const all = await shop(t, setups[setup], spawn, areRunning ? servers : []);
  const { domain } = all;
  return {
    ...all,
    servers,
    add: (node: string): Promise<number> => domain.until(domain.node(node).actors.of('k').add(), 8000),
    startAll: (): void => servers.forEach((name) => domain.start(name)),
    /** Returns when the others have noticed. */
    befall: async (fate: 'crash' | 'pause' | 'leave', nodes: readonly string[]): Promise<void> => {
      await Promise.all(nodes.map(async (name) => domain[fate](name)));
      await domain.advance(5000);
    },
  };
}

const cases = [false, true].flatMap((durable): Case[] => [
  ['on one machine', 'a', durable],
  ['with voters', 'abc', durable],
  ['on one machine', 'abc', durable],
]);

for (const each of sweep(cases, cases.slice(0, 2))) {
  const [setup, { length }, durable] = each;
  const where = `${length} ${setup}, ${durable ? 'on disk' : 'in memory'}`;

  for (const fate of sweep(['pause', 'crash'] as const)) {
    test(`Q12: servers go on after the ${fate} of a script that came first (${where})`, async (t) => {
      const { domain, script, add, startAll, befall } = await started(t, each, false);
      script();
      await domain.advance(3000);
      startAll();
      t.is(await add('x'), 1);
      await befall(fate, ['x']);
      t.is(await add('a'), 2);
    });
  }

  for (const end of sweep(['crash', 'leave'] as const)) {
    for (const millis of sweep([0, 5000])) {
      test(`a script stays while all servers ${end} and start after ${millis} ms (${where})`, async (t) => {
        const { domain, script, servers, add, startAll } = await started(t, each);
        script();
        t.is(await add('x'), 1);
        await Promise.all(servers.map(async (name) => domain[end](name)));
        await domain.advance(millis);
        startAll();
        t.is(await add('a'), durable ? 2 : 1);
        t.is(await add('x'), durable ? 3 : 2);
      });
    }
  }

  for (const fate of sweep(['crash', 'leave'] as const)) {
    test(`servers restart after the ${fate} of a script that has outlasted them (${where})`, async (t) => {
      const { script, servers, add, startAll, befall, warnings } = await started(t, each);
      script();
      await add('x');
      await befall('leave', servers);
      t.deepEqual(
        warnings().filter((line) => /^\S+ [abc] .*(script|decree)/.test(line)),
        [],
      );
      await befall(fate, ['x']);
      startAll();
      t.is(await add('a'), durable ? 2 : 1);
    });
  }

  test(`H6: servers restart beside a frozen script (${where})`, async (t) => {
    const { domain, script, servers, add, startAll, befall } = await started(t, each);
    script();
    await add('x');
    await befall('pause', ['x']);
    await befall('crash', servers);
    startAll();
    t.is(await add('a'), durable ? 2 : 1);
    domain.resume('x');
    await domain.advance(3000);
    t.is(await add('x'), durable ? 3 : 2);
  });

  test(`a frozen script that wakes while no server runs revives no lost shard (${where})`, async (t) => {
    const { domain, script, servers, add, startAll, befall } = await started(t, each);
    script();
    await add('x');
    await befall('pause', ['x']);
    await befall('crash', servers);
    domain.resume('x');
    await domain.advance(5000);
    startAll();
    t.is(await add('a'), durable ? 2 : 1);
  });

  if (length === 1) continue;

  test(`a script stays through a rolling restart, and then freezes (${where})`, async (t) => {
    const { domain, script, servers, add, warnings, befall } = await started(t, each);
    script();
    let n = await add('x');
    for (const name of servers) {
      await domain.until(() => readiness(domain.node(name).system).canStop, 8000);
      await domain.leave(name);
      t.is(await add('x'), ++n);
      const { system } = domain.start(name);
      await domain.until(() => readiness(system).isSafe, 8000);
    }
    t.deepEqual(warnings(), []);
    await befall('pause', ['x']);
    t.is(await add('a'), ++n);
  });
}

test('a script is no reason for canStop', async (t) => {
  const { domain, script, add } = await started(t, ['on one machine', 'a', false]);
  script();
  await add('x');
  t.like(readiness(domain.node('a').system), { isSafe: true, canStop: false });
});

test('with voters, servers go on beside more frozen scripts than servers', async (t) => {
  const { script, add, befall } = await started(t, ['with voters', 'abc', false]);
  const scripts = ['w', 'x', 'y', 'z'];
  for (const name of scripts) script(name);
  for (const name of scripts) await add(name);
  await befall('pause', scripts);
  t.is(await add('a'), 5);
});

test('the shards of servers that are only cut off do not begin anew beside a script', async (t) => {
  const spawn = (system: Ref<never>, node: string) =>
    'abc'.includes(node) ? undefined : spawnObjects(system, counter, 'counters', { shards: 1, durable: false });
  const { domain, script } = await shop(t, setups['with voters'], spawn);
  const add = (node: string) => domain.node(node).actors!.of('k').add();
  await domain.join('d');
  script();
  t.is(await domain.until(add('x')), 1);
  domain.pause('d');
  await domain.advance(15_000);
  await domain.join('e');
  const added = add('e');
  await domain.advance(3000);
  domain.resume('d');
  t.is(await domain.until(added), 2);
});

test('scripts without a server found nothing, and say once what they wait for', async (t) => {
  const { domain, script, warnings } = await shop(t, setups['on one machine'], () => undefined, []);
  const scripts = [script('x'), script('y')];
  await domain.advance(20_000);
  t.deepEqual(
    warnings().map((line) => /finds no server of domain 'test', and waits/.test(line)),
    [true, true],
  );
  const { system } = await domain.join('a');
  await domain.until(Promise.all(scripts.map((each) => ready(each.system))));
  domainOf(system).views.subscribe(({ nodes }) => t.is(nodes[0]?.name, 'a'));
});

test('a script warns only when servers without voters depend on it', async (t) => {
  const { domain, script, warnings } = await shop(t, {}, () => undefined, ['a']);
  script('x');
  await domain.advance(10_000);
  t.deepEqual(warnings(), []);
  script('y');
  await domain.advance(10_000);
  t.regex(warnings().join(), /the servers now depend on one.*give all nodes voters/);
});
