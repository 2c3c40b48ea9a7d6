/** The domain of one run, its traffic, and what can happen to it. */
import { dispatch, type Ref } from 'nact';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { CannotForce, domain as domainOf, explain, leave, leaveDomain, multicast } from '../../../actors/index.js';
import { type TestDomain, testDomain } from '../../../actors/testkit/index.js';
import type { Traced } from '../../../lib/trace/format.js';
import { between, chance, integer, pick, type SimulationRandom } from '../../../transport/simulation/random.js';
import { Conductor, hasMetronomes } from '../ticking/conductor.js';
import { type Actor, type Message, spawnActor, type Witness } from './actor.js';
import type { GroupPlan, Plan } from './plan.js';
import type { Excused } from '../excusing/tally.js';

/** A node's members by group. */
type Members = Map<string, Actor>;

/** The nodes that are cut off, and those that are still joining: the cut may take the quorum that would let them in. */
export function metByCut(domain: Pick<TestDomain<unknown>, 'nodes'>, side: readonly string[]): string[] {
  const joining = domain.nodes.filter(({ system }) => !hostOf(system).incarnation.core?.domain);
  return [...side, ...joining.map(({ name }) => name)];
}

/** A run. */
export class World {
  readonly counts = new Map<string, number>();
  readonly story: string[] = [];
  readonly excused: Excused[] = [];
  /** When the groups had resumed after the last `forceOn`. */
  forcedAt = -Infinity;
  readonly conductor: Conductor | undefined;
  #messages = 0;

  private constructor(
    seed: number,
    readonly plan: Plan,
    readonly random: SimulationRandom,
    readonly domain: TestDomain<Members>,
    readonly witnesses: ReadonlyMap<string, Witness>,
  ) {
    this.conductor = hasMetronomes(seed) ? new Conductor(seed, this) : undefined;
  }

  /** Starts all nodes. */
  static async open(seed: number, plan: Plan, random: SimulationRandom): Promise<World> {
    const now = (): number => world.domain.now;
    const witnesses = new Map<string, Witness>(
      plan.groups.map(({ name }) => [name, { now, lives: new Map(), made: new Map(), arrivals: new Map() }]),
    );
    const spawn = (system: Ref<never>, node: string): Members => {
      const here = plan.groups.filter(({ homes }) => homes.includes(node));
      return new Map(here.map((group) => [group.name, world.#spawn(system, group)]));
    };
    const groups = {
      ...(plan.hasDisks && { directory: 'data' }),
      ...(plan.hasVoters && { voters: plan.nodes.length }),
    };
    const world: World = new World(seed, plan, random, await testDomain({ seed, nodes: [], groups, spawn }), witnesses);
    for (const node of plan.nodes) {
      world.domain.start(node);
      await world.domain.advance(between(random, 0, 300));
    }
    await world.domain.until(() => world.domain.missing() === undefined);
    return world;
  }

  #spawn(system: Ref<never>, group: GroupPlan): Actor {
    return spawnActor(system, group, this.witnesses.get(group.name)!, this.conductor);
  }

  get running(): string[] {
    return this.domain.nodes.map(({ name }) => name);
  }

  /** The members of a group in nodes that are not paused. */
  membersOf(group: string): Actor[] {
    return this.domain.nodes.flatMap(({ actors, isPaused }) => (isPaused ? [] : (actors.get(group) ?? [])));
  }

  count(what: string, amount = 1): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + amount);
  }

  note(what: string): void {
    this.story.push(`${this.domain.now.toFixed(3)} == ${what}`);
  }

  /** Multicasts a few messages in quick succession, so that the next fault meets them on their way. */
  async burst(group?: string): Promise<void> {
    const { random, plan } = this;
    for (let left = integer(random, 1, 8); left > 0; left--) {
      const members = this.membersOf(group ?? pick(random, plan.groups).name);
      const member = members.length > 0 ? pick(random, members) : undefined;
      const message = { id: `m${++this.#messages}`, hops: integer(random, 1, 4) };
      if (member && explain(member).status === 'active') this.#offer(member, message);
      if (left % 4 === 1) this.conduct();
      await this.domain.advance(between(random, 0, pick(random, [0.3, 2, 6])));
    }
  }

