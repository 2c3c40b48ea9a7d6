/**
 * Reads without a message (N6), as in Hermes (Katsarakis and others, ASPLOS 2020).
 *
 * A write is confirmed only when every member of the view has received it. And while a node has a lease, there is no
 * view without it (`membership/lease.ts`). So a member that first applies what it has received has every confirmed
 * write. That includes multicasts that have no position yet: a `flush` does not wait for the assignment.
 */
import type { DomainId, Millis, Position, Seqno, ViewId } from '../ids.js';
import { hasLease } from '../membership/lease.js';
import type { Stream } from '../multicasts/stream.js';
import type { Node } from '../state/node.js';
import { isPartitionable } from '../membership/group-modes.js';

/** The place in a group's history that a replica has to reach before it answers a read, like Raft's read index. */
export interface ReadIndex {
  readonly domain: DomainId;
  readonly view: ViewId;
  /** Infinite while `held` is set. */
  readonly position: Position;
  /** How much of each stream the member had received, as long as it has not delivered all of that. */
  readonly held: readonly Seqno[] | null;
}

/**
 * The read index of a member at this time; null if the read has to go through the group. A member that has reported to a
 * flush is wedged, and the others may be in the next view already. So may those of a member that leaves.
 */
export function readIndexOf(node: Node, name: string, now: Millis): ReadIndex | null {
  return !hasLease(node.membership, now) ? null : receivedIndexOf(node, name);
}

/** The same without a lease. It covers every confirmed write, unless the others have excluded this node. */
export function receivedIndexOf(node: Node, name: string): ReadIndex | null {
  const group = node.groups.get(name);
  if (!group?.current || group.wedged || group.ended || group.leaving !== 'no') return null;
  if (group.replica.kind !== 'present' || isPartitionable(group.settings)) return null;
  const { view, streams } = group.current;
  const held = streams.some((stream) => holds(stream, stream.received))
    ? streams.map(({ received }) => received)
    : null;
  return { domain: view.domain, view: view.id, position: held ? Infinity : group.position, held };
}

/** The index with its position, once the member has delivered what it held. Until then, and in a later view, the same. */
export function placed(node: Node, name: string, index: ReadIndex): ReadIndex {
  const { held } = index;
  const group = node.groups.get(name);
  if (!held || group?.current?.view.id !== index.view) return index;
  if (group.current.streams.some((stream, rank) => holds(stream, held[rank] ?? 0))) return index;
  return { ...index, position: group.position, held: null };
}

/** True if a multicast up to this seqno waits in a hold-back queue. */
function holds({ pending, heldFifo }: Stream, seqno: Seqno): boolean {
  return (pending.first?.seqno ?? Infinity) <= seqno || (heldFifo.first?.seqno ?? Infinity) <= seqno;
}

/** True if a replica in this view, at this position, has all that was confirmed when the index was taken. */
export function hasReached(index: ReadIndex, view: { domain: DomainId; id: ViewId }, position: Position): boolean {
  // a view ends with all that was confirmed in it, but positions close up if others are lost
  return view.domain !== index.domain || (view.id === index.view ? position >= index.position : view.id > index.view);
}
