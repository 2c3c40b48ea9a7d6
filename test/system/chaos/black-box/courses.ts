/**
 * What is done to a deployment. The seed chooses machines and times. A course may leave cuts and ended processes behind:
 * the run mends them afterwards.
 */
import { between, chance, integer, pick, shuffled } from '../../../../transport/simulation/random.js';
import type { Cuts, Deployment, Layout } from './deployment.js';

/** A scenario for the black box. */
export interface Course {
  readonly name: string;
  /** What is done, in words, for the table. */
  readonly did: string;
  /** True if it begins with no process running. Otherwise all machines run and write. */
  readonly isCold?: true;
  /** By default the seed chooses between UDP and TCP. */
  readonly transport?: Layout['transport'];
  play(d: Deployment): Promise<void>;
}

/** A contact that waits for an event ends after so many milliseconds without it. */
const contactMax = 6000;

const anyOrder = ({ random, layout }: Deployment): string[] => shuffled(random, layout.machines);
const anyMinority = (d: Deployment): string[] => anyOrder(d).slice(0, integer(d.random, 1, d.majority - 1));
const others = (d: Deployment, some: readonly string[]): string[] => anyOrder(d).filter((each) => !some.includes(each));
/** Long enough for a process to start, and for the detector to give up on another. */
const linger = (d: Deployment): Promise<void> => d.wait(between(d.random, 3000, 6000));

function cutWhere(d: Deployment, isCut: (from: string, to: string) => boolean): void {
  const { machines } = d.layout;
  const links: Cuts = machines.flatMap((from) => machines.map((to) => [from, to] as const));
  d.setCuts(links.filter(([from, to]) => from !== to && isCut(from, to)));
}

/** Cuts between these machines and the rest. */
function cutAround(d: Deployment, side: readonly string[]): void {
  cutWhere(d, (from, to) => side.includes(from) !== side.includes(to));
}

/** Cuts each of these machines off from all others. */
function isolate(d: Deployment, machines: readonly string[]): void {
  cutWhere(d, (...link) => link.some((end) => machines.includes(end)));
}

/** Kills these machines' processes. Their supervisors start them again, at once or a little later. */
async function restart(d: Deployment, machines: readonly string[]): Promise<void> {
  await d.kill(...machines);
  await d.wait(pick(d.random, [0, 100, 1500]));
  await d.start(...machines);
}

/** Cuts all machines off but the oldest, one after the other, so that the domain may shrink. Returns those that were cut off. */
async function shrink(d: Deployment): Promise<string[]> {
  const out = others(d, [d.oldest ?? 'a']);
  for (let count = 1; count <= out.length; count++) {
    isolate(d, out.slice(0, count));
    await d.wait(between(d.random, 2000, 4000));
  }
  return out;
}

const movingCut: Course = {
  name: 'history-moving-cut',
  did: 'a cut moves until one machine is alone, and then from minority to minority',
  async play(d) {
    cutAround(d, await shrink(d));
    await d.dwell();
    await linger(d);
    for (let moves = 0; moves < 2; moves++) {
      cutAround(d, anyMinority(d));
      await d.wait(between(d.random, 500, 3000));
    }
  },
};

const oneWay: Course = {
  name: 'history-one-way',
  did: 'one machine is deaf, or mute, or one link carries one direction or none',
  async play(d) {
    const [one, other] = anyOrder(d);
    const shapes: ((from: string, to: string) => boolean)[] = [
      (from) => from === one,
      (_, to) => to === other,
      (from, to) => from === one && to === other,
      (...link) => link.every((end) => end === one || end === other),
    ];
    for (const shape of shuffled(d.random, shapes).slice(0, 3)) {
      cutWhere(d, shape);
      await linger(d);
      await d.dwell();
    }
  },
};

const contact: Course = {
  name: 'history-contact',
  did: 'machines that were cut off one by one touch the last for a moment, and then hear only each other',
  async play(d) {
    const out = await shrink(d);
    const [last = ''] = others(d, out);
    for (const machine of out.slice(-d.majority))
      await d.touch(machine, last, chance(d.random, 0.8) ? contactMax : between(d.random, 50, 1500));
    cutAround(d, out);
    await d.dwell();
    await linger(d);
  },
};

const bootInCut: Course = {
  name: 'history-boot-in-cut',
  did: 'a minority boots inside a cut and waits long; the majority boots later; all meet and write; then the cut moves',
  isCold: true,
  async play(d) {
    const early = anyMinority(d);
    cutAround(d, early);
    await d.start(...early);
    await d.wait(between(d.random, 4000, 13_000));
    await d.start(...others(d, early));
    await linger(d);
    cutAround(d, []);
    await d.dwell();
    cutAround(d, anyMinority(d));
    await d.dwell();
  },
};

const restartInCut: Course = {
  name: 'history-restart-in-cut',
  did: 'a minority is cut off and restarts there; then the cut moves, so that it hears a part of the others',
  async play(d) {
    const side = anyMinority(d);
    cutAround(d, side);
    await linger(d);
    await restart(d, side);
    await linger(d);
    cutAround(d, [...side, ...others(d, side)].slice(0, d.majority));
    await d.dwell();
    await linger(d);
  },
};

