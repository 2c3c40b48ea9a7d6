/**
 * Holders: the proposer excludes no node for mere silence if that node may be the last that has a group's state.
 *
 * A process with much data may stand still for seconds while others join. The newcomers are in the group, and are most
 * of the domain, before they have the group's state. If they excluded the silent process then, they would begin from
 * nothing though nobody has crashed.
 *
 * So a member that lacks the state does not report the silence of others in its group. And the proposer excludes a
 * silent member only if it knows of a member that stays and has the same state. Otherwise it waits for the silent
 * member, for as long as a node waits for another.
 */
import type { Millis, NodeId } from '../ids.js';
import type { Membership } from './control.js';
import { changedSince } from './decree-log.js';
import { isSilentForGood, isSurelyGone } from './judging.js';
import type { DecreeRequest } from './others.js';
import { votersOf } from './quorum.js';
import { membershipIn, type Change, type DomainState, type GroupState } from './state.js';

/**
 * True if this node would rather wait for a suspect, since it may need the suspect's state. Among stated voters it never
 * would: the fault may be one broken link, and a group waits for an excluded holder anyway (H1).
 */
export function isNeeded(m: Membership, state: DomainState, id: NodeId): boolean {
  if (votersOf(state) > 0) return false;
  if (isSurelyGone(m, id)) return false;
  const wanted = [...m.wanted.keys()].filter((name) => lacks(m, state.groups.get(name)));
  return wanted.some((name) => membershipIn(state.groups.get(name), id) !== undefined);
}

/** True if this node wants to be a member of a replicated group and does not have the group's state yet. */
function lacks(m: Membership, group: GroupState | undefined): boolean {
  if (group?.settings.kind !== 'replicated' || !m.wanted.has(group.name)) return false;
  return m.lacking.has(group.name) || membershipIn(group, m.id) === undefined;
}

/** True if a node that stays has asked to join a group. */
function isAskedFor(m: Membership, group: GroupState): boolean {
  const asks = (change: Change) => change.kind === 'group-join' && change.group === group.name;
  const isOpen = ({ at, changes }: DecreeRequest) => changes.some(asks) && !changedSince(m.log, at, asks);
  return lacks(m, group) || [...m.requests.values()].some(isOpen);
}

/** The exclusions, without silent nodes that may be the last with a group's state. */
export function sparingHolders(
  m: Membership,
  state: DomainState,
  gone: readonly (Change & { kind: 'exclude' })[],
  now: Millis,
): readonly (Change & { kind: 'exclude' })[] {
  if (gone.every(({ node }) => isSurelyGone(m, node))) return gone;
  const isGone = (id: NodeId) => gone.some(({ node }) => node === id);
  const spared = new Set<NodeId>();
  for (const group of state.groups.values()) {
    if (group.settings.kind !== 'replicated') continue;
    const silent = group.members.filter(({ node }) => isGone(node));
    const staying = group.members.filter(({ node }) => !isGone(node));
    if (silent.length === 0 || (staying.length === 0 && !isAskedFor(m, group))) continue;
    for (const { node } of silent)
      if (!staying.some((member) => hasStateOf(m, group, member.node, node))) spared.add(node);
  }
  return gone.filter(({ node, cause }) => {
    return cause !== 'failed' || !spared.has(node) || isSurelyGone(m, node) || isSilentForGood(m, node, now);
  });
}

/**
 * True if a member is known to have the state that a silent member has. Either it has reported the silence, which
 * members without the state do not do, or it joined the group before the silent member.
 */
function hasStateOf(m: Membership, group: GroupState, id: NodeId, silent: NodeId): boolean {
  if (id === m.id) return !m.lacking.has(group.name);
  const joined = membershipIn(group, id)?.joined ?? Infinity;
  return m.reports.get(id)?.has(silent) === true || joined < (membershipIn(group, silent)?.joined ?? 0);
}
