/**
 * Reads the entries of a group's shards, and merges them.
 *
 * Invariant: all that a page has of one shard is read at one moment. So no object is there twice, slips between two reads,
 * or has a state that belongs elsewhere.
 */
import { sizeOf } from '../../storage/codec/packed.js';
import { nextTurn } from '../../groups/host/runtime/sleep.js';
import type { Hit } from '../client/query-wire.js';
import type { Index } from '../model/index-functions.js';
import { failedTag, objectKeyIn, unreadableTag } from '../model/listing.js';
import { areas, under } from '../replica/rows/areas.js';
import type { Query } from '../replica/rows/queries.js';
import type { IndexEntry, Later, Span } from '../replica/rows/rows.js';
import type { Indexer } from './indexer.js';
import { stateOf } from './scan.js';

/** A count reads so many entries of all shards at once, and then so many of one shard at a time. */
const counted = { first: 64, most: 8192 };
/** A page's first read of states takes at most so many, since they may be large. */
const statesFirst = 64;

/** The first entries of one shard. `most` were wanted, and `states` of them with states. */
interface MergeInput {
  readonly indexer: Indexer;
  most: number;
  states: number;
  candidates: readonly IndexEntry[];
}

/** Compares by entries, in a span's direction. */
export function orderOf({ reverse }: Span): (one: IndexEntry, other: IndexEntry) => number {
  return reverse ? (one, other) => (one[0] > other[0] ? -1 : 1) : (one, other) => (one[0] < other[0] ? -1 : 1);
}

/** True if these do not fit into one answer. One object always does. */
export function areTooLarge(candidates: readonly IndexEntry[], bytesMax: number): boolean {
  let bytes = 0;
  for (const [entry, , state = ''] of candidates) bytes += 2 * Buffer.byteLength(entry) + sizeOf(state);
  return candidates.length > 1 && bytes > bytesMax;
}

/** Reads a shard's first entries in a span, and the first `states` of their states. Undefined if the term is over. */
function readSome(
  indexer: Indexer,
  { from, to, reverse }: Span,
  most: number,
  states = 0,
): Later<IndexEntry[] | undefined> {
  const { coordinator } = indexer;
  const span = { from: areas.entry + from, to: areas.entry + to, reverse };
  const read = (): IndexEntry[] => {
    const found: IndexEntry[] = [];
    for (const [row, length] of coordinator.rows.items.range(span)) {
      const key = objectKeyIn(row, length);
      if (found.push([row.slice(1), key, found.length < states ? stateOf(coordinator, key) : undefined]) === most)
        break;
    }
    return found;
  };
  return coordinator.isOver ? undefined : coordinator.load(read, read);
}

async function fill(inputs: readonly MergeInput[], span: Span): Promise<void> {
  const loads: Promise<unknown>[] = [];
  for (const input of inputs) {
    const found = readSome(input.indexer, span, input.most, input.states);
    const keep = (candidates: IndexEntry[] = []): void => {
      input.candidates = candidates;
    };
    if (found instanceof Promise) loads.push(found.then(keep));
    else keep(found);
  }
  await Promise.all(loads);
}

/** Some objects in an index's order, and the entry that follows them. */
interface IndexPage {
  readonly hits: Hit[];
  readonly next: string | undefined;
}

/** Undefined if it is too large. Stored shards mostly give it by one read for all. */
export async function pageAmong(
  indexers: readonly Indexer[],
  query: Query,
  bytesMax: number,
  hasStates = true,
): Promise<IndexPage | undefined> {
  const { limit } = query;
  const all = indexers.map(({ coordinator }) => coordinator.rows);
  const entries = await all[0]?.entriesAmong?.(all, query, {
    most: limit + 1,
    states: hasStates ? limit : 0,
    bytesMax,
  });
  if (!entries) return pageByShards(indexers, query, bytesMax, hasStates);
  const hits = entries.slice(0, limit) as Hit[];
  return areTooLarge(hits, bytesMax) ? undefined : { hits, next: entries[limit]?.[0] };
}

/**
 * A shard is read again until it has given enough entries, and then the states of those in the page. That ends under any
 * load, since its amounts only grow.
 */
async function pageByShards(
  indexers: readonly Indexer[],
  query: Query,
  bytesMax: number,
  hasStates: boolean,
): Promise<IndexPage | undefined> {
  const { limit } = query;
  const order = orderOf(query);
  const most = Math.ceil(limit / indexers.length) + 2;
  const inputs = indexers.map((indexer): MergeInput => ({ indexer, most, states: 0, candidates: [] }));
  for (let due = inputs; ;) {
    await fill(due, query);
    const merged = ([] as IndexEntry[]).concat(...inputs.map(({ candidates }) => candidates)).sort(order);
    const next = merged[limit];
    const shareOf = ({ candidates }: MergeInput): number =>
      candidates.findLastIndex((each) => !next || order(each, next) < 0) + 1;
    due = inputs.filter((input) => shareOf(input) === input.most);
    for (const input of due) input.most = Math.min(limit + 1, 4 * input.most);
    if (due.length > 0) continue;
    const hits = merged.slice(0, limit);
    if (areTooLarge(hits, bytesMax)) return undefined;
    due = inputs.filter((input) => hasStates && shareOf(input) > input.states);
    let room = statesFirst + 3 * hits.filter(([, , state]) => state !== undefined).length;
    due = due.filter((input) => {
      const more = Math.min(room, shareOf(input) - input.states);
      input.states += more;
      room -= more;
      return more > 0;
    });
    if (due.length === 0) return { hits: hits as Hit[], next: next?.[0] };
  }
}

/** The number of entries in a span. It ends early once nobody wants it. */
export async function countAmong(indexers: readonly Indexer[], span: Span, isWanted: () => boolean): Promise<number> {
  const inputs = indexers.map((indexer): MergeInput => ({ indexer, most: counted.first, states: 0, candidates: [] }));
  await fill(inputs, span);
  let count = 0;
  for (const { indexer, candidates } of inputs) {
    let isDone = candidates.length < counted.first;
    if (isDone) count += candidates.length;
    for (let { from } = span; !isDone && isWanted();) {
      await nextTurn(indexer.coordinator.env);
      const found = (await readSome(indexer, { from, to: span.to }, counted.most)) ?? [];
      count += found.length;
      isDone = found.length < counted.most;
      from = `${found.at(-1)?.[0] ?? ''}\0`;
    }
  }
  return count;
}

/** Some object that has no entry although it may need one, with its state. That of a failed function comes first. */
export async function markAmong(indexers: readonly Indexer[], index: Index): Promise<IndexEntry | undefined> {
  const unread = indexers.filter((indexer) => indexer.mayHaveMarks(index.name));
  for (const tag of unread.length > 0 ? [failedTag, unreadableTag] : []) {
    const inputs = unread.map((indexer): MergeInput => ({ indexer, most: 1, states: 1, candidates: [] }));
    await fill(inputs, under(tag + index.start));
    const marked = inputs.find(({ candidates }) => candidates.length > 0);
    if (marked) return marked.candidates[0];
  }
  for (const indexer of unread) indexer.noteUnmarked(index.name);
  return undefined;
}
