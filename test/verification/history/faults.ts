/** What goes wrong in a run. A fault may leave cuts and ended processes behind, so that the next one meets them. */
import { between, chance, integer, pick, shuffled } from '../../../transport/simulation/random.js';
import { rejectConnections } from '../../harness/simulated-faults.js';
import { some } from '../simulation/subsets.js';
import type { Cuts, World } from './world.js';

type Fault = (world: World) => Promise<void>;

/** From less than a round trip to more than all timeouts, in milliseconds. */
const spans = [5, 100, 1000, 2000, 2000, 4000, 4000, 8000];
/** An aimed contact ends after so many milliseconds if nothing comes of it. */
const contactMax = 4000;

const linger = (world: World): Promise<void> => world.wait(pick(world.random, spans) * between(world.random, 0.5, 1.5));
const anyOrder = ({ random, machines }: World): string[] => shuffled(random, machines);
const anyOne = ({ random, machines }: World): string => pick(random, machines);
const anyMajority = (world: World): string[] => shuffled(world.random, world.voters).slice(0, world.majority);

function cutsWhere({ machines }: World, isCut: (from: string, to: string) => boolean): Cuts {
  return machines.flatMap((from) =>
    machines.flatMap((to) => (from !== to && isCut(from, to) ? [[from, to] as const] : [])),
  );
}

/** Cuts between these machines and the rest. */
function around(world: World, side: readonly string[]): Cuts {
  return cutsWhere(world, (from, to) => side.includes(from) !== side.includes(to));
}

function anySplit(world: World): Cuts {
  return around(world, anyOrder(world).slice(0, integer(world.random, 1, Math.max(1, world.majority - 1))));
}

/** Starts these machines' processes, together or one by one. */
async function boot(world: World, machines: readonly string[]): Promise<void> {
  const gap = pick(world.random, [0, 50, 1000, 4000]);
  for (const machine of machines) {
    if (world.running.has(machine)) continue;
    world.start(machine);
    await world.wait(between(world.random, 0, gap));
  }
}

/** Ends these machines' processes, and lets their supervisors start them again. */
async function restart(world: World, machines: readonly string[], how: 'kill' | 'losePower' = 'kill'): Promise<void> {
  const gap = pick(world.random, [0, 0, 20, 1500]);
  for (const machine of machines) {
    world[how](machine);
    if (gap > 0) await world.wait(between(world.random, 0, gap));
  }
  await linger(world);
  await boot(world, shuffled(world.random, machines));
}

/** Opens some or all links for a moment: a short time, or until a node learns that it is out, or until one is let in. */
async function touch(world: World): Promise<void> {
  const { random, cuts, running } = world;
  const pair = cuts.length > 0 && chance(random, 0.5) ? pick(random, cuts) : undefined;
  const before = [...running.values()].map((one) => ({ one, id: one.node.id, size: one.size, views: one.views }));
  const isOut = (): boolean => before.some(({ one, id }) => one.node.id !== id);
  const isIn = (): boolean =>
    before.some(({ one, id, size, views }) => one.size > size || (one.node.id !== id && one.views > views));
  const aim = pick(random, [isOut, isOut, isIn, undefined]);
  world.setCuts(pair ? cuts.filter((link) => !link.every((machine) => pair.includes(machine))) : []);
  await world.wait(aim ? contactMax : between(random, 1, 400), aim);
  if (chance(random, 0.3)) await world.wait(between(random, 0, 5));
  world.setCuts(chance(random, 0.7) ? cuts : anySplit(world));
}

/** Cuts the machines off one by one until one is alone. Then the others hear each other again. */
async function shrink(world: World): Promise<void> {
  // the process that has run longest is likely to be the last that goes on
  const [last = anyOne(world)] = chance(world.random, 0.7) ? world.running.keys() : [];
  const out: string[] = [];
  for (const machine of anyOrder(world).filter((each) => each !== last)) {
    out.push(machine);
    const isAlone = chance(world.random, 0.5) && out.length < world.machines.length - 1;
    world.setCuts(isAlone ? cutsWhere(world, (...link) => link.some((end) => out.includes(end))) : around(world, out));
    await world.wait(between(world.random, 1000, 4000));
  }
}

/** Cuts a minority off and lets the others write. Returns that minority. A node without a vote is among the others. */
async function leaveBehind(world: World, writer: string): Promise<string[]> {
  const others = shuffled(world.random, world.voters).filter((machine) => machine !== writer);
  const stale = others.slice(0, world.majority - 1);
  world.setCuts(around(world, stale));
  await (chance(world.random, 0.8) ? world.dwell() : linger(world));
  return stale;
}

