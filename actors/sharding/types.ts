/** Sharded actors as their users see them. */
import type { Observable } from 'rxjs';
import type { ReplicatedContext } from '../groups/types/composing.js';
import type { GroupRef } from '../groups/types/group-ref.js';
import type { VersionProps } from '../groups/types/versions.js';

/**
 * The context of a keyed actor's function. `self` is its keyed ref, and the names of its timers are its own. `view`,
 * `position` and `time` are those of its shard.
 *
 * @example
 * ```ts
 * const cart = (skus: string[], sku: string, ctx: KeyedContext<string>): string[] => {
 *   if (sku === 'expire') ctx.remove();
 *   else ctx.after(30 * 60_000, 'expire', { name: 'idle' });
 *   return [...skus, sku];
 * };
 * ```
 */
export interface KeyedContext<Msg = never, Answer = unknown> extends ReplicatedContext<Msg, Answer> {
  readonly key: string;
  /**
   * Ends this actor when the function returns: its state and its timers go. What it has sent still arrives. The next
   * message to the key begins with the initial state.
   */
  readonly remove: () => void;
  /**
   * Returns a whole number above all that this key has had, also before a `remove`. That suits a version. It follows the
   * clock, so it grows even if the shard begins anew.
   */
  readonly stamp: () => number;
  /** Who has sent the message: the name of a group for a `ctx.send`, or else the id of a node. */
  readonly source?: string;
  /** For objects: the replicated state that all keys of the shard share. Undefined for other actors. */
  readonly shared?: unknown;
}

/**
 * The function of keyed actors. If it returns nothing, the state stays.
 *
 * @example
 * ```ts
 * const count: KeyedFunc<number, 'visit', number> = (visits, _visit, ctx) => {
 *   ctx.reply(visits + 1);
 *   return visits + 1;
 * };
 * ```
 */
export type KeyedFunc<State, Msg, Answer = unknown> = (
  state: State,
  msg: Msg,
  ctx: KeyedContext<Msg, Answer>,
) => NoInfer<State> | void | Promise<NoInfer<State> | void>;

/**
 * Props of {@link spawnSharded}.
 *
 * @example
 * ```ts
 * const props: ShardedProps<string[]> = { initialState: [], shards: 128, replicas: 3, spreadBy: 'zone' };
 * ```
 */
export interface ShardedProps<State> extends VersionProps<State> {
  /** Each actor begins with a copy of this. */
  readonly initialState?: State | undefined;
  /** Makes the state with which an actor begins, in place of `initialState`. All replicas must make the same. */
  readonly initialStateFunc?: ((actor: { readonly key: string }) => State) | undefined;
  /** Makes an actor's state from the one that comes from a disk or from another process. Default: that one itself. */
  readonly restore?: ((stored: never, actor: { readonly key: string }) => State | Promise<State>) | undefined;
  /**
   * After so many positions of a shard, its replicas compare the actors that have had messages. One that differs from
   * most sets its shard aside, and fetches theirs. The same in all processes. Default 0: never.
   */
  readonly digests?: number | undefined;
  /**
   * The number of shards, from 1 to 4,096. It is the same in all processes, and never changes. Take about twice the
   * greatest number of processes. Default 64.
   */
  readonly shards?: number | undefined;
  /** How many processes hold each shard, from 1 to 9. The last process to start sets it for all. Default 3. */
  readonly replicas?: number | undefined;
  /** With false, this process holds no shard, and only calls. Default true. */
  readonly replica?: boolean | undefined;
  /**
   * A field of the nodes' `metadata`, such as `'zone'`. The replicas of a shard go to nodes that differ in it, as far as
   * possible. With and without it, they go to different machines.
   */
  readonly spreadBy?: string | undefined;
  /**
   * Keeps each shard in the `directory` of the nodes that hold it. The same in all of them. Default: true if the node has a
   * `directory`, unless `waitForHolders` is false.
   */
  readonly durable?: boolean | undefined;
  /** Messages between two snapshots of a durable shard, as for a replicated actor. */
  readonly snapshotEvery?: number | undefined;
  /**
   * Set this to true if the function never changes a state in place. A shard then goes on while it is sent to another
   * process, and actors share their initial state. Default false.
   */
  readonly immutable?: boolean | undefined;
  /**
   * Default true: calls to a shard without a replica fail with `ShardLost`. With false it begins anew, and its
   * actors are lost. That suits a cache in memory.
   */
  readonly waitForHolders?: boolean | undefined;
  /** How many shards a process receives at a time, and how many it gives away for balance. Default 4. */
  readonly moves?: number | undefined;
  /**
   * After a process has gone, no shard moves for balance until none has come or gone for so many milliseconds. So a
   * rolling restart causes no moves to and fro. Repair never waits. Default 30,000.
   */
  readonly rebalanceAfter?: number | undefined;
  /**
   * Says how logs, errors, `explain`, `watch` and the inspector show a key. Give it if keys are secrets, such as
   * session ids: `(key) => key.slice(0, 4) + '…'`. Default: the key itself.
   */
  readonly label?: ((key: string) => string) | undefined;
  /**
   * With true, all shards begin in one group, which splits as it grows. It is for authors of libraries: one `await` then
   * blocks all keys. It needs `immutable: true` and `compare: false`, and neither `restore` nor `digests`. Default false.
   */
  readonly packed?: boolean | undefined;
}

