/** `sharedMap`, and the reads of a map with and without a replica. */
import type { Ref } from 'nact';
import type { Observable } from 'rxjs';
import { GroupRefused } from '../../index.js';
import { checkOptions } from '../base/checks.js';
import type { WaitOptions } from '../base/types.js';
import { checkWait, none } from '../base/waiting.js';
import { toolNames } from '../link/handle.js';
import { serveMap } from '../operating/map.js';
import { changesOf } from './changes.js';
import type { StoredEntry } from './entry.js';
import type { MapChange, MapEntry, RemoteMap, SharedMap, SharedMapOptions } from './types.js';
import { MapClient } from './writer.js';

const optionNames = [
  ...toolNames,
  'ttl',
  'initial',
  'maxEntries',
  'maxBytes',
  'whenFull',
  'durable',
  'whenCut',
  'merge',
];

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
  options?: SharedMapOptions<Value> & { readonly replica?: true | undefined },
): SharedMap<Value>;
/** Opens a map that other processes hold. */
export function sharedMap<Value = unknown>(
  parent: Ref<never>,
  name: string,
  options: SharedMapOptions<Value> & { readonly replica: false },
): RemoteMap<Value>;
/** Opens a map with or without a replica, as the options say. */
export function sharedMap<Value = unknown>(
  parent: Ref<never>,
  name: string,
  options: SharedMapOptions<Value>,
): SharedMap<Value> | RemoteMap<Value>;
export function sharedMap<Value>(
  parent: Ref<never>,
  name: string,
  options: SharedMapOptions<Value> = {},
): SharedMap<Value> | RemoteMap<Value> {
  checkOptions('sharedMap', options, optionNames);
  if (options.replica === false) return new Remote(parent, name, options);
  const map = new Local(parent, name, options);
  serveMap(map);
  return map;
}

class Local<Value> extends MapClient<Value> implements SharedMap<Value> {
  readonly changes: Observable<MapChange<Value>> = changesOf(this);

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
    if (!entry) return undefined;
    return {
      value: entry.read(this.env.codec) as Value,
      version: entry.version,
      expiresAt: entry.expiresAt === 0 ? undefined : entry.expiresAt - this.link.lead,
    };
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

  /** A map that its group has refused must not look like an empty one. */
  get #entries(): ReadonlyMap<string, StoredEntry> | undefined {
    const { machine, over } = this.link;
    if (!machine && over instanceof GroupRefused) throw over;
    return machine?.entries;
  }
}

class Remote<Value> extends MapClient<Value> implements RemoteMap<Value> {
  async get(key: string, options?: WaitOptions): Promise<Value | undefined> {
    return (await this.fetch(key, options))?.value;
  }

  async has(key: string, options?: WaitOptions): Promise<boolean> {
    return (await this.fetch(key, options)) !== undefined;
  }

  async count(options: WaitOptions = none): Promise<number> {
    checkWait('count', options);
    return this.call(['count'], options);
  }
}
