/** What the test's own deeds say about each moment of a run: who runs, who hears whom, and who remembers anything. */
import { type Fact, only, type Setup } from './facts.js';

/** One process. A time is `Infinity` if the event never came. */
export interface Incarnation {
  readonly process: string;
  readonly machine: string;
  readonly name: string;
  readonly port: number;
  readonly system: number;
  readonly started: number;
  /** When it began to stop, or ended without that. */
  leaves: number;
  ended: number;
  /** True if it has left in good order. */
  hasStopped: boolean;
  /** True if the domain has turned it away, and so has itself ended a holder. */
  isRefused: boolean;
  /** When it first showed a write or had anything confirmed. */
  learnt: number;
}

/** A time in which the test did nothing. */
export interface Stretch {
  readonly from: number;
  readonly to: number;
  /** By machine: the processes that run and are not frozen. */
  readonly awake: ReadonlyMap<string, Incarnation>;
  readonly carries: (from: string, to: string) => boolean;
}

/** The conditions of a run. */
export class Conditions {
  readonly incarnations = new Map<string, Incarnation>();
  readonly stretches: Stretch[] = [];
  readonly majority: number;
  /** Voters, the spare and those without a vote. */
  readonly machines: readonly string[];
  readonly forcings: readonly Fact<'forced'>[];
  readonly givingsWay: readonly Fact<'gaveWay'>[];
  readonly #forwarders: Fact<'forwarder'>[];
  readonly #wipes: Fact<'wiped'>[];

  /** `facts` are in the order of their times. */
  constructor(
    facts: readonly Fact[],
    readonly setup: Setup,
  ) {
    this.majority = Math.floor(setup.machines.length / 2) + 1;
    this.machines = [...setup.machines, ...(setup.twins?.slice(1) ?? []), ...(setup.nonVoters ?? [])];
    this.forcings = only(facts, 'forced');
    this.givingsWay = only(facts, 'gaveWay');
    this.#forwarders = only(facts, 'forwarder');
    this.#wipes = only(facts, 'wiped');
    const end = only(facts, 'finished')[0]?.at ?? facts.at(-1)?.at ?? 0;
    const deeds = only(facts, 'started', 'stopping', 'ended', 'frozen', 'thawed', 'network', 'wiped', 'forced');
    const awake = new Map<string, Incarnation>();
    let cuts = new Set<string>();
    for (const [i, deed] of deeds.entries()) {
      if (deed.kind === 'network') cuts = new Set(deed.cuts.map((cut) => cut.join('>')));
      else if ('process' in deed) this.#follow(deed, awake);
      const now = cuts;
      const carries = (from: string, to: string): boolean => !now.has(`${from}>${to}`);
      this.stretches.push({ from: deed.at, to: deeds[i + 1]?.at ?? end, awake: new Map(awake), carries });
    }
    for (const { process, at } of only(facts, 'shows', 'wrote', 'granted')) {
      const incarnation = this.incarnationOf(process);
      incarnation.learnt = Math.min(incarnation.learnt, at);
    }
  }

