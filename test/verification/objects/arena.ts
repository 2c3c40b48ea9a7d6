/** The simulated domain of one run, with a workload in each node. */
import type { Ref } from 'nact';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { environment, type GroupRef, leaveDomain, readiness } from '../../../actors/index.js';
import type { SpawnedObjects } from '../../../actors/objects/index.js';
import { TestDomain } from '../../../actors/testkit/domain.js';
import { between, fork, integer, pick, type SimulationRandom } from '../../../transport/simulation/random.js';
import { placementOf } from '../../actors/sharding/kit.js';
import type { Conductor } from '../ticking/conductor.js';
import type { Plan } from './plan.js';
import type { Surroundings } from './surroundings.js';
import type { Outage } from './told.js';
import type { Program } from './workload.js';

/** What the faults need of a process's workload. */
export interface Player {
  readonly program: { readonly label: string };
  /** All its objects by their names, and those whose version a deploy raises. */
  readonly types: Readonly<Record<string, Pick<SpawnedObjects<unknown, object>, 'placement' | 'split'>>>;
  readonly objects: GroupRef<never> & Player['types'][string];
  isLeaving: boolean;
  /** Makes a few calls without waiting. */
  step(): void;
  /** Makes a call that outlasts the time limit. */
  hang(): void;
}

/** A run. */
export abstract class Arena<Actors extends Player = Player, Word extends { event: string } = { event: string }> {
  readonly counts = new Map<string, number>();
  readonly story: string[] = [];
  readonly told: (Word & { readonly process: string; readonly time: number })[] = [];
  readonly outages: Outage[] = [];
  readonly domain: TestDomain<Actors>;
  /** A fault strikes a node that has just told one of these. */
  abstract readonly aims: readonly Word['event'][];
  /** Set in a run with metronomes. */
  conductor: Conductor | undefined;
  /** The hosts that run when all is well. */
  hosts: readonly string[];
  /** The release of each node that starts from now on. */
  release: number;
  /** The calls of `split` that have not ended. */
  openSplits = 0;
  /** The promises of a killed process still settle, but it tells nothing. */
  readonly #killed = new Set<string>();
  /** The nodes whose disks get their speed back at the next rest, with their usual times for a sync. */
  readonly #slowed = new Map<string, readonly [number, number]>();
  #processes = 0;

