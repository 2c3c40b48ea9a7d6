/** What the runtime knows of sharded actors. The rest is in sharding/, which only their users load. */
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

/** Why a donor turns a joiner away for a moment (rule Z8). */
export const purgesFirst = 'it first drops the keys that cannot be sent';

/** The reason and the remedy if a shard and another group have the same name (rule Z1). */
export function nameClash(group: string): string {
  return `'${group}' names both a group and a shard of the sharded actors '${ownerOfGroup(group)}': give one of them another name`;
}

/** A failed message, for operators. */
export interface Failure {
  readonly id: string;
  readonly row: () => { time: number; why: string; wasAsked: boolean; message: Uint8Array };
  /** Only for that of a layer. Resolves when the shard cannot lose the step. */
  settle?(step: 'retry' | 'afresh' | 'remove'): Promise<'done' | 'unknown'>;
}

/** The messages that a layer keeps in this node's replica of a shard. */
export interface LayerBacklog {
  pending(): Pick<Explanation, 'timers' | 'inbox' | 'failed'>;
  /** Some messages that keep failing, and will run again. */
  retries(): ShownRetry[];
  failedCount(): number;
  /** All but the first `offset`. */
  failed(offset: number): AsyncIterable<Failure>;
  failure(id: string): Promise<Failure | undefined>;
}

/** A shard, as the calls of this node and the requests of others meet it. */
export interface ShardRoute {
  /** The name of the actors, and the shard's number. */
  readonly address: ShardName;
  /** The requests that this node has made to the shard, and those of them that have ended. */
  begun: number;
  ended: number;
  /** The group that holds the shard, if this node knows one. A split may just have taken the shard away from it. */
  readonly group: string | undefined;
  /** The function of the shard's members; undefined once this node's part in it has ended. */
  readonly f: unknown;
  /** The class of the keyed refs, if a layer gives them methods. */
  readonly refClass: unknown;
  /** Of the group that begins at the shard. Undefined if that can have no tablets here. */
  readonly rows: RowTransfers | undefined;
  /** Undefined without a layer or a replica. */
  backlog(): LayerBacklog | undefined;
  /** The error for a new call, if the shard cannot serve it. */
  refusal(): Error | undefined;
  /** See `ShardLayer.checkMessage`. */
  checkMessage(message: unknown): Error | undefined;
  /** The error for a call that has failed, if the shard is the cause. */
  failure(maybeDone: boolean): Error | undefined;
  /** Why this program must not go on with a state that it has read from a log. */
  objectionTo(state: unknown): string | undefined;
  /** True if this node's member of the shard has the state that counts. */
  isOpen(): boolean;
  /** True if the placement knows of a state of the shard, so that no initial state can replace it. */
  isRecorded(): boolean;
  /** True while the shard's group can begin from the one that has split it off. */
  isSplittingOff(): boolean;
  /** Makes all replicas drop the keys whose states cannot be sent. False if they cannot. */
  purge(): boolean;
  /** A key as logs may show it. */
  label(key: string): string;
  /** Why a call has timed out, if a function is the cause. `isDelivered`: the shard has it, and nobody has replied. */
  whyLate(key: string | undefined, isDelivered: boolean): string | undefined;
  /** See `LayerPort.has`. */
  has(key: string): Promise<boolean>;
  /** `read` for a keyed actor. */
  read(key: string, f: (state: unknown, at: ReadContext) => unknown, options?: ReadOptions): Promise<unknown>;
}

/** This node's requests to a shard that another group than its address may hold: see messages/lanes.ts. */
export interface ShardLane {
  /** Soon sends those that need wait no longer. */
  review(): void;
}

/** What {@link groupHolding} needs of a host. */
export interface Whereabouts {
  readonly shards: { readonly routes: ReadonlyMap<string, ShardRoute> };
  readonly incarnation: { readonly domain: Config | undefined };
}

/**
 * The group for a message to this name; undefined while this node knows none (rule Z17). A name that no shard can have is
 * its own group. Any other result than the name may be outdated or a guess, so that group checks its range.
 */
export function groupHolding({ incarnation, shards: { routes } }: Whereabouts, address: string): string | undefined {
  const route = routes.get(address);
  const groups = incarnation.domain?.groups;
  const listed = route?.group;
  if (listed === address || (listed !== undefined && groups !== undefined)) return listed;
  if (groups?.has(address)) return address;
  if (!isAddress(address) || shardAt(address) === 0) return address;
  // a node that runs the actors is about to get their table
  if (groups === undefined || route?.f || !placedShard(groups, address)) return undefined;
  return groupAtOrBelow(address, (group) => groups.has(group));
}

/** True if a member has a state of a shard that must not count: it lets no request in, fires no timer and sends nothing. */
export function isFenced(member: { host: Whereabouts; group: string }): boolean {
  return member.host.shards.routes.get(member.group)?.isOpen() === false;
}

/** What a node tells a placement of the logs that it does not use: see member/durable/idle-logs.ts. */
export interface IdleLogs {
  /** The node that has them. The message's sender is only its contact, unless that node is a member of the placement. */
  readonly node: string;
  /** The cause and its remedy. */
  readonly why: string;
  /** True if its program has tried and does not fit, so that waiting is of no use. */
  readonly isMisfit: boolean;
  /** The lineage in which the views count. */
  readonly domain: string;
  /** The last view of each log; 0 if that is forgotten, or was in another lineage. */
  readonly logs: readonly (readonly [shard: number, view: number])[];
}

/** A send or timer that keeps failing. */
export interface ShownRetry {
  /** Its object and its method. */
  readonly title: string;
  readonly bytes: number;
  /** The number of its failures, in words that follow the title. The inspector shows them without its token. */
  readonly why: string;
}
