/** A domain with counters in two shards, whose split stops at a chosen step. */
import type { ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { defineObject, type ObjectProps, spawnObjects } from '../../../../actors/objects/index.js';
import { testDomain, type TestDomain } from '../../../../actors/testkit/index.js';
import { nameOf } from '../../../../lib/ids.js';
import { keysUpTo, placementOf } from '../kit.js';
import { type Sight, sightOf, type Step, steps } from './steps.js';

/** Counts its calls. */
export const counter = defineObject({ state: () => 0, methods: { add: (ctx) => (ctx.state += 1) } });

/** Spawns the counters. The nodes from `v` on only call. */
export function programOf(props: ObjectProps, definition = counter) {
  return (system: Ref<never>, node: string) =>
    spawnObjects(system, definition, 'counters', {
      shards: 2,
      rebalanceAfter: 0,
      durable: false,
      ...props,
      replica: node < 'v',
    });
}

type Counters = ReturnType<ReturnType<typeof programOf>>;

/** Shard 0 stays with the parent, and shard 1 goes to the child. */
export class Stage {
  /** By shard: the last result of its counter. */
  readonly counts = [0, 0];

  private constructor(
    private readonly t: ExecutionContext,
    readonly domain: TestDomain<Counters>,
  ) {}

  /** Starts a node for each letter, and calls both shards. */
  static async open(t: ExecutionContext, nodes: string, props: ObjectProps, seed = 1): Promise<Stage> {
    const domain = await testDomain({
      seed,
      nodes: [...nodes],
      spawn: programOf(props),
      groups: { directory: '/data' },
    });
    t.teardown(() => domain.stop());
    const stage = new Stage(t, domain);
    await stage.rest();
    await stage.count(0, 1);
    return stage;
  }

  get #caller() {
    return this.domain.nodes.reduce((one, other) => (one.name > other.name ? one : other));
  }

  /** The counters at the node with the last letter. */
  get counters(): Counters {
    return this.#caller.actors;
  }

  /** What that node knows. */
  get sight(): Sight {
    return sightOf(this.#caller.system, 'counters', 0, 1);
  }

  holdersOf(shard: number): readonly string[] {
    return placementOf(this.counters)?.shards[shard]?.holders ?? [];
  }

  /** The child's oldest member, or else the parent's. */
  get founder(): string {
    const configs = this.domain.nodes.map(({ system }) => hostOf(system).incarnation.domain);
    const membersOf = (group: string) => configs.flatMap((config) => config?.groups.get(group)?.members ?? []);
    return nameOf(['counters+1of2', 'counters+0of2'].flatMap(membersOf)[0]!.node);
  }

  /** Stops as soon as a node sees this. Resolves with its name. */
  async until(holds: (sight: Sight) => unknown): Promise<string> {
    const seer = () => this.domain.nodes.find(({ system }) => holds(sightOf(system, 'counters', 0, 1)));
    await this.domain.until(() => seer() !== undefined);
    return seer()!.name;
  }

  /** Begins the split, and stops at a step of it. `ended` tells how the command ends. */
  async splitUntil(step: Step): Promise<{ readonly ended: Promise<unknown> }> {
    const ended = this.counters.split(0).then(
      () => 'done',
      (error: unknown) => error,
    );
    await this.until(steps[step]);
    return { ended };
  }

  /** Calls the counter of a shard. */
  add(shard: number): Promise<number> {
    const { counters } = this;
    return counters.of(keysUpTo(9).find((key) => counters.shardOf(key) === shard)!).add();
  }

  /** Asserts that these shards go on where they were. */
  async count(...shards: number[]): Promise<void> {
    const results = await this.domain.until(Promise.all(shards.map((shard) => this.add(shard))));
    this.t.deepEqual(
      results,
      shards.map((shard) => ++this.counts[shard]!),
    );
  }

  /** Waits until the placement has settled on the running hosts. */
  async rest(): Promise<void> {
    const hosts = this.domain.nodes.flatMap(({ name }) => (name < 'v' ? name : [])).sort();
    await this.domain.until(() => {
      const placement = placementOf(this.counters);
      return placement?.isSettled === true && placement.nodes.toSorted().join() === hosts.join();
    });
  }

  /** Asserts that the split ends, and that both shards go on. */
  async expectSplit(): Promise<void> {
    await this.count(0, 1);
    await this.rest();
    await this.count(0, 1);
    await this.domain.expectConverged();
    this.t.is(placementOf(this.counters)?.groups.length, 2);
    this.t.false(this.domain.nodes.some(({ system }) => sightOf(system, 'counters', 0, 1).parent?.parting));
  }
}
