/**
 * Reads without a message (N6), as in Hermes (Katsarakis and others, ASPLOS 2020).
 *
 * A write is confirmed only when every member of the view has received it, with its place in the order. And while a node
 * has a lease, there is no view without it (`membership/lease.ts`). So a member that first applies what it has received
 * has every confirmed write.
 */
import type { DomainId, Millis, Position, ViewId } from '../ids.js';
import { hasLease } from '../membership/lease.js';
import type { Node } from '../state/node.js';
import { isPartitionable } from '../wire/capabilities.js';

/** The place in a group's history that a replica has to reach before it answers a read, like Raft's read index. */
export interface ReadIndex {
  readonly domain: DomainId;
  readonly view: ViewId;
  readonly position: Position;
}

/**
 * The read index of a member at this time; null if the read has to go through the group. A member that has reported to a
 * flush is wedged, and the others may be in the next view already. So may those of a member that leaves.
 */
export function readIndexOf(node: Node, name: string, now: Millis): ReadIndex | null {
  const group = node.groups.get(name);
  if (!group?.current || group.wedged || group.ended || group.leaving !== 'no') return null;
  if (group.replica.kind !== 'present' || isPartitionable(group.settings)) return null;
  if (!hasLease(node.membership, now)) return null;
  const { view, runs } = group.current;
  let { position } = group;
  if (runs.length > 0) for (const { count } of runs) position += count;
  return { domain: view.domain, view: view.id, position };
}

/** True if a replica in this view, at this position, has all that was confirmed when the index was taken. */
export function hasReached(index: ReadIndex, view: { domain: DomainId; id: ViewId }, position: Position): boolean {
  // a view ends with all that was confirmed in it, but positions close up if others are lost
  return view.domain !== index.domain || (view.id === index.view ? position >= index.position : view.id > index.view);
}
