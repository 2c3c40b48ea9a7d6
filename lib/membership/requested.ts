/** At the proposer: which requested changes still count, and which go first if one decree cannot take them all. */
import type { DecreeNumber, NodeId } from '../ids.js';
import { listsBy } from '../lists.js';
import type { Membership } from './control.js';
import { covers } from './decree-log.js';
import { inLeavingTurn, isOutdated } from './last-copy.js';
import type { DecreeRequest } from './others.js';
import { withinRoom } from './room.js';
import { holdersOf } from './roster.js';
import type { Change, DomainState } from './state.js';
import { fitting, wishesOf } from './wishes.js';

/** Requests of which nothing counts any more. The proposer need not compare them with the log again. */
const lapsed = new WeakSet<DecreeRequest>();

/** The changes that the nodes want, by the nodes' age. */
export function requestedChanges(m: Membership, state: DomainState): readonly Change[] {
  const wanted = state.nodes.flatMap(({ id }) => {
    if (id === m.id) return inLeavingTurn(m, state, id, wishesOf(m));
    const request = m.requests.get(id);
    if (request === undefined || lapsed.has(request)) return [];
    const changes = request.at >= state.number ? request.changes : stillMeant(m, state, id, request);
    if (changes.length === 0) lapsed.add(request);
    return inLeavingTurn(m, state, id, changes, request.changes);
  });
  return withinRoom(m, state, wanted);
}

/**
 * The changes of a request that still count. A change lapses if a later decree has settled the same matter: then the
 * request came late, or twice.
 */
function stillMeant(m: Membership, state: DomainState, id: NodeId, { at, changes }: DecreeRequest): readonly Change[] {
  if (!covers(m.log, at, state.number)) return [];
  const settled = settledSince(m, id, at);
  return changes.filter((wish) => {
    if (wish.kind === 'group-leave' && isOutdated(state.groups.get(wish.group), at)) return false;
    if (wish.kind === 'exclude') return holdersOf(state).some((holder) => holder.id === wish.node);
    return !isMove(wish) || !settled.has(wish.group);
  });
}

/** The groups that a node has joined or left by the decrees after this number. */
function settledSince({ log }: Membership, id: NodeId, at: DecreeNumber): ReadonlySet<string> {
  const groups = new Set<string>();
  for (const { changes } of log.slice(at + 1 - (log[0]?.number ?? 0))) {
    for (const change of changes) if (isMove(change) && change.node === id) groups.add(change.group);
  }
  return groups;
}

function isMove(change: Change): change is Change & { kind: 'group-join' | 'group-leave' } {
  return change.kind === 'group-join' || change.kind === 'group-leave';
}

/**
 * Orders changes of groups that are too many for one decree. The nodes take turns, so that none waits for another's
 * thousands. A node's turn brings all changes of its next group, so that the group has one new view and not one for
 * each member.
 */
export function inTurns(changes: readonly Change[]): readonly Change[] {
  if (fitting(changes).length === changes.length) return changes;
  const ofGroups = changes.filter((change) => 'group' in change);
  const byGroup = listsBy(ofGroups, ({ group }) => group);
  const queues = new Set(listsBy(ofGroups.toReversed(), ({ node }) => node).values());
  const ordered: Change[] = [];
  while (queues.size > 0) {
    for (const queue of queues) {
      let next = queue.pop();
      while (next && !byGroup.has(next.group)) next = queue.pop();
      if (next === undefined) queues.delete(queue);
      else {
        ordered.push(...(byGroup.get(next.group) ?? []));
        byGroup.delete(next.group);
      }
    }
  }
  return ordered;
}
