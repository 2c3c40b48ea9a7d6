/** The faults that may come in any number and order. None of them may cost a confirmed message or need an operator. */
import { leaveDomain } from '../../../actors/index.js';
import { beginRefetch } from '../../../actors/groups/member/lifecycle/lifecycle.js';
import type { Mount } from '../../../actors/testkit/disk.js';
import { between, chance, integer, pick, shuffled } from '../../../transport/simulation/random.js';
import { partitionOneWay, movePartition, touchBriefly } from '../../harness/partitions.js';
import { some } from '../simulation/subsets.js';
import { moments } from './moments.js';
import type { World } from './world.js';

/** Does something to the running node with this name, or around it. */
type Fault = (world: World, name: string) => void;

const blows: Record<string, Fault> = {
  kill: ({ cluster }, name) => cluster.crash(name),
  'kill all': ({ cluster }) => cluster.crash(...cluster.names),
  'kill all others': ({ cluster }, name) => cluster.crash(...cluster.names.filter((other) => other !== name)),
  'power loss': ({ cluster }, name) => cluster.domain.losePower(name),
  'power loss everywhere': ({ cluster }) => cluster.domain.losePower(),
  leave: ({ cluster }, name) => void leaveDomain(cluster.domain.node(name).system),
  'all leave': ({ cluster }) => cluster.domain.nodes.forEach(({ system }) => void leaveDomain(system)),
  // as a supervisor does that resets the actor
  reset: ({ cluster }, name) => cluster.host(name).members.values().forEach(beginRefetch),
  pause({ cluster, repairs }, name) {
    cluster.domain.pause(name);
    repairs.push(() => cluster.names.includes(name) && cluster.domain.resume(name));
  },
  partition({ cluster, repairs, random }, name) {
    cluster.domain.partition(cluster.names.filter((other) => other === name || chance(random, 0.25)));
    repairs.push(() => cluster.domain.heal());
  },
  loss({ cluster: { domain }, repairs, random }) {
    Object.assign(domain.network, { loss: between(random, 0.05, 0.4), duplication: 0.1 });
    repairs.push(() => Object.assign(domain.network, { loss: 0, duplication: 0 }));
  },
  'syncs hang': ({ cluster, repairs }, name) => void repairs.push(cluster.domain.disk(name).holdSyncs()),
  'slow disk': onDisk({ syncDelay: [10, 200] }, { syncDelay: [0.5, 2] }),
  'full disk': onDisk({ capacity: 0 }, { capacity: Infinity }),
  'syncs fail': onDisk({ failsToSync: true }, { failsToSync: false }),
};

/** Only runs with stated voters have these, so that the other seeds stay as they are. */
const cuts: Record<string, Fault> = {
  'moving cut'(world, name) {
    world.repairs.push(movePartition(world.cluster.domain, world.random, name));
  },
  'one-way cut'(world, name) {
    world.repairs.push(partitionOneWay(world.cluster.domain, world.random, name));
  },
  'contact for a moment'(world, name) {
    world.repairs.push(touchBriefly(world.cluster.domain, world.random, name));
  },
};

function onDisk(bad: object, good: object): Fault {
  return ({ cluster, repairs }, name) => {
    const disk = Object.assign(cluster.domain.disk(name), bad);
    repairs.push(() => Object.assign(disk, good));
  };
}

function blow(world: World, name: string): void {
  const [what, fault] = pick(world.random, Object.entries(world.hasVoters && chance(world.random, 0.4) ? cuts : blows));
  if (world.cluster.host(name).life.phase !== 'running' && what.includes('leave')) return;
  world.note(what, name);
  fault(world, name);
}

function blowAnywhere(world: World): void {
  const { names } = world.cluster;
  if (names.length > 0) blow(world, pick(world.random, names));
}

/** Waits for one of a few moments, and returns the node that is in it. Undefined if none comes. */
async function aim(world: World, count: number): Promise<string | undefined> {
  const { cluster, random } = world;
  const aims = shuffled(random, Object.entries(moments)).slice(0, count);
  const aimAt = (name: string) => aims.find(([, isNow]) => isNow(cluster.host(name)));
  await cluster.within(2000, () => cluster.names.some(aimAt) || cluster.domain.missing() === undefined);
  const name = cluster.names.find(aimAt);
  if (name === undefined) return undefined;
  world.note(`strike when ${aimAt(name)![0]}`, name);
  if (chance(random, 0.3)) await cluster.domain.advance(between(random, 0, 4));
  return cluster.names.includes(name) ? name : undefined;
}

async function strike(world: World): Promise<void> {
  const name = await aim(world, 3);
  if (name === undefined) blowAnywhere(world);
  else blow(world, name);
}

/** Some nodes go on without the others, and die. Then those start that know least, and get the time to go wrong. */
async function relay(world: World): Promise<void> {
  const { cluster, random } = world;
  const goOn = (aims: number) => {
    world.talk();
    return aim(world, aims);
  };
  const first = shuffled(random, cluster.names).slice(integer(random, 1, cluster.names.length));
  world.note('some nodes go first', first);
  const isGraceful = chance(random, 0.3);
  for (const name of first) blows[isGraceful ? 'leave' : 'kill']!(world, name);
  await cluster.domain.advance(isGraceful ? between(random, 0, 20) : 0);
  const frozen = await goOn(pick(random, [0, 6]));
  if (frozen !== undefined) cluster.domain.pause(frozen);
  await cluster.domain.advance(between(random, 0, 20));
  const ahead = cluster.names.filter((name) => name !== frozen);
  world.note('those that are ahead die', ahead);
  if (chance(random, 0.5)) cluster.domain.losePower();
  else cluster.crash(...cluster.names);
  world.restart(world.vacant.filter((name) => !ahead.includes(name)));
  await goOn(pick(random, [0, 0, 2]));
  world.restart(some(random, world.vacant, 0.8));
  await goOn(pick(random, [0, 2]));
}

/** Ends a process right before one of its next changes to the disk. */
async function strikeAtDisk(world: World, name: string): Promise<void> {
  const { cluster, random } = world;
  const mount = cluster.host(name).runtime.files as Mount;
  let left = integer(random, 1, 70);
  mount.beforeChange = () => void (--left === 0 && mount.kill());
  await cluster.within(1500, () => left <= 0 || cluster.domain.missing() === undefined);
  mount.beforeChange = undefined;
  if (left > 0) return;
  world.note('strike between two changes of a disk', name);
  if (chance(random, 0.5)) cluster.domain.losePower(name);
  else cluster.crash(name);
}

/** A number of faults and restarts, under traffic. */
export async function storm(world: World): Promise<void> {
  const { cluster, random } = world;
  const relays = pick(random, [0, 0, 1, 3]);
  for (let i = 0; i < relays; i++) await relay(world);
  for (let steps = integer(random, 3, 14) - 3 * relays; steps > 0; steps--) {
    if (chance(random, 0.3)) world.repair();
    world.restart(some(random, world.vacant, pick(random, [0, 0.5, 1])));
    if (cluster.names.length === 0) world.restart([pick(random, world.vacant)]);
    world.talk();
    const kind = integer(random, 1, 10);
    if (kind <= 5) await strike(world);
    else if (kind === 6) await strikeAtDisk(world, pick(random, cluster.names));
    else {
      await cluster.domain.advance(between(random, 0, pick(random, [10, 100, 1000, 3000])));
      world.talk();
      await cluster.domain.advance(between(random, 0, 6));
      blowAnywhere(world);
    }
  }
}
