/**
 * What goes wrong in a run. A *gentle* fault strikes one node of a domain at rest, and only the calls of a node that
 * stalls or is cut off may fail. In a *rough* one any call may. No fault destroys the last copy of a shard.
 */
import { versions } from '../../../actors/index.js';
import { between, chance, integer, pick, shuffled } from '../../../transport/simulation/random.js';
import { placementOf } from '../../actors/sharding/kit.js';
import type { Arena } from './arena.js';
import { versionOf } from './object.js';
import { enterSplit, splitAll } from './splits.js';

type Fault = (world: Arena) => Promise<void>;

/** Waits for a node that has just taken a step of a split, begun or ended a method, or been told something. */
async function aim(world: Arena): Promise<string> {
  const { domain, random, told } = world;
  const seer = await enterSplit(world);
  if (seer !== undefined) return chance(random, 0.7) ? seer : pick(random, world.running);
  const kind = pick(random, world.aims);
  await world.burst();
  world.call();
  const [from, end] = [told.length, domain.now + 200];
  const found = () => told.slice(from).find(({ event }) => event === kind);
  await domain.until(() => found() !== undefined || domain.now > end);
  if (chance(random, 0.5)) await domain.advance(between(random, 0, 2));
  return world.running.find((node) => world.labelOf(node) === found()?.process) ?? pick(random, world.running);
}

/** All holders of a shard, or any nodes but one. */
async function several(world: Arena): Promise<readonly string[]> {
  const { random, running, domain } = world;
  const { shards = [] } = placementOf(domain.node(await aim(world)).actors.objects) ?? {};
  const holders = shards.length > 0 ? pick(random, shards).holders.filter((node) => running.includes(node)) : [];
  if (holders.length > 0 && chance(random, 0.5)) return holders;
  return shuffled(random, running).slice(integer(random, 1, running.length - 1));
}

async function kill(world: Arena, nodes: readonly string[], how?: 'losePower'): Promise<void> {
  for (const node of nodes) world.kill(node, how);
  await world.linger();
  world.boot();
}

async function stall(world: Arena, nodes: readonly string[]): Promise<void> {
  world.note('stalls', nodes.join(' '));
  world.excuse(nodes);
  for (const node of nodes) world.domain.pause(node);
  await world.linger();
  for (const node of nodes) world.domain.resume(node);
  // these calls meet a coordinator that does not know yet that it is deposed
  for (const node of nodes) world.domain.node(node).actors.step();
  await world.linger(500);
}

async function cut(world: Arena, nodes: readonly string[], millis?: number): Promise<void> {
  world.note('cuts', nodes.join(' '));
  world.excuse(nodes);
  world.domain.partition(nodes);
  await world.burst();
  await world.linger(millis);
  world.domain.heal();
  await world.linger(500);
}

async function move(world: Arena): Promise<void> {
  const node = await aim(world);
  if (world.plan.hasVoters || world.hosts.includes('f') || chance(world.random, 0.6)) await world.leave(node);
  else world.hosts = [...world.hosts, 'f'];
  await world.rest();
}

async function replace(world: Arena, node: string, release: number): Promise<void> {
  await (chance(world.random, 0.3) ? enterSplit(world) : world.burst());
  if (chance(world.random, 0.3)) world.kill(node);
  else await world.leave(node);
  world.release = release;
  await world.rest();
}

/** Rolls the next release out, at times after a first try that is rolled back, or with a kill around the switch. */
async function deploy(world: Arena): Promise<void> {
  const { random, release, domain } = world;
  const nodes = shuffled(random, world.roster);
  const [old, next] = [versionOf(release), versionOf(release + 1)];
  world.note(old === next ? 'deploys of methods' : 'deploys of shapes');
  if (chance(random, 0.3)) for (const each of [release + 1, release]) await replace(world, nodes[0]!, each);
  for (const node of nodes) await replace(world, node, release + 1);
  if (old === next) return;
  await enterSplit(world);
  await world.linger(700);
  if (chance(random, 0.4)) await kill(world, [await aim(world)]);
  await world.rest();
  await world.until(() => {
    const known = versions(domain.node('a').actors.objects);
    return known.current === next && known.unneeded.includes(old) ? undefined : JSON.stringify(known);
  });
}

const gentle: Readonly<Record<string, Fault>> = {
  kill: async (world) => kill(world, [await aim(world)]),
  stall: async (world) => stall(world, [await aim(world)]),
  cut: async (world) => cut(world, [await aim(world)]),
  move,
  async 'packet loss in a move'(world) {
    Object.assign(world.domain.network, { loss: 0.02, duplication: 0.1 });
    await move(world);
    Object.assign(world.domain.network, { loss: 0, duplication: 0 });
  },
};

const rough: Readonly<Record<string, Fault>> = {
  'stall of several': async (world) => stall(world, await several(world)),
  'cut of several': async (world) => cut(world, await several(world), chance(world.random, 0.2) ? 25_000 : undefined),
};

const roughOnDisk: Readonly<Record<string, Fault>> = {
  ...rough,
  'kill of several': async (world) => kill(world, await several(world)),
  async 'power loss of all hosts'(world) {
    for (const node of world.hosts) world.slowDisk(node);
    await aim(world);
    await kill(world, world.hosts, 'losePower');
  },
};

async function inflict(world: Arena, faults: Readonly<Record<string, Fault>>): Promise<void> {
  const [what, fault] = pick(world.random, Object.entries(faults));
  world.note(`fault: ${what}`);
  await fault(world);
}

/** Some rounds of faults, each up to the next rest. */
export async function storm(world: Arena, [least, most] = [4, 6]): Promise<void> {
  const { random, plan, domain } = world;
  if (plan.isFullySplit) await splitAll(world);
  const hangsAt = integer(random, 1, 20);
  for (let left = integer(random, least, most); left > 0; left--) {
    if (left === hangsAt) pick(random, domain.nodes).actors.hang();
    if (chance(random, 0.15)) await deploy(world);
    else if (chance(random, 0.7)) await inflict(world, gentle);
    else {
      world.excuse('all');
      for (let faults = integer(random, 1, 2); faults > 0; faults--)
        await inflict(world, plan.props.durable ? roughOnDisk : rough);
    }
    await world.rest();
    await world.conductor?.calm();
  }
}
