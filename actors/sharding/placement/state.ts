/**
 * The placement: a replicated actor in memory, of which every process with these sharded actors is a member. Its state
 * says which node shall hold which shard, and which does. Nodes are given by their ids.
 */
import type { IdleLogs } from '../../groups/host/node-parts/shard-route.js';
import type { History, Recorded } from '../history.js';
import type { BusyKey, BusyReport } from './busy-keys.js';

/** The settings that all hosts share. The first host sets `shards` and `isDurable`, and the latest sets the rest. */
export interface SharedSettings {
  readonly shards: number;
  readonly isDurable: boolean;
  readonly replicas: number;
  readonly waitsForHolders: boolean;
  readonly moves: number;
  readonly rebalanceAfter: number;
  readonly hasLayer?: boolean;
}

/** A node that may hold shards. */
export interface ShardHost {
  readonly zone: string;
  readonly machine: string;
  isLeaving: boolean;
  /** True if it says `waitForHolders: false`. That counts only while all hosts say so. */
  readonly isCache?: boolean;
  /** The shards of which it finds a log in its directory. */
  logs: readonly number[];
  /** What its program has, as values by name: see agreeing.ts. */
  offer?: ReadonlyMap<string, string>;
}

/** The placement of the group that begins at one shard. A node is its member while it is `staying` or `outgoing`. */
export interface Slot {
  staying: string[];
  /** These leave when all nodes in `staying` have the state. */
  outgoing: string[];
  /** The nodes that have reported that they have the state. */
  holders: string[];
  /** The nodes that have reported that they cannot get it, or not for now. */
  stuck: string[];
  /** The last holders, while there are none. */
  last: string[];
  recorded: Recorded | undefined;
  /**
   * `begun`: it has had a state, so it must not begin empty. `given-up`: its state was abandoned, so it begins without
   * waiting for the last holders. `inside`: the group of an earlier slot holds the shard, and this slot is unused.
   */
  phase: 'new' | 'begun' | 'given-up' | 'inside';
  /** True from a split until all members of this new group have the state. It serves nothing meanwhile. */
  isGathering?: true;
  /**
   * True while its range overlaps the next group, as when an operator has forced a log from before a split. It serves
   * nothing.
   */
  overreaches?: true;
  /** The node that has to delete this new group of a split, since the group waits for the log of a founder that has gone. */
  clearer?: string;
  /** Until then a departed holder's place is kept for it; 0 until a message has set the time. See vacancies.ts. */
  vacantUntil?: number;
}

/** A node's report of logs in its directory that its program does not open: see closing.ts. */
export interface Sighting extends IdleLogs {
  /** When it expires. The time runs only while there are hosts. */
  until?: number | undefined;
}

/** The state of the placement. */
export interface PlacementState {
  /** Undefined until the first host has reported. */
  terms: SharedSettings | undefined;
  /** Oldest first. */
  readonly hosts: Map<string, ShardHost>;
  /** By shard. */
  slots: Slot[];
  /** The name of the actors, if their groups may hold several shards: see table.ts. */
  name?: string;
  /** How often the new group of a split was deleted. It fences older reports, which may describe the deleted state. */
  clearings?: number;
  /** True once a host has had many rows of these actors in a store. */
  isBulky?: true;
  /** The end of the cooldown before rebalancing: null if it is over, and 0 until a message has set the time. */
  calmAt: number | null;
  /** True from a host's departure until the end of the cooldown. */
  isRestarting: boolean;
  /** True if no move would improve the placement. */
  isBalanced: boolean;
  /** The values that the hosts' programs have in common: see agreeing.ts. */
  agreed?: ReadonlyMap<string, string>;
  recalled?: readonly string[];
  /** Until then the agreement expects further hosts. Absent afterwards. */
  gatheredAt?: number;
  /** The latest first. */
  sightings?: Sighting[];
  /** For diagnostics only: see busy-keys.ts. */
  busy?: readonly BusyKey[];
}

/** What a host says of itself. It leaves out what the placement knows already. */
export interface Report {
  readonly kind: 'report';
  readonly node: string;
  /** Only in a host's first report. `begun` are the shards that the domain has on record as durable groups. */
  readonly hello?: {
    terms: SharedSettings;
    zone: string;
    machine: string;
    begun: readonly number[];
    /** If groups may hold several shards: the first shard of each that the host knows of. */
    table?: { name: string; firsts: readonly number[] };
  };
  readonly isLeaving: boolean;
  readonly offer?: ReadonlyMap<string, string>;
  readonly clearings?: number;
  readonly isBulky?: true;
  /** Those of `shards` whose logs cannot have lost a split, since no operator has ever forced them on. */
  readonly intact?: readonly number[];
  readonly logs?: readonly number[];
  readonly shards: readonly (readonly [shard: number, status: ReplicaStatus])[];
  /** Small shards that the other hosts may join at once: see node/hurrying.ts. The placement ignores it. */
  readonly small?: readonly number[];
}

/** The history of a host's replica; `stuck` if it cannot get a valid one; null if it has none, but could get one. */
export type ReplicaStatus = History | 'stuck' | null;

/** A call of a keyed actor that blocks its shard at one node. `label` and `hash` stand for the key. */
export interface SlowCall extends Omit<BusyKey, 'rate'> {
  readonly hash: number;
  readonly millis: number;
  readonly isRunning: boolean;
  /** Set for a layer's method, which blocks only its own key. */
  readonly method?: string;
}

/** A message of the placement's group. */
export type PlacementMessage =
  | Report
  | BusyReport
  | { readonly kind: 'recall'; readonly name: string; readonly value: string }
  | { readonly kind: 'tick' }
  | { readonly kind: 'slow'; readonly calls: readonly SlowCall[] }
  | { readonly kind: 'idle'; readonly idle: IdleLogs }
  | { readonly kind: 'cleared'; readonly shard: number; readonly node: string }
  | { readonly kind: 'give-up'; readonly shard: number };

/** The state before any host has reported. */
export function emptyPlacement(): PlacementState {
  return { terms: undefined, hosts: new Map(), slots: [], calmAt: null, isRestarting: false, isBalanced: false };
}

/** A shard that has not begun. */
export function emptySlot(): Slot {
  return { staying: [], outgoing: [], holders: [], stuck: [], last: [], recorded: undefined, phase: 'new' };
}

/** True if a node shall be a member of the shard's group. */
export function isAssigned({ staying, outgoing }: Slot, node: string): boolean {
  return staying.includes(node) || outgoing.includes(node);
}

/** The nodes that stay and do not have the state yet. */
export function incomingOf({ staying, holders }: Slot): string[] {
  return staying.filter((node) => !holders.includes(node));
}

/** True if no node has the shard's state, and none is about to get it. */
export function isLost({ phase, holders, staying, outgoing, stuck }: Slot): boolean {
  return phase === 'begun' && holders.length === 0 && [...staying, ...outgoing].every((node) => stuck.includes(node));
}

/** The hosts that do not leave. */
export function activeHosts({ hosts }: PlacementState): string[] {
  return [...hosts].flatMap(([node, { isLeaving }]) => (isLeaving ? [] : [node]));
}

/** The list without a node. */
export function without(nodes: string[], node: string): string[] {
  return nodes.includes(node) ? nodes.filter((each) => each !== node) : nodes;
}
