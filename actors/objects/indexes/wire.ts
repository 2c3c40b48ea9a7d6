/** What a process asks a group about an index. It goes to the coordinator of the first shard, and only after the switch. */
import type { Packed } from '../../common/packing.js';
import type { Query } from '../collections/queries.js';

/** A checked query. Its span is one of entries. */
export interface IndexQuery extends Query {
  /** `holders` is the lookup of a unique index. Its digest is the edition, and its hits have no states. */
  readonly verb: 'list' | 'count' | 'watch' | 'holders';
  readonly name: string;
  readonly digest: string;
  readonly claimant?: Claimant | undefined;
  /** It fails if a group puts it off after so many milliseconds. */
  readonly patience?: number;
}

/** The object for which a lookup is made. Each coordinator applies its own function to the state. */
export interface Claimant {
  readonly key: string;
  /** As stored, then encoded, in Base64. Empty if the question is only whether the group still puts it off. */
  readonly state: string;
  readonly version: number;
}

/** A query for the shards from `first` on and below `end`. It travels as JSON, since a bound may be ill-formed text. */
export interface Question extends IndexQuery {
  readonly first: number;
  readonly end: number;
}

/** An object at its entry. */
export type Hit = readonly [entry: string, key: string, state: Packed];

/** What some shards have. */
export interface Found {
  readonly hits: readonly Hit[];
  readonly hasMore: boolean;
  /** For `count`. For `holders`, the number of groups that may lack entries. */
  readonly count: number;
  /** For `holders`: the other positions that coordinators give the claimant. */
  readonly aliases?: readonly string[];
}

/** With `split`, the group ends at that shard. With `later`, the index cannot answer yet. `why` follows the index's title. */
export type Finding =
  | ({ readonly kind: 'found'; readonly edition: string } & Found)
  | { readonly kind: 'split'; readonly at: number }
  | { readonly kind: 'later' | 'too-large' | 'unavailable' | 'unknown'; readonly why: string };

/** A question, or without `data` its withdrawal. Back comes a packed finding, and for `watch` later word without one. */
export interface IndexMessage {
  readonly kind: 'index';
  readonly number: number;
  readonly data: Packed | undefined;
}
