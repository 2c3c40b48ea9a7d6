/** `sharedMap`, and the reads of a map with a replica. */
import type { Ref } from 'nact';
import type { Observable, Subscriber } from 'rxjs';
import { GroupRefused, NotAMember } from '../../groups/api/index.js';
import { checkOptions } from '../../groups/errors/checks.js';
import { lacksReplica } from '../../groups/errors/lacks-replica.js';
import { toolNames } from '../link/handle.js';
import { serveMap, serveShardedMap } from '../operating/map.js';
import type { ToolListener } from '../link/link.js';
import { timeOf } from '../link/machine.js';
import type { StoredEntry } from './entry.js';
import { MapClient, Remote } from './writer.js';
import { InShards, isSharded, refusals, shardNames } from './sharded/map.js';
import type { MapChange, MapEntry, RemoteMap, SpawnedMap, ShardOptions, SharedMap, SharedMapOptions } from './types.js';
import type { KeyChange, MapState } from './state.js';

const optionNames = [...toolNames, 'ttl', 'durable', ...Object.keys(refusals), ...shardNames];

/**
 * Opens a map that processes share. Each reads from its own memory, and all apply the writes in one order. Keys are
 * strings, and values are whatever a message can hold.
 *
 * @example
 * ```ts
 * const carts = sharedMap<string[]>(system, 'carts', { ttl: 30 * 60_000 });
 * await carts.update('ann', (old = []) => [...old, 'tea']); // no update is lost, whoever else writes
 * console.log(carts.get('ann'));
 * ```
 */
export function sharedMap<Value = unknown>(
  parent: Ref<never>,
  name: string,
  options?: SharedMapOptions<Value> & {
    readonly replica?: true | undefined;
    readonly shards?: undefined;
    readonly replicas?: undefined;
  },
): SharedMap<Value>;
/** Opens a map that keeps each key in a few of its processes. */
export function sharedMap<Value = unknown>(
  parent: Ref<never>,
  name: string,
  options: SharedMapOptions<Value> & ShardOptions & ({ readonly shards: number } | { readonly replicas: number }),
): SpawnedMap<Value>;
/** Opens a map that other processes hold. */
export function sharedMap<Value = unknown>(
  parent: Ref<never>,
  name: string,
  options: SharedMapOptions<Value> & { readonly replica: false },
): RemoteMap<Value>;
/** Opens a map of whichever kind the options say. */
export function sharedMap<Value = unknown>(
  parent: Ref<never>,
  name: string,
  options: SharedMapOptions<Value> & ShardOptions,
): SharedMap<Value> | RemoteMap<Value>;
export function sharedMap<Value>(
  parent: Ref<never>,
  name: string,
  options: SharedMapOptions<Value> & ShardOptions = {},
): SharedMap<Value> | RemoteMap<Value> {
  checkOptions('sharedMap', options, optionNames);
  if (isSharded(options)) {
    const sharded = new InShards<Value>(parent, name, options);
    serveShardedMap(sharded);
    return sharded;
  }
  if (options.replica === false) return new Remote(parent, name, options);
  const map = new Local(parent, name, options);
  if (map.hasReplica) serveMap(map);
  return map;
}

class Local<Value> extends MapClient<Value> implements SharedMap<Value> {
  readonly changes: Observable<MapChange<Value>> = this.observe((subscriber) => this.#follow(subscriber));

  get size(): number {
    return this.#entries?.size ?? 0;
  }

  get(key: string): Value | undefined {
    return this.#entries?.get(key)?.read(this.env.codec) as Value | undefined;
  }

  has(key: string): boolean {
    return this.#entries?.has(key) ?? false;
  }

  entry(key: string): MapEntry<Value> | undefined {
    const entry = this.#entries?.get(key);
    return entry && this.described(entry.read(this.env.codec), entry.version, entry.expiresAt);
  }

  *keys(): MapIterator<string> {
    yield* this.#entries?.keys() ?? [];
  }

  *values(): MapIterator<Value> {
    for (const [, value] of this) yield value;
  }

  *entries(): MapIterator<[string, Value]> {
    for (const entry of this.#entries?.values() ?? []) yield [entry.key, entry.read(this.env.codec) as Value];
  }

  [Symbol.iterator](): MapIterator<[string, Value]> {
    return this.entries();
  }

  forEach(f: (value: Value, key: string, map: ReadonlyMap<string, Value>) => void, self?: unknown): void {
    for (const [key, value] of this) f.call(self, value, key, this);
  }

  /** Passes on the changes that this process applies from now on. The result ends that. */
  #follow(subscriber: Subscriber<MapChange<Value>>): () => void {
    const { link, env } = this;
    if (!this.hasReplica) throw new NotAMember(link.group, lacksReplica('give the map shards and watch a key'));
    let known = link.machine;
    const notice = ([kind, now, old]: KeyChange) => {
      const change = { kind, key: (now ?? old)?.key, value: now?.read(env.codec), old: old?.read(env.codec) };
      subscriber.next(change as MapChange<Value>);
    };
    const opened = () => {
      const before = known?.entries ?? new Map<string, StoredEntry>();
      const fresh = link.machine as MapState;
      known = fresh;
      for (const change of differences(before, fresh.entries, timeOf(link))) notice(change);
    };
    const listener: ToolListener = { notice, opened, failed: (why) => subscriber.error(why) };
    link.listeners.add(listener);
    link.observers += 1;
    return () => {
      link.listeners.delete(listener);
      link.observers -= 1;
    };
  }

  /** A map that its group has refused must not look like an empty one. */
  get #entries(): ReadonlyMap<string, StoredEntry> | undefined {
    const { machine, over, group } = this.link;
    if (!this.hasReplica) throw new NotAMember(group, lacksReplica('read a key with await map.fetch(key)'));
    if (!machine && over instanceof GroupRefused) throw over;
    return machine?.entries;
  }
}

function* differences(before: MapState['entries'], after: MapState['entries'], now: number): Iterable<KeyChange> {
  for (const [key, old] of before) {
    if (!after.has(key)) yield [old.expiresAt > 0 && old.expiresAt <= now ? 'expired' : 'deleted', undefined, old];
  }
  for (const [key, entry] of after) {
    const old = before.get(key);
    if (old?.version !== entry.version) yield ['set', entry, old];
  }
}
