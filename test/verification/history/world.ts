/** The machines of one run, their network and their supervisors. Each deed to them is written down as a fact. */
import { CannotForce, domain as domainOf, leaveDomain } from '../../../actors/index.js';
import { testDomain, type TestDomain, type TestNode } from '../../../actors/testkit/index.js';
import { schedule } from '../../../transport/simulation/event-queue.js';
import { chance, fork, integer, pick, shuffled, type SimulationRandom } from '../../../transport/simulation/random.js';
import {
  forward,
  haveSlept,
  keepLatePackets,
  type LatePackets,
  rejectInCuts,
  cutOnly,
} from '../../harness/simulated-faults.js';
import { Caller } from './caller.js';
import type { Surroundings } from './surroundings.js';
import { Conditions } from './conditions.js';
import { leaveMillisMax } from '../../../actors/groups/node/leave-domain.js';
import { type Fact, failureBy, type Fields, only } from './facts.js';
import { remedies } from './operator.js';
import type { Plan } from './plan.js';

/** Directions that carry nothing. */
export type Cuts = Fields['network']['cuts'];

/** A process that runs. */
export interface Running {
  readonly process: string;
  /** The name of its node. */
  readonly name: string;
  readonly started: number;
  readonly node: TestNode<void>;
  /** The number of nodes in its latest view of the domain, and the number of views that it has seen. */
  size: number;
  views: number;
  isStopping: boolean;
  /** By group: when its latest confirmed write began. */
  readonly wrote: Map<string, number>;
  caller?: Caller;
  /** What it has sent into the present partition. */
  late?: LatePackets;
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
  /** The machines in service, with or without a vote. */
  machines: readonly string[];
  domain!: TestDomain<void>;
  /** The writes of which any process has learned, and the latest of them in each group. */
  readonly #known = new Set<string>();
  readonly #latest = new Map<string, string>();
  readonly #starts = new Map<string, number>();
  /** By machine: the number of the first process since its last reboot. */
  readonly #systems = new Map<string, number>();
  /** By machine: removes its forwarder. */
  readonly #forwarders = new Map<string, () => void>();
  /** What dead processes have sent into the present partition. */
  readonly #late: LatePackets[] = [];
  /** The options of the process that starts next. */
  readonly #options: { weights?: number | undefined } = {};

  private constructor(
    readonly plan: Plan,
    readonly random: SimulationRandom,
  ) {
    this.machines = [...plan.machines, ...(plan.nonVoters ?? [])];
  }

  /** A world in which nothing runs yet. */
  static async open(seed: number, plan: Plan, random: SimulationRandom): Promise<World> {
    const world = new World(plan, random);
    const size = plan.hasVoters && { voters: plan.machines.length };
    const groups = Object.assign(world.#options, size, plan.hasDisks && { directory: 'data' });
    world.domain = await testDomain<void>({ seed, nodes: [], network: plan.network, groups, spawn: () => undefined });
    world.domain.simulation.preemption = 1 / 16;
    if (plan.firewall !== 'drops') rejectInCuts(world.domain, plan.firewall === 'resets');
    return world;
  }

  get majority(): number {
    return Math.floor(this.plan.machines.length / 2) + 1;
  }

  /** The machines in service that vote. */
  get voters(): string[] {
    return this.machines.filter((machine) => !this.plan.nonVoters?.includes(machine));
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
    // a node that has given up may still be closing
    if (this.domain.nodes.some(({ name }) => name === machine)) this.domain.crash(machine);
    const last = `${machine}${this.#starts.get(machine) ?? 0}`;
    // its error has told the operator to move the directory away
    if (only(this.facts, 'ended').some(({ process, how }) => process === last && how === 'displaced'))
      this.wipe(machine);
    const number = (this.#starts.get(machine) ?? 0) + 1;
    this.#starts.set(machine, number);
    const process = `${machine}${number}`;
    const { hasFixedNames, twins, restarts, nonVoters } = this.plan;
    const role = machine === twins[1] ? twins[0] : machine;
    const name = hasFixedNames ? role : `${machine}-${integer(this.random, 10, 99)}${number}`;
    const isContained = restarts === 'container' || (restarts === 'address' && chance(this.random, 0.5));
    const system = isContained ? number : (this.#systems.get(machine) ?? number);
    const port = restarts === 'address' ? {} : { port: number };
    this.#systems.set(machine, system);
    this.#options.weights = nonVoters?.includes(machine) ? 0 : undefined;
    this.tell('started', { process, machine, name, system, ...port });
    const node = this.domain.startApart(machine, name, { ...port, isSameSystem: system < number });
    const one: Running = {
      process,
      name,
      node,
      started: this.domain.now,
      size: 0,
      views: 0,
      isStopping: false,
      wrote: new Map(),
    };
    this.running.set(machine, one);
    const end = (): void => {
      if (one.isStopping || this.running.get(machine) !== one) return;
      const errors = this.#errorsOf(machine, one);
      const how = failureBy(errors);
      if (how === 'displaced') this.#tellOwnStop(one, errors);
      this.#end(machine, one, how);
    };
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
    one.caller = new Caller(node.system, this.#surroundings(machine, one));
  }

  /** A loser that stops for its logs leaves as any other node does. It owes no write during the time that a leave may take. */
  #tellOwnStop({ process }: Running, errors: readonly string[]): void {
    const at = parseFloat(errors.find((line) => line.includes('stops, because it cannot keep')) ?? '');
    if (!(this.domain.now - at <= leaveMillisMax)) return;
    this.facts.splice(this.facts.findLastIndex((fact) => fact.at <= at) + 1, 0, { kind: 'stopping', at, process });
  }

  #errorsOf(machine: string, { started }: Running): string[] {
    return this.domain.log.filter((line) => line.includes(` ${machine} error `) && parseFloat(line) >= started);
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
      hasLogged: (word) => this.#errorsOf(machine, one).some((line) => line.includes(word)),
      fail: (group, error) => void (runs() && this.note(`${process} fails at '${group}': ${String(error)}`, true)),
    };
  }

  /** All processes read a write when the first replica shows it, when the first read has seen it, and at its confirmation. */
  #aimReads(fields: Fields[keyof Fields]): void {
    if (!('group' in fields) || 'writes' in fields || 'waiting' in fields) return;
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
    for (const { node, caller } of this.running.values()) if (!node.isPaused) caller?.reader.readSoon(group, write);
  }