/** A voter goes on with one side of a partition, crashes, and comes back on the other side. */
async function restartInMovingCut(world: World): Promise<void> {
  const machine = pick(world.random, world.voters);
  const stale = await leaveBehind(world, machine);
  world.kill(machine);
  await world.wait(pick(world.random, [0, 200, 1500]));
  world.setCuts(around(world, [...stale, machine]));
  await world.wait(pick(world.random, [0, 0, 500]));
  world.start(machine);
  await world.dwell();
}

/** A scheduler takes a cut-off voter for dead, and starts it anew on another machine. Later it removes one of the two. */
async function replace(world: World): Promise<void> {
  const { random, machines, plan } = world;
  const [old, spare] = machines.includes(plan.twins[0]) ? plan.twins : [plan.twins[1], plan.twins[0]];
  const side = chance(random, 0.5) ? await leaveBehind(world, old) : machines.filter((each) => each !== old);
  world.note(`${spare} replaces ${old}`);
  world.machines = [...machines, spare];
  world.setCuts(around(world, [...side, spare]));
  await linger(world);
  world.start(spare);
  await world.dwell();
  await linger(world);
  if (chance(random, 0.5)) {
    world.setCuts([]);
    await linger(world);
  }
  const removed = pick(random, [old, old, spare]);
  if (chance(random, 0.5)) await world.stop([removed]);
  world.wipe(removed);
  world.machines = world.machines.filter((machine) => machine !== removed);
}

/** The faults by name. */
export const faults: Readonly<Record<string, Fault>> = {
  cut: async (world) => world.setCuts(anySplit(world)),
  async 'moving-cut'(world) {
    for (let moves = integer(world.random, 2, 4); moves > 0; moves--) {
      world.setCuts(anySplit(world));
      await linger(world);
    }
  },
  shrink,
  async 'shrink-and-touch'(world) {
    await shrink(world);
    await touch(world);
  },
  async 'one-way'(world) {
    const [one, other] = anyOrder(world);
    const shapes: ((from: string, to: string) => boolean)[] = [
      (from) => from === one,
      (_, to) => to === one,
      (from, to) => from === one && to === other,
      () => chance(world.random, 0.3),
    ];
    world.setCuts(cutsWhere(world, pick(world.random, shapes)));
  },
  async 'broken-link'(world) {
    const ends = anyOrder(world).slice(0, 2);
    world.setCuts(cutsWhere(world, (from, to) => ends.includes(from) && ends.includes(to)));
  },
  async touch(world) {
    if (world.cuts.length === 0) world.setCuts(anySplit(world));
    for (let times = integer(world.random, 1, 3); times > 0; times--) {
      await linger(world);
      await touch(world);
    }
  },
  /** The switch fails, a minority restarts meanwhile, and the ports come back one by one. */
  async outage(world) {
    const down = anyOrder(world);
    const cutDown = (): void => world.setCuts(cutsWhere(world, (...link) => link.some((end) => down.includes(end))));
    cutDown();
    await linger(world);
    await restart(world, anyOrder(world).slice(0, integer(world.random, 0, world.majority - 1)));
    for (down.pop(); down.length > 0; cutDown()) {
      await linger(world);
      down.pop();
    }
  },
  async 'restart-in-cut'(world) {
    world.setCuts(anySplit(world));
    await linger(world);
    await restart(world, [anyOne(world)]);
  },
  'restart-in-moving-cut': restartInMovingCut,
  replace,
  /** Until the next repair, connections tell nothing about the processes of some machines. */
  async forwarder(world) {
    const does = pick(world.random, ['accepts', 'refuses'] as const);
    for (const machine of some(world.random, anyOrder(world), 0.7)) world.setForwarder(machine, does);
    await (chance(world.random, 0.5) ? restartInMovingCut(world) : restart(world, anyMajority(world)));
  },
  async 'rolling-restart'(world) {
    for (const machine of anyOrder(world)) {
      await world.stop([machine]);
      await world.wait(pick(world.random, [0, 100, 2000]));
      world.start(machine);
      if (!(await world.dwell())) return;
    }
  },
  kill: async (world) => world.kill(anyOne(world)),
  'restart-one': (world) => restart(world, [anyOne(world)]),
  'restart-majority': (world) => restart(world, anyMajority(world)),
  /** A majority loses all its memory behind a cut. */
  async amnesia(world) {
    const machines = anyMajority(world);
    world.setCuts(around(world, machines));
    await linger(world);
    if (world.plan.hasDisks) for (const machine of machines) world.wipe(machine);
    await restart(world, machines);
  },
  'restart-all': (world) => restart(world, anyOrder(world)),
  async 'stop-one'(world) {
    const machine = anyOne(world);
    await world.stop([machine]);
    await linger(world);
    if (chance(world.random, 0.7)) world.start(machine);
  },
  async 'stop-all'(world) {
    if (chance(world.random, 0.5)) await world.stop(anyOrder(world));
    else for (const machine of anyOrder(world)) await world.stop([machine]);
    await boot(world, anyMajority(world));
    await world.dwell();
  },
  async freeze(world) {
    const frozen = chance(world.random, 0.7) ? [anyOne(world)] : some(world.random, anyOrder(world), 0.6);
    for (const machine of frozen) world.freeze(machine);
    await (chance(world.random, 0.5) ? world.dwell() : linger(world));
    for (const machine of frozen) {
      await linger(world);
      world.thaw(machine);
    }
  },
  'power-loss': (world) =>
    restart(world, pick(world.random, [[anyOne(world)], anyMajority(world), anyOrder(world)]), 'losePower'),
  async wipe(world) {
    const machine = anyOne(world);
    if (world.plan.hasDisks) world.wipe(machine);
    await restart(world, [machine]);
  },
};

