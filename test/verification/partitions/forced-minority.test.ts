/** Which waits of a domain with voters `cuts` may end by force. */
import test, { type ExecutionContext } from 'ava';
import { domain as domainOf } from '../../../actors/index.js';
import { awaitedOfForcedMinority, forceAgain, lostOfForcedMinority } from './forced-minority.js';
import { World } from './world.js';

/** A run with five voters, of which only a has started. */
function firstOfFive(t: ExecutionContext): World {
  const world = new World(913_834_277, true);
  t.teardown(() => world.domain.stop());
  t.like(world.setup, { nodes: 5, isDurable: false });
  world.start('a');
  return world;
}

/** The same object, with other values for some of its properties. */
function altered<T extends object>(original: T, others: object): T {
  return Object.create(original, Object.getOwnPropertyDescriptors(others)) as T;
}

async function crash({ domain }: World, names: string): Promise<void> {
  for (const name of names) domain.crash(name);
  await domain.advance(3000);
}

async function start(world: World, names: string): Promise<void> {
  for (const name of names) world.start(name);
  await world.domain.advance(5000);
}

/** Five voters, of which an operator has forced a and b on. */
async function forcedMinority(t: ExecutionContext): Promise<World> {
  const world = firstOfFive(t);
  const { domain } = world;
  await domain.advance(3000);
  await start(world, 'bcde');
  await crash(world, 'cde');
  await domain.until(domainOf(domain.node('a').system).forceOn(['a', 'b']));
  await domain.expectConverged();
  return world;
}

test('cuts excuses the wait of a forced minority that has crashed, and a second force ends it', async (t) => {
  const world = await forcedMinority(t);
  t.deepEqual(awaitedOfForcedMinority(world), []);
  await crash(world, 'a');
  await start(world, 'acde');
  t.deepEqual(awaitedOfForcedMinority(world), ['a#6']);
  await forceAgain(world);
  await world.domain.expectConverged();
  t.deepEqual(awaitedOfForcedMinority(world), []);
});

test('cuts excuses no wait of a forced minority whose older half runs', async (t) => {
  const world = await forcedMinority(t);
  world.domain.crash('b');
  t.deepEqual(lostOfForcedMinority(world), []);
  world.domain.crash('a');
  t.deepEqual(lostOfForcedMinority(world), ['a#6', 'b#7']);
  for (const other of [{ hasVoters: false }, { setup: { ...world.setup, isDurable: true } }])
    t.deepEqual(lostOfForcedMinority(altered(world, other)), []);
});

test('cuts excuses no wait of a forced domain that a majority has joined', async (t) => {
  const world = await forcedMinority(t);
  await start(world, 'c');
  await crash(world, 'ab');
  t.deepEqual(lostOfForcedMinority(world), []);
});

test('cuts excuses no wait of a forced half that has lost only the oldest of its three nodes', async (t) => {
  const world = new World(9, true);
  const { domain } = world;
  t.teardown(() => domain.stop());
  t.like(world.setup, { nodes: 6, isDurable: false });
  await start(world, 'a');
  await start(world, 'bcdef');
  await crash(world, 'def');
  await domain.until(domainOf(domain.node('a').system).forceOn(['a', 'b', 'c']));
  await domain.expectConverged();
  domain.crash('a');
  t.deepEqual(lostOfForcedMinority(world), []);
  domain.crash('b');
  t.is(lostOfForcedMinority(world).length, 2);
});

test('cuts counts a vote as given up only if its node has left the forced domain for another', async (t) => {
  const world = await forcedMinority(t);
  const { trace, nodes } = world.domain;
  const lostIf = (why: string, ...later: object[]): string[] =>
    lostOfForcedMinority(
      altered(world, { domain: { trace: [...trace, { e: 'excluded', p: 'a#6', why }, ...later], nodes } }),
    );
  t.deepEqual(lostIf('the domain c#3 of the same name goes on instead of a#6'), ['a#6']);
  t.deepEqual(lostIf('the domain c#3 of the same name goes on instead of a#1'), []);
  t.deepEqual(lostIf('it was silent'), []);
  const joined = { e: 'view', p: 'a#9', g: '$domain', primary: true, dom: 'c#3', k: 9, m: ['c#3', 'd#4', 'a#9'] };
  t.deepEqual(lostIf('the domain c#3 of the same name goes on instead of a#6', joined), []);
});

test('cuts takes no other exclusion for a force', async (t) => {
  const world = await forcedMinority(t);
  await crash(world, 'a');
  await start(world, 'acde');
  t.deepEqual(awaitedOfForcedMinority(world), ['a#6']);
  const trace = world.domain.trace.map((one) => (one.e === 'excluded' ? { ...one, why: 'it was silent' } : one));
  t.deepEqual(awaitedOfForcedMinority(altered(world, { domain: { trace, nodes: world.domain.nodes } })), []);
});

test('cuts excuses no wait of a minority that nobody has forced on', async (t) => {
  const world = firstOfFive(t);
  await start(world, 'b');
  t.true(world.domain.trace.some((one) => one.e === 'view' && one.g === '$domain' && one.primary));
  await crash(world, 'ab');
  t.deepEqual(lostOfForcedMinority(world), []);
});
