/** Voters that come back on their directories with new names and ports (rules Q2 and Q9). */
import test from 'ava';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { domain as domainOf, explain, multicast, read, spawnReplicated } from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { nameOf } from '../../../lib/ids.js';
import { secondTier } from '../../harness/tiers.js';

test('two such voters resume a durable group without the oldest', async (t) => {
  const domain = await testDomain({
    groups: { voters: 3, directory: 'data' },
    spawn: (system) =>
      spawnReplicated(system, (sum: number, n: number) => sum + n, 'sum', { initialState: 0, durable: true }),
  });
  await domain.until(multicast(domain.node('a').actors, 1).durable);
  for (const name of 'abc') domain.crash(name);
  for (const name of 'bc') domain.startApart(name, `new-${name}`, { port: 2 });
  t.is(await domain.until(read(domain.node('b').actors, (sum) => sum)), 1);
  domain.stop();
});

/** Voters with a sum. `rename` starts a machine's next process under a new name, at a new address. */
async function deployment(machines: string, hasDisks = true) {
  const domain = await testDomain({
    nodes: machines.split(''),
    groups: { voters: machines.length, ...(hasDisks && { directory: 'data' }) },
    spawn: (system) =>
      spawnReplicated(system, (sum: number, n: number) => sum + n, 'sum', { initialState: 0, durable: hasDisks }),
  });
  const write = async (machine: string): Promise<void> => {
    await domain.advance(8000);
    const receipt = multicast(domain.node(machine).actors, 1, { uniform: true });
    await domain.until<unknown>(hasDisks ? receipt.durable : receipt.delivered);
  };
  const vacantAt = ({ system }: (typeof domain.nodes)[number]) =>
    hostOf(system).domain.value?.roster?.vacant.map(({ id }) => nameOf(id));
  await write('a');
  return {
    domain,
    write,
    rename: (machine: string) => domain.startApart(machine, `new-${machine}`, { port: 2 }),
    /** The vacant seats, once for each opinion among the running nodes. */
    vacant: () => [...new Set(domain.nodes.map((node) => vacantAt(node)?.toSorted().join('')))],
  };
}

for (const absence of ['is out already', 'has just fallen silent']) {
  test(`Q9: a recovery round leaves its seat to a voter that ${absence}`, async (t) => {
    const { domain, write, rename, vacant } = await deployment('abc');
    domain.crash('a');
    if (absence === 'is out already') await write('b');
    domain.crash('c');
    await domain.advance(3000);
    rename('c');
    await write('b');
    t.deepEqual(vacant(), ['a']);
    domain.crash('c');
    rename('a');
    await write('a');
    t.deepEqual(vacant(), ['new-c']);
    domain.stop();
  });
}

test('Q9: several silent voters keep their seats', async (t) => {
  const { domain, write, rename, vacant } = await deployment('abcde');
  domain.losePower();
  for (const machine of 'cde') rename(machine);
  await write('c');
  t.deepEqual(vacant(), ['ab']);
  domain.stop();
});

for (const hasDisks of [true, false]) {
  test(`Q9: a running domain gives a leaver's seat to its successor ${hasDisks ? 'with' : 'without'} a folder`, async (t) => {
    const { domain, write, rename, vacant } = await deployment('abcde', hasDisks);
    if (hasDisks) await domain.leave('a');
    else domain.pause('a');
    await write('b');
    await domain.leave('e');
    rename('e');
    await write('e');
    if (!hasDisks) domain.crash('a');
    t.deepEqual(vacant(), ['a']);
    domain.stop();
  });
}

test('Q9: a successor waits until its predecessor is out', async (t) => {
  const { domain, write, rename, vacant } = await deployment('abcde');
  await domain.leave('a');
  domain.partition(['e'], ['b', 'c', 'd']);
  domain.losePower('e');
  await domain.advance(50);
  domain.heal();
  rename('e');
  await write('e');
  t.deepEqual(vacant(), ['a']);
  domain.stop();
});

test('Q9: the replacement of a lost machine takes the seat that has been vacant longest', async (t) => {
  const { domain, write, vacant } = await deployment('abcde');
  domain.pause('a');
  await write('b');
  await domain.leave('e');
  await domain.join('x');
  await write('x');
  domain.crash('a');
  t.deepEqual(vacant(), ['e']);
  domain.stop();
});

/**
 * Of five voters, d is down, and e is lost for good. A replacement joins under this name, with a new address and an empty
 * directory. Then it crashes together with a, and d comes back. So three of five voters run.
 */
async function replacedBesideAbsent(name: string) {
  const kit = await deployment('abcde');
  const { domain, write } = kit;
  for (const machine of 'de') {
    domain.crash(machine);
    await write('b');
  }
  domain.startApart('x', name);
  await write('x');
  for (const machine of 'ax') domain.crash(machine);
  domain.start('d');
  await domain.advance(10_000);
  const sum = () => domain.until(read(domain.node('d').actors, (state) => state, { linearizable: true }));
  return { ...kit, sum };
}

for (const remedy of ['the replacement is back', 'an operator forces the domain on']) {
  secondTier(`Q9: a voter whose seat a replacement has taken loses no write, and waits until ${remedy}`, async (t) => {
    const { domain, sum } = await replacedBesideAbsent('x');
    const { system, actors } = domain.node('b');
    const { status, waiting } = explain(actors);
    t.is(status, 'wedged');
    t.regex(waiting.join(), /too few here have kept their votes; forceOn\(\['b', 'c'\]\)/);
    if (remedy === 'the replacement is back') domain.startApart('x', 'x');
    else await domain.until(domainOf(system).forceOn(['b', 'c']));
    t.is(await sum(), 4);
    domain.stop();
  });
}

secondTier(
  "Q9: a replacement with the lost voter's name leaves the absent voter its seat, so nothing waits",
  async (t) => {
    const { domain, sum } = await replacedBesideAbsent('e');
    t.is(await sum(), 4);
    domain.stop();
  },
);
