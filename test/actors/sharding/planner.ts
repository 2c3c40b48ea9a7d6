/** Drives the placement's function without nodes, and checks its rules after each step. */
import assert from 'node:assert/strict';
import type { History } from '../../../actors/sharding/history.js';
import { applyToPlacement, takeMembers, tickDue } from '../../../actors/sharding/placement/actor.js';
import {
  activeHosts,
  emptyPlacement,
  incomingOf,
  type PlacementMessage,
  type Report,
  type Slot,
  type SharedSettings,
} from '../../../actors/sharding/placement/state.js';
import { createRandom, pick, type SimulationRandom } from '../../../transport/simulation/random.js';

const begun: History = { origin: 'f', points: [['f', 1]] };

/** A placement whose hosts do what it says. */
export class Planner {
  readonly state = emptyPlacement();
  readonly random: SimulationRandom;
  readonly terms: SharedSettings;
  /** The nodes that have got a shard, once for each. */
  readonly arrivals: string[] = [];
  #time = 1;

  constructor(terms: Partial<SharedSettings>, seed = 1) {
    const usual = { shards: 8, isDurable: false, replicas: 3, waitsForHolders: true, moves: 2, rebalanceAfter: 5000 };
    this.terms = { ...usual, ...terms };
    this.random = createRandom(seed);
  }

  /** The shards that are on their way, each with its receiver. */
  get incoming(): (readonly [shard: number, node: string])[] {
    return this.state.slots.flatMap((slot, shard) => incomingOf(slot).map((node) => [shard, node] as const));
  }

  load(node: string): number {
    return this.state.slots.filter(({ holders }) => holders.includes(node)).length;
  }

  join(node: string, zone = '', machine = node, stored: readonly number[] = []): void {
    this.report(node, { hello: { terms: this.terms, zone, machine, begun: stored } });
  }

  report(node: string, report: Partial<Report>): void {
    this.#send(node, { kind: 'report', node, isLeaving: false, shards: [], ...report });
  }

  giveUp(shard: number): void {
    this.#send('', { kind: 'give-up', shard });
  }

  crash(...nodes: readonly string[]): void {
    const members = new Set([...this.state.hosts.keys()].filter((node) => !nodes.includes(node)));
    this.#step(() => takeMembers(this.state, members));
  }

  /** Lets time pass. As the runtime does, it sends a tick when one is due. */
  wait(millis: number): void {
    if (tickDue(this.state) === 0) this.#send('', { kind: 'tick' });
    this.#time += millis;
    if (tickDue(this.state) <= this.#time) this.#send('', { kind: 'tick' });
  }

  /** Lets one shard arrive. False if none is on its way. */
  arrive(): boolean {
    const { incoming } = this;
    if (incoming.length === 0) return false;
    const [shard, node] = pick(this.random, incoming);
    this.arrivals.push(node);
    this.report(node, { shards: [[shard, begun]] });
    return true;
  }

  /** Lets shards arrive until none is on its way. */
  drain(): void {
    for (let left = 10 * this.terms.shards * this.terms.replicas; this.arrive(); left--)
      assert(left > 0, 'the moves never end');
  }

  /** Comes to rest. Returns the nodes that have got a shard meanwhile. */
  settle(): string[] {
    const before = this.arrivals.length;
    this.drain();
    for (const [node, { isLeaving }] of this.state.hosts) if (isLeaving) this.crash(node);
    this.wait(this.terms.rebalanceAfter);
    this.drain();
    return this.arrivals.slice(before);
  }

  #send(id: string, message: PlacementMessage): void {
    const ctx = { from: { id }, time: this.#time, name: 'test' } as Parameters<typeof applyToPlacement>[2];
    this.#step(() => applyToPlacement(this.state, message, ctx));
  }

  #step(act: () => unknown): void {
    const { state, terms } = this;
    const before = state.slots.map(({ holders, staying }) => ({ holders: [...holders], staying: [...staying] }));
    act();
    const active = activeHosts(state);
    const isShort = ({ holders, staying }: Slot) =>
      holders.length > 0 && staying.length < Math.min(terms.replicas, active.length);
    const receiving = (node: string) =>
      state.slots.filter((slot) => slot.holders.length > 0 && incomingOf(slot).includes(node)).length;
    for (const [shard, slot] of state.slots.entries()) {
      const { holders = [], staying = [] } = before[shard] ?? {};
      for (const node of slot.staying) assert(active.includes(node), `shard ${shard} stays at the leaver ${node}`);
      if (slot.holders.length === 0) continue;
      const isReleased = holders.some((node) => state.hosts.has(node) && !slot.holders.includes(node));
      assert(
        !isReleased || slot.holders.length >= terms.replicas,
        `a holder leaves shard ${shard} before others have it`,
      );
      for (const node of incomingOf(slot).filter((each) => !staying.includes(each)))
        assert(receiving(node) <= terms.moves, `${node} receives too many shards at a time`);
      const isForBalance = slot.outgoing.some((node) => active.includes(node) && staying.includes(node));
      assert(!isForBalance || !state.slots.some(isShort), `shard ${shard} moves for balance before a repair`);
    }
  }
}
