/** Gives the group of a shard the versions of its keyed actors. */
import { inspect } from 'node:util';
import { messageOfThrown } from '../../storage/codec/thrown.js';
import type { Runtime } from '../../groups/host/runtime/runtime.js';
import { Budget, nextRound } from '../../groups/host/runtime/run-loop.js';
import { upgraded, type Version } from '../../groups/host/callbacks/versioning.js';
import type { ReplicatedProps } from '../../groups/types/props.js';
import type { Previous } from '../../groups/types/versions.js';
import type { Settings } from '../settings.js';
import type { KeyedFunc } from '../types.js';
import { type ShardMessage, shardProps } from './shard.js';
import type { Part, ShardState } from './state.js';
import type { TouchedKeys } from './touched-keys.js';

/** The function and the props of a shard in one version. */
export type ShardVersion = Version<ReplicatedProps<ShardState, ShardMessage>>;

/** A shard's versions, the oldest first. `wrap` makes a shard's function of a keyed one. */
export function shardVersions(
  runtime: Runtime,
  settings: Settings,
  touched: TouchedKeys,
  wrap: (f: KeyedFunc<unknown, unknown>, own: Settings) => Previous<unknown>['f'],
): ShardVersion[] {
  return settings.versions.map((props) => {
    const { version, f, restore, initialState, initialStateFunc, immutable = false } = props;
    const own = { ...settings, initialState, initialStateFunc, isImmutable: immutable };
    return {
      ...shardProps(own, touched),
      ...{ version, f: wrap(f as KeyedFunc<unknown, unknown>, own) },
      restore:
        restore &&
        ((state: ShardState) => converted(runtime, own, state, (actor, key) => restore(actor as never, { key }))),
    };
  });
}

/** Upgrades all actors of a shard, or rejects. */
export function upgradeShard(
  runtime: Runtime,
  settings: Settings,
  state: ShardState,
  from: number,
  to?: number,
): Promise<ShardState> {
  return converted(runtime, settings, state, (actor, key) => upgraded(settings.versions, actor, key, from, to));
}

type Convert = (actor: unknown, key: string) => unknown;

/**
 * A group's state with each actor's state converted. That includes a split-off half, since the child takes its parent's
 * version.
 */
async function converted(
  runtime: Runtime,
  settings: Settings,
  state: ShardState,
  convert: Convert,
): Promise<ShardState> {
  const { others, parting } = state;
  const convertAll = async (parts: readonly Part[]): Promise<Part[]> => {
    const done: Part[] = [];
    for (const part of parts) done.push(await convertedPart(runtime, settings, part, convert));
    return done;
  };
  return {
    ...(await convertedPart(runtime, settings, state, convert)),
    ...(others && { others: await convertAll(others) }),
    ...(parting && { parting: { ...parting, parts: await convertAll(parting.parts) } }),
  };
}

/** Converts the actors of one shard, and yields to the event loop now and then. */
async function convertedPart<Own extends Part>(
  { scheduler }: Runtime,
  { label }: Settings,
  state: Own,
  convert: Convert,
): Promise<Own> {
  const actors = new Map<string, unknown>();
  let budget = new Budget(scheduler);
  for (const [key, actor] of state.actors) {
    try {
      const next = await convert(actor, key);
      actors.set(key, next === undefined ? actor : next);
    } catch (cause) {
      throw new Error(`key ${inspect(label(key))}: ${messageOfThrown(cause)}`, { cause });
    }
    if (!budget.spend()) continue;
    await nextRound(scheduler);
    budget = new Budget(scheduler);
  }
  return { ...state, actors };
}
