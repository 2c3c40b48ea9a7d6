/**
 * The placement with hundreds of hosts. The real function of the placement runs on modelled hosts: in each *wave* all
 * of them get the states that they were told to get, and report that.
 */
import { applyToPlacement, takeMembers } from '../../actors/sharding/placement/actor.js';
import {
  emptyPlacement,
  incomingOf,
  type PlacementMessage,
  type Report,
} from '../../actors/sharding/placement/state.js';
import type { Member } from '../../actors/index.js';

/** What it takes until the placement is settled again. */
export interface Change {
  /** The replicas that hosts have got. */
  readonly moves: number;
  readonly waves: number;
  /** The processor time of the placement's function, which every process spends. */
  readonly millis: number;
}

/** The changes that are measured, with so many hosts. */
export interface Modelled {
  readonly shards: number;
  readonly join: Change;
  readonly crash: Change;
}

const shardsPerHost = 4;
const replicas = 3;

/** Lets one host join so many, and then another crash. */
export function modelPlacement(hosts: number): Modelled {
  const shards = Math.min(4096, shardsPerHost * hosts);
  const terms = { shards, isDurable: false, replicas, waitsForHolders: true, moves: 4, rebalanceAfter: 0 };
  const state = emptyPlacement();
  const apply = (node: string, message: PlacementMessage): unknown =>
    applyToPlacement(state, message, { from: { id: node } as Member, time: 1, name: 'modelled' });
  const report = (node: string, rest: Partial<Report>): unknown =>
    apply(node, { kind: 'report', node, isLeaving: false, shards: [], ...rest });
  const hello = (node: string): unknown => report(node, { hello: { terms, zone: '', machine: node, begun: [] } });
  const history = { origin: 'first', points: [['first', 1] as const] };

  function settle(cause: () => unknown): Change {
    const cpu = process.cpuUsage();
    cause();
    let [moves, waves] = [0, 0];
    for (; !state.isBalanced || state.slots.some((slot) => incomingOf(slot).length > 0); waves++) {
      const got = new Map<string, Report['shards'][number][]>();
      for (const [shard, slot] of state.slots.entries())
        for (const node of incomingOf(slot)) got.getOrInsertComputed(node, () => []).push([shard, history]);
      for (const [node, held] of got) report(node, { shards: held });
      moves += [...got.values()].flat().length;
      if (got.size === 0) apply('', { kind: 'tick' });
    }
    const { user, system } = process.cpuUsage(cpu);
    return { moves, waves, millis: (user + system) / 1000 };
  }

  // the domain begins with an even placement
  const nodes = Array.from({ length: hosts }, (_, i) => `n${i}#${i + 1}`);
  hello(nodes[0] as string);
  for (const node of nodes) state.hosts.set(node, { zone: '', machine: node, isLeaving: false, logs: [] });
  for (const slot of state.slots) slot.staying = [];
  settle(() => apply('', { kind: 'tick' }));
  const join = settle(() => hello('late#0'));
  const crash = settle(() => takeMembers(state, new Set([...state.hosts.keys()].slice(1))));
  return { shards, join, crash };
}