/** A firewall rejects a machine's connections for less than a timeout, so the others exclude it sooner than for silence. */
async function reject(world: World): Promise<void> {
  const { random, cuts } = world;
  const [machine = '', ...others] = anyOrder(world).filter((each) => world.running.has(each));
  if (others.length === 0) return;
  world.note(`connections to ${machine} are rejected`);
  world.setCuts(chance(random, 0.7) ? around(world, [machine]) : cutsWhere(world, (_, to) => to === machine));
  const allow = rejectConnections(world.domain, others, machine);
  await world.wait(between(random, 50, 900));
  allow();
  if (chance(random, 0.5)) world.setCuts(cuts);
}

/** More faults, for runs with leases. The others keep their courses. */
export const leaseFaults: Readonly<Record<string, Fault>> = {
  reject,
  async 'reject-and-restart'(world) {
    const rejecting = reject(world);
    await world.wait(between(world.random, 0, 50));
    const machine = anyOne(world);
    world.kill(machine);
    world.start(machine);
    await rejecting;
  },
  /** A machine that sleeps gets no packets either. */
  async sleep(world) {
    const { cuts, domain } = world;
    const [machine, from] = [anyOne(world), domain.now];
    world.note(`${machine} sleeps`);
    world.freeze(machine);
    world.setCuts([...cuts, ...around(world, [machine])]);
    await (chance(world.random, 0.5) ? world.dwell() : linger(world));
    world.thaw(machine, domain.now - from);
    await world.wait(pick(world.random, [0, 500]));
    world.setCuts(cuts);
  },
};

/** The faults of a run, by name. */
export function faultsWith(hasLeases = false): Readonly<Record<string, Fault>> {
  return hasLeases ? { ...faults, ...leaseFaults } : faults;
}

/** The names that a run draws from. With leases, about half of the faults are aimed at them. */
export function faultNames(hasLeases = false): string[] {
  const aimed = [...Object.keys(leaseFaults), 'freeze'];
  return [...Object.keys(faults), 'restart-in-moving-cut', ...(hasLeases ? [aimed, aimed, aimed].flat() : [])];
}

/** Ends all partitions and starts all machines, in either order, and waits for writes. If voters still wait, an operator forces. */
async function repair(world: World): Promise<void> {
  if (chance(world.random, 0.5)) world.setCuts([]);
  await boot(world, anyOrder(world));
  world.setCuts([]);
  for (const machine of world.machines) world.setForwarder(machine);
  if ((await world.dwell()) || !world.plan.hasVoters || world.running.size < world.machines.length) return;
  await world.force();
  await world.dwell();
}

/** A first start, at times inside a partition, then some of these faults, and a repair. */
export async function storm(world: World, names: readonly string[]): Promise<void> {
  const { random } = world;
  if (chance(random, 0.2)) world.setCuts(anySplit(world));
  await boot(world, chance(random, 0.8) ? anyOrder(world) : anyMajority(world));
  await world.dwell();
  // an old domain may behave differently from a young one
  if (chance(random, 0.3)) await world.wait(12_000);
  for (let left = integer(random, 2, 5); left > 0; left--) {
    const name = pick(random, names);
    world.note(`== ${name}`);
    await faultsWith(world.plan.hasLeases)[name]?.(world);
    await (chance(random, 0.6) ? world.dwell() : linger(world));
    if (left > 1 && chance(random, 0.6)) continue;
    world.note('== repair');
    await repair(world);
  }
}
