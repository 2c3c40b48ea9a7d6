/** Which shards the logs of a directory hold. A group reaches up to the next one that the ledger or a log names. */
import { storedShard } from '../../../lib/membership/shards.js';
import { rangesOf, type ShardRange } from '../../../lib/shard-names.js';
import { lastVotes, type Survey } from './disk-survey.js';

/** A group with the name of a shard. */
export interface StoredRange extends ShardRange {
  /** False if the ledger shows that it only has such a name. Logs that come without votes have only their names to tell. */
  readonly isShard: boolean;
  /** True if the directory has its state. */
  readonly isHere: boolean;
}

/** All such groups, in the order of their shards. */
export function rangesIn(found: Survey): StoredRange[] {
  const last = lastVotes(found);
  const records = (last ?? found.votes[0])?.ledger.groupRecords;
  const here = new Set(found.logs.flatMap(({ group, copy }) => (copy ? group : [])));
  const logged = new Set(found.logs.map(({ group }) => group));
  const stored = new Set([...(records?.keys() ?? [])].filter((group) => storedShard(records ?? here, group)));
  const packed = new Set(rangesOf(stored).flatMap((range) => (range.last > range.shard ? range.name : [])));
  // a child that has not got its state yet is still in the log of its parent
  const isUnborn = ({ name, group, shard }: ShardRange): boolean =>
    packed.has(name) && shard > 0 && logged.has(group) && records?.get(group)?.isWhole === true;
  const begun = rangesOf(stored).flatMap((range) => (isUnborn(range) ? [] : range.group));
  const wide = new Set(found.logs.flatMap(({ group, sends }) => ((sends.width ?? 1) > 1 ? group : [])));
  return rangesOf(new Set([...here, ...begun])).map((range) => {
    const isShard = !last || stored.has(range.group) || wide.has(range.group);
    const isEndKnown = stored.has(range.group) || (wide.has(range.group) && found.folders.length > 0);
    return { ...range, last: isEndKnown ? range.last : range.shard, isShard, isHere: here.has(range.group) };
  });
}

/** The shards of these groups. */
export function shardsOf(ranges: readonly ShardRange[]): number[] {
  return ranges.flatMap(({ shard, last }) => Array.from({ length: last - shard + 1 }, (_, i) => shard + i));
}

/** The sharded actors of which the directory has a state. `here` are the numbers of the shards with one. */
export function shardsIn(found: Survey): { name: string; shards: number; here: number[] }[] {
  const all = rangesIn(found).filter(({ isHere }) => isHere);
  return Array.from(
    Map.groupBy(all, ({ name }) => name),
    ([name, ranges]) => {
      const { shards } = ranges.at(-1) as StoredRange;
      return { name, shards, here: shardsOf(ranges.filter((each) => each.shards === shards)) };
    },
  );
}
