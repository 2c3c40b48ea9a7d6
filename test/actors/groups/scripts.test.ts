/** Processes that say `replica: false` among stated voters: scripts without a vote, and web processes with one. */
import { inspect } from 'node:util';
import test, { type ExecutionContext } from 'ava';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { multicast, read, ready, spawnReplicated, type GroupsOptions } from '../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../actors/objects/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { sharedMap } from '../../../actors/toolkit/index.js';
import { nameOf } from '../../../lib/ids.js';
import { votingIn } from '../../../lib/membership/quorum.js';

const counter = defineObject({ state: () => ({ n: 0 }), methods: { add: ({ state }) => ++state.n } });

/** Gives a node of the test kit the default name. */
const unnamed = undefined as never;

async function shop(t: ExecutionContext, durable = true) {
  const groups: { voters: number; directory: string | undefined; weights?: number | undefined } = {
    voters: 3,
    directory: 'data',
  };
  let replica = true;
  const domain = await testDomain({
    groups,
    spawn: (system) => spawnObjects(system, counter, 'counters', { shards: 1, durable, replica }),
  });
  t.teardown(() => domain.stop());
  const add = (machine: string) => domain.until(domain.node(machine).actors.of('k').add());
  await add('a');
  await domain.advance(1000);
  let port = 1;
  const caller = (machine: string, options: Partial<typeof groups> = {}) => {
    replica = false;
    Object.assign(groups, options);
    const node = domain.startApart(machine, unnamed, { port: ++port });
    Object.assign(groups, { directory: 'data', weights: undefined });
    replica = true;
    return node;
  };
  const script = (machine: string) => caller(machine, { weights: 0, directory: undefined });
  /** The voters, and the vacant seats. */
  const seats = (): string => {
    const config = hostOf(domain.node('a').system).domain.value!;
    const names = [votingIn(config), config.roster!.vacant].map((some) => some.map(({ id }) => nameOf(id)).sort());
    return names.join(' | ');
  };
  return { domain, caller, add, script, seats };
}

test('a script takes neither the seat nor the folder of a server that is down', async (t) => {
  const { domain, add, script, seats } = await shop(t);
  domain.crash('c');
  for (const n of [2, 3]) {
    const { system } = script('c');
    t.is(await add('c'), n);
    t.is(seats(), 'a,b | c');
    t.deepEqual(hostOf(system).incarnation.core?.membership.recovered?.incarnations, []);
    domain.crash('c');
  }
  domain.crash('b');
  domain.startApart('c', 'new-c', { port: 9 });
  await domain.advance(5000);
  t.is(await add('c'), 4);
});

test('scripts that crash with a server cost no quorum', async (t) => {
  const { domain, add, script } = await shop(t);
  for (const machine of 'xy') script(machine);
  for (const machine of 'xy') await add(machine);
  domain.losePower('c', 'x', 'y');
  t.is(await add('a'), 4);
});

for (const durable of [true, false]) {
  for (const fate of durable ? ['has vanished', 'runs on', 'starts first'] : ['has vanished', 'vanished earlier']) {
    test(`servers restart their objects ${durable ? 'on disk' : 'in memory'} beside a script that ${fate}`, async (t) => {
      const { domain, add, script, seats } = await shop(t, durable);
      script('x');
      await add('x');
      if (fate !== 'runs on') domain.pause('x');
      if (fate === 'vanished earlier') await domain.advance(5000);
      domain.losePower('a', 'b', 'c');
      if (fate === 'starts first') script('y');
      await domain.advance(3000);
      for (const machine of 'abc') domain.startApart(machine, machine);
      await domain.advance(5000);
      t.is(await add(fate === 'starts first' ? 'y' : 'a'), durable ? 3 : 1);
      t.is(seats(), 'a,b,c | ');
    });
  }
}

for (const directory of ['data', undefined]) {
  test(`Q11: a web process ${directory ? 'with' : 'without'} a directory is the third voter, also after a restart`, async (t) => {
    const { domain, add, caller } = await shop(t);
    for (const n of [2, 3]) {
      await domain.leave('c');
      caller('c', { directory });
      t.is(await add('c'), n);
      await domain.advance(3000);
    }
    domain.crash('b');
    t.is(await add('c'), 4);
  });
}

test('Q11: only a caller without a weight is told the remedy', async (t) => {
  const { domain, add, caller } = await shop(t);
  for (const weights of [0, 1, undefined]) {
    caller('x', { weights });
    await add('x');
    await domain.leave('x');
    const warnings = domain.log.filter((line) => /warn.*only calls.*script: true/.test(line));
    t.is(warnings.length, weights === undefined ? 1 : 0);
  }
});

const setups: [servers: Partial<GroupsOptions>, script: Partial<GroupsOptions>, advice?: RegExp][] = [
  [{}, {}, /give all nodes voters/],
  [{}, { weights: 0 }, /give all nodes voters/],
  [{}, { weights: 1 }],
  [{ quorum: 'verified-deaths' }, {}],
  [{ voters: 1 }, { voters: undefined }, /may take the vote/],
  [{ voters: 1 }, { voters: undefined, weights: 0 }],
  [{ voters: 1, weights: { a: 1 } }, {}, /may take the vote/],
];

for (const [servers, script, advice] of setups) {
  test(`Q11: beside ${inspect(servers)}, a caller with ${inspect(script)} is ${advice ? '' : 'not '}told`, async (t) => {
    const groups = { ...servers };
    const domain = await testDomain({
      nodes: 1,
      groups,
      spawn: (system, name) => sharedMap(system, 'flags', name === 'a' ? {} : { replica: false }),
    });
    t.teardown(() => domain.stop());
    Object.assign(groups, script);
    await domain.join('x');
    await domain.advance(500);
    const told = domain.log.filter((line) => line.includes('only calls'));
    t.is(told.length, advice ? 1 : 0);
    if (advice) t.regex(told.join(), advice);
  });
}

test('a script that spawns late is told the remedy too', async (t) => {
  const domain = await testDomain({ groups: { voters: 3 }, spawn: () => undefined });
  const { system } = domain.startApart('x', unnamed);
  await domain.until(ready(system));
  spawnObjects(system, counter, 'counters', { replica: false });
  await domain.advance(1000);
  t.is(domain.log.filter((line) => /only calls.*script: true/.test(line)).length, 1);
  domain.stop();
});

test('Q11: three callers are the voters, at the first boot and after a restart', async (t) => {
  const domain = await testDomain({
    groups: { voters: 3, directory: 'data' },
    nodes: 1,
    spawn: () => undefined,
  });
  domain.losePower();
  for (const round of [1, 2]) {
    const nodes = ['x', 'y', 'z'].map((machine) => domain.startApart(machine, unnamed, { port: round }));
    for (const { system } of nodes) sharedMap(system, 'flags', { replica: false });
    await domain.until(Promise.all(nodes.map(({ system }) => ready(system))));
    await domain.advance(12_000);
    for (const { system } of nodes) t.is(votingIn(hostOf(system).domain.value!).length, 3);
    const sums = nodes.map(({ system }) =>
      spawnReplicated(system, (sum: number, n: number) => sum + n, 'sum', { initialState: 0, durable: true }),
    );
    await domain.until(multicast(sums[0]!, 1).durable);
    t.is(await domain.until(read(sums[0]!, (sum) => sum)), round);
    domain.losePower();
  }
});
