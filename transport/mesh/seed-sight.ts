/**
 * Finds out whether somebody is at a seed and merely does not answer. The system takes connections even for a process that is busy or
 * stopped, and a living node is never silent on a connection for long.
 */
import type { Found } from '../../lib/events.js';

/** A living node answers a greeting in less than this, in milliseconds, and then speaks: it looks for a domain, or is in one. */
const answerMillis = 150;
/** A node that has nothing to say says at least this often, in milliseconds, that it lives. */
const aliveMillis = 1500;
/** Somebody who takes connections for this long, in milliseconds, and never greets is most likely no node of the domain. */
const muteMillisMax = 10_000;
/** The first packet of a far node comes two round trips after its greeting. With losses that takes up to this long, in milliseconds. */
const firstWordMillisMax = 5000;

/** What is known of one seed. */
export interface SeedSight {
  /** When something last came over the connection to it; null: there is no connection. */
  readonly heardAt: number | null;
  /** Since when a greeting waits for its answer, over all attempts; null: none does. */
  readonly muteSince: number | null;
  /** When another node greeted from there, if no packet of it has come yet; otherwise null. */
  readonly greetedAt: number | null;
  /** Nobody listens there, or whoever answered is no other node of the domain. */
  readonly isFree: boolean;
}

/** What all seeds tell together: somebody stands still, nobody is there, or (`silence`) it is too early to tell. */
export function sightOf(seeds: Iterable<SeedSight>, now: number): Found {
  let found: Found = 'nobody';
  for (const { heardAt, muteSince, greetedAt, isFree } of seeds) {
    if (greetedAt !== null && now - greetedAt < firstWordMillisMax) return 'somebody';
    if (heardAt !== null) {
      if (now - heardAt > aliveMillis) return 'somebody';
      // it speaks, so it would answer too
      if (now - heardAt <= answerMillis) continue;
    } else if (muteSince !== null && now - muteSince < muteMillisMax) {
      if (now - muteSince > answerMillis) return 'somebody';
    } else if (isFree) continue;
    // it may be about to speak
    found = 'silence';
  }
  return found;
}
