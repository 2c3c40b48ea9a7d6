/** The digest of a shard covers only the keys that have had messages since the last digest or view. */
import { digestOf } from '../../groups/api/digest-of.js';
import type { ShardState } from './state.js';

/** The touched keys of one node's groups. They are not replicated, and outlast upgrades and reloads. */
export class TouchedKeys {
  /** By a state's index of timers, which keeps its identity when an upgrade replaces the state. */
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
