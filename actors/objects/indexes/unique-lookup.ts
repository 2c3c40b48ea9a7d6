/** Asks all groups which objects have a value (rule UQ2). */
import type { Found } from '../client/query-wire.js';
import type { Index } from '../model/index-functions.js';
import { behindObjects, entryAt } from '../model/listing.js';
import type { Span } from '../replica/rows/rows.js';
import type { IndexSet } from './index-set.js';
import type { IndexRuntime } from './runtime.js';
import type { Value } from './unique-values.js';

/** A lookup names so many objects. Only a deploy can give one value to several. */
const ownersMax = 16;

/** The objects that have a value. Unless it `isComplete`, some shard has not built the index, and may have more. */
export interface Owners {
  readonly keys: readonly string[];
  readonly hasMore: boolean;
  readonly isComplete: boolean;
}

/** What a claim needs of its `Indexer`. */
export interface InForce {
  readonly runtime: IndexRuntime;
  refresh(): IndexSet | undefined;
}

/** The first entries in a span, without states. `count` is the number of groups that may lack some. */
export function entriesIn(
  runtime: IndexRuntime,
  index: Index,
  span: Span,
  limit: number,
  isPatient?: () => boolean,
): Promise<Found> {
  return runtime.query({ ...span, limit, isPatient, verb: 'holders', name: index.name, digest: index.stamp });
}

/** Rejects with `CallFailed` if a group does not answer, or puts it off after the end of its patience. */
export async function ownersOf(
  runtime: IndexRuntime,
  { index, position }: Value,
  isPatient?: () => boolean,
): Promise<Owners> {
  const span = { from: entryAt(position, ''), to: position + behindObjects };
  const { hits, hasMore, count } = await entriesIn(runtime, index, span, ownersMax, isPatient);
  return { keys: hits.map(([, key]) => key), hasMore, isComplete: count === 0 };
}

/** The patience of a claim that begins now. It ends early when other indexes come into force. */
export function patienceOf(indexer: InForce, millis: number): () => boolean {
  const { env } = indexer.runtime;
  const until = env.elapsed() + millis;
  const set = indexer.refresh();
  return () => env.elapsed() <= until && indexer.refresh() === set;
}
