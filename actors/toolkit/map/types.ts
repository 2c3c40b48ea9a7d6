/** A shared map as its users see it. */
import type { Observable } from 'rxjs';
import type { Tool, ToolOptions, WaitOptions } from '../base/types.js';

/**
 * Options of {@link sharedMap}. The limits hold for the whole map. Of the running processes that give one, the last to
 * open the map sets it.
 *
 * @example
 * ```ts
 * const cache: SharedMapOptions<string> = { ttl: 60_000, maxEntries: 10_000, whenFull: 'evict' };
 * sharedMap(system, 'pages', cache);
 * ```
 */
export interface SharedMapOptions<Value> extends ToolOptions {
  /** Entries that this object writes end after so many milliseconds. Default: never. */
  readonly ttl?: number | undefined;
  /** Entries that the map gets once in its life, where it lacks their keys. They must fit into one message. */
  readonly initial?: Iterable<readonly [string, Value]> | undefined;
  /** Default: no limit. */
  readonly maxEntries?: number | undefined;
  /** Limits the size of all keys and encoded values. A character counts as a byte. Default: no limit. */
  readonly maxBytes?: number | undefined;
  /**
   * At a limit, a write fails with {@link ToolFull} (`refuse`, the default) or evicts the entries written longest ago.
   */
  readonly whenFull?: 'refuse' | 'evict' | undefined;
  /**
   * Keeps the map in the node's `directory`. A write resolves when it is on all disks. Default: true with a `directory`,
   * unless `whenCut` is `'both'` or `waitForHolders` is false.
   */
  readonly durable?: boolean | undefined;
  /**
   * With `'both'`, every side of a partition goes on writing. When the sides meet, the last write of each key wins. All
   * replicas have to say the same. Default `'majority'`.
   */
  readonly whenCut?: 'majority' | 'both' | undefined;
  /**
   * Returns the value of a key that both sides have changed. `last` is the later write, and undefined stands for a
   * deletion. It may return undefined only if one side has deleted the key.
   *
   * Every replica calls it and must get the same result. If it throws, `last` stays and the log says so.
   */
  readonly merge?: ((last: Value | undefined, other: Value | undefined, key: string) => Value | undefined) | undefined;
}

/**
 * Options of a write to a map.
 *
 * @example
 * ```ts
 * const forAMinute: WriteOptions = { ttl: 60_000 };
 * await sharedMap<string>(system, 'codes').set('ann', '4711', forAMinute);
 * ```
 */
export interface WriteOptions extends WaitOptions {
  /** The entry ends after so many milliseconds; never with `Infinity`. Default: the map's `ttl`. */
  readonly ttl?: number | undefined;
}

/**
 * A value with its version.
 *
 * @example
 * ```ts
 * const seats = sharedMap<string>(system, 'seats');
 * const seen: MapEntry<string> | undefined = seats.entry('12a');
 * console.log(await seats.replace('12a', 'ann', seen?.version ?? 0)); // false if another write came first
 * ```
 */
export interface MapEntry<Value> {
  readonly value: Value;
  /** Grows with every write. */
  readonly version: number;
  /** In milliseconds since 1970; undefined for never. */
  readonly expiresAt: number | undefined;
}

/**
 * A change of one key.
 *
 * @example
 * ```ts
 * sharedMap<number>(system, 'prices').changes.subscribe(({ kind, key, value, old }: MapChange<number>) =>
 *   console.log(kind, key, old, value),
 * );
 * ```
 */
export type MapChange<Value> =
  | { readonly kind: 'set'; readonly key: string; readonly value: Value; readonly old: Value | undefined }
  | {
      readonly kind: 'deleted' | 'expired' | 'evicted';
      readonly key: string;
      readonly value: undefined;
      readonly old: Value;
    };

/**
 * The calls of a map that go through the group, in one order. A write resolves when every replica has received it, and
 * this one has applied it.
 *
 * @example
 * ```ts
 * const visit = (visits: MapWriter<number>, page: string) => visits.increment(page);
 * await visit(sharedMap<number>(system, 'visits'), '/tea');
 * ```
 */
export interface MapWriter<Value> extends Tool {
  /** Writes a copy of the value. */
  set(key: string, value: Value, options?: WriteOptions): Promise<void>;
  /** Writes up to 1,000 entries or 1 MiB in one step, all or none. More take several steps. */
  setMany(entries: Iterable<readonly [string, Value]>, options?: WriteOptions): Promise<void>;
  /** Writes only if the entry still has this version, and says whether it did. Version 0 stands for no entry. */
  replace(key: string, value: Value, version: number, options?: WriteOptions): Promise<boolean>;
  /**
   * Writes what `f` makes of a copy of the value, and resolves with that. Calls `f` again if another write came first.
   * Without any `ttl`, the entry keeps its end. Later writes wait for the update, so `f` must not await a write to this
   * map.
   */
  update(key: string, f: (old: Value | undefined) => Value | Promise<Value>, options?: WriteOptions): Promise<Value>;
  /** Adds `by` (default 1) to a number, and resolves with the sum. A new entry starts at 0; others keep their end. */
  increment(key: string, by?: number, options?: WriteOptions): Promise<number>;
  /** Starts the entry's `ttl` anew. Resolves with false if there is no entry. */
  touch(key: string, options?: WriteOptions): Promise<boolean>;
  /** Resolves with false if there was no entry. */
  delete(key: string, options?: WaitOptions): Promise<boolean>;
  /** Deletes all entries. */
  clear(options?: WaitOptions): Promise<void>;
  /** Reads an entry through the group, and so sees every write that any process has completed. */
  fetch(key: string, options?: WaitOptions): Promise<MapEntry<Value> | undefined>;
  /**
   * Sees every completed write too, but needs no message while this process has a replica and a lease. A lease assumes
   * that the nodes' clocks run at about the same rate.
   */
  latest(key: string, options?: WaitOptions): Promise<MapEntry<Value> | undefined>;
}

