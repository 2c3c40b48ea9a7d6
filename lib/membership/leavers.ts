/**
 * Leavers under a stated number of voters (rule Q4). The domain lets voters go only while a majority stays. The others
 * stop where they are, as members of their durable groups. So the last view of a durable group has a member in every majority.
 *
 * A node leaves its groups before it leaves the domain. So its requests to leave them carry a `leave`, which then only
 * announces that, and the proposer serves the announcements in turn.
 */
import type { Millis, NodeId } from '../ids.js';
import { heartbeatsHeardFor } from '../limits.js';
import { isDurable } from '../wire/capabilities.js';
import type { Membership } from './control.js';
import { canGoOn, votersOf } from './quorum.js';
import type { Change, DomainState } from './state.js';

/** True if the domain could not go on without this node, and so decides no leave of it. */
export function isIndispensable({ id }: Membership, state: DomainState): boolean {
  return votersOf(state) > 0 && !canGoOnWithout(state, (other) => other === id);
}

/**
 * How long such a node stays before it stops. Others that stop at the same time may still need its acknowledgements, and
 * its vote to leave their groups in memory.
 */
export function stopsAfter({ options }: Membership, state: DomainState): Millis {
  const isNeeded = [...state.groups.keys()].some((name) => isInMemory(state, name));
  return heartbeatsHeardFor * options.heartbeat + (isNeeded ? options.timeout : 0);
}

/** True if a group is not durable. A node that stops leaves such a group in any case, or it would pass for a holder. */
export function isInMemory({ groups }: DomainState, name: string): boolean {
  const group = groups.get(name);
  return group !== undefined && !isDurable(group.settings);
}

function canGoOnWithout(state: DomainState, goes: (id: NodeId) => boolean): boolean {
  return canGoOn(
    state,
    state.nodes.filter(({ id }) => !goes(id)),
  );
}

/**
 * At the proposer: the changes that a node still wants, without leaves for which it is not that node's turn. `asked` is
 * its whole request.
 */
export function inLeavingTurn(
  { leavers }: Membership,
  state: DomainState,
  id: NodeId,
  changes: readonly Change[],
  asked = changes,
): readonly Change[] {
  if (!changes.some(({ kind }) => kind === 'leave')) return changes;
  const isTurn = votersOf(state) === 0 || canGoOnWithout(state, (other) => other === id || leavers.has(other));
  if (isTurn) leavers.add(id);
  else leavers.delete(id);
  if (isTurn && asked.length === 1) return changes;
  return changes.filter(
    (one) => one.kind !== 'leave' && (isTurn || one.kind !== 'group-leave' || isInMemory(state, one.group)),
  );
}
