/** V14: new nodes begin a lineage behind a partition and switch it, while a, b and c say that they run release 0.4.0. */
import test, { type ExecutionContext } from 'ava';
import { hostOf } from '../../../actors/host/registry.js';
import { environment, multicast, spawnReplicated } from '../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../actors/objects/index.js';
import { testDomain } from '../../../actors/testkit/index.js';

const counter = defineObject({ state: () => 0, methods: { add: (ctx) => ++ctx.state, get: (ctx) => ctx.state } });
const oldNames = ['a', 'b', 'c'];

/** The old nodes have counted to 1. Each of the `sides` has then switched by itself. */
async function apart(t: ExecutionContext, options: { directory?: string }, sides = [['d']]) {
  const old = new Set(oldNames);
  const durable = options.directory !== undefined;
  const domain = await testDomain({
    groups: options,
    spawn(system, name) {
      const own = hostOf(system).options;
      if (old.has(name)) Object.assign(own, { metadata: own.metadata.replace(/\r?\t\t\n/, '\t\n') });
      const sum = spawnReplicated(system, (all: number, n: number) => all + n, 'sum', { initialState: 0, durable });
      return { sum, tea: spawnObjects(system, counter, 'counters', { shards: 2, durable }).of('tea') };
    },
  });
  t.teardown(() => domain.losePower());
  const add = (name: string) => domain.until(domain.node(name).actors.tea.add());
  const hasSwitched = (name: string) => environment(domain.node(name).system).hasSwitched();
  const heal = async (): Promise<void> => {
    domain.heal();
    await domain.advance(20_000);
  };
  await add('a');
  for (const name of sides.flat()) domain.start(name);
  domain.partition(oldNames, ...sides);
  await domain.advance(5000);
  t.true(sides.flat().every(hasSwitched));
  return { domain, old, add, hasSwitched, heal };
}

for (const options of [{}, { directory: 'data' }]) {
  const where = options.directory ? 'on disk' : 'in memory';

  test(`a node that has only read joins 0.4.0, and the upgrade goes on: ${where}`, async (t) => {
    const { domain, old, add, hasSwitched, heal } = await apart(t, options);
    t.is(await domain.until(domain.node('d').actors.tea.get()), 0);
    await heal();
    t.false(hasSwitched('d'));
    t.is(await add('d'), 2);
    for (const [i, name] of ['d', ...oldNames].entries()) {
      await domain.leave(name);
      old.delete(name);
      domain.start(name);
      await domain.advance(5000);
      t.is(await add(name), 3 + i);
    }
    t.true(hasSwitched('d'));
  });

  test(`nodes that have met each other first join 0.4.0: ${where}`, async (t) => {
    const { domain, add, heal } = await apart(t, options, [['d'], ['e']]);
    domain.heal();
    domain.partition(oldNames, ['d', 'e']);
    await domain.advance(10_000);
    await heal();
    t.deepEqual([await add('d'), await add('e')], [2, 3]);
  });

  test(`a node that restarts before it has given way joins 0.4.0: ${where}`, async (t) => {
    const { domain, add, heal } = await apart(t, options);
    domain.crash('d');
    domain.start('d');
    await heal();
    t.is(await add('d'), 2);
  });

  test(`a node with writes stays out, also after a further lineage: ${where}`, async (t) => {
    const { domain, add, hasSwitched, heal } = await apart(t, options);
    await domain.until(multicast(domain.node('d').actors.sum, 1).stable);
    domain.heal();
    await domain.until(() => domain.log.some((line) => line.includes('starts anew')));
    domain.partition(oldNames, ['d']);
    await domain.advance(20_000);
    await heal();
    t.true(hasSwitched('d'));
    t.regex(domain.log.join('\n'), /waits outside its domain/);
    t.is(await add('a'), 2);
  });
}

test('a node stays out if its objects have a write that its core has not heard of', async (t) => {
  const { domain, add, hasSwitched, heal } = await apart(t, {});
  await add('d');
  hostOf(domain.node('d').system).incarnation.core!.membership.isWritten = false;
  await heal();
  t.true(hasSwitched('d'));
});
