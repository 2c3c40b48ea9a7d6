/** Helpers of a flush's coordinator: validates the members' reports, and finds who must report and who holds what. */
import type { NodeId, Rank, Seqno, ViewId } from '../ids.js';
import { must } from '../assert.js';
import { Malformed } from '../wire/bytes.js';
import type { FlushReport } from '../wire/flush-messages.js';
import type { Group } from '../state/group.js';
import type { AgreedView } from '../state/view.js';

/** Members and their reports, by rank. */
export type Reports = readonly [NodeId, FlushReport][];

/**
 * Refuses a report unless a member of the target sent it, with the record of its last install and an ack vector for all
 * senders of that view.
 */
export function checkReport(
  group: Group,
  target: AgreedView,
  source: NodeId,
  { installed, install, ackVector }: FlushReport,
): void {
  const { current, targets } = group;
  const view = current?.view.id === installed ? current.view : targets.find(({ id }) => id === installed);
  const size = view?.members.length ?? (installed === 0 ? 0 : undefined);
  const isKnown = size === undefined ? installed < (current?.view.id ?? 0) : ackVector.length === size;
  if (!isKnown || (install?.target ?? 0) !== installed || !target.ranks.has(source)) {
    throw new Malformed(`report of ${source}: installed ${installed}, row of ${ackVector.length}`);
  }
}

/**
 * True if a report is newer than the one that is known. Reports may overtake each other, but what a member has
 * installed and received only grows.
 */
export function isNewer(known: FlushReport | undefined, report: FlushReport): boolean {
  if (!known || report.installed > known.installed) return true;
  if (known.hasState && !report.hasState) return false;
  return (
    report.installed === known.installed &&
    report.ackVector.every((seqno, rank) => seqno >= (known.ackVector[rank] ?? 0))
  );
}

/**
 * The nodes that take part in a flush: all members of the target that could know of an earlier view. A member that
 * joins with this target cannot.
 */
export function participants(target: AgreedView): NodeId[] {
  return target.members.filter((member) => member.joined < target.id).map((member) => member.node);
}

/**
 * True if a node of the target was a member in that earlier view already. It has been one ever since, because a node
 * that comes back joins anew.
 */
export function wasIn(target: AgreedView, id: NodeId, view: ViewId): boolean {
  return target.members.some((member) => member.node === id && member.joined <= view);
}

/** The rank of a survivor that holds a stream up to the cut: the sender itself, if it is a survivor. */
export function holderOf(group: Group, survivors: Reports, rank: Rank, seqno: Seqno): Rank {
  const { view } = must(group.current, 'current view');
  const sender = must(view.members[rank], 'member').node;
  const holder =
    survivors.find(([id]) => id === sender) ?? survivors.find(([, { ackVector }]) => (ackVector[rank] ?? 0) >= seqno);
  return must(view.ranks.get(must(holder, 'holder')[0]), 'rank of holder');
}