  #follow(deed: Fact<'started' | 'stopping' | 'ended' | 'frozen' | 'thawed'>, awake: Map<string, Incarnation>): void {
    const { process, at } = deed;
    if (deed.kind === 'started') {
      const never = { leaves: Infinity, ended: Infinity, learnt: Infinity, hasStopped: false, isRefused: false };
      const { machine, name = machine, port = 0, system = 0 } = deed;
      this.incarnations.set(process, { process, machine, name, port, system, started: at, ...never });
    }
    const incarnation = this.incarnationOf(process);
    if (deed.kind === 'started' || deed.kind === 'thawed') awake.set(incarnation.machine, incarnation);
    else if (deed.kind !== 'stopping' && awake.get(incarnation.machine) === incarnation)
      awake.delete(incarnation.machine);
    if (deed.kind === 'stopping' || deed.kind === 'ended') incarnation.leaves = Math.min(incarnation.leaves, at);
    if (deed.kind === 'ended')
      Object.assign(incarnation, { ended: at, hasStopped: deed.how === 'stopped', isRefused: deed.how === 'refused' });
  }

  incarnationOf(process: string): Incarnation {
    const incarnation = this.incarnations.get(process);
    if (!incarnation) throw new Error(`no 'started' fact names the process '${process}'`);
    return incarnation;
  }

  /** The stretches that touch this time. */
  during(from: number, to: number): Stretch[] {
    return this.stretches.filter((stretch) => stretch.from <= to && stretch.to >= from);
  }

  isVoter(machine: string): boolean {
    return !this.setup.nonVoters?.includes(machine);
  }

  /** Each once. */
  votersAmong(machines: readonly string[]): string[] {
    return [...new Set(machines)].filter((machine) => this.isVoter(machine));
  }

  /** True if these machines ran and heard each other throughout this time. */
  couldTalk(machines: readonly string[], from: number, to: number): boolean {
    return this.stretches
      .filter((stretch) => stretch.from < to && stretch.to > from)
      .every(({ awake, carries }) =>
        machines.every((one) => awake.has(one) && machines.every((other) => carries(one, other))),
      );
  }

  /** True if all machines that remember anything run and can talk. */
  isWhole({ from, to, awake }: Stretch): boolean {
    return this.couldTalk(
      this.machines.filter((machine) => awake.has(machine) || this.remembers(machine, from)),
      from,
      to,
    );
  }

  /** True if a forwarder refused the connections to this machine at some moment of this time. */
  wasBarred(machine: string, from: number, to: number): boolean {
    const changes = this.#forwarders.filter((each) => each.machine === machine);
    return changes.some(({ refuses, at }, i) => refuses && at <= to && (changes[i + 1]?.at ?? Infinity) >= from);
  }

  wasWiped(machine: string, from: number, to: number): boolean {
    return this.#wipes.some((wipe) => wipe.machine === machine && wipe.at >= from && wipe.at <= to);
  }

  /** True if the process still runs at `at`, or its directory is still there. */
  isRemembered({ machine, ended }: Incarnation, at: number): boolean {
    return ended > at || (this.setup.hasDisks && !this.wasWiped(machine, ended, at));
  }

  /** True if the machine's process, or its disk, knows at `at` that there has been a domain. */
  remembers(machine: string, at: number): boolean {
    return [...this.incarnations.values()].some(
      (incarnation) =>
        incarnation.machine === machine && incarnation.learnt <= at && this.isRemembered(incarnation, at),
    );
  }

  /** Each largest set of machines that is a majority, and whose processes run, stay, and all hear each other. */
  majorities({ awake, carries, from }: Stretch): string[][] {
    let sets: string[][] = [[]];
    for (const [machine, incarnation] of awake) {
      if (incarnation.leaves <= from) continue;
      const fitting = sets.filter((set) => set.every((other) => carries(machine, other) && carries(other, machine)));
      sets = [...sets, ...fitting.map((set) => [...set, machine].sort())];
    }
    const isPart = (set: string[]): boolean =>
      sets.some((other) => other.length > set.length && set.every((machine) => other.includes(machine)));
    return sets.filter((set) => this.votersAmong(set).length >= this.majority && !isPart(set));
  }

  /** For each process that can talk to a majority: the machines that it can talk to. These need not hear each other. */
  reaches({ awake, carries, from }: Stretch): string[][] {
    const machines = [...awake].filter(([, { leaves }]) => leaves > from).map(([machine]) => machine);
    return machines
      .map((one) => machines.filter((other) => other === one || (carries(one, other) && carries(other, one))))
      .filter((reach) => this.votersAmong(reach).length >= this.majority);
  }

  /** The machines that `machine` could exchange anything with in this time, also through others or in one direction. */
  partOf(machine: string, from: number, to: number): string[] {
    const stretches = this.during(from, to);
    const present = this.machines.filter((each) => stretches.some(({ awake }) => awake.has(each)));
    const part = new Set([machine]);
    for (const one of part) {
      for (const other of present)
        if (stretches.some(({ carries }) => carries(one, other) || carries(other, one))) part.add(other);
    }
    return [...part].sort();
  }
}