  /** Gives the metronome of some group an order. Its plain actor is beside an active replica, or beside none. */
  conduct(): void {
    const { conductor, domain, plan } = this;
    if (!conductor) return;
    const { name } = pick(conductor.random, plan.groups);
    const members = this.membersOf(name).filter((member) => explain(member).status === 'active');
    if (members.length === 0) return;
    const receiver = pick(conductor.random, domain.nodes);
    const near = receiver.actors.get(name);
    if (near && !members.includes(near)) return;
    const order = conductor.draw(name, receiver, near !== undefined);
    this.#offer(pick(conductor.random, members), { id: order.id, hops: 0, order });
  }

  cutOff(nodes: readonly string[]): void {
    this.note(`cut off: ${nodes.join(' ')}`);
    this.conductor?.strike(metByCut(this.domain, nodes));
    this.domain.partition(nodes);
  }

  /** Faults overlap here, so any leave may be cut short. */
  #noteLeave(node: string): void {
    this.conductor?.noteLeave(node);
    this.conductor?.strike([node]);
  }

  #offer(member: Actor, message: Message): void {
    try {
      if (chance(this.random, 0.8)) dispatch(member, message);
      else multicast(member, message, { uniform: true });
    } catch (error) {
      this.count(`refused: ${(error as Error).name}`);
    }
  }

  /** Lets time pass, with some traffic. */
  async linger(): Promise<void> {
    const millis = pick(this.random, [1, 10, 100, 1000, 2500, 6000]);
    for (let part = 0; part < 2; part++) {
      await this.domain.advance(between(this.random, 0, millis));
      await this.burst();
    }
  }

  /** Waits a few seconds at most for a record of this kind. Returns the running node that has written it. */
  async nextTo(kind: Traced['e']): Promise<string | undefined> {
    const { domain } = this;
    const end = domain.now + 3000;
    let next = domain.trace.length;
    await domain.until(() => {
      while (next < domain.trace.length && domain.trace[next]!.e !== kind) next++;
      return next < domain.trace.length || domain.now >= end;
    });
    return domain.nodes.find(({ id }) => id === domain.trace[next]?.p)?.name;
  }

  /** Starts the nodes that do not run. */
  async boot(nodes: readonly string[] = this.plan.nodes): Promise<void> {
    for (const node of nodes.filter((each) => !this.running.includes(each))) {
      this.note(`${node} starts`);
      this.domain.start(node);
      await this.domain.advance(pick(this.random, [0, 0, 20, 1000]));
    }
  }

  /** Lets a node leave the domain. One that cannot is killed. */
  async stop(node: string): Promise<void> {
    this.#noteLeave(node);
    await this.#within(leaveDomain(this.domain.node(node).system));
    await this.domain.advance(0);
    if (this.running.includes(node)) this.domain.crash(node);
  }

  /** Lets a node's member of a group leave, or gives the node one. */
  async toggle(node: string, group: GroupPlan): Promise<void> {
    const { actors, system } = this.domain.node(node);
    const member = actors.get(group.name);
    if (!member) return void actors.set(group.name, this.#spawn(system, group));
    this.#noteLeave(node);
    actors.delete(group.name);
    if (!(await this.#within(leave(member)))) this.domain.crash(node);
  }

  /** Forces the running nodes on. False if they refuse. */
  async force(): Promise<boolean> {
    const { running } = this;
    try {
      await this.domain.until(domainOf(this.domain.node(running[0]!).system).forceOn(running));
      return true;
    } catch (error) {
      if (error instanceof CannotForce) return false;
      throw error;
    }
  }

  /** True if the promise settles within a few timeouts. */
  async #within(promise: Promise<unknown>): Promise<boolean> {
    let isSettled = false;
    const settle = () => (isSettled = true);
    promise.then(settle, settle);
    const end = this.domain.now + 8000;
    await this.domain.until(() => isSettled || this.domain.now >= end);
    return isSettled;
  }
}
