/**
 * A storage adapter for Keyv, and so for cache-manager, got and other packages that take one.
 *
 * @module nact-groups/keyv
 */
import { EventEmitter } from 'node:events';
import { inspect } from 'node:util';
import type { Ref } from 'nact';
import { type GroupsOptions, InvalidOption } from '../../groups/api/index.js';
import type { ShardOptions, SharedMapOptions, WaitOptions } from '../../toolkit/index.js';
import { inBatches, StoreMap } from './maps.js';
import { checkedFlag, checkOptions, mapOptionNames, shardOptionNames } from './node.js';

/**
 * Options of {@link KeyvStore}.
 *
 * @example
 * ```ts
 * const cache = new KeyvStore(system, { name: 'pages', maxBytes: 50e6, whenFull: 'evict', linearizable: false });
 * ```
 */
export interface KeyvStoreOptions
  extends Omit<SharedMapOptions<unknown>, 'replica' | 'initial' | 'ttl'>, Omit<ShardOptions, 'label'> {
  /** The name of the shared map, which holds all namespaces. Default `keyv`. */
  readonly name?: string | undefined;
  /** At a limit, a write fails (`refuse`, the default) or evicts the entries written longest ago. */
  readonly whenFull?: 'refuse' | 'evict' | undefined;
  /**
   * By default a read sees every write that any process has completed. With true it always asks the group for that. With
   * false it reads this process's memory, also while cut off, and may miss the latest writes of others. A store with
   * shards cannot have false.
   */
  readonly linearizable?: boolean | undefined;
  /**
   * Reads need no message while the node has a lease, which assumes that the nodes' clocks run at about the same rate.
   * With false, each read asks the group. Default true.
   */
  readonly lease?: boolean | undefined;
}

/**
 * Keeps Keyv's entries in a map that processes share. `keyv.disconnect()` closes it.
 *
 * @example
 * ```ts
 * import Keyv from 'keyv';
 * const keyv = new Keyv(new KeyvStore({ domain: 'shop' }));
 * await keyv.set('tea', { price: 3 }, 60_000);
 * ```
 */
export class KeyvStore extends EventEmitter {
  /** Keyv 4 and 5 offer `iterator` only for a few dialects that they know by name. */
  readonly opts = { dialect: 'redis', url: '' };
  #namespace: string | undefined;
  /** The namespace of each Keyv that uses this store, by the Keyv's number. */
  readonly #namespaces = new Map<number, string>();
  #isShared = false;
  #isForKeyv6 = false;
  readonly #store: StoreMap<unknown>;
  readonly #isLinearizable: boolean;

  /** `where` is an actor system, or the options of `groups`. */
  constructor(where: Ref<never> | GroupsOptions, options: KeyvStoreOptions = {}) {
    super();
    checkOptions('KeyvStore', options, ['name', 'linearizable', 'lease', ...mapOptionNames, ...shardOptionNames]);
    const { name = 'keyv', linearizable, lease = true, ...ofMap } = options;
    this.#isLinearizable = checkedFlag('linearizable', linearizable === undefined || linearizable);
    if (!this.#isLinearizable && (ofMap.shards ?? ofMap.replicas) !== undefined)
      throw new InvalidOption(
        'a KeyvStore with shards has only some entries in its memory: remove linearizable: false',
      );
    this.#store = new StoreMap(where, name, checkedFlag('lease', lease) && linearizable !== true, ofMap);
  }

  /** Resolves when this process has a copy of the entries, or with shards when each has its replicas. */
  ready(options?: WaitOptions): Promise<void> {
    return this.#store.map.ready(options);
  }

  /**
   * Keyv 6 reads this when it takes the store, and no earlier Keyv does. The store declares nothing, and so gets a
   * `ttl` from every Keyv.
   */
  get capabilities(): undefined {
    this.#isForKeyv6 = true;
    return undefined;
  }

  /** The namespace that a Keyv has set last. */
  get namespace(): string | undefined {
    return this.#namespace;
  }

  /** Keyv sets this when it takes the store. */
  set namespace(namespace: string | undefined) {
    this.#namespace = namespace;
    // each Keyv first listens for errors, which tells another Keyv from one that changes its namespace
    const number = this.listenerCount('error');
    if (number > 0) this.#namespaces.set(number, namespace ?? '');
    this.#isShared = new Set(this.#namespaces.values()).size > 1;
  }

  /** The value of a key, as Keyv has serialized it. */
  async get<Value>(key: string): Promise<Value | undefined> {
    return (await this.getMany<Value>([key]))[0];
  }

  /** The values of several keys. */
  async getMany<Value>(keys: readonly string[]): Promise<(Value | undefined)[]> {
    if (!this.#mayReadLocally())
      return this.#each(keys, async (key) => (await this.#store.read(this.#keyOf(key)))?.value as Value | undefined);
    return keys.map((key) => {
      const { value, expiresAt = Infinity } = this.#store.whole?.entry(this.#keyOf(key)) ?? {};
      // the group removes an entry a moment after its end, and not at all while this process is cut off
      return expiresAt > this.#store.now() ? (value as Value) : undefined;
    });
  }

  /** True if the key has a value. */
  async has(key: string): Promise<boolean> {
    return (await this.get(key)) !== undefined;
  }

  /** Like `has`, for several keys. */
  async hasMany(keys: readonly string[]): Promise<boolean[]> {
    return (await this.getMany(keys)).map((value) => value !== undefined);
  }

  /** Writes a value that ends after `ttl` milliseconds; never with 0 or none. */
  async set(key: string, value: unknown, ttl?: number): Promise<boolean> {
    return this.setMany([{ key, value, ttl: ttl ?? 0 }]).then(() => true);
  }

  /** Writes several values, and resolves with true for each. Keyv 5 declares no result, but passes it on. */
  async setMany<Result = boolean[]>(
    entries: readonly { key: string; value: unknown; ttl?: number }[],
  ): Promise<Result> {
    await this.#each(entries, async ({ key, value, ttl }) => {
      if (ttl !== undefined && ttl < 0) await this.#store.map.delete(this.#keyOf(key));
      else await this.#store.map.set(this.#keyOf(key), value, ttl ? { ttl: Math.ceil(ttl) } : undefined);
    });
    return entries.map(() => true) as Result;
  }

