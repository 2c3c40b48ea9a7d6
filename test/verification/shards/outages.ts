/** Watches when a process is out of the quorum, and when a shard has no replica in it. Only then may a call fail. */
import type { Host } from '../../../actors/groups/host/host.js';
import { hostOf } from '../../../actors/groups/host/registry.js';
import type { TestDomain } from '../../../actors/testkit/domain.js';
import { nameOf } from '../../../lib/ids.js';
import { isSettled } from '../../../lib/member-phase.js';
import { shardGroup } from '../../../lib/shard-names.js';
import { name } from './actor.js';
import { excuses } from './excuses.js';
import type { Plan } from './plan.js';
import type { Call, Caller } from './traffic.js';

/** What is watched of a run. */
interface Watched {
  readonly domain: Pick<TestDomain<Caller>, 'now' | 'nodes' | 'simulation' | 'trace'>;
  readonly plan: Plan;
  readonly doomed: ReadonlySet<number>;
}

/** The time between two looks, and the time in which all nodes learn that a shard is back. In milliseconds. */
const pollMillis = 20;
const newsMillis = 1500;
/** Calls wait at least so long for a disk. */
const diskMillis = 19_000;

/** What the check reads of a configuration. */
interface Configuration {
  readonly id: string;
  readonly number: number;
  readonly nodes: readonly { readonly id: string }[];
}

/** True if a later configuration of its domain lacks the node. One that is cut off may not have noticed that yet. */
export function isExcluded(node: string, own: Configuration, others: readonly Configuration[]): boolean {
  const later = others.filter(({ id, number }) => id === own.id && number > own.number);
  return later.some(({ nodes }) => nodes.every(({ id }) => id !== node));
}

/** The outages of one run. */
export class Outages {
  /** By process: since when its present incarnation is in the quorum. */
  #inQuorum = new Map<string, { readonly node: string; readonly since: number }>();
  /** By shard: its last time without a replica. */
  readonly #missing = new Map<number, { readonly from: number; readonly to: number }>();
  #polledAt = 0;

  constructor(private readonly world: Watched) {
    world.domain.simulation.onSend.add(() => {
      if (world.domain.now >= this.#polledAt + pollMillis) this.#poll();
    });
  }

  /** Why a call may have failed by now; undefined if it may not. */
  excuseOf({ caller, keyed, key, at }: Call, error?: Error): string | undefined {
    this.#poll();
    const { from = 0, to = -Infinity } = this.#missing.get(keyed.shardOf(key)) ?? {};
    // a call that ends with its node's exclusion names the shard if that is missing just then
    const isNamedRightly = error?.name !== 'ShardLost' || (to === this.#polledAt && this.#isExcludedNow(caller));
    if ((this.#inQuorum.get(caller.id)?.since ?? Infinity) > at && isNamedRightly) return excuses.noQuorum;
    const isEarly = error?.name === 'ShardLost' && this.world.plan.isDurable && to - from < diskMillis;
    if (to + newsMillis >= at && (!isEarly || this.world.doomed.has(keyed.shardOf(key)))) return excuses.noReplica;
    // it goes by the last placement that it has seen
    return this.#inQuorum.has(caller.id) ? undefined : excuses.noQuorum;
  }

  /** True if the caller's node has learned of its exclusion at this very moment. */
  #isExcludedNow(caller: Caller): boolean {
    const { trace, now } = this.world.domain;
    const last = trace.findLast(({ e, p }) => e === 'excluded' && nameOf(p) === nameOf(caller.id));
    return last !== undefined && now - last.t / 1e6 < 1;
  }

  #poll(): void {
    const { domain, plan, doomed } = this.world;
    const { now } = domain;
    const before = this.#inQuorum;
    const hosts: Host[] = [];
    this.#inQuorum = new Map();
    for (const { system, actors, isPaused } of domain.nodes) {
      const host = hostOf(system);
      const { id, core } = host.incarnation;
      if (isPaused || !core?.quorate || !core.domain || host.life.phase !== 'running') continue;
      const known = before.get(actors.id);
      this.#inQuorum.set(actors.id, known?.node === id ? known : { node: id, since: now });
      hosts.push(host);
    }
    const configs = hosts.map(({ incarnation }) => incarnation.core?.domain as Configuration);
    const holders = hosts.filter(
      ({ incarnation }, i) => !isExcluded(incarnation.id, configs[i] as Configuration, configs),
    );
    for (let shard = 0; shard < plan.shards; shard++) {
      const members = holders.flatMap((host) => host.members.get(shardGroup(name, shard, plan.shards)) ?? []);
      if (members.some(isSettled) && !doomed.has(shard)) continue;
      const last = this.#missing.get(shard);
      this.#missing.set(shard, { from: last?.to === this.#polledAt ? last.from : now, to: now });
    }
    this.#polledAt = now;
  }
}
