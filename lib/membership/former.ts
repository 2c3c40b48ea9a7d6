/**
 * What one life of a process passes to the next (rule J13). A process keeps its votes in memory as a folder keeps them
 * on disk. So it founds no second domain after an exclusion, and it still votes for its seat.
 */
import type { Millis } from '../ids.js';
import type { Membership } from './control.js';
import type { FormerLife } from './options.js';
import { createEstate } from './restart/estate.js';
import { inheritOwn, votesOf } from './restart/votes.js';

/** What a life that has ended passes on. */
export function formerLifeOf(m: Membership): FormerLife {
  const { estate, isWritten, sequel } = m;
  return { votes: estate?.isOnDisk ? null : votesOf(m, estate ?? createEstate(0)), isWritten, ...sequel };
}

/** Takes up what the last life has passed on. A voter answers roll calls even if it has inherited nothing. */
export function takeFormerLife(m: Membership, now: Millis): void {
  const { former, founding } = m.options;
  if (founding !== undefined) return;
  if (m.profile.capabilities.voters) m.estate = createEstate(now);
  if (former === undefined) return;
  m.isWritten = former.isWritten;
  m.sequel = { holders: former.holders, founds: false };
  if (former.votes) inheritOwn(m, former.votes, now);
}