/**
 * A minority is cut off, and the others write. One of those crashes, and comes back on the minority's side, where the
 * last bytes of its dead process may still arrive.
 */
async function changeSides(d: Deployment): Promise<void> {
  const oldest = d.oldest ?? 'a';
  const rest = others(d, [oldest]);
  const [machine = '', ...stale] = rest.toSpliced(pick(d.random, [0, 1, 1]), 0, oldest).slice(0, d.majority);
  cutAround(d, stale);
  await Promise.all([d.dwell(), d.wait(between(d.random, 1800, 2600))]);
  await d.kill(machine);
  // the new process hears nobody while it loads
  cutWhere(d, (from, to) => [from, to].includes(machine) || stale.includes(from) !== stale.includes(to));
  await d.start(machine);
  cutAround(d, [...stale, machine]);
  await d.dwell();
}

const restartInMovingCut: Course = {
  name: 'history-changing-sides',
  did: 'a voter writes on one side of a cut, crashes, and restarts on the other side',
  async play(d) {
    await linger(d);
    await changeSides(d);
  },
};

const rejecting: Course = {
  name: 'history-reject',
  did: 'the same behind firewalls that refuse or reset connections',
  async play(d) {
    d.firewall = pick(d.random, ['rejects', 'rejects', 'resets'] as const);
    await changeSides(d);
  },
};

const forwarded: Course = {
  name: 'history-forwarder',
  did: 'a majority restarts behind forwarded ports; then forwarders die before living nodes, and a voter changes sides',
  transport: 'TCP through forwarders',
  async play(d) {
    await restart(d, anyOrder(d).slice(0, d.majority));
    await d.dwell();
    for (const machine of anyOrder(d).slice(0, 2)) {
      await d.killForwarder(machine);
      await d.wait(between(d.random, 500, 3000));
      await d.startForwarder(machine);
      await d.dwell();
    }
    await changeSides(d);
  },
};

const rolling: Course = {
  name: 'history-rolling',
  did: 'each process stops in good order and starts again, when the one before it writes',
  async play(d) {
    for (const machine of anyOrder(d)) {
      await d.stop(machine);
      await d.start(machine);
      await d.dwell();
    }
  },
};

const outage: Course = {
  name: 'history-outage',
  did: 'the switch fails, a minority restarts meanwhile, and the ports come back one by one',
  async play(d) {
    // an old domain may behave differently from a young one
    await d.wait(pick(d.random, [0, 12_000, 12_000]));
    const restarted = anyMinority(d);
    const down = chance(d.random, 0.7) ? [...others(d, restarted), ...restarted] : anyOrder(d);
    isolate(d, down);
    await d.wait(between(d.random, 500, 3000));
    await restart(d, restarted);
    await d.wait(between(d.random, 4000, 13_000));
    for (down.pop(); down.length > 0; await linger(d)) {
      down.pop();
      isolate(d, down);
    }
  },
};

const kills: Course = {
  name: 'history-kills',
  did: 'one process is killed and restarted, then a majority at once, then all',
  async play(d) {
    for (const count of [1, d.majority, d.layout.machines.length]) {
      await restart(d, anyOrder(d).slice(0, count));
      await d.dwell();
    }
  },
};

const stops: Course = {
  name: 'history-stops',
  did: 'all stop in good order, at once or one by one; a majority starts again, and later the rest',
  async play(d) {
    for (const isAtOnce of shuffled(d.random, [true, false])) {
      const order = anyOrder(d);
      if (isAtOnce) await d.stop(...order);
      else for (const machine of order) await d.stop(machine);
      // those that stopped first know least
      await d.start(...order.slice(0, d.majority));
      await d.dwell();
      await d.start(...anyOrder(d));
      await d.dwell();
    }
  },
};

/** It waits only for writes, so it is short enough for `npm test`. */
export const cutAndKill: Course = {
  name: 'history-cut-and-kill',
  did: 'the oldest is cut off while the others write; after its return they are killed at once, and restarted',
  async play(d) {
    const oldest = [d.oldest ?? 'a'];
    cutAround(d, oldest);
    await d.dwell();
    d.setCuts([]);
    await d.dwell();
    await restart(d, others(d, oldest));
  },
};

const warm = [movingCut, oneWay, contact, restartInCut, restartInMovingCut, rejecting, outage, kills, stops, rolling];

const storm: Course = {
  name: 'history-storm',
  did: 'three of the other courses, mostly with no repair between them',
  async play(d) {
    for (let left = 3; left > 0; left--) {
      await pick(d.random, warm).play(d);
      if (chance(d.random, 0.3)) d.setCuts([]);
    }
  },
};

/** All courses, in the order of the table. */
export const courses: readonly Course[] = [bootInCut, ...warm, forwarded, cutAndKill, storm];
