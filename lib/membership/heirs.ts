/**
 * Heirs: the last member that leaves a group first hands over its state, if a node that may want it has just come or is
 * coming.
 *
 * Most often, one process replaces another: the new one starts when the old one is told to stop. If the old one left at
 * once, the state would be gone with it, though nothing has failed.
 */
import type { DecreeNumber, Millis } from '../ids.js';
import { heartbeatsToAsk } from '../limits.js';
import { listsBy } from '../lists.js';
import type { Membership } from './control.js';
import { membershipIn, type Change, type DomainState, type GroupState } from './state.js';

/** True if a group in which this node is the last member may soon have another one. */
export function mayHaveHeir(m: Membership, group: string, now: Millis): boolean {
  if (m.phase.kind !== 'member' || m.state === null) return false;
  const { heartbeat } = m.options;
  if (m.offers.size > 0 || now - m.soughtAt <= heartbeatsToAsk * heartbeat) return true;
  const members = m.state.groups.get(group);
  return m.state.nodes.some(({ id, incarnation }) => {
    const peer = m.peers.get(incarnation);
    if (id === m.id || peer === undefined || m.suspects.has(id)) return false;
    // a newcomer asks for its groups only when it is in the domain
    return membershipIn(members, id) === undefined && now - peer.watchedAt <= heartbeatsToAsk * heartbeat;
  });
}

/**
 * The changes, without the leave that would take a group's state away from all. If all members leave at once, the
 * oldest stays. It asks again once it has given the state to the newcomers, or if nobody comes.
 */
export function sparingHeirs(state: DomainState, changes: readonly Change[]): readonly Change[] {
  const leaves = changes.filter((change) => change.kind === 'group-leave');
  if (leaves.length === 0) return changes;
  const joins = listsBy(
    changes.filter((change) => change.kind === 'group-join'),
    ({ group }) => group,
  );
  const spared = new Set<Change>();
  for (const [name, gone] of listsBy(leaves, ({ group }) => group)) {
    const group = state.groups.get(name);
    if (group?.settings.kind !== 'replicated' || gone.length < group.members.length) continue;
    const joiners = (joins.get(name) ?? []).map(({ node }) => node);
    if (group.members.length === 1 && joiners.length === 0) continue;
    // a member that joins anew has given up its state
    const oldest = group.members.find(({ node }) => !joiners.includes(node));
    const leave = gone.find(({ node }) => node === oldest?.node);
    if (leave !== undefined) spared.add(leave);
  }
  return spared.size === 0 ? changes : changes.filter((change) => !spared.has(change));
}

/**
 * True if a member has asked to leave in a view that is over. In the new view other members may need its state, or it
 * may be the last that has the state. The member asks again once it has given the others what it owes them.
 */
export function isOutdated(group: GroupState | undefined, at: DecreeNumber): boolean {
  return group?.settings.kind === 'replicated' && group.view > at;
}
