/**
 * Virtual time over real turns of the event loop.
 *
 * Nodes run the same loop as in production, and nact handles each message in a turn of its own. So a step of the
 * simulation takes one event from the event queue: a packet arrives, or a timer fires. Then it lets turns pass until
 * the actors are idle. The virtual clock does not move meanwhile. All nodes are in one process, and turns come in the
 * order in which they were requested, so a seed determines the run.
 */
import { nextTime, takeNext, createEventQueue, type EventQueue } from '../../transport/simulation/event-queue.js';
import { resumeStreams, type Medium } from '../../transport/simulation/medium.js';
import { cut, mend, type NetworkRule, Network } from '../../transport/simulation/network.js';
import { chance, createRandom, fork, type SimulationRandom } from '../../transport/simulation/random.js';
import { budgetMillis } from '../groups/host/runtime/run-loop.js';
import { SimulatedProcess } from './station.js';
import { VirtualTimers } from './virtual-timers.js';

/**
 * The simulated network. Everything but `delay` can be changed at any time.
 *
 * @example
 * ```ts
 * const { network } = await testDomain({ spawn: () => undefined, network: { delay: [5, 20] } });
 * network.loss = 0.3; // from now on
 * ```
 */
export interface NetworkConditions {
  /** Least and greatest delay of a packet, in simulated milliseconds; default 0.1 and 1. */
  readonly delay: readonly [number, number];
  /** Share of datagrams that are lost, from 0 to 1; default 0. Streams lose nothing. */
  loss: number;
  /** Share of datagrams that arrive twice, from 0 to 1; default 0. */
  duplication: number;
}

/** A connection that gets nothing through breaks after this time, in simulated milliseconds. */
const streamPatience = 2000;
const socketBytes = 8 * 1024 * 1024;
/** Actors that are not at rest after this many turns wait for something that needs time to pass. */
const turnsMax = 16;
/** A turn counts only this much if a member has a backlog, which needs no time but more turns. */
const backlogWeight = 1 / 256;
/** The work between two readings of the budgets' clock, in milliseconds: about that of 32 quick messages. */
const readingMillis = 0.02;

/** What the actors of all nodes are doing. */
export type ActorActivity = 'none' | 'busy' | 'backlog';

/** The simulation: its clock, its network and its processes. */
export class Simulation implements Medium<SimulatedProcess> {
  readonly agenda: EventQueue = createEventQueue();
  readonly timers = new VirtualTimers(this.agenda);
  readonly random: SimulationRandom;
  readonly network: Network;
  readonly processes: SimulatedProcess[] = [];
  readonly options: Medium<SimulatedProcess>['options'];
  readonly counters = { packets: 0 };
  readonly onSend: Medium<SimulatedProcess>['onSend'] = new Set();
  readonly post: Medium<SimulatedProcess>['post'] = (process, event) => process.post(event);
  /** What has to settle before time goes on. */
  readonly holds: Promise<unknown>[] = [];
  /** The clock of the network and of the protocol. It stands still while idle time is skipped. */
  now = 0;
  /** How many incarnations of nodes there have been. */
  incarnations = 0;
  /** Called before each event. True if it has skipped time, which then counts as the step. */
  skip: () => boolean = () => false;
  /** The chance that the system takes the processor away between two readings of a budget, which cuts the turn short. */
  preemption = 0;
  readonly #preemptions: SimulationRandom;
  #worked = 0;
  #stepping: Promise<boolean> | undefined;
  /** The sides of the partition, as given; empty if there is none. */
  sides: readonly (readonly string[])[] = [];
  /** The directions that are cut, by address, until {@link join} mends them. */
  readonly cuts: (readonly [from: string, to: string])[] = [];

  constructor(
    seed: number,
    conditions: NetworkConditions,
    private readonly activity: () => ActorActivity,
  ) {
    this.random = createRandom(seed);
    this.#preemptions = fork(createRandom(seed));
    const [delayMin, delayMax] = conditions.delay;
    this.options = { delayMin, delayMax, loopback: false, streamPatience, socketBytes };
    this.network = new Network(fork(this.random), delayMin, delayMax);
    this.network.rules.add(rule(conditions, fork(this.random), delayMax));
  }

  /** The milliseconds since the beginning, with those that were skipped. */
  get elapsed(): number {
    return this.now + this.timers.skipped;
  }

  /** The clock of the nodes' budgets. Work takes no simulated time, so this clock counts it. */
  readonly workClock = (): number =>
    (this.#worked += chance(this.#preemptions, this.preemption) ? budgetMillis : readingMillis);

  /** Runs the next event that is due until `elapsed` is `limit`. If there is none, goes to `limit` and returns false. */
  step(limit: number): Promise<boolean> {
    this.#stepping ??= this.#step(limit).finally(() => (this.#stepping = undefined));
    return this.#stepping;
  }

  async #step(limit: number): Promise<boolean> {
    do {
      if (this.holds.length > 0) await Promise.allSettled(this.holds.splice(0));
      await this.settle();
    } while (this.holds.length > 0);
    if (this.skip()) return true;
    const end = limit - this.timers.skipped;
    const due = nextTime(this.agenda) <= end ? takeNext(this.agenda) : undefined;
    if (due === undefined) {
      if (end < Infinity) this.now = Math.max(this.now, end);
      return false;
    }
    this.now = Math.max(this.now, due.at);
    due.run();
    return true;
  }

  /** Waits until the actors are at rest. */
  async settle(): Promise<void> {
    for (let turns = 0; turns < turnsMax;) {
      await new Promise(setImmediate);
      const activity = this.activity();
      if (activity === 'none') return;
      turns += activity === 'backlog' ? backlogWeight : 1;
    }
  }

  /** Partitions the network into these sides. All processes that are not named form one more side. */
  separate(sides: readonly (readonly string[])[]): void {
    this.join();
    this.sides = sides;
    this.#cutSides();
  }

  /** Heals the partition. */
  join(): void {
    for (const [a, b] of this.cuts.splice(0)) mend(this.network, a, b);
    this.sides = [];
    resumeStreams(this);
  }

  /** The process of this name. A new one is on its side of the partition. */
  processOf(name: string): SimulatedProcess {
    const known = this.processes.find((process) => process.name === name);
    if (known) return known;
    const process = new SimulatedProcess(name, this);
    this.processes.push(process);
    this.#cutSides();
    return process;
  }

  /** Cuts each process off from those on other sides. To cut a link twice does no harm. */
  #cutSides(): void {
    const sideOf = ({ name }: SimulatedProcess): number => this.sides.findIndex((side) => side.includes(name));
    for (const from of this.processes) {
      for (const to of this.processes.filter((other) => sideOf(other) !== sideOf(from))) {
        cut(this.network, from.address, to.address);
        this.cuts.push([from.address, to.address]);
      }
    }
  }
}

function rule(conditions: NetworkConditions, random: SimulationRandom, delayMax: number): NetworkRule {
  return ({ kind }) => {
    if (kind === 'stream') return undefined;
    if (conditions.loss > 0 && chance(random, conditions.loss)) return { kind: 'drop' };
    const isDuplicated = conditions.duplication > 0 && chance(random, conditions.duplication);
    return isDuplicated ? { kind: 'duplicate', millis: delayMax } : undefined;
  };
}
