/** The faults of a random run, and the moments at which they strike. */
import { domain as domainOf, leave, leaveDomain } from '../../../actors/index.js';
import { resumeStreams } from '../../../transport/simulation/medium.js';
import { cut, mend } from '../../../transport/simulation/network.js';
import { chance, integer, pick } from '../../../transport/simulation/random.js';
import { movePartition, touchBriefly } from '../../harness/partitions.js';
import { talk } from './traffic.js';
import { timeout, type World } from './world.js';

/** Cuts the network into two or three components, and returns them. New nodes start at the first one. */
export function partition(world: World): string[][] {
  const components = Array.from({ length: pick(world.random, [2, 2, 3]) }, (): string[] => []);
  for (const name of world.names) pick(world.random, components).push(name);
  world.note('partition', components.map((component) => component.join('')).join(' | '));
  world.domain.partition(...components.slice(1));
  return components;
}

/** Takes one node out of its component for a while, so that it may enter the same component again. */
function isolate(world: World, name: string): void {
  world.note('isolate', name);
  breakLinks(world, (from, to) => from === name || to === name);
}

function fray(world: World, name: string): void {
  const kind = pick(world.random, ['deaf', 'mute', 'some links']);
  world.note(kind, name);
  breakLinks(world, (from, to) =>
    kind === 'some links' ? chance(world.random, 0.3) : name === (kind === 'deaf' ? to : from),
  );
}

function breakLinks({ domain: { simulation }, repairs }: World, isBroken: (from: string, to: string) => boolean): void {
  const { network, processes } = simulation;
  for (const from of processes) {
    for (const to of processes.filter((one) => one !== from && isBroken(from.name, one.name))) {
      cut(network, from.address, to.address);
      repairs.push(() => mend(network, from.address, to.address));
    }
  }
  repairs.push(() => resumeStreams(simulation));
}

/** Ends all faults. */
export function heal(world: World): void {
  world.repair();
  world.note('heal');
  world.domain.heal();
}

function noise(world: World): void {
  const { network } = world.domain;
  Object.assign(network, { loss: pick(world.random, [0.05, 0.3]), duplication: 0.1 });
  world.note('loss', String(network.loss));
  world.repairs.push(() => Object.assign(network, { loss: 0, duplication: 0 }));
}

function pause(world: World, name: string): void {
  world.note('pause', name);
  world.domain.pause(name);
  world.repairs.push(() => world.domain.resume(name));
}

function leaveOrJoinGroup(world: World, name: string): void {
  const group = pick(world.random, world.setup.groups);
  const seat = world.seats.find((one) => one.node === name && one.group === group);
  if (seat) {
    world.note('leave a group', `${name} ${group}`);
    seat.isEnding = true;
    world.expect(name, `the leave of ${group}`, leave(seat.ref));
    if (chance(world.random, 0.5)) return;
  }
  world.note('join a group', `${name} ${group}`);
  world.seat(name, group);
}

function endNode(world: World, name: string): void {
  if (world.names.length < 3) return;
  for (const seat of world.seats) if (seat.node === name) seat.isEnding = true;
  if (chance(world.random, 0.4) && (!world.hasVoters || world.names.length > world.setup.nodes)) {
    world.note('leave', name);
    world.leavers.add(name);
    return world.expect(name, 'leaveDomain', leaveDomain(world.domain.node(name).system));
  }
  world.note('crash', name);
  world.domain.crash(name);
  for (const wait of world.waits) if (wait.node === name) world.waits.delete(wait);
  // a supervisor restarts a voter
  if (world.hasVoters || chance(world.random, 0.5)) world.start(name);
}

/** An operator takes the other components for dead, which they are not. */
function force(world: World, name: string): void {
  const { sides: components } = world.domain.simulation;
  const component = world.names.filter((other) =>
    components.every((one) => one.includes(other) === one.includes(name)),
  );
  const forced = domainOf(world.domain.node(name).system).forceOn(component);
  world.expect(
    name,
    'forceOn',
    forced.then(() => world.note('forced', component.join(''))),
  );
}

type Fault = (world: World, name: string) => unknown;

const repair: Fault = (world) => world.repair();
const start: Fault = (world) => world.names.length < 7 && world.start();
const ofNetwork = [partition, partition, partition, partition, heal, heal, repair, repair, isolate, fray, noise];
const withSameNodes: readonly Fault[] = [...ofNetwork, pause, leaveOrJoinGroup];
const all: readonly Fault[] = [...withSameNodes, start, endNode, force];

const shifting = Object.entries({ moveCut: movePartition, touchBriefly }).map(
  ([what, begin]): Fault =>
    (world, name) => {
      world.note(what, name);
      world.repairs.push(begin(world.domain, world.random, name));
    },
);

/** A fault that follows such a record meets a flush, a transfer, a splitting off or a merge. */
const moments = ['blocked', 'state-out', 'state-in', 'part', 'carry', 'merge', 'excluded', 'view'];

/** Lets the programs run for some time, or up to a delicate moment. */
async function pass(world: World): Promise<void> {
  const { random, domain } = world;
  const moment = chance(random, 0.5) ? pick(random, moments) : undefined;
  const end = domain.now + (moment ? 3 * timeout : integer(random, 0, pick(random, [1, 3, 5]) * timeout));
  let seen = domain.trace.length;
  const hasCome = (): boolean => {
    while (seen < domain.trace.length && domain.trace[seen]?.e !== moment) seen++;
    return seen < domain.trace.length;
  };
  while (domain.now < end && !hasCome()) {
    const next = domain.now + integer(random, 1, 250);
    await domain.until(() => domain.now >= next || hasCome());
    talk(world);
  }
  if (moment && hasCome()) world.note(`a fault at '${moment}'`);
  await domain.advance(pick(random, [0, 0, 0.5, 2]) * world.setup.delay);
}

/** A partition, and then one fault after another. */
export async function storm(world: World): Promise<void> {
  const { random, setup } = world;
  talk(world);
  partition(world);
  for (let left = integer(random, 4, 14); left > 0; left--) {
    await pass(world);
    if (world.awake.length === 0) world.repair();
    const faults = [...(setup.isDurable ? withSameNodes : all), ...(world.hasVoters ? shifting : [])];
    pick(random, faults)(world, pick(random, world.awake));
  }
}
