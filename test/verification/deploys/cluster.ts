/** The nodes of a run, and what an operator can do to them. Each course brings its own programs and its own load. */
import type { Ref } from 'nact';
import { type GroupRef, readiness, versions, type Versions } from '../../../actors/index.js';
import { TestDomain } from '../../../actors/testkit/domain.js';
import { between, chance, pick, type SimulationRandom } from '../../../transport/simulation/random.js';
import type { Plan } from './plan.js';

/** What each program gives its node. */
export interface Spawned {
  readonly groups: readonly GroupRef<never>[];
}

/** One run. */
export abstract class Cluster<Program = unknown, Actors extends Spawned = Spawned> {
  readonly domain: TestDomain<Actors>;
  readonly programs = new Map<string, Program>();
  readonly faults: string[] = [];
  readonly story: string[] = [];
  readonly counts = new Map<string, number>();

  constructor(
    seed: number,
    readonly plan: Plan,
    readonly random: SimulationRandom,
  ) {
    const { hasVoters, isDurable, nodes, loss } = plan;
    this.domain = new TestDomain({
      seed,
      network: { loss },
      groups: { ...((isDurable || hasVoters) && { directory: 'data' }), ...(hasVoters && { voters: nodes.length }) },
      spawn: (system, name) => this.spawn(system, this.programs.get(name)!),
    });
  }

  /** Runs a program in a node that starts. */
  protected abstract spawn(system: Ref<never>, program: Program): Actors;

  /** Adds to the load, from some node. */
  abstract call(): void;

  /** Makes several calls, and leaves them under way. */
  abstract burst(): Promise<void>;

  /** Counts an event, and adds it to the story. */
  note(what: string, detail = ''): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1);
    this.story.push(`${this.domain.now.toFixed(3)} --- ${what} ${detail}`);
  }

  /** What each node says about each group. */
  get versions(): Versions[] {
    return this.domain.nodes.flatMap(({ actors }) => actors.groups.map(versions));
  }

  /** Keeps calling until the condition holds. It looks after each new record of the trace and each line of the log. */
  async until(what: string, holds: () => boolean): Promise<void> {
    const { domain, random } = this;
    for (const from = domain.now; !holds();) {
      if (domain.now > from + 60_000)
        throw new Error(`no ${what}: ${JSON.stringify([this.#reasons(), this.versions])}`);
      const next = domain.now + between(random, 0, domain.now > from + 3000 ? 2000 : 200);
      this.call();
      let seen = 0;
      const hasNews = (): boolean => seen < (seen = domain.trace.length + domain.log.length);
      await domain.until(() => domain.now >= next || (hasNews() && holds()));
    }
  }

  /** Keeps calling for so many milliseconds. */
  async pass(millis: number): Promise<void> {
    const end = this.domain.now + millis;
    await this.until('time', () => this.domain.now >= end);
  }

  /** This operator goes on although replicas differ. */
  #reasons(): string[] {
    return this.domain.nodes.flatMap(({ system }) => readiness(system).reasons).filter((why) => !/differ in/.test(why));
  }

  /** Starts nodes, by default with the program that they had, and waits until the next may go. */
  async start(names: readonly string[], program?: Program): Promise<void> {
    for (const name of names) {
      if (program) this.programs.set(name, program);
      this.note('starts', `${name} ${JSON.stringify(this.programs.get(name))}`);
      this.domain.start(name);
    }
    await this.until('readiness', () => this.#reasons().length === 0);
    if (this.domain.nodes.length < this.plan.nodes.length) throw new Error('a node has stopped by itself');
  }

  /** Kills a node or lets it leave, and starts it again. */
  async restart(name: string, program?: Program, isKilled = chance(this.random, 0.4)): Promise<void> {
    await this.burst();
    this.note(isKilled ? 'kills' : 'leaves', name);
    if (isKilled) this.domain.crash(name);
    else await this.domain.leave(name);
    await this.pass(pick(this.random, [0, 0, 300]));
    await this.start([name], program);
  }

  /** Cuts all power, and starts all nodes again. */
  async restartAll(program?: Program): Promise<void> {
    await this.burst();
    this.note('restarts of all');
    this.domain.losePower();
    await this.start(this.plan.nodes, program);
  }
}
