/** Conflict resolution: decides what a key holds after two sides of a partition merge. */
import { isDeepStrictEqual } from 'node:util';
import type { Packed } from '../../../storage/codec/packed.js';
import type { StoredEntry } from '../entry.js';
import type { WriteOrigin } from './knowledge.js';

/** What one side has for a key: an entry, or a deletion that the other side has not seen. */
export interface MergeCandidate {
  readonly entry: Pick<StoredEntry, 'data' | 'version' | 'expiresAt'> | undefined;
  readonly origin: WriteOrigin;
  /** True if the other side has not seen it. */
  readonly isNew: boolean;
  /** True if more than a touch is new. */
  readonly isChanged: boolean;
}

/** The user's `merge` for packed values. Undefined stands for no entry. */
export type Combine = (last: Packed | undefined, other: Packed | undefined, key: string) => Packed | undefined;

/** A value that is derived from others inherits at most this many write ids from each. */
export const inheritedMax = 8;

/** Returns one of the candidates, a new one with the version 0, or nothing. */
export function choose(
  key: string,
  own?: MergeCandidate,
  theirs?: MergeCandidate,
  combine?: Combine,
): MergeCandidate | undefined {
  // a side that has seen an entry and lacks it has removed it
  if (!own || !theirs) return [own, theirs].find((claim) => claim?.isNew);
  if (own.isNew !== theirs.isNew) return own.isNew ? own : theirs;
  if (!own.entry && !theirs.entry) return undefined;
  const isTheirsLater = (theirs.origin.at - own.origin.at || versionOf(theirs) - versionOf(own)) > 0;
  const [last, other] = isTheirsLater ? [theirs, own] : [own, theirs];
  // an initial entry has the time 0, and loses without a call of `merge`
  if (other.origin.at === 0) return last;
  if (own.isChanged !== theirs.isChanged) return own.isChanged ? own : theirs;
  if (!combine) return last;
  // values may conflict without a new write, if the sides applied the writes under way in different orders
  if (!own.isChanged && isDeepStrictEqual(own.entry?.data, theirs.entry?.data)) return last;
  const data = combine(last.entry?.data, other.entry?.data, key);
  if (data === undefined) return undefined;
  const writes = [other, last].flatMap(({ origin }) => origin.writes.slice(-inheritedMax));
  const expiresAt = (last.entry ?? other.entry)?.expiresAt ?? 0;
  return {
    entry: { data, version: 0, expiresAt },
    origin: { at: last.origin.at, writes },
    isNew: true,
    isChanged: true,
  };
}

/** True if the winner may keep its version: the loser's side cannot know that number for another value. */
export function keepsVersion(winner: MergeCandidate, loser: MergeCandidate | undefined): boolean {
  const lead = versionOf(winner) - (loser ? versionOf(loser) : 0);
  return lead > 0 || (lead === 0 && !winner.isNew && isDeepStrictEqual(winner.entry?.data, loser?.entry?.data));
}

function versionOf({ entry, origin }: MergeCandidate): number {
  return entry?.version ?? origin.at;
}
