/** The machines of one run, their network and their supervisors. Each deed to them is written down as a fact. */
import { domain as domainOf, leaveDomain } from '../../../actors/index.js';
import { testDomain, type TestDomain, type TestNode } from '../../../actors/testkit/index.js';
import { fork, integer, type SimulationRandom } from '../../../transport/simulation/random.js';
import { haveSlept } from '../../harness/simulated-faults.js';
import { Caller } from './caller.js';
import type { Surroundings } from './surroundings.js';
import { Conditions } from './conditions.js';
import type { Fact, Fields } from './facts.js';
import type { Plan } from './plan.js';
import type { Reader } from './reader.js';

/** Directions that carry nothing. */
export type Cuts = Fields['network']['cuts'];

/** A process that runs. */
export interface Running {
  readonly process: string;
  readonly node: TestNode<void>;
  /** The number of nodes in its latest view of the domain, and the number of views that it has seen. */
  size: number;
  views: number;
  isStopping: boolean;
  /** By group: when its latest confirmed write began. */
  readonly wrote: Map<string, number>;
  reader?: Reader;
}

/** A supervisor kills a process that has not stopped after so many milliseconds. */
const stopWithin = 15_000;

/** One run. */
export class World {
  readonly facts: Fact[] = [];
  /** Lines for the timeline that the checker does not see. */
  readonly notes: { readonly at: number; readonly text: string; readonly isDetail: boolean }[] = [];
  /** By machine. */
  readonly running = new Map<string, Running>();
  cuts: Cuts = [];
  /** When a firewall first rejected the connections to a living node. */
  rejectedAt = Infinity;
  domain!: TestDomain<void>;
  /** The writes of which any process has learned, and the latest of them in each group. */
  readonly #known = new Set<string>();
  readonly #latest = new Map<string, string>();
  readonly #starts = new Map<string, number>();

  private constructor(
    readonly plan: Plan,
    readonly random: SimulationRandom,
  ) {}

  /** A world in which nothing runs yet. */
  static async open(seed: number, plan: Plan, random: SimulationRandom): Promise<World> {
    const world = new World(plan, random);
    const size = plan.hasVoters ? { voters: plan.machines.length } : { minimumNodes: world.majority };
    const groups = { ...size, ...(plan.hasDisks && { directory: 'data' }) };
    world.domain = await testDomain<void>({ seed, nodes: [], network: plan.network, groups, spawn: () => undefined });
    world.domain.simulation.preemption = 1 / 16;
    return world;
  }

  get majority(): number {
    return Math.floor(this.plan.machines.length / 2) + 1;
  }

  tell<Kind extends keyof Fields>(kind: Kind, fields: Fields[Kind]): void {
    this.facts.push({ kind, at: this.domain.now, ...fields } as Fact);
  }

  note(text: string, isDetail = false): void {
    this.notes.push({ at: this.domain.now, text, isDetail });
  }

