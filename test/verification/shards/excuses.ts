/** What lets a run of keyed actors pass although a write is lost or a call has failed. */
import type { Excuses } from '../excusing/tally.js';
import { excuses as ofNotes } from '../ticking/excuses.js';

export const excuses = {
  ...ofNotes,
  givenUp: 'An operator gives it up',
  allGone: 'every process that held these messages has ended',
  noQuorum: 'Its own node is out of the quorum',
  noReplica: 'No node of the quorum has the shard',
} as const satisfies Excuses;
