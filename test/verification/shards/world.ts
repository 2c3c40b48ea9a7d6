/** The domain of one run, and what can happen to it. */
import { dispatch, type Ref } from 'nact';
import { hostOf } from '../../../actors/groups/host/registry.js';
import type { ShardState } from '../../../actors/sharding/shard/state.js';
import type { Excused } from '../excusing/tally.js';
import { parseShardGroup, shardGroup } from '../../../lib/shard-names.js';
import { type GroupRef, leave, leaveDomain } from '../../../actors/index.js';
import type { GroupedPlacement } from '../../../actors/sharding/index.js';
import { TestDomain, type TestDomainOptions } from '../../../actors/testkit/domain.js';
import type { Traced } from '../../../lib/trace/format.js';
import { between, chance, fork, integer, pick, type SimulationRandom } from '../../../transport/simulation/random.js';
import { placementOf } from '../../actors/sharding/kit.js';
import { Conductor, hasMetronomes } from '../ticking/conductor.js';
import { type Books, hub, lastingKeys, type Message, name, spawnHub, spawnKeyed } from './actor.js';
import { LatestCopies } from './copies.js';
import { excuses } from './excuses.js';
import { Outages } from './outages.js';
import { type Plan, zoneOf } from './plan.js';
import { type Caller, Traffic } from './traffic.js';

/** What a node has spawned. */
interface Process extends Caller {
  readonly hub: GroupRef<Message, Books> | undefined;
  isLeaving: boolean;
}

/** A run. */
export class World {
  readonly counts = new Map<string, number>();
  readonly story: string[] = [];
  readonly domain: TestDomain<Process>;
  readonly traffic: Traffic;
  readonly outages: Outages;
  readonly conductor: Conductor | undefined;
  /** The hosts that run when all is well. */
  hosts: readonly string[];
  /** The shards whose last copy is gone since the last repair. */
  readonly doomed = new Set<number>();
  /** The shards, and the hub, that may have lost something at any time. */
  readonly broken = new Set<number | typeof hub>();
  /** For such a shard, the end of the repair after its last loss. */
  readonly lostAt = new Map<number, number>();
  /** True while the faults may cost the quorum, or all replicas of a shard. */
  isRough = false;
  /** True if the last copy of the placement is gone since the last repair. */
  isPlacementLost = false;
  readonly #options: Record<string, unknown>;
  readonly #copies: LatestCopies;
  #processes = 0;

  constructor(
    seed: number,
    readonly plan: Plan,
    readonly random: SimulationRandom,
  ) {
    this.hosts = plan.hosts;
    this.traffic = new Traffic(plan, fork(random), this);
    this.#options = {
      ...(plan.hasDisks && { directory: 'data' }),
      ...(plan.hasVoters && { voters: this.roster.length }),
    };
    const groups = this.#options as TestDomainOptions<Process>['groups'];
    this.domain = new TestDomain({ seed, groups, spawn: (system, node) => this.#spawn(system, node) });
    this.#copies = new LatestCopies(this.domain.trace);
    this.outages = new Outages(this);
    this.conductor = hasMetronomes(seed) ? new Conductor(seed, this) : undefined;
  }

  get excused(): Excused[] {
    return this.traffic.excused;
  }

  #spawn(system: Ref<never>, node: string): Process {
    const isHost = !this.plan.callers.includes(node);
    return {
      id: `${node}#${++this.#processes}`,
      keyed: spawnKeyed(system, this.plan, isHost, this.traffic.faults, this.conductor),
      hub: isHost ? spawnHub(system, this.plan) : undefined,
      isExcused: this.isRough,
      isLeaving: false,
    };
  }

  get roster(): string[] {
    return [...this.hosts, ...this.plan.callers];
  }

  get running(): string[] {
    return this.domain.nodes.map((node) => node.name);
  }

  /** The placement as each node knows it. */
  get placements(): (GroupedPlacement | undefined)[] {
    return this.domain.nodes.map(({ actors: { keyed } }) => keyed && placementOf(keyed));
  }