  /** Starts a process, unless the machine has one. */
  start(machine: string): void {
    if (this.running.has(machine)) return;
    const number = (this.#starts.get(machine) ?? 0) + 1;
    this.#starts.set(machine, number);
    const process = `${machine}${number}`;
    const name = this.plan.hasFixedNames ? machine : `${machine}-${integer(this.random, 10, 99)}${number}`;
    this.tell('started', { process, machine });
    const node = this.domain.startApart(machine, name);
    const one: Running = { process, node, size: 0, views: 0, isStopping: false, wrote: new Map() };
    this.running.set(machine, one);
    const end = (): void => void (one.isStopping || this.#end(machine, one, 'failed'));
    let seen = '';
    domainOf(node.system).views.subscribe({
      next: ({ nodes }) => {
        const ids = nodes.map(({ id }) => id).join();
        if (ids === seen) return;
        seen = ids;
        Object.assign(one, { size: nodes.length, views: one.views + 1 });
        this.note(`${process} sees ${nodes.map((each) => each.name).join(' ')}`);
      },
      error: end,
      complete: end,
    });
    one.reader = new Caller(node.system, this.#surroundings(machine, one)).reader;
  }

  /** A process that has ended is told nothing. */
  #surroundings(machine: string, one: Running): Surroundings {
    const { process } = one;
    const runs = (): boolean => this.running.get(machine) === one;
    return {
      process,
      machine,
      plan: this.plan,
      random: fork(this.random),
      now: () => this.domain.now,
      tell: (kind, fields) => {
        if (runs()) this.tell(kind, fields);
        if ('write' in fields) one.wrote.set(fields.group, fields.asked);
        if (runs() && this.plan.hasLeases) this.#aimReads(fields);
      },
      fail: (group, error) => void (runs() && this.note(`${process} fails at '${group}': ${String(error)}`, true)),
    };
  }

  /** All processes read a write when the first replica shows it, when the first read has seen it, and at its confirmation. */
  #aimReads(fields: Fields[keyof Fields]): void {
    if (!('group' in fields)) return;
    const { group } = fields;
    const [occasion, write] =
      'write' in fields
        ? ['wrote', fields.write]
        : 'gained' in fields
          ? ['shown', fields.gained.at(-1)]
          : ['read', fields.saw?.at(-1)];
    if (write === undefined || this.#known.has(`${occasion} ${write}`)) return;
    this.#known.add(`${occasion} ${write}`);
    if (occasion === 'wrote') this.#latest.set(group, write);
    for (const { node, reader } of this.running.values()) if (!node.isPaused) reader?.readSoon(group, write);
  }

  #end(machine: string, one: Running, how: Fields['ended']['how']): void {
    if (this.running.get(machine) !== one) return;
    this.running.delete(machine);
    this.tell('ended', { process: one.process, how });
  }

  kill(machine: string): void {
    const one = this.running.get(machine);
    if (!one) return;
    this.#end(machine, one, 'killed');
    this.domain.crash(machine);
  }

  losePower(machine: string): void {
    this.kill(machine);
    if (!this.#starts.has(machine)) return;
    this.note(`${machine} loses power`);
    this.domain.losePower(machine);
  }

  wipe(machine: string): void {
    this.kill(machine);
    this.domain.disk(machine).wipe();
    this.tell('wiped', { machine });
  }

  /** Stops these machines' processes in good order, all at once. */
  async stop(machines: readonly string[]): Promise<void> {
    for (const machine of machines) {
      const one = this.running.get(machine);
      if (!one) continue;
      this.thaw(machine);
      one.isStopping = true;
      this.tell('stopping', { process: one.process });
      const end = (): void => this.#end(machine, one, 'stopped');
      leaveDomain(one.node.system).then(end, end);
    }
    await this.wait(stopWithin, () => !machines.some((machine) => this.running.has(machine)));
    for (const machine of machines) this.kill(machine);
  }

  freeze(machine: string): void {
    const one = this.running.get(machine);
    if (!one || one.node.isPaused) return;
    this.tell('frozen', { process: one.process });
    this.domain.pause(machine);
  }

  /** `slept`: for so many milliseconds the machine's monotonic clock has stood still too. */
  thaw(machine: string, slept = 0): void {
    const one = this.running.get(machine);
    if (!one?.node.isPaused) return;
    this.tell('thawed', { process: one.process });
    haveSlept(this.domain, machine, slept);
    // these reads come before the node has run a timer or read a packet
    for (const [group, write] of this.#latest) one.reader?.read(group, write);
    this.domain.resume(machine);
  }

  /** Replaces all partitions. They also hold for processes that start later. */
  setCuts(cuts: Cuts): void {
    if (cuts.length + this.cuts.length === 0) return;
    this.domain.simulation.cutOnly(cuts);
    this.cuts = cuts;
    this.tell('network', { cuts });
  }

  /** Lets so many milliseconds pass, or fewer if the condition comes true. */
  async wait(millis: number, isOver = (): boolean => false): Promise<void> {
    const { domain } = this;
    const end = domain.now + millis;
    await domain.simulation.settle();
    while (!isOver() && (await domain.simulation.step(end)));
    await domain.simulation.settle();
  }

  /** If a majority runs and can talk, waits until its members have written to each group, or the bound is over. */
  async dwell(): Promise<void> {
    const { plan, running } = this;
    const conditions = new Conditions(this.facts, plan);
    const present = conditions.stretches.at(-1);
    const majorities = present ? conditions.majorities(present) : [];
    const since = this.domain.now;
    const writes = (machine: string): boolean =>
      plan.groups.every(
        ({ name, members = plan.machines }) =>
          !members.includes(machine) || (running.get(machine)?.wrote.get(name) ?? -1) > since,
      );
    if (majorities.length > 0) await this.wait(plan.bound + 1, () => majorities.some((each) => each.every(writes)));
  }
}
