/**
 * One actor for each key, over all machines: see docs/sharding.md.
 *
 * @module nact-groups/sharding
 */
export { spawnSharded } from './spawn.js';
export type {
  GroupedPlacement,
  KeyedContext,
  KeyedFunc,
  Placement,
  Sharded,
  ShardedProps,
  ShardPlacement,
  SpawnedSharded,
} from './types.js';
export { watch, watchEntry } from './watch.js';