  count(what: string, amount = 1): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + amount);
  }

  note(what: string): void {
    this.story.push(`${this.domain.now.toFixed(3)} == ${what}`);
  }

  /** From now on faults may strike these nodes. */
  excuse(nodes: readonly string[]): void {
    for (const { name: node, actors } of this.domain.nodes) actors.isExcused ||= nodes.includes(node);
    this.conductor?.strike(nodes);
  }

  /** Makes a few calls in quick succession, so that the next fault meets them on their way. */
  async burst(): Promise<void> {
    const { random, domain } = this;
    for (let left = integer(random, 1, 4); left > 0; left--) {
      this.#call();
      await domain.advance(between(random, 0, pick(random, [0.3, 2, 6])));
    }
  }

  get #able() {
    return this.domain.nodes.filter(({ actors, isPaused }) => !isPaused && !actors.isLeaving);
  }

  /** Gives the metronome of some key an order. */
  conduct(): void {
    const { conductor } = this;
    const able = this.#able.filter(({ actors }) => actors.keyed);
    if (!conductor || able.length === 0) return;
    const key = pick(conductor.random, lastingKeys(this.plan).slice(0, 3));
    const order = conductor.draw(key, pick(conductor.random, able));
    dispatch(pick(conductor.random, able).actors.keyed!.of(key), { id: order.id, hops: 0, order });
  }

  #call(): void {
    const able = this.#able;
    const caller = able.length > 0 ? pick(this.random, able).actors : undefined;
    if (caller?.keyed) this.traffic.call(caller, caller.keyed);
    if (this.conductor && chance(this.conductor.random, 0.4)) this.conduct();
  }

  /** Lets time pass, with some traffic. */
  async linger(): Promise<void> {
    const millis = pick(this.random, [1, 10, 100, 1000, 2500, 4000]);
    for (let part = 0; part < 2; part++) {
      await this.domain.advance(between(this.random, 0, millis));
      await this.burst();
    }
  }

  /** Lets time pass until the condition holds; false if it does not in time. The busier the shards, the more calls. */
  async within(millis: number, holds: () => boolean): Promise<boolean> {
    const { domain, random } = this;
    const end = domain.now + millis;
    let [hasHeld, next, calls] = [false, domain.trace.length, 12];
    await domain.until(() => {
      for (; next < domain.trace.length; next++) {
        const record = domain.trace[next]!;
        const isMove = (record.e === 'view' || record.e === 'leave') && parseShardGroup(record.g ?? '');
        if (isMove && integer(random, 0, 3) === 0 && calls-- > 0) this.#call();
      }
      return (hasHeld = holds()) || domain.now >= end;
    }, millis + 1);
    return hasHeld;
  }

  /** Waits a few seconds at most for a record of this kind about a shard. */
  async nextOf(kind: Traced['e']): Promise<Traced | undefined> {
    const { trace } = this.domain;
    const fits = (record: Traced) => record.e === kind && 'g' in record && parseShardGroup(record.g ?? '');
    let next = trace.length;
    await this.within(4000, () => {
      while (next < trace.length && !fits(trace[next]!)) next++;
      return next < trace.length;
    });
    return trace[next];
  }

  /** Starts the nodes that do not run, and spawns the actors where they have left. */
  async boot(nodes: readonly string[] = this.roster): Promise<void> {
    for (const node of nodes) {
      if (this.running.includes(node)) {
        const { actors, system } = this.domain.node(node);
        actors.keyed ??= spawnKeyed(system, this.plan, actors.hub !== undefined, this.traffic.faults, this.conductor);
      } else {
        this.start(node);
        await this.domain.advance(pick(this.random, [0, 0, 20, 1000]));
      }
    }
  }

  start(node: string): void {
    this.note(`${node} starts`);
    this.#options['metadata'] = { zone: zoneOf(this.plan, node) };
    this.domain.start(node);
  }

  /** Ends a process. */
  kill(node: string, how: 'crash' | 'losePower' | 'wipe'): void {
    this.note(`${how}: ${node}`);
    this.excuse([node]);
    this.domain[how === 'wipe' ? 'losePower' : how](node);
    if (how === 'wipe' && this.plan.hasDisks) this.domain.disk(node).wipe();
    this.#mourn(node, (group) => !this.plan.isDurable || (how === 'wipe' && group !== name));
  }

  /** Lets a node leave the domain, or only the keyed actors. One that cannot is killed. Resolves when it has left. */
  async leave(node: string, what: 'domain' | 'actors', grace?: number): Promise<void> {
    const { actors, system } = this.domain.node(node);
    this.note(`${node} leaves the ${what}`);
    actors.isLeaving = true;
    this.conductor?.noteLeave(node);
    if (this.isRough) this.conductor?.strike([node]);
    const report = what === 'domain' ? await leaveDomain(system, { grace, report: true }) : undefined;
    if (!report) await leave(actors.keyed!).catch(() => undefined);
    for (const { why } of report ?? []) this.count(`left behind: ${why}`);
    if (report?.length && !this.isRough && !actors.isExcused)
      this.traffic.faults.push(`${node} has left ${JSON.stringify(report)}`);
    actors.keyed = undefined;
    actors.isLeaving = what === 'domain';
    // a node that is cut off for long leaves without a handover
    if (this.isRough) this.#mourn(node, (group) => !this.plan.isDurable && (what === 'domain' || group !== hub));
  }

  #mourn(node: string, isLost: (group: string) => boolean): void {
    for (const group of this.#copies.lose(node, isLost)) {
      this.note(`the last copy of ${group} is gone`);
      const shard = parseShardGroup(group)?.shard;
      if (shard !== undefined) this.doomed.add(shard);
      else if (group === hub) this.broken.add(hub);
      else this.isPlacementLost = true;
    }
    // only the placement knows that a shard in memory is lost
    for (const shard of this.isPlacementLost ? this.doomed : []) {
      this.broken.add(shard);
      this.traffic.forgive(shard, excuses.allGone, this.#heldOf(shard, node));
    }
  }

  /**
   * The messages of a shard that are in the memory of any running process but this one. A process that has left the
   * actors keeps no copy, although its members stop only a moment later.
   */
  #heldOf(shard: number, gone: string): Set<string> {
    const states = this.domain.nodes.flatMap(({ name: node, system, actors }) => {
      const member = hostOf(system).members.get(shardGroup(name, shard, this.plan.shards));
      const hasLeft = !actors.keyed && member?.phase.kind === 'leaving';
      const state = node === gone || hasLeft ? undefined : (member?.replica.state as ShardState | undefined);
      return [...(state?.actors.values() ?? [])] as Books[];
    });
    return new Set(states.flatMap(({ got }) => got));
  }
}
