/** What goes wrong in a run. Each fault strikes just after a burst of messages. */
import { chance, integer, pick, shuffled } from '../../../transport/simulation/random.js';
import type { World } from './world.js';

type Fault = (world: World) => Promise<void>;

const anyOne = ({ random, running }: World): string => pick(random, running);
const anyMinority = ({ random, running }: World): string[] =>
  shuffled(random, running).slice(0, integer(random, 1, Math.max(1, (running.length - 1) >> 1)));

async function restart(world: World, nodes: readonly string[], how: 'crash' | 'losePower'): Promise<void> {
  world.note(`${how}: ${nodes.join(' ')}`);
  for (const node of nodes) {
    world.domain[how](node);
    if (chance(world.random, 0.3)) await world.burst();
  }
  await world.linger();
  await world.boot(shuffled(world.random, world.plan.nodes));
}

const faults: Readonly<Record<string, Fault>> = {
  crash: (world) => restart(world, [anyOne(world)], 'crash'),
  'crash of all': (world) => restart(world, shuffled(world.random, world.running), 'crash'),
  'power loss': (world) => restart(world, anyMinority(world), 'losePower'),
  'power loss of all': (world) => restart(world, shuffled(world.random, world.running), 'losePower'),
  'end of a group': (world) =>
    restart(
      world,
      pick(world.random, world.plan.groups).homes.filter((node) => world.running.includes(node)),
      'losePower',
    ),
  async partition(world) {
    const side = anyMinority(world);
    world.cutOff(side);
    await world.burst();
    if (chance(world.random, 0.3)) await restart(world, [pick(world.random, side)], 'crash');
    else await world.linger();
    world.domain.heal();
  },
  async pause(world) {
    const node = anyOne(world);
    world.note(`paused: ${node}`);
    world.domain.pause(node);
    await world.linger();
    world.domain.resume(node);
  },
  async 'slow disk'(world) {
    if (world.plan.hasDisks)
      world.domain.disk(anyOne(world)).syncDelay = pick(world.random, [
        [0.5, 2],
        [20, 60],
        [100, 400],
      ]);
  },
  /** The node that has just done something with a send or a timer dies. */
  async 'aimed crash'(world) {
    const { domain, random } = world;
    const kind = pick(random, ['posted', 'ask', 'taken', 'answered', 'asked', 'outbox', 'timer'] as const);
    const node = await world.nextTo(kind);
    if (node !== undefined)
      await restart(world, chance(random, 0.7) ? [node] : domain.nodes.map(({ name }) => name), 'losePower');
  },
  /** A node comes back from its exclusion, and one that gives it a state dies. */
  async 'death of a donor'(world) {
    const side = anyMinority(world);
    world.cutOff(side);
    await world.burst();
    await world.domain.advance(2500);
    await world.burst();
    world.domain.heal();
    const donor = await world.nextTo('saved');
    if (donor !== undefined) await restart(world, [donor], 'crash');
  },
  /** One replica is cut off, the others go on and die, and the group is left with the one. */
  async 'return of an older replica'(world) {
    const { domain, random } = world;
    const { name, homes } = pick(random, world.plan.groups);
    const [alone, ...others] = shuffled(random, homes).filter((node) => world.running.includes(node));
    if (alone === undefined) return;
    await world.burst(name);
    world.cutOff([alone]);
    await world.burst(name);
    await domain.advance(4000);
    await world.burst(name);
    await restart(world, others, 'crash');
    domain.heal();
  },
  async 'packet loss'({ domain, random }) {
    Object.assign(domain.network, { loss: pick(random, [0, 0.03, 0.15]), duplication: pick(random, [0, 0.1]) });
  },
  async 'leave of a node'(world) {
    const node = anyOne(world);
    world.note(`leaves: ${node}`);
    await world.stop(node);
    await world.linger();
    await world.boot();
  },
  async 'join or leave of a member'(world) {
    const group = pick(world.random, world.plan.groups);
    // the log of a durable group must be at a node that spawns it after a restart
    const node = group.isDurable ? pick(world.random, group.homes) : anyOne(world);
    for (let times = 0; times < 2 && world.running.includes(node); times++) {
      world.note(`${node} joins or leaves ${group.name}`);
      await world.toggle(node, group);
      await world.linger();
    }
    await world.boot();
  },
};

/** A majority dies with its disks, and an operator forces the rest on. */
async function force(world: World): Promise<void> {
  const { domain, random, plan } = world;
  await repair(world);
  await world.burst();
  const dead = shuffled(random, plan.nodes).slice((plan.nodes.length - 1) >> 1);
  world.note(`lost for good: ${dead.join(' ')}`);
  // meanwhile these go on, and the others miss it
  world.cutOff(dead);
  await world.linger();
  for (const node of dead) domain.crash(node);
  domain.heal();
  await domain.advance(4000);
  const isForced = await world.force();
  if (isForced) {
    world.count('forced on');
    for (const node of plan.hasDisks ? dead : []) domain.disk(node).wipe();
  }
  await world.linger();
  // the force's excuse ends when the groups have resumed
  await repair(world);
  if (isForced) world.forcedAt = domain.now;
}

/** Ends all faults, and waits until the nodes form one domain. */
export async function repair(world: World): Promise<void> {
  Object.assign(world.domain.network, { loss: 0, duplication: 0 });
  await world.boot();
  await world.domain.until(() => world.domain.missing() === undefined, 120_000);
  await world.conductor?.calm();
}

/** Some faults, at times without a repair between them. */
export async function storm(world: World): Promise<void> {
  const { random, plan } = world;
  const all = { ...faults, ...(plan.mayForce && { force, 'force again': force }) };
  for (let left = integer(random, 2, 6); left > 0; left--) {
    const [name, fault] = pick(random, Object.entries(all));
    await world.burst();
    world.note(name);
    world.count(`fault: ${name}`);
    await fault(world);
    await world.linger();
    if (chance(random, 0.4)) await repair(world);
  }
  await repair(world);
}
