/** What a process asks a group about an index. It goes to the coordinator of the first shard. */
import type { CensusReport, CensusWish } from '../../groups/admin/census.js';
import type { Packed } from '../../storage/codec/packed.js';
import type { Converting } from '../model/readability.js';
import type { Pairing } from '../replica/index-entries.js';
import type { Query } from '../replica/rows/queries.js';

/** A checked query. Its span is one of entries. */
export interface IndexQuery extends Query {
  /**
   * `holders` is the lookup of a unique index. Its digest is the whole stamp, and its hits have no states. `drain` waits for
   * the present locks of values.
   */
  readonly verb: 'list' | 'count' | 'watch' | 'holders' | 'drain';
  readonly name: string;
  readonly digest: string;
  /** True if the asker takes an answer for proof that the index binds. */
  readonly isUnique?: boolean;
  /** It fails if a group puts it off while this gives false. It does not travel. */
  readonly isPatient?: (() => boolean) | undefined;
}

/** A query for the shards from `first` on and below `end`. It travels as JSON, since a bound may be ill-formed text. */
export interface GroupQuery extends IndexQuery {
  readonly first: number;
  readonly end: number;
}

/** Asks one shard for its census. */
export interface CensusQuery extends Pick<GroupQuery, 'first' | 'end'> {
  readonly verb: 'census';
  readonly wish?: CensusWish | undefined;
  /** It adds these partners to those that it has stored. */
  readonly pairing?: Pairing | undefined;
}

/** The census of one shard. `Census` explains the floors and `converting`. */
export interface ShardCensus extends CensusReport {
  readonly kind: 'census';
  readonly floor: number;
  readonly rowFloor: number;
  readonly converting: Converting;
  /** See `upgradesHeld`. */
  readonly upgrades: readonly string[];
  readonly partners: readonly string[];
}

/** An object at its entry. */
export type Hit = readonly [entry: string, key: string, state: Packed];

/** What some shards have. */
export interface Found {
  readonly hits: readonly Hit[];
  readonly hasMore: boolean;
  /** For `count`. For `holders`, the number of groups that may lack entries. For `drain`, of those that have given up. */
  readonly count: number;
  /** True if some object has a mark in place of its entry (rule IX4). */
  readonly isIncomplete?: true;
}

/** With `split`, the group ends at that shard. With `later`, the index cannot answer yet. `why` follows the index's title. */
export type QueryReply =
  | ({ readonly kind: 'found'; readonly stamp: string } & Found)
  | { readonly kind: 'split'; readonly at: number }
  | { readonly kind: 'later' | 'too-large' | 'unavailable' | 'unknown'; readonly why: string };

/** The reply to either kind of query. */
export type ReplyTo<Query> = Query extends CensusQuery ? ShardCensus | QueryReply : QueryReply;

/** A query, or without `data` its withdrawal. Back comes a packed reply, and for `watch` later word without one. */
export interface IndexMessage {
  readonly kind: 'index';
  readonly number: number;
  readonly data: Packed | undefined;
}