/**
 * Where one shard is. Nodes are given by their names.
 *
 * @example
 * ```ts
 * const isAtRisk = ({ holders }: ShardPlacement) => holders.length < 2;
 * ```
 */
export interface ShardPlacement {
  readonly shard: number;
  /**
   * `starting`: it is about to begin, or to be read from a disk, or waits for a program that fits it. `short`: it works,
   * with too few replicas. `moving`: a replica is on its way to another node. `lost`: no running process has it.
   */
  readonly status: 'starting' | 'ok' | 'short' | 'moving' | 'lost';
  /** The nodes that have its state. */
  readonly holders: readonly string[];
  /** The nodes that are getting it. */
  readonly incoming: readonly string[];
  /** The holders that go when the others have it. */
  readonly outgoing: readonly string[];
}

/**
 * Where all shards are. All processes see the same placements in the same order, though one may skip some.
 *
 * @example
 * ```ts
 * const lostIn = ({ shards }: Placement) => shards.filter(({ status }) => status === 'lost');
 * ```
 */
export interface Placement {
  /** The names of the nodes that may hold shards. */
  readonly nodes: readonly string[];
  readonly replicas: number;
  readonly shards: readonly ShardPlacement[];
  /** True if every shard works, and nothing moves or is going to. */
  readonly isSettled: boolean;
}

/**
 * A placement as the library gives it.
 *
 * @example
 * ```ts
 * const hasSplit = ({ groups }: GroupedPlacement) => groups.length > 1;
 * ```
 */
export interface GroupedPlacement extends Placement {
  /** The shards of each group. Those have the same status and the same holders. */
  readonly groups: readonly { readonly first: number; readonly last: number }[];
}

/**
 * The actors of one name. `explain` of it shows where the shards are. `leave` and nact's `stop` hand this process's
 * shards over, and then end its part.
 *
 * @example
 * ```ts
 * const visits: Sharded<'visit', number> = spawnSharded(system, (n: number) => n + 1, 'visits', { initialState: 0 });
 * dispatch(visits.of('/tea'), 'visit');
 * console.log(await read(visits.of('/tea'), (n) => n), await visits.count());
 * ```
 */
export interface Sharded<Msg, State = unknown, Answer = unknown> extends GroupRef<never> {
  /**
   * The ref to the actor with this key, for `dispatch`, `multicast`, `ask`, `read` and `ctx.send`. It can travel in
   * messages. A process's messages to a key take effect once, and in their order. A key is a string of up to 4,096
   * characters.
   */
  of(key: string): GroupRef<Msg, State, Answer>;
  /** The number of a key's shard, from 0. */
  shardOf(key: string): number;
  /**
   * Resolves when every shard has begun or is lost. Rejects with `GroupRefused` if the other processes have
   * another number of shards. Calls need not wait for it.
   */
  ready(): Promise<void>;
  /** The current placement, once this process knows it, and later ones. */
  readonly placement: Observable<Placement>;
  /** The number of actors. Each shard counts at a moment of its own. */
  count(): Promise<number>;
  /** The keys of all actors, or those with this prefix, shard by shard. An actor that lives throughout comes once. */
  keys(prefix?: string): AsyncIterable<string>;
  /** Removes all actors with their timers. Each shard does so at a moment of its own. */
  clear(): Promise<void>;
  /**
   * Gives up a lost shard and the others of its group, for good. It begins anew, or from an older copy if a running
   * process has one. Resolves when it works again. Rejects with `InvalidOption` if the shard is not lost.
   */
  giveUp(shard: number): Promise<void>;
}

/**
 * What {@link spawnSharded} returns.
 *
 * @example
 * ```ts
 * const relieve = (actors: SpawnedSharded<never>, key: string) => actors.split(actors.shardOf(key));
 * ```
 */
export interface SpawnedSharded<Msg, State = unknown, Answer = unknown> extends Sharded<Msg, State, Answer> {
  /** The current placement, once this process knows it, and later ones. */
  readonly placement: Observable<GroupedPlacement>;
  /**
   * Splits the group that holds this shard into halves, and resolves when both work. Groups also split by themselves.
   * Rejects with `InvalidOption` if the group has only this shard, and with `ShardLost`.
   */
  split(shard: number): Promise<void>;
}