  /** Resolves with false if the key had no value. */
  async delete(key: string): Promise<boolean> {
    return this.#store.inTurn(() => this.#store.map.delete(this.#keyOf(key)));
  }

  /** Resolves with true if each key had a value. For Keyv 6 it resolves with one such result for each key. */
  async deleteMany<Result = boolean>(keys: readonly string[]): Promise<Result> {
    const results = await this.#each(keys, async (key) => this.#store.map.delete(this.#keyOf(key)));
    return (this.#isForKeyv6 ? results : results.every(Boolean)) as Result;
  }

  /** Deletes the entries of this namespace. Rejects if Keyvs with different namespaces share the store. */
  async clear(): Promise<void> {
    const [store, prefix] = [this.#store, this.#keyOf('')];
    await store.inTurn(async () => inBatches(await store.keys(prefix), (key) => store.map.delete(key)), Infinity);
  }

  /** The keys and values of this namespace. */
  async *iterator<Value>(): AsyncGenerator<[string, Awaited<Value>], void> {
    await this.#store.inTurn(() => Promise.resolve());
    yield* this.#store.entries(JSON.stringify(this.#namespace ?? '')) as AsyncIterable<[string, Awaited<Value>]>;
  }

  /** Closes the store. The other processes keep the entries. */
  async disconnect(): Promise<void> {
    await (this.#store.map.status.state === 'wedged' ? this.#store.close() : this.#store.inTurn(this.#store.close));
  }

  #each<Item, Result>(items: readonly Item[], f: (item: Item) => Promise<Result>): Promise<Result[]> {
    return this.#store.inTurn(() => inBatches(items, f), items.length);
  }

  /** The quotes keep namespace `a` with key `b:c` apart from namespace `a:b` with key `c`. */
  #keyOf(key: string): string {
    return `${JSON.stringify(this.#isShared ? this.#namespaceOf(key) : (this.#namespace ?? ''))}${key}`;
  }

  /** A Keyv does not say who calls. So on a shared store, only the prefix of a key can tell its namespace. */
  #namespaceOf(key: string): string {
    const all = [...new Set(this.#namespaces.values())];
    const [namespace, other] = all.filter((each) => key.startsWith(`${each}:`));
    if (namespace !== undefined && other === undefined) return namespace;
    throw new InvalidOption(`the namespaces ${inspect(all)} share one KeyvStore: give each Keyv a store of its own`);
  }

  #mayReadLocally(): boolean {
    if (this.#isLinearizable) return false;
    const { asOf, state } = this.#store.map.status;
    return asOf > 0 && state !== 'left';
  }
}