  #end(machine: string, one: Running, how: Fields['ended']['how']): void {
    if (this.running.get(machine) !== one) return;
    this.running.delete(machine);
    if (one.late) this.#late.push(one.late);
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
    this.#systems.delete(machine);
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
    for (const [group, write] of this.#latest) one.caller?.reader.read(group, write);
    this.domain.resume(machine);
  }

  /** Replaces all partitions. They also hold for processes that start later. */
  setCuts(cuts: Cuts): void {
    if (cuts.length + this.cuts.length === 0) return;
    cutOnly(this.domain, cuts);
    this.cuts = cuts;
    this.tell('network', { cuts });
    if (this.plan.hasLatePackets) this.#retransmit();
  }

  /** The systems of dead processes try again, after their back-off, to send what the last partition has stopped. */
  #retransmit(): void {
    const { domain, random } = this;
    for (const late of this.#late.splice(0)) {
      const [delay, spread] = [pick(random, [0, 200, 800, 1500]), pick(random, [0, 0, 300, 2000])];
      const count = pick(random, [1, 5, Infinity]);
      this.note(`late packets come in ${delay} ms, for ${spread} ms`);
      schedule(domain.simulation.agenda, domain.simulation.now + delay, () => late.deliver(spread, count));
    }
    for (const [machine, one] of this.running) {
      one.late?.discard();
      one.late = keepLatePackets(domain, machine);
    }
  }

  /** Puts a forwarder before the machine, or takes it away. */
  setForwarder(machine: string, does?: 'accepts' | 'refuses'): void {
    this.#forwarders.get(machine)?.();
    if (this.#forwarders.delete(machine) || does) this.tell('forwarder', { machine, refuses: does === 'refuses' });
    if (does === undefined) return;
    this.#forwarders.set(machine, forward(this.domain, machine, does));
  }

  /**
   * An operator tries each remedy at one node after the other, until a node takes the call. If another history is in the way
   * of each, the operator stops a process and tries again.
   */
  async force(): Promise<void> {
    this.tell('forced', { machines: [...this.running.keys()] });
    const processes = shuffled(this.random, [...this.running]);
    let outranked: string | undefined;
    for (const remedy of remedies) {
      for (const [machine, { node, caller }] of processes) {
        const names = await remedy(JSON.stringify(caller?.explain() ?? []), node);
        if (names === undefined) continue;
        try {
          return await this.domain.until(domainOf(node.system).forceOn(names));
        } catch (error) {
          if (!(error instanceof CannotForce)) throw error;
          if (error.message.includes('another history')) outranked ??= machine;
        }
      }
    }
    if (outranked === undefined) return;
    this.kill(outranked);
    await this.wait(3000);
    await this.force();
    this.start(outranked);
  }

  /** Lets so many milliseconds pass, or fewer if the condition comes true. */
  async wait(millis: number, isOver = (): boolean => false): Promise<void> {
    const { domain } = this;
    const end = domain.now + millis;
    await domain.simulation.settle();
    while (!isOver() && (await domain.simulation.step(end)));
    await domain.simulation.settle();
  }

  /** If a majority runs and can talk, waits until its members have written to each group, or the bound is over. False if it is. */
  async dwell(): Promise<boolean> {
    const { plan, running } = this;
    const conditions = new Conditions(this.facts, plan);
    const present = conditions.stretches.at(-1);
    const majorities = present ? conditions.majorities(present) : [];
    const since = this.domain.now;
    const writes = (machine: string): boolean =>
      plan.groups.every(
        ({ name, members = conditions.machines }) =>
          !members.includes(machine) || (running.get(machine)?.wrote.get(name) ?? -1) > since,
      );
    const isOver = (): boolean => majorities.length === 0 || majorities.some((each) => each.every(writes));
    await this.wait(plan.bound + 1, isOver);
    if (isOver()) return true;
    for (const { process, node, caller } of running.values())
      if (!node.isPaused) for (const said of caller?.explain() ?? []) this.tell('explained', { process, ...said });
    for (const [machine, one] of running) {
      const line = this.#errorsOf(machine, one).findLast((each) => each.includes('both have confirmed writes'));
      if (line !== undefined) this.tell('gaveWay', { process: one.process, when: parseFloat(line) });
    }
    return false;
  }
}
