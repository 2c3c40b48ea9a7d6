/**
 * Delays the result of a leased read until every member has the state that it shows on disk. A durable group may
 * recover from the write-ahead log of any member of its last view, so until then a crash can roll that state back (N6).
 */
import { unwatched } from '../../queues/deferred.js';
import type { LocalMember } from '../../host/local-member.js';
import type { HistoryPoint } from '../../host/replica/replica.js';

/** A view takes no position, but `onView` may change the state. So both must have been reached. */
function covers(one: HistoryPoint, other: HistoryPoint): boolean {
  return one.view >= other.view && one.position >= other.position;
}

/**
 * Resolves when this replica's present state is on all disks; undefined if it is. Unlike a flush, it reports no loss.
 */
export function whenOnDisks({ replica }: LocalMember): Promise<void> | undefined {
  // a state that has just arrived or been replayed may lack its first view, which then covers it
  const seen = { view: replica.viewInfo?.id ?? 0, position: replica.position };
  if (replica.output.onDisks && covers(replica.output.onDisks, seen)) return undefined;
  const reads = (replica.output.heldReads ??= []);
  const last = reads.at(-1);
  if (last && covers(last.seen, seen)) return last.done.promise;
  const done = unwatched();
  reads.push({ seen, done });
  return done.promise;
}

/** Called when all members have everything up to this point on disk. */
export function releaseReads({ replica }: LocalMember, onDisks: HistoryPoint): void {
  replica.output.onDisks = onDisks;
  const reads = replica.output.heldReads;
  const released = reads?.splice(0, reads.findLastIndex(({ seen }) => covers(onDisks, seen)) + 1);
  for (const { done } of released ?? []) done.resolve();
}

/** Called when the membership ends: the member will never learn whether these states have reached all disks. */
export function failHeldReads({ replica }: LocalMember, why: Error): void {
  for (const { done } of replica.output.heldReads?.splice(0) ?? []) done.reject(why);
}
