/** The digest of a shard covers only the keys that have had messages since the last digest or view. */
import { digestOf } from '../../groups/api/digest-of.js';
import type { ShardState } from './state.js';

/** Those keys, for one node's groups of some actors. They are no part of a state, and outlast upgrades and reloads. */
export class TouchedKeys {
  /** By the index of timers, which a state keeps in an upgrade. */
  readonly #keys = new WeakMap<ShardState['timers'], Set<string>>();

  reset({ timers }: ShardState): void {
    this.#keys.set(timers, new Set());
  }

  add({ timers }: ShardState, key: string): void {
    this.#keys.get(timers)?.add(key);
  }

  /** The digest of the touched keys, which then count as untouched. */
  takeDigest({ actors, timers }: ShardState): string {
    const keys = this.#keys.get(timers);
    const states = Array.from(keys ?? [], (key) => actors.get(key));
    keys?.clear();
    return digestOf([actors.size, states]);
  }
}
