/** Gives the group of a shard the versions of its keyed actors. */
import { inspect } from 'node:util';
import { messageOf } from '../../../transport/errors.js';
import type { Host } from '../../host/host.js';
import { Budget, nextRound } from '../../host/runtime/run-loop.js';
import { upgraded, type Version } from '../../host/callbacks/versioning.js';
import type { ReplicatedProps } from '../../types/props.js';
import type { Previous } from '../../types/versions.js';
import type { Settings } from '../settings.js';
import type { KeyedFunc } from '../types.js';
import { type ShardMessage, shardProps } from './shard.js';
import type { ShardState } from './state.js';

/** The function and the props of a shard in one version. */
export type ShardVersion = Version<ReplicatedProps<ShardState, ShardMessage>>;

/** A shard's versions, the oldest first. `wrap` makes a shard's function of a keyed one. */
export function shardVersions(
  host: Host,
  settings: Settings,
  wrap: (f: KeyedFunc<unknown, unknown>, own: Settings) => Previous<unknown>['f'],
): ShardVersion[] {
  return settings.versions.map((props) => {
    const { version, f, restore, initialState, initialStateFunc, immutable = false } = props;
    const own = { ...settings, initialState, initialStateFunc, isImmutable: immutable };
    return {
      ...shardProps(own),
      ...{ version, f: wrap(f as KeyedFunc<unknown, unknown>, own) },
      restore:
        restore &&
        ((state: ShardState) => converted(host, own, state, (actor, key) => restore(actor as never, { key }))),
    };
  });
}

/** Upgrades all actors of a shard, or rejects. */
export function upgradeShard(
  host: Host,
  settings: Settings,
  state: ShardState,
  from: number,
  to?: number,
): Promise<ShardState> {
  return converted(host, settings, state, (actor, key) => upgraded(settings.versions, actor, key, from, to));
}

/** A shard with a new state for each actor. The event loop goes on meanwhile. */
async function converted(
  { runtime: { scheduler } }: Host,
  { label }: Settings,
  state: ShardState,
  convert: (actor: unknown, key: string) => unknown,
): Promise<ShardState> {
  const actors = new Map<string, unknown>();
  let budget = new Budget(scheduler);
  for (const [key, actor] of state.actors) {
    try {
      const next = await convert(actor, key);
      actors.set(key, next === undefined ? actor : next);
    } catch (cause) {
      throw new Error(`key ${inspect(label(key))}: ${messageOf(cause)}`, { cause });
    }
    if (!budget.spend()) continue;
    await nextRound(scheduler);
    budget = new Budget(scheduler);
  }
  return { ...state, actors };
}
