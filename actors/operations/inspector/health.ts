/** Judges a type of objects or a tool: whether it is well, and if not, why. */
import { type ShardCounts, shardStatuses } from '../../groups/host/member-parts/sharded-status.js';
import { type StuckMessages, stuckIn, type Troubles } from '../../groups/admin/troubles.js';
import type { GroupSeen, Health } from './format.js';

/** A count, how grave it is, and its words for one and for many. */
type Finding = readonly [count: number, level: 'warn' | 'bad', one: string, many: string];

/** `said` has the answers of a type's members, as `TroublePoll.of` gives them. It is null for a tool without shards. */
export function healthOf(
  group: GroupSeen,
  said: readonly (Troubles | null | undefined)[] | null,
  hasQuorum: boolean,
): Health {
  const answers = said?.flatMap((each) => each ?? []) ?? [];
  const seen = stuckIn(group.sends ?? []);
  // a node that has not answered yet may have reported its sends
  const total = (kind: keyof StuckMessages): number =>
    Math.max(
      seen[kind],
      answers.reduce((sum, each) => sum + each[kind], 0),
    );
  const [failing, failed] = [total('failing'), total('failed')];
  const failedJobs = said ? 0 : figureIn(group, 'failed');
  const unreadable = new Set(answers.flatMap((each) => each.unreadable)).size;
  const counts = said && (countsIn(group) ?? answers.find((each) => each.counts)?.counts);
  const findings = (
    [
      [counts?.lost ?? 0, 'bad', 'shard is lost', 'shards are lost'],
      [unreadable, 'bad', 'object was unreadable', 'objects were unreadable'],
      [failing, 'bad', 'message keeps failing', 'messages keep failing'],
      [failed, 'bad', 'message has failed', 'messages have failed'],
      [failedJobs, 'bad', 'job has failed', 'jobs have failed'],
      [counts?.starting ?? 0, 'warn', 'shard is starting', 'shards are starting'],
      [counts?.short ?? 0, 'warn', 'shard lacks replicas', 'shards lack replicas'],
      [total('held'), 'warn', 'message is held', 'messages are held'],
    ] satisfies Finding[]
  ).filter(([count]) => count > 0);
  const words = findings.map(([count, , one, many]) => `${count} ${count === 1 ? one : many}`);
  if (!hasQuorum) words.unshift('no quorum');
  const figures = { failing, failed: failed + failedJobs, unreadable };
  const isBad = !hasQuorum || findings.some(([, level]) => level === 'bad');
  if (words.length > 0) return { level: isBad ? 'bad' : 'warn', words: words.join(', '), ...figures };
  const isKnown = said ? counts && !said.includes(undefined) : group.summary;
  return isKnown ? { level: 'good', words: 'ok', ...figures } : { level: 'unknown', words: 'not known', ...figures };
}

/** The first table of sharded actors counts their shards by status. */
function countsIn(group: GroupSeen): ShardCounts | undefined {
  if (!group.summary?.[0]?.rows[0]) return undefined;
  return Object.fromEntries(shardStatuses.map((status) => [status, figureIn(group, status)])) as ShardCounts;
}

/** The number below this head in the group's first table, or else 0. */
function figureIn({ summary }: GroupSeen, head: string): number {
  const { columns = [], rows = [] } = summary?.[0] ?? {};
  const cell = rows[0]?.[columns.indexOf(head)];
  return typeof cell === 'number' ? cell : 0;
}
