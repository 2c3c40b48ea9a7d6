/** Which waits of a domain with voters `cuts` may end by force. */
import test, { type ExecutionContext } from 'ava';
import { domain as domainOf } from '../../../actors/index.js';
import { awaitedOfForcedMinority, forceAgain } from './forced-minority.js';
import { World } from './world.js';

/** The voters a to e, of which a is the oldest. */
async function fiveVoters(t: ExecutionContext): Promise<World> {
  const world = new World(913_834_277, true);
  t.teardown(() => world.domain.stop());
  t.like(world.setup, { nodes: 5, isDurable: false });
  world.start('a');
  await world.domain.advance(3000);
  for (const name of 'bcde') world.start(name);
  await world.domain.expectConverged();
  return world;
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
  const world = await fiveVoters(t);
  const { domain } = world;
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

test('cuts excuses no wait of a forced domain that a majority has joined', async (t) => {
  const world = await forcedMinority(t);
  await start(world, 'c');
  await crash(world, 'ab');
  await start(world, 'ab');
  t.not(world.domain.missing(), undefined);
  t.deepEqual(awaitedOfForcedMinority(world), []);
});

test('cuts excuses no wait of voters that nobody has forced on', async (t) => {
  const world = await fiveVoters(t);
  await crash(world, 'abc');
  await start(world, 'ab');
  t.not(world.domain.missing(), undefined);
  t.deepEqual(awaitedOfForcedMinority(world), []);
});
