/** Asks all groups which objects have a value (rule UQ2). */
import type { Site } from '../coordinator.js';
import { behindObjects, entryAt } from '../indexes/entries.js';
import type { IndexCode } from '../indexes/schema.js';
import type { Found } from '../indexes/wire.js';
import type { Span } from '../rows/rows.js';
import type { Value } from './values.js';

/** A lookup names so many objects. Only a deploy can give one value to several. */
const holdersMax = 16;

/** The objects that have a value. Unless it `isComplete`, some shard has not built the index, and may have more. */
export interface Holders {
  readonly keys: readonly string[];
  readonly hasMore: boolean;
  readonly isComplete: boolean;
}

/** The first entries in a span, without states. `count` is the number of groups that may lack some. */
export function entriesIn(site: Site, { name, stamp }: IndexCode, span: Span, limit: number): Promise<Found> {
  return site.survey({ ...span, limit, verb: 'holders', name, digest: stamp });
}

/** Rejects with `CallFailed` if a group does not answer. */
export async function holdersOf(site: Site, { index, position }: Value): Promise<Holders> {
  const span = { from: entryAt(position, ''), to: position + behindObjects };
  const { hits, hasMore, count } = await entriesIn(site, index, span, holdersMax);
  return { keys: hits.map(([, key]) => key), hasMore, isComplete: count === 0 };
}
