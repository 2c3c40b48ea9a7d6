/** What the test's own deeds say about each moment of a run: who runs, who hears whom, and who remembers anything. */
import { type Fact, only, type Setup } from './facts.js';

/** One process. A time is `Infinity` if the event never came. */
export interface Incarnation {
  readonly process: string;
  readonly machine: string;
  readonly started: number;
  /** When it began to stop, or ended without that. */
  leaves: number;
  ended: number;
  hasCrashed: boolean;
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
  readonly #wipes: Fact<'wiped'>[];

  /** `facts` are in the order of their times. */
  constructor(
    facts: readonly Fact[],
    readonly setup: Setup,
  ) {
    this.majority = Math.floor(setup.machines.length / 2) + 1;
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
      const never = { leaves: Infinity, ended: Infinity, learnt: Infinity };
      this.incarnations.set(process, { process, machine: deed.machine, started: at, hasCrashed: false, ...never });
    }
    const incarnation = this.incarnationOf(process);
    if (deed.kind === 'started' || deed.kind === 'thawed') awake.set(incarnation.machine, incarnation);
    else if (deed.kind !== 'stopping' && awake.get(incarnation.machine) === incarnation)
      awake.delete(incarnation.machine);
    if (deed.kind === 'stopping' || deed.kind === 'ended') incarnation.leaves = Math.min(incarnation.leaves, at);
    if (deed.kind === 'ended') Object.assign(incarnation, { ended: at, hasCrashed: deed.how === 'killed' });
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

  isAnyCut(at: number): boolean {
    const { machines } = this.setup;
    return this.during(at, at).some(({ carries }) =>
      machines.some((from) => machines.some((to) => !carries(from, to))),
    );
  }

  wasWiped(machine: string, from: number, to: number): boolean {
    return this.#wipes.some((wipe) => wipe.machine === machine && wipe.at >= from && wipe.at <= to);
  }

  /** True if the machine's process, or its disk, knows at `at` that there has been a domain. */
  remembers(machine: string, at: number): boolean {
    return [...this.incarnations.values()].some(
      (incarnation) =>
        incarnation.machine === machine &&
        incarnation.learnt <= at &&
        (incarnation.ended > at || (this.setup.hasDisks && !this.wasWiped(machine, incarnation.learnt, at))),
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
    return sets.filter((set) => set.length >= this.majority && !isPart(set));
  }

  /** The machines that `machine` could exchange anything with in this time, also through others or in one direction. */
  partOf(machine: string, from: number, to: number): string[] {
    const stretches = this.during(from, to);
    const present = this.setup.machines.filter((each) => stretches.some(({ awake }) => awake.has(each)));
    const part = new Set([machine]);
    for (const one of part) {
      for (const other of present)
        if (stretches.some(({ carries }) => carries(one, other) || carries(other, one))) part.add(other);
    }
    return [...part].sort();
  }

  /**
   * True if, in this time, one of the machines `away` was in a majority without any of the `witnesses`. It may then have
   * confirmed writes that only it holds, and the witnesses cannot know whether it has.
   */
  mayHaveGoneOn(away: readonly string[], witnesses: readonly string[], from: number, to: number): boolean {
    const isUnseen = (machine: string, { awake, carries }: Stretch): boolean => {
      const part = [...awake.keys()].filter((other) => carries(machine, other) && carries(other, machine));
      return awake.has(machine) && part.length >= this.majority && !part.some((other) => witnesses.includes(other));
    };
    return this.during(from, to).some((stretch) => away.some((machine) => isUnseen(machine, stretch)));
  }

  /**
   * The first time at which a majority remembered nothing and could talk, while all who remembered were out of its
   * reach. Such a majority cannot tell its situation from the first start of a deployment.
   */
  firstAmnesia(): number {
    const found = this.stretches.find(({ from, to, awake, carries }) => {
      const knowing = this.setup.machines.filter((machine) => this.remembers(machine, from));
      // without a stated size, nodes do not listen for a while before they begin
      const lately = this.setup.hasVoters ? [{ carries }] : this.during(from - this.setup.notice, from);
      const isLinked = (one: string, other: string): boolean =>
        lately.every((stretch) => stretch.carries(one, other) && stretch.carries(other, one));
      const hearsOne = (machine: string): boolean =>
        knowing.some((other) => awake.has(other) && isLinked(machine, other));
      const blank = [...awake].filter(([machine]) => !knowing.includes(machine) && !hearsOne(machine));
      return (
        to > from && knowing.length > 0 && this.majorities({ from, to, awake: new Map(blank), carries }).length > 0
      );
    });
    return found?.from ?? Infinity;
  }
}