/**
 * A map that this process holds. Reads come from its own memory, which is empty until `ready()`. Values are frozen.
 *
 * @example
 * ```ts
 * const prices: SharedMap<number> = sharedMap(system, 'prices');
 * await prices.ready();
 * for (const [sku, price] of prices) console.log(sku, price);
 * ```
 */
export interface SharedMap<Value> extends MapWriter<Value>, ReadonlyMap<string, Value> {
  /** The value with its version and its end. */
  entry(key: string): MapEntry<Value> | undefined;
  /** Every change, in the same order everywhere. When this process gets the state, the differences come as changes. */
  readonly changes: Observable<MapChange<Value>>;
}

/**
 * A map that other processes hold, so reads have to wait too.
 *
 * @example
 * ```ts
 * const prices: RemoteMap<number> = sharedMap<number>(system, 'prices', { replica: false });
 * console.log(await prices.get('tea'));
 * ```
 */
export interface RemoteMap<Value> extends MapWriter<Value> {
  /** The value of a key. */
  get(key: string, options?: WaitOptions): Promise<Value | undefined>;
  /** True if the key has an entry. */
  has(key: string, options?: WaitOptions): Promise<boolean>;
  /** The number of entries. */
  count(options?: WaitOptions): Promise<number>;
}

/**
 * The options of {@link sharedMap} for a map that keeps each key in a few processes. Either `shards` or `replicas` makes
 * it so. Such a map takes no `initial`, no limits and no `whenCut: 'both'`.
 *
 * @example
 * ```ts
 * const spread = { shards: 128, replicas: 3, spreadBy: 'zone' } satisfies ShardOptions;
 * sharedMap(system, 'carts', spread);
 * ```
 */
export interface ShardOptions {
  /** The number of shards, from 1 to 4,096. It is the same in all processes, and never changes. Default 64. */
  readonly shards?: number | undefined;
  /** How many processes hold each shard, from 1 to 9. The last process to start sets it for all. Default 3. */
  readonly replicas?: number | undefined;
  /** A field of the nodes' `metadata`, such as `'zone'`. The replicas of a shard go to nodes that differ in it. */
  readonly spreadBy?: string | undefined;
  /**
   * Default true: calls to a shard without a replica fail with `ShardLost`. With false it begins empty. That suits a cache
   * in memory.
   */
  readonly waitForHolders?: boolean | undefined;
  /** Says how `explain`, `watch` and the inspector show one of the busiest keys. Default: the key itself. */
  readonly label?: ((key: string) => string) | undefined;
}

/**
 * A map that keeps each key in a few processes. A key has up to 4,096 characters. Calls to different keys have no common
 * order, so `setMany`, `clear` and `count` are not one step.
 *
 * @example
 * ```ts
 * const carts: ShardedMap<string[]> = sharedMap<string[]>(system, 'carts', { shards: 64, replicas: 3 });
 * await carts.set('ann', ['tea']);
 * for await (const key of carts.keys()) console.log(key, await carts.get(key));
 * ```
 */
export interface ShardedMap<Value> extends RemoteMap<Value> {
  /** All keys or those with this prefix, shard by shard. A key that has an entry throughout comes once. */
  keys(prefix?: string): AsyncIterable<string>;
  /** The key's present value and later ones; undefined while it has none. It never goes back, but may skip values. */
  watch(key: string): Observable<Value | undefined>;
  /** Gives up a lost shard with its entries, for good. Rejects with `InvalidOption` if the shard is not lost. */
  giveUp(shard: number): Promise<void>;
}

/**
 * What {@link sharedMap} returns with `shards`.
 *
 * @example
 * ```ts
 * const carts: SpawnedMap<string[]> = sharedMap<string[]>(system, 'carts', { shards: 64 });
 * await carts.split(0);
 * ```
 */
export interface SpawnedMap<Value> extends ShardedMap<Value> {
  /**
   * Splits the group that holds this shard into halves, and resolves when both work. Groups also split by themselves.
   * Rejects with `InvalidOption` if the group has only this shard, and with `ShardLost`.
   */
  split(shard: number): Promise<void>;
}
