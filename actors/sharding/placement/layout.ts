/** The figures by which planning.ts chooses nodes: their loads, their moves, and how close they are to each other. */
import { nameOf } from '../../../lib/ids.js';
import { shardOf } from '../keys.js';
import { activeHosts, incomingOf, type PlacementState, type ShardHost, type Slot, without } from './state.js';
import { groupsIn } from './table.js';

/** Two replicas in one zone are worse than any number on one machine. */
const zoneWeight = 100;

/** The placement during one round of planning. All changes of `staying` and `outgoing` go through it. */
export class Layout {
  /** The hosts that do not leave, the preferred ones first. Without a preference those are the oldest. */
  readonly active: readonly string[];
  /** True if the actors have few groups. Actors of each name then prefer other hosts, by rendezvous hashing. */
  readonly #hasPreference: boolean;
  readonly #hosts: PlacementState['hosts'];
  readonly #zones: number;
  readonly #machines: number;
  readonly #loads = new Map<string, number>();
  readonly #receiving = new Map<string, number>();
  readonly #giving = new Map<string, number>();

  constructor(state: PlacementState) {
    this.#hosts = state.hosts;
    this.#hasPreference = state.name !== undefined && groupsIn(state.slots).length < state.hosts.size;
    const scoreOf = (node: string): number => shardOf(`${String(state.name)}/${nameOf(node)}`, 2 ** 32);
    const active = activeHosts(state);
    this.active = this.#hasPreference ? active.sort((one, other) => scoreOf(one) - scoreOf(other)) : active;
    this.#zones = new Set(this.active.map((node) => this.host(node).zone)).size;
    this.#machines = new Set(this.active.map((node) => this.host(node).machine)).size;
    for (const [, slot] of groupsIn(state.slots)) this.#count(slot, 1);
  }

  /** The number of groups that are assigned to stay at a node. */
  load(node: string): number {
    return this.#loads.get(node) ?? 0;
  }

  /** The shards that are on their way to a node. */
  receiving(node: string): number {
    return this.#receiving.get(node) ?? 0;
  }

  /** The shards that are on their way from a node. */
  giving(node: string): number {
    return this.#giving.get(node) ?? 0;
  }

  /** Lower for a node that is preferred. */
  rank(node: string): number {
    return this.#hasPreference ? this.active.indexOf(node) : 0;
  }

  host(node: string): ShardHost {
    return this.#hosts.get(node) as ShardHost;
  }

  /** How many of the other nodes share a zone or a machine with this one, by weight. */
  crowding(node: string, others: readonly string[]): number {
    const { zone, machine } = this.host(node);
    let sum = 0;
    for (const other of others) {
      if (other === node) continue;
      const host = this.host(other);
      sum += (host.zone === zone ? zoneWeight : 0) + (host.machine === machine ? 1 : 0);
    }
    return sum;
  }

  /** False if no node could be less crowded in this node's place, since there are too few zones and machines. */
  isCrowded(node: string, staying: readonly string[]): boolean {
    const leastAmong = (places: number): number => Math.floor((staying.length - 1) / places);
    return this.crowding(node, staying) > zoneWeight * leastAmong(this.#zones) + leastAmong(this.#machines);
  }

  /** Makes a node stay in a shard, go out of it, or be no member of it. */
  assign(slot: Slot, node: string, role: 'staying' | 'outgoing' | 'none'): void {
    this.#count(slot, -1);
    slot.staying = without(slot.staying, node);
    slot.outgoing = without(slot.outgoing, node);
    if (role !== 'none') slot[role] = [...slot[role], node];
    this.#count(slot, 1);
  }

  #count(slot: Slot, by: number): void {
    const add = (counts: Map<string, number>, nodes: readonly string[]): void => {
      for (const node of nodes) counts.set(node, (counts.get(node) ?? 0) + by);
    };
    add(this.#loads, slot.staying);
    add(this.#giving, slot.outgoing);
    // nothing travels to the first members of a shard
    if (slot.holders.length > 0) add(this.#receiving, incomingOf(slot));
  }
}

/** The first item with the least cost. Costs are compared from left to right. */
export function cheapest<T>(items: Iterable<T>, costOf: (item: T) => readonly number[]): T | undefined {
  let best: { readonly item: T; readonly cost: readonly number[] } | undefined;
  for (const item of items) {
    const cost = costOf(item);
    const at = cost.findIndex((part, i) => part !== best?.cost[i]);
    if (!best || (at >= 0 && (cost[at] as number) < (best.cost[at] as number))) best = { item, cost };
  }
  return best?.item;
}
