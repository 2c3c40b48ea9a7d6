/** Shards for `nact-groups disk`: which of them a directory has, and how a keyed actor's function applies their logs. */
import { storedShard } from '../../lib/membership/shards.js';
import { parseShardGroup } from '../../lib/shard-names.js';
import type { Settings } from '../sharding/settings.js';
import { shardFunction, shardProps } from '../sharding/shard/shard.js';
import type { ShardState } from '../sharding/shard/state.js';
import type { Apply, Functions } from './disk-functions.js';
import { lastVotes, type Survey } from './disk-survey.js';

/** Sharded actors, and the numbers of their shards with a state in the directory. */
export interface FoundShards {
  readonly name: string;
  readonly shards: number;
  readonly here: readonly number[];
}

/** The sharded actors of which the directory has a state. */
export function shardsIn({ logs }: Survey): FoundShards[] {
  const all = logs.flatMap(({ group, copy }) => (copy && parseShardGroup(group)) ?? []);
  return [...new Map(all.map(({ name, shards }) => [name, shards]))].map(([name, shards]) => {
    const here = new Set(all.flatMap((each) => (each.name === name && each.shards === shards ? each.shard : [])));
    return { name, shards, here: [...here].sort((a, b) => a - b) };
  });
}

/** True if a group is a shard. A log that comes without votes has only its name to tell. */
export function isShardIn(found: Survey, group: string): boolean {
  const stored = lastVotes(found)?.ledger.groupRecords;
  return (stored ? storedShard((name) => stored.has(name), group) : parseShardGroup(group)) !== undefined;
}

/** The functions of a shard, from a module with the function of its keyed actors. */
export function functionsOf(group: string, functions: Functions): Functions {
  const { apply, initial, linesOf } = functions;
  if (!apply) return functions;
  if (!initial)
    throw new Error(`'${group}' is a shard, so let the module export its actors' initialState or initialStateFunc`);
  const settings = initial as Settings;
  const f = shardFunction(apply, settings) as Apply;
  return {
    apply(state, message, ctx) {
      if ((state as ShardState).term && !settings.layer) throw new Error('objects need --objects, and no --module');
      return f(state, message, ctx);
    },
    onView: shardProps(settings).onView as Apply,
    linesOf,
  };
}
