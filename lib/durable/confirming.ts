/**
 * Confirming: a position is durable once every member of the current view has it on disk, together with that view and
 * a whole state (rule P2). Members say how far they have synced in their frames and ack vectors.
 */
import type { Deliveries, NodeEvent } from '../events.js';
import type { Position, Rank, Millis } from '../ids.js';
import { repeatDelay, ackDelay, ackVectorsAskedFor } from '../limits.js';
import { forgetBefore } from '../membership/restart/ledger.js';
import { sendBatch } from '../requests/serving.js';
import { type Group, oweTo, type ViewState } from '../state/group.js';
import type { Durability } from '../state/durability.js';
import { trace, type Node } from '../state/node.js';
import type { AgreedView } from '../state/view.js';

/** Notes multicasts that the host is about to write. */
export function noteUnsynced(
  durability: Durability,
  { payloadBytes, fromRank, view, message, count, position, request }: Deliveries,
): void {
  durability.unsyncedBytes += payloadBytes;
  if (fromRank === view.rank) durability.ownDelivered = message + count - 1;
  if (fromRank === view.rank && request === null) return;
  const waiter = request === null ? fromRank : null;
  if (waiter !== durability.waiter) durability.awaitedByOthers = durability.awaited;
  durability.waiter = waiter;
  durability.awaited = position + count - 1;
}

/** This member's own disk has come further. */
export function takeSynced(node: Node, group: Group, { view, position, bytes }: NodeEvent & { kind: 'synced' }): void {
  const { durability, current } = group;
  if (!durability || !current) return;
  durability.unsyncedBytes -= bytes;
  durability.syncedView = view;
  node.dirty.add(group);
  if (view !== current.view.id) return;
  const before = durability.synced[current.rank] as number;
  durability.synced[current.rank] = position + 1;
  if (current.size > 1) oweNews(durability, current, before, node.now);
  durability.syncedAt = node.now;
}

/**
 * Notes who has to hear at once of a sync that began at position `from`. All others hear with the next acknowledgement.
 * While one sender keeps the disk busy, an ack vector to all after each sync would wake members that do not wait for
 * it.
 */
function oweNews(durability: Durability, state: ViewState, from: Position, now: Millis): void {
  state.owesSynced = true;
  if (from > durability.awaited) return;
  const { waiter, awaitedByOthers, ackVectorsAskedAt, syncedAt } = durability;
  const isOneWaiting = waiter !== null && from > awaitedByOthers && now >= ackVectorsAskedAt + ackVectorsAskedFor;
  if (isOneWaiting && now - syncedAt < ackDelay) oweTo(state, waiter);
  else state.ackNow = true;
}

/** Another member says how far it has synced in the current view. */
export function raiseSynced(node: Node, group: Group, rank: Rank, synced: number): void {
  const { durability } = group;
  if (!durability || synced <= (durability.synced[rank] as number)) return;
  durability.synced[rank] = synced;
  node.dirty.add(group);
}

/** True if a member has less on disk than this one, as far as this one knows. */
export function hasSyncedLess({ durability }: Group, state: ViewState, rank: Rank): boolean {
  return durability !== null && (durability.synced[rank] as number) < (durability.synced[state.rank] as number);
}

/** The last position that all members of the current view have on disk; -1 while one of them lacks the view. */
export function onAllDisks({ synced }: Durability): Position {
  let least = Infinity;
  for (let rank = 0; rank < synced.length; rank++) least = Math.min(least, synced[rank] as number);
  return least - 1;
}

/** Tells the actor what has become durable, and sends the answers that have waited for it. */
export function confirm(node: Node, group: Group, durability: Durability, state: ViewState): void {
  const position = onAllDisks(durability);
  const { id } = state.view;
  if (position < 0) return;
  if (position > durability.durable || id !== durability.durableView) {
    if (id !== durability.durableView) forgetBefore(node.membership.ledger, group.name, id);
    durability.durableView = id;
    durability.durable = position;
    state.repeatDelay = repeatDelay;
    state.repeatAt = Infinity;
    trace(node, { e: 'durable', g: group.name, v: String(id), pos: position });
    group.items.push({ kind: 'durable', view: id, position });
  }
  for (let held = durability.answers.first; held && held.position <= position; held = durability.answers.first) {
    durability.answers.shift();
    sendBatch(node, held.client, held.answer, held.payloads);
  }
}

/** True if a member that has sent everything may go: the disks of those that stay have what it has sent and served. */
export function hasHandedOver({ durability, replica, leaving, position }: Group): boolean {
  if (durability === null || replica.kind !== 'present' || leaving === 'aborting') return true;
  durability.leavesAt ??= position;
  return onAllDisks(durability) >= durability.leavesAt;
}

/** A view begins: no member has it on disk yet. */
export function openDurability(durability: Durability, { members }: AgreedView): void {
  durability.synced = new Float64Array(members.length);
  durability.waiter = null;
  durability.obstacle = null;
  durability.readySince = null;
}
