/**
 * A user's `flush`: waits until everything that this member has sent and received so far is stable. All members that go
 * on then have it, whichever nodes die. Programs await a flush before they act on the world outside the group.
 */
import type { NodeId } from '../ids.js';
import type { Node } from '../state/node.js';
import { pass } from './output.js';
import type { Group, UserFlush } from '../state/group.js';
import { onAllDisks } from '../durable/confirming.js';

/** The user calls `flush`. */
export function beginUserFlush(node: Node, group: Group, token: number): void {
  const { current, lastMessage } = group;
  const ackVector = current ? current.streams.map((stream) => stream.received) : [];
  group.settling.push({ token, message: lastMessage, view: current?.view.id ?? 0, ackVector });
  node.dirty.add(group);
}

/** Tells the user of each flush that has come to its end. */
export function endUserFlush(node: Node, group: Group): void {
  if (group.settling.length === 0) return;
  const done = group.settling.filter((each) => isOnDisks(group, each) && isSettled(group, each));
  if (done.length === 0) return;
  group.settling = group.settling.filter((each) => !done.includes(each));
  for (const { token } of done) pass(node, group, { kind: 'settled', token });
}

/** The other members of which this one has received something that is not stable. */
export function unsettledSenders({ current }: Group): NodeId[] {
  if (!current) return [];
  const isUnsettled = (rank: number) => current.stability.stable(rank) < (current.streams[rank]?.received ?? 0);
  return current.view.members.filter((_, rank) => rank !== current.rank && isUnsettled(rank)).map(({ node }) => node);
}

function isSettled({ current, stableMessage }: Group, { message, view, ackVector }: UserFlush): boolean {
  if (!current || stableMessage < message) return false;
  return current.view.id !== view || ackVector.every((seqno, rank) => current.stability.stable(rank) >= seqno);
}

/** True unless the group is durable and some member's disk lacks what the flush waits for. */
function isOnDisks({ durability, position, replica }: Group, settling: UserFlush): boolean {
  if (durability === null) return true;
  if (replica.kind !== 'present' || durability.ownDelivered < settling.message) return false;
  settling.position ??= position;
  return onAllDisks(durability) >= settling.position;
}
