/** The map behind the stores for sessions and Keyv, with or without shards. */
import type { Ref } from 'nact';
import { environment, type GroupsOptions } from '../../groups/api/index.js';
import {
  type MapEntry,
  type ShardedMap,
  type ShardOptions,
  sharedMap,
  type SharedMap,
  type SharedMapOptions,
} from '../../toolkit/index.js';
import { checkedFlag, openOn } from './node.js';

type StoreOptions<Value> = Omit<SharedMapOptions<Value>, 'replica'> & ShardOptions;

/** The most calls that a method for many keys has under way. */
const batch = 1000;

/** Calls `f` for each item, and resolves with the results. */
export async function inBatches<Item, Result>(
  items: readonly Item[],
  f: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  for (let at = 0; at < items.length; at += batch)
    results.push(...(await Promise.all(items.slice(at, at + batch).map(f))));
  return results;
}

/** The map of a store, on its node. */
export class StoreMap<Value> {
  readonly map: SharedMap<Value> | ShardedMap<Value>;
  /** The same map, if this process has all entries. */
  readonly whole: SharedMap<Value> | undefined;
  /** A read that sees every completed write. After it, a whole map has them all. */
  readonly read: (key: string) => Promise<MapEntry<Value> | undefined>;
  readonly close: () => Promise<void>;
  readonly now: () => number;
  /** What the next call has to wait for. */
  #turn: Promise<unknown> | undefined;

  constructor(where: Ref<never> | GroupsOptions, name: string, lease: boolean, options: StoreOptions<Value>) {
    const read = checkedFlag('lease', lease) ? 'latest' : 'fetch';
    const isSharded = options.shards !== undefined || options.replicas !== undefined;
    // the keys may be secrets, so no summary shows them
    const label = isSharded ? () => '(hidden)' : undefined;
    const { opened, system, release } = openOn(where, (node) => sharedMap<Value>(node, name, { ...options, label }));
    this.map = opened as typeof this.map;
    this.whole = 'entry' in opened && !environment(system).isScript ? opened : undefined;
    this.read = (key) => opened[read](key);
    this.close = () => opened.close().finally(release);
    this.now = environment(system).now;
  }

  /** Makes a call behind the earlier ones. Later ones wait for its start, or for its end if it has many `items`. */
  inTurn<T>(call: () => Promise<T>, items = 1): Promise<T> {
    const result = this.#turn?.then(call) ?? call();
    const end = () => this.#turn === turn && (this.#turn = undefined);
    const turn: Promise<unknown> | undefined = (this.#turn = (items > batch ? result : this.#turn)?.then(end, end));
    return result;
  }

  /** The keys that begin with a prefix. */
  async keys(prefix: string): Promise<string[]> {
    if (this.whole) await this.read(prefix);
    const keys = [...(this.whole?.keys() ?? [])].filter((key) => key.startsWith(prefix));
    if (!this.whole) for await (const key of this.map.keys(prefix)) keys.push(key);
    return keys;
  }

  /** The entries whose keys begin with a prefix, by the rest of their keys. */
  async *entries(prefix: string): AsyncGenerator<[string, Value], void> {
    const keys = await this.keys(prefix);
    for (let at = 0; at < keys.length; at += batch) {
      const part = keys.slice(at, at + batch);
      const fetched = this.whole ? [] : await Promise.all(part.map((key) => this.map.fetch(key)));
      for (const [index, key] of part.entries()) {
        const entry = this.whole?.entry(key) ?? fetched[index];
        if (entry) yield [key.slice(prefix.length), entry.value];
      }
    }
  }
}
