/** Asks all groups which objects have a value (rule UQ2). */
import type { Codec } from '../../api/index.js';
import type { Packed } from '../../common/packing.js';
import type { Site } from '../coordinator.js';
import { behindObjects, entryAt } from '../indexes/entries.js';
import type { IndexCode } from '../indexes/schema.js';
import type { Claimant, Found, IndexQuery } from '../indexes/wire.js';
import type { Span } from '../rows/rows.js';
import type { Value } from './values.js';

/** A lookup names so many objects. Only a deploy can give one value to several. */
const holdersMax = 16;

/** The objects that have a value. Unless it `isComplete`, some shard has not built the index, and may have more. */
export interface Holders {
  readonly keys: readonly string[];
  readonly hasMore: boolean;
  readonly isComplete: boolean;
  /** The positions that other code gives the claimant. The answer counts only if they were locked too. */
  readonly aliases: readonly string[];
}

/** What a claim adds to its lookups. */
export type Plea = Pick<IndexQuery, 'claimant' | 'patience'>;

/** Describes an object whose code of this version is about to store `data`. */
export function claimantOf(codec: Codec, key: string, data: Packed, version = 0): Claimant {
  return { key, version, state: Buffer.from(codec.encode(data)).toString('base64') };
}

/** That data. */
export function storedIn(codec: Codec, { state }: Claimant): Packed {
  return codec.decode(Buffer.from(state, 'base64')) as Packed;
}

/** The entries at a position. */
export function spanAt(position: string): Span {
  return { from: entryAt(position, ''), to: position + behindObjects };
}

/** The first entries in a span, without states. `count` is the number of groups that may lack some. */
export function entriesIn(site: Site, index: IndexCode, span: Span & Plea, limit: number): Promise<Found> {
  return site.survey({ ...span, limit, verb: 'holders', name: index.name, digest: index.edition });
}

/** Rejects with `CallFailed` if a group does not answer. */
export async function holdersOf(site: Site, { index, position }: Value, plea?: Plea): Promise<Holders> {
  const {
    hits,
    hasMore,
    count,
    aliases = [],
  } = await entriesIn(site, index, { ...spanAt(position), ...plea }, holdersMax);
  return { keys: hits.map(([, key]) => key), hasMore, isComplete: count === 0, aliases };
}
