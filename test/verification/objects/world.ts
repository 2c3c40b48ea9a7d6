/** The simulated domain of one run, with the workload in each node. */
import type { Ref } from 'nact';
import { hostOf } from '../../../actors/host/registry.js';
import { environment, leaveDomain, readiness } from '../../../actors/index.js';
import { TestDomain } from '../../../actors/testkit/domain.js';
import { between, fork, integer, pick, type SimulationRandom } from '../../../transport/simulation/random.js';
import { placementOf } from '../../actors/sharding/kit.js';
import { Payers } from './payers.js';
import type { Plan } from './plan.js';
import type { Outage, Told } from './told.js';
import { Workload } from './workload.js';

/** A run. */
export class World {
  readonly counts = new Map<string, number>();
  readonly story: string[] = [];
  readonly told: Told[] = [];
  readonly outages: Outage[] = [];
  readonly domain: TestDomain<Workload>;
  readonly payers: Payers;
  /** The hosts that run when all is well. */
  hosts: readonly string[];
  /** The release of each node that starts from now on. */
  release: number;
  /** The calls of `split` that have not ended. */
  openSplits = 0;
  /** The promises of a killed process still settle, but it tells nothing. */
  readonly #killed = new Set<string>();
  #processes = 0;

  constructor(
    seed: number,
    readonly plan: Plan,
    readonly random: SimulationRandom,
  ) {
    this.hosts = plan.hosts;
    this.release = plan.release;
    this.payers = new Payers(this, fork(random));
    const groups = {
      directory: 'data',
      limits: { cacheBytesMax: plan.cacheBytesMax },
      ...(plan.hasVoters && { voters: this.roster.length }),
    };
    this.domain = new TestDomain({ seed, groups, spawn: (system, node) => this.#spawn(system, node) });
  }

  #spawn(system: Ref<never>, node: string): Workload {
    const { keys, props, callers, errands } = this.plan;
    const [label, random, { now, after }] = [`${node}${++this.#processes}`, fork(this.random), environment(system)];
    const program = {
      label,
      keys,
      errands,
      release: this.release,
      props: { ...props, replica: !callers.includes(node) },
    };
    return new Workload(system, program, {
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
  get able(): Workload[] {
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
  }

  /** Lets some node make a few calls, and the payers some tries. */
  call(): void {
    const { able } = this;
    if (able.length > 0) pick(this.random, able).step();
    this.payers.step();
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

  /** Lets a node leave. Its open calls must still succeed. */
  async leave(node: string): Promise<void> {
    const { actors, system } = this.domain.node(node);
    this.note('leaves', node);
    actors.isLeaving = true;
    void leaveDomain(system, { grace: 30_000 });
    await this.until(() => (this.running.includes(node) ? `${node} cannot leave` : undefined));
  }

  /** Starts all nodes, and waits until each shard has its replicas. That ends the outages. */
  async rest(): Promise<void> {
    this.boot();
    await this.until(() => this.#unrest());
    for (const outage of this.outages) outage.until = Math.min(outage.until, this.domain.now);
  }

  #unrest(): string | undefined {
    const { domain, hosts, running, roster } = this;
    if (running.length < roster.length) return `only ${running.join(' ')} run`;
    const all = domain.nodes.map(({ id }) => id);
    for (const { name, actors, system } of domain.nodes) {
      const known = hostOf(system).incarnation.domain?.nodes.map(({ id }) => id) ?? [];
      if (known.sort().join() !== all.sort().join()) return `${name} knows the nodes ${known.join(' ')}`;
      for (const placement of [placementOf(actors.objects), placementOf(actors.errands.desks)])
        if (!placement?.isSettled || placement.nodes.length !== hosts.length)
          return `${name} has the placement ${JSON.stringify(placement)}`;
    }
    if (this.openSplits > 0) return 'a call of split has not ended';
    return domain.nodes.flatMap(({ system }) => readiness(system).reasons)[0];
  }
}