  constructor(
    seed: number,
    readonly plan: Plan,
    readonly random: SimulationRandom,
  ) {
    this.hosts = plan.hosts;
    this.release = plan.release;
    const groups = {
      directory: 'data',
      limits: { cacheBytesMax: plan.cacheBytesMax },
      ...(plan.hasVoters && { voters: this.roster.length }),
    };
    this.domain = new TestDomain({ seed, groups, spawn: (system, node) => this.#spawn(system, node) });
  }

  /** Makes the workload of a process. */
  protected abstract spawn(system: Ref<never>, program: Program, around: Surroundings<Word>): Actors;

  #spawn(system: Ref<never>, node: string): Actors {
    const { keys, props, callers, errands } = this.plan;
    const [label, random, { now, after }] = [`${node}${++this.#processes}`, fork(this.random), environment(system)];
    const program = {
      label,
      keys,
      errands,
      release: this.release,
      props: { ...props, replica: !callers.includes(node) },
    };
    return this.spawn(system, program, {
      random: () => between(random, 0, 1),
      clock: now,
      io: (millis) => new Promise((resolve) => (millis > 0 ? after(millis, resolve) : resolve())),
      tell: (word) => this.#killed.has(label) || this.told.push({ ...word, process: label, time: this.domain.now }),
    });
  }

  get roster(): string[] {
    return [...this.hosts, ...this.plan.callers];
  }

  get running(): string[] {
    return this.domain.nodes.map(({ name }) => name);
  }

  /** The processes that can make calls. */
  get able(): Actors[] {
    return this.domain.nodes.flatMap(({ actors, isPaused }) => (isPaused || actors.isLeaving ? [] : actors));
  }

  labelOf(node: string): string {
    return this.domain.node(node).actors.program.label;
  }

  /** Counts an event, and adds it to the story. */
  note(what: string, detail = ''): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1);
    this.story.push(`${this.domain.now.toFixed(3)} == ${what} ${detail}`);
  }

  /** Until the next rest, the calls of these nodes may fail. */
  excuse(nodes: readonly string[] | 'all'): void {
    const processes = nodes === 'all' ? nodes : nodes.map((node) => this.labelOf(node));
    this.outages.push({ processes, from: this.domain.now, until: Infinity });
    this.conductor?.strike(nodes === 'all' ? this.running : nodes);
  }

  /** Lets some node make a few calls. */
  call(): void {
    const { able } = this;
    if (able.length > 0) pick(this.random, able).step();
  }

  /** Makes calls in quick succession, so that the next fault meets them on their way. */
  async burst(): Promise<void> {
    for (let left = integer(this.random, 1, 4); left > 0; left--) {
      this.call();
      await this.domain.advance(between(this.random, 0, pick(this.random, [0.3, 2, 6])));
    }
  }

  /** Lets time pass, with some calls. */
  async linger(millis = pick(this.random, [1, 30, 500, 2500, 4000])): Promise<void> {
    for (let part = 0; part < 2; part++) {
      await this.domain.advance(between(this.random, 0, millis));
      await this.burst();
    }
  }

  /** Keeps calling, ever more slowly, until nothing is missing. */
  async until(missing: () => string | undefined): Promise<void> {
    const { domain } = this;
    for (const from = domain.now; missing() !== undefined;) {
      if (domain.now > from + 90_000) throw new Error(`it never settles: ${String(missing())}`);
      this.call();
      await domain.advance(between(this.random, 0, Math.min(3000, 20 + 2 * (domain.now - from))));
    }
  }

  /** Starts the nodes that do not run. */
  boot(): void {
    for (const node of this.roster.filter((each) => !this.running.includes(each))) {
      this.domain.start(node);
      this.note('starts', `${this.labelOf(node)} with release ${this.release}`);
    }
  }

  kill(node: string, how = pick(this.random, ['crash', 'losePower'] as const)): void {
    this.story.push(`${this.domain.now.toFixed(3)} == ${how} ${node}`);
    this.#killed.add(this.labelOf(node));
    this.domain[how](node);
  }

  /**
   * Makes a node's disk slow. With the default cache it stays so. Behind a reduced cache it would keep the actors paused
   * for checkpoints (CP6), and the workload would outrun them, so there it recovers at the next rest.
   */
  slowDisk(node: string): void {
    const disk = this.domain.disk(node);
    if (this.plan.cacheBytesMax !== undefined && !this.#slowed.has(node)) this.#slowed.set(node, disk.syncDelay);
    disk.syncDelay = [2, 15];
  }

  /** Lets a node leave. Its open calls must still succeed. */
  async leave(node: string): Promise<void> {
    const { actors, system } = this.domain.node(node);
    this.note('leaves', node);
    actors.isLeaving = true;
    this.conductor?.noteLeave(node);
    void leaveDomain(system, { grace: 30_000 });
    await this.until(() => (this.running.includes(node) ? `${node} cannot leave` : undefined));
  }

  /** Starts all nodes, and waits until each shard has its replicas. That ends the outages. */
  async rest(): Promise<void> {
    this.boot();
    await this.until(() => this.#unrest());
    for (const outage of this.outages) outage.until = Math.min(outage.until, this.domain.now);
    for (const [node, syncDelay] of this.#slowed) this.domain.disk(node).syncDelay = syncDelay;
    this.#slowed.clear();
  }

  #unrest(): string | undefined {
    const { domain, hosts, running, roster } = this;
    if (running.length < roster.length) return `only ${running.join(' ')} run`;
    const all = domain.nodes.map(({ id }) => id);
    for (const { name, actors, system } of domain.nodes) {
      const known = hostOf(system).incarnation.domain?.nodes.map(({ id }) => id) ?? [];
      if (known.sort().join() !== all.sort().join()) return `${name} knows the nodes ${known.join(' ')}`;
      for (const placement of Object.values(actors.types).map(placementOf))
        if (!placement?.isSettled || placement.nodes.length !== hosts.length)
          return `${name} has the placement ${JSON.stringify(placement)}`;
    }
    if (this.openSplits > 0) return 'a call of split has not ended';
    return domain.nodes.flatMap(({ system }) => readiness(system).reasons)[0];
  }
}

/** The plan, and the faults and all that was told among the lines of the log. */
export function storyOf({ plan, story, domain, told }: Arena): string[] {
  const words = told.map(({ time, process, ...word }) => `${time.toFixed(3)} ${process} ${JSON.stringify(word)}`);
  const lines = [...words, ...story, ...domain.log];
  return [JSON.stringify(plan), ...lines.sort((one, other) => parseFloat(one) - parseFloat(other))];
}
