/**
 * Confirming: a position is durable once every member of the current view has it on disk, together with that view and
 * a whole state (rule P2). Members say how far they have synced in their frames and rows.
 */
import type { Deliveries, NodeEvent } from '../events.js';
import type { Position, Rank, Millis } from '../ids.js';
import { repeatDelay, ackDelay, rowsAskedFor } from '../limits.js';
import { forgetBefore } from '../membership/restart/ledger.js';
import { tellClient } from '../requests/serving.js';
import type { Group, ViewState } from '../state/group.js';
import type { Keeping } from '../state/keeping.js';
import { trace, type Node } from '../state/node.js';
import type { View } from '../state/view.js';
import { grown } from '../lists.js';

/** Notes multicasts that the runner is about to write. */
export function noteUnsynced(
  keeping: Keeping,
  { payloadBytes, fromRank, view, message, count, position, request }: Deliveries,
): void {
  keeping.unsyncedBytes += payloadBytes;
  if (fromRank === view.rank) keeping.ownDelivered = message + count - 1;
  if (fromRank === view.rank && request === null) return;
  const waiter = request === null ? fromRank : null;
  if (waiter !== keeping.waiter) keeping.awaitedByOthers = keeping.awaited;
  keeping.waiter = waiter;
  keeping.awaited = position + count - 1;
}

/** This member's own disk has come further. */
export function takeSynced(node: Node, group: Group, { view, position, bytes }: NodeEvent & { kind: 'synced' }): void {
  const { keeping, current } = group;
  if (!keeping || !current) return;
  keeping.unsyncedBytes -= bytes;
  keeping.syncedView = view;
  node.dirty.add(group);
  if (view !== current.view.id) return;
  const before = keeping.synced[current.rank] as number;
  keeping.synced[current.rank] = position + 1;
  if (current.size > 1) oweNews(keeping, current, before, node.now);
  keeping.syncedAt = node.now;
}

/**
 * Notes who has to hear at once of a sync that began at position `from`. All others hear with the next acknowledgement.
 * While one sender keeps the disk busy, a row to all after each sync would wake members that do not wait for it.
 */
function oweNews(keeping: Keeping, state: ViewState, from: Position, now: Millis): void {
  state.owesSynced = true;
  if (from > keeping.awaited) return;
  const isOneWaiting =
    keeping.waiter !== null && from > keeping.awaitedByOthers && now >= keeping.rowsAskedAt + rowsAskedFor;
  if (isOneWaiting && now - keeping.syncedAt < ackDelay) keeping.owedTo = keeping.waiter;
  else state.ackNow = true;
}

/** Another member says how far it has synced in the current view. */
export function raiseSynced(node: Node, group: Group, rank: Rank, synced: number): void {
  const { keeping } = group;
  if (!keeping || synced <= (keeping.synced[rank] as number)) return;
  keeping.synced[rank] = synced;
  node.dirty.add(group);
}

/** True if a member has less on disk than this one, as far as this one knows. */
export function hasSyncedLess({ keeping }: Group, state: ViewState, rank: Rank): boolean {
  return keeping !== null && (keeping.synced[rank] as number) < (keeping.synced[state.rank] as number);
}

/** The last position that all members of the current view have on disk; -1 while one of them lacks the view. */
export function onAllDisks({ synced }: Keeping): Position {
  let least = Infinity;
  for (let rank = 0; rank < synced.length; rank++) least = Math.min(least, synced[rank] as number);
  return least - 1;
}

/** Tells the actor what has become durable, and sends the answers that have waited for it. */
export function confirm(node: Node, group: Group, keeping: Keeping, state: ViewState): void {
  const position = onAllDisks(keeping);
  const { id } = state.view;
  if (position < 0) return;
  if (position > keeping.durable || id !== keeping.durableView) {
    if (id !== keeping.durableView) forgetBefore(node.membership.ledger, group.name, id);
    keeping.durableView = id;
    keeping.durable = position;
    state.repeatDelay = repeatDelay;
    state.repeatAt = Infinity;
    trace(node, { e: 'durable', g: group.name, v: String(id), pos: position });
    group.items = grown(group.items, { kind: 'durable', position });
  }
  for (let held = keeping.answers.first; held && held.position <= position; held = keeping.answers.first) {
    keeping.answers.shift();
    tellClient(node, held.client, held.answer, held.payload);
  }
}

/** True if a member that has sent everything may go: the disks of those that stay have what it has sent and served. */
export function hasHandedOver({ keeping, replica, leaving, position }: Group): boolean {
  if (keeping === null || replica.kind !== 'present' || leaving === 'aborting') return true;
  keeping.leavesAt ??= position;
  return onAllDisks(keeping) >= keeping.leavesAt;
}

/** A view begins: no member has it on disk yet. */
export function openKeeping(keeping: Keeping, { members }: View): void {
  keeping.synced = new Float64Array(members.length);
  keeping.waiter = keeping.owedTo = null;
  keeping.obstacle = null;
  keeping.readySince = null;
}
