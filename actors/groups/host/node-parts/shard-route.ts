/**
 * The interface through which members and requests reach sharded actors. The rest is in sharding/, which only their
 * users load.
 *
 * A group holds a range of shards, and has the name of the first. A shard's *address* is the name of a group that
 * begins with it. The *placement* is the group that assigns shards to nodes. A *layer* is code on top of sharded
 * actors, such as objects.
 */
import type { Config } from '../../../../lib/membership/configuration.js';
import { placedShard } from '../../../../lib/membership/shards.js';
import { groupAtOrBelow, isAddress, ownerOfGroup, shardAt, type ShardName } from '../../../../lib/shard-names.js';
import type { RowTransfers } from '../../../storage/store/row-transfers.js';
import type { Explanation } from '../../types/domain.js';
import type { ReadContext, ReadOptions } from '../../types/reading.js';

/** The prop that marks a group as a placement, so that no other actor of its name can join it. */
export const asPlacement = Symbol('placement');

/** The prop by which a shard gets the versions of its keyed actors. */
export const asShard = Symbol('shard');

/** The reason with which a donor postpones a state transfer, while it drops states that cannot be encoded (rule Z8). */
export const purgesFirst = 'it first drops the keys that cannot be sent';

/** The reason and the remedy if a shard and another group have the same name (rule Z1). */
export function nameClash(group: string): string {
  return `'${group}' names both a group and a shard of the sharded actors '${ownerOfGroup(group)}': give one of them another name`;
}

/** A failed message, for operators. */
export interface FailedEntry {
  readonly id: string;
  readonly row: () => { time: number; why: string; wasAsked: boolean; message: Uint8Array };
  /** Retries or removes the message, if a layer keeps it. Resolves when the shard has committed that step. */
  settle?(step: 'retry' | 'afresh' | 'remove'): Promise<'done' | 'unknown'>;
}

/** The messages that a layer keeps in this node's replica of a shard. */
export interface LayerBacklog {
  pending(): Pick<Explanation, 'timers' | 'inbox' | 'failed'>;
  /** Some messages that keep failing, and will run again. */
  retries(): ShownRetry[];
  failedCount(): number;
  /** The failed messages, without the first `offset`. */
  failed(offset: number): AsyncIterable<FailedEntry>;
  failure(id: string): Promise<FailedEntry | undefined>;
}

/** What this node knows of one shard, to route its own calls and to admit the requests of other nodes. */
export interface ShardRoute {
  /** The name of the actors, and the shard's number. */
  readonly address: ShardName;
  /** The requests that this node has made to the shard, and those of them that have ended. */
  begun: number;
  ended: number;
  /** The group that holds the shard, if this node knows one. A split may just have taken the shard away from it. */
  readonly group: string | undefined;
  /** The function of the shard's members; undefined once the actors have stopped at this node. */
  readonly f: unknown;
  /** The class of the keyed refs, if a layer gives them methods. */
  readonly refClass: unknown;
  /**
   * Transfers the stored rows of the group that begins at this shard. Undefined if that group can store no rows here.
   */
  readonly rows: RowTransfers | undefined;
  /** The messages that the layer keeps; undefined without a layer, or if this node has no replica. */
  backlog(): LayerBacklog | undefined;
  /** The error for a new call, if the shard cannot serve it. */
  refusal(): Error | undefined;
  /** The error for a message that the layer refuses: see `ShardLayer.checkMessage`. */
  checkMessage(message: unknown): Error | undefined;
  /** The error for a call that has failed, if the shard is the cause. */
  failure(maybeDone: boolean): Error | undefined;
  /** Why this program must not go on with a state that it has read from a log. */
  objectionTo(state: unknown): string | undefined;
  /** True if this node's replica of the shard is authoritative. Otherwise it is fenced: see {@link isFenced}. */
  isOpen(): boolean;
  /** True if the placement knows of a state of the shard, so that no initial state can replace it. */
  isRecorded(): boolean;
  /** True during a split, while the shard's new group can take its first state from the parent group. */
  isSplittingOff(): boolean;
  /** Makes all replicas drop the keys whose states cannot be sent. False if they cannot. */
  purge(): boolean;
  /** A key as logs may show it. */
  label(key: string): string;
  /** Why a call has timed out, if a function is the cause. `isDelivered`: the shard has it, and nobody has replied. */
  whyLate(key: string | undefined, isDelivered: boolean): string | undefined;
  /** Whether the key has a state: see `LayerPort.has`. */
  has(key: string): Promise<boolean>;
  /** `read` for a keyed actor. */
  read(key: string, f: (state: unknown, at: ReadContext) => unknown, options?: ReadOptions): Promise<unknown>;
}

/** This node's queue of requests to a shard that may move to another group: see messages/lanes.ts. */
export interface ShardLane {
  /** Schedules a check for waiting requests that can be sent now. */
  review(): void;
}

/** What {@link groupHolding} needs of a host. */
export interface Whereabouts {
  readonly shards: { readonly routes: ReadonlyMap<string, ShardRoute> };
  readonly incarnation: { readonly domain: Config | undefined };
}

/**
 * The group to which a message for this address goes; undefined while this node knows none (rule Z17). A name that is
 * no shard's address maps to itself. Any other result may be stale or a guess, so that group checks that it holds the
 * shard.
 */
export function groupHolding({ incarnation, shards }: Whereabouts, address: string): string | undefined {
  const route = shards.routes.get(address);
  const groups = incarnation.domain?.groups;
  const listed = route?.group;
  if (listed === address || (listed !== undefined && groups !== undefined)) return listed;
  if (groups?.has(address)) return address;
  if (!isAddress(address) || shardAt(address) === 0) return address;
  // a node that has spawned the actors will soon get the table of shards, and need not guess
  if (groups === undefined || route?.f || !placedShard(groups, address)) return undefined;
  return groupAtOrBelow(address, (group) => groups.has(group));
}

/**
 * True if a member's replica of a shard is not authoritative. It then admits no request, fires no timer and sends
 * nothing.
 */
export function isFenced(member: { host: Whereabouts; group: string }): boolean {
  return member.host.shards.routes.get(member.group)?.isOpen() === false;
}

/**
 * A node's report to a placement of the shards' WALs that lie unused in its directory: see member/durable/idle-logs.ts.
 */
export interface IdleLogs {
  /** The node that has the logs. Unless it is a member of the placement, another node multicasts the report for it. */
  readonly node: string;
  /** The cause and its remedy. */
  readonly why: string;
  /** True if the node's program has spawned the actors and is incompatible, so that waiting is of no use. */
  readonly isMisfit: boolean;
  /** The lineage (the domain's history since one bootstrap) to which the view numbers in `logs` belong. */
  readonly domain: string;
  /** The last view of each log; 0 if that is forgotten, or was in another lineage. */
  readonly logs: readonly (readonly [shard: number, view: number])[];
}

/** A send or timer that keeps failing. */
export interface ShownRetry {
  /** Its object and its method. */
  readonly title: string;
  readonly bytes: number;
  /**
   * The number of its failures, in words that follow the title. The inspector shows them even to a visitor without its
   * access token.
   */
  readonly why: string;
}
