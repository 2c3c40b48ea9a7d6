/**
 * The last copy of a state survives.
 *
 * Invariant: the domain does not let go of the last copy of a group's state while a process that may be alive has it,
 * and another node may want it. Only a known end (`fates.ts`) or an operator overrides that.
 *
 * A copy can get lost in three ways. One rule guards against each:
 *
 * 1. **Its member leaves.** So the last member first hands the state off to nodes that are just coming, as when one
 *    process replaces another (J4). Of members that leave together, the oldest stays for a successor (J5). Among stated
 *    voters, every majority keeps a member of each durable group's last view (Q4).
 * 2. **Its node is excluded.** A process with much data may pause for seconds, while the only other members are joiners
 *    without the state (J8) or leavers (E11). So mere silence does not exclude a node that may have the last copy.
 * 3. **The group begins anew without it.** So an excluded node stays in the roster as a *holder*, and its groups wait
 *    for it (H1, `roster.ts`) until it is back or has ended (H2). A new lineage first hears all that may have copies (H5).
 *
 * If all other nodes of a machine die, the survivor goes on with its copy, unless they had gone on without it: see
 * `sole-survivor.ts` and `notices.ts`.
 */
import { incarnationOf, type ConfigNumber, type Millis, type NodeId } from '../ids.js';
import { heartbeatsHeardFor, heartbeatsToAsk } from '../limits.js';
import { isDurable } from './group-modes.js';
import { isMember, lastResort, wake, type Control } from './control.js';
import { changedSince } from './config-change-log.js';
import { silentSince } from './detector.js';
import { isSurelyGone } from './suspicion.js';
import type { ChangeRequest } from './peers.js';
import { canGoOn, votersOf } from './quorum.js';
import { membershipIn } from './configuration.js';
import type { Change, Config, Exclusion, GroupState, Holder } from './configuration.js';
import { hasEnded, isSuccessor } from './fates.js';
import { isVolatile } from './roster.js';

// 1. Leaving ------------------------------------------------------------------------------------------------------

/** J4: true if a group in which this node is the last member may soon have a successor. */
export function mayHaveSuccessor(m: Control, group: string, now: Millis): boolean {
  if (!isMember(m)) return false;
  const { heartbeat } = m.options;
  if (m.admission.offers.size > 0 || now - m.admission.soughtAt <= heartbeatsToAsk * heartbeat) return true;
  const members = m.config.groups.get(group);
  return m.config.nodes.some(({ id, incarnation }) => {
    const peer = m.peers.get(incarnation);
    if (id === m.id || peer === undefined || m.suspects.has(id)) return false;
    // a newcomer asks for its groups only when it is in the domain
    return membershipIn(members, id) === undefined && now - peer.watchedAt <= heartbeatsToAsk * heartbeat;
  });
}

/**
 * J5: the changes, without the leave that would take the last copy away. If all members leave at once, the oldest
 * stays. It asks again once it has handed the state off to the joiners, or if nobody comes.
 */
export function sparingSuccessors(config: Config, changes: readonly Change[]): readonly Change[] {
  const leaves = byGroupOf(changes, 'group-leave');
  if (leaves.size === 0) return changes;
  const joins = byGroupOf(changes, 'group-join');
  const spared = new Set<Change>();
  for (const [name, gone] of leaves) {
    const group = config.groups.get(name);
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

function byGroupOf(changes: readonly Change[], kind: 'group-join' | 'group-leave') {
  const ofKind = changes.filter((change): change is Change & { kind: typeof kind } => change.kind === kind);
  return Map.groupBy(ofKind, ({ group }) => group);
}

/**
 * J5: true if a member has asked to leave in a view that is over. In the new view it may have the last copy. It asks
 * again once it has finished the transfers that it owes.
 */
export function isOutdated(group: GroupState | undefined, at: ConfigNumber): boolean {
  return group?.settings.kind === 'replicated' && group.view > at;
}

/**
 * Q4: true if the stated voters would lose their majority without this node. The domain grants no leave of it. It stops
 * where it is, as a member of its durable groups.
 */
export function isIndispensable({ id }: Control, config: Config): boolean {
  return votersOf(config) > 0 && !canGoOnWithout(config, (other) => other === id);
}

/**
 * How long an indispensable node stays before it stops. Others that stop at the same time may still need its
 * acknowledgements, and its vote to leave their groups in memory.
 */
export function stopsAfter({ options }: Control, config: Config): Millis {
  const isNeeded = [...config.groups.keys()].some((name) => isInMemory(config, name));
  return heartbeatsHeardFor * options.heartbeat + (isNeeded ? options.timeout : 0);
}

/** True if a group is not durable. A node that stops leaves such a group in any case, or it would pass for a holder. */
export function isInMemory({ groups }: Config, name: string): boolean {
  const group = groups.get(name);
  return group !== undefined && !isDurable(group.settings);
}

function canGoOnWithout(config: Config, goes: (id: NodeId) => boolean): boolean {
  return canGoOn(
    config,
    config.nodes.filter(({ id }) => !goes(id)),
  );
}

/**
 * Q4, at the proposer: the changes that a node still wants, without leaves for which it is not that node's turn.
 *
 * A node leaves its groups before it leaves the domain. So its requests to leave them carry a `leave` that only
 * announces this, and the proposer serves the announcements in turn. `asked` is the node's whole request.
 */
export function inLeavingTurn(
  { lastCopy: { leavers } }: Control,
  config: Config,
  id: NodeId,
  changes: readonly Change[],
  asked = changes,
): readonly Change[] {
  if (!changes.some(({ kind }) => kind === 'leave')) return changes;
  const isTurn = votersOf(config) === 0 || canGoOnWithout(config, (other) => other === id || leavers.has(other));
  if (isTurn) leavers.add(id);
  else leavers.delete(id);
  if (isTurn && asked.length === 1) return changes;
  return changes.filter(
    (one) => one.kind !== 'leave' && (isTurn || one.kind !== 'group-leave' || isInMemory(config, one.group)),
  );
}

// 2. Exclusion ----------------------------------------------------------------------------------------------------

/** J8: the exclusions, without silent members whose state no member that stays is known to have. */
export function sparingHolders(
  m: Control,
  config: Config,
  gone: readonly Exclusion[],
  now: Millis,
): readonly Exclusion[] {
  const onlyHolders = (group: GroupState, going: readonly NodeId[], staying: readonly NodeId[]) => {
    if (group.settings.kind !== 'replicated' || (staying.length === 0 && !isAskedFor(m, group))) return [];
    const silent = going.filter((id) => gone.some(({ node, cause }) => node === id && cause === 'failed'));
    return silent.filter((id) => !staying.some((other) => hasStateOf(m, group, other, id)));
  };
  return sparing(m, config, gone, now, onlyHolders);
}

/** E11: the exclusions, without the members that would be the last of a group once the requested leaves are granted. */
export function sparingLastMembers(
  m: Control,
  config: Config,
  gone: readonly Exclusion[],
  requests: readonly Change[],
  now: Millis,
): readonly Exclusion[] {
  if (gone.length === 0) return gone;
  const leavers = new Set(requests.flatMap((change) => (change.kind === 'leave' ? [change.node] : [])));
  const byGroup = byGroupOf(requests, 'group-leave');
  const lastMembers = ({ name }: GroupState, going: readonly NodeId[], staying: readonly NodeId[]) => {
    const leaves = (id: NodeId) =>
      leavers.has(id) ||
      (id === m.id && (m.pendingChanges.isLeaving || m.pendingChanges.leaves.has(name))) ||
      byGroup.get(name)?.some(({ node }) => node === id);
    const isAnybodyLeaving = m.pendingChanges.isLeaving || leavers.size > 0 || [...going, ...staying].some(leaves);
    return isAnybodyLeaving && staying.every(leaves) ? going.filter((id) => !leaves(id)) : [];
  };
  return sparing(m, config, gone, now, lastMembers);
}

/**
 * Postpones the exclusion of each member that may have the last copy, until it has surely crashed or been silent for
 * ten timeouts. `lastCopies` picks them, from the members of a group that are to be excluded and those that are not.
 */
function sparing(
  m: Control,
  config: Config,
  gone: readonly Exclusion[],
  now: Millis,
  lastCopies: (group: GroupState, going: readonly NodeId[], staying: readonly NodeId[]) => readonly NodeId[],
): readonly Exclusion[] {
  if (gone.every(({ node }) => isSurelyGone(m, node))) return gone;
  const spared = new Set<NodeId>();
  for (const group of config.groups.values()) {
    const members = group.members.map(({ node }) => node);
    const going = members.filter((id) => gone.some(({ node }) => node === id));
    const staying = members.filter((id) => !going.includes(id));
    if (going.length > 0) for (const id of lastCopies(group, going, staying)) spared.add(id);
  }
  return gone.filter(({ node }) => !spared.has(node) || isSurelyGone(m, node) || isSilentForGood(m, node, now));
}

/**
 * True if a node has been silent for the longest time that a node waits for another. If not, this node looks again when
 * that time is over.
 */
function isSilentForGood(m: Control, id: NodeId, now: Millis): boolean {
  const peer = m.peers.get(incarnationOf(id));
  if (!peer) return false;
  // silence that this process slept through does not count
  const due = Math.max(silentSince(peer), m.detector.awakeSince) + lastResort(m);
  if (due > now) wake(m, due);
  return due <= now;
}

/**
 * J8: true if this node may need a suspect's state, and so does not report the suspect. Among stated voters it does
 * report: the fault may be one broken link, and a group waits for an excluded holder anyway (H1).
 */
export function isNeeded(m: Control, config: Config, id: NodeId): boolean {
  if (votersOf(config) > 0) return false;
  if (isSurelyGone(m, id)) return false;
  const wanted = [...m.pendingChanges.wanted.keys()].filter((name) => lacks(m, config.groups.get(name)));
  return wanted.some((name) => membershipIn(config.groups.get(name), id) !== undefined);
}

/** True if this node wants to be a member of a replicated group and does not have the group's state yet. */
function lacks(m: Control, group: GroupState | undefined): boolean {
  if (group?.settings.kind !== 'replicated' || !m.pendingChanges.wanted.has(group.name)) return false;
  return m.lastCopy.lacking.has(group.name) || membershipIn(group, m.id) === undefined;
}

/** True if a node that stays has asked to join a group. */
function isAskedFor(m: Control, group: GroupState): boolean {
  const asks = (change: Change) => change.kind === 'group-join' && change.group === group.name;
  const isOpen = ({ at, changes }: ChangeRequest) => changes.some(asks) && !changedSince(m.log, at, asks);
  return lacks(m, group) || [...m.requests.values()].some(isOpen);
}

/**
 * True if a member is known to have the state that a silent member has. Either it has reported the silence, which
 * members without the state do not do, or it joined the group before the silent member.
 */
function hasStateOf(m: Control, group: GroupState, id: NodeId, silent: NodeId): boolean {
  if (id === m.id) return !m.lastCopy.lacking.has(group.name);
  const joined = membershipIn(group, id)?.joined ?? Infinity;
  return m.suspicion.reports.get(id)?.has(silent) === true || joined < (membershipIn(group, silent)?.joined ?? 0);
}

/** D24: true if a group in memory can go on without this member, when these nodes are excluded. */
export function goesOnWithout(m: Control, group: GroupState, id: NodeId, going: ReadonlySet<NodeId>): boolean {
  if (!isVolatile(group.settings)) return false;
  // a suspect that stays reports nothing, whatever it has
  const mayHaveState = (other: NodeId): boolean => m.suspects.has(other) || hasStateOf(m, group, other, id);
  return group.members.some(({ node }) => !going.has(node) && mayHaveState(node));
}

// 3. Beginning anew -----------------------------------------------------------------------------------------------

/** H2: true if no group has to wait for a holder any more. */
export function isNeedless(m: Control, holder: Holder): boolean {
  // a successor brings whatever is left of the holder, once it is in its groups
  return hasEnded(m, holder.id) || (isSuccessor(m, holder) && m.pendingChanges.joins.size === 0);
}

/**
 * H5: the changes, without those that would form the first groups while a process with states in memory has not asked
 * for its own yet. The roster knows no such holder if that process has given up its votes for a lineage that then
 * failed. The wait ends after a timeout, since the process may want no group.
 */
export function sparingCopies(m: Control, config: Config, changes: readonly Change[], now: Millis): readonly Change[] {
  const isJoin = ({ kind }: Change) => kind === 'group-join';
  if (config.groups.size > 0 || !changes.some(isJoin)) return changes;
  const until = (m.lastCopy.formingSince ??= now) + m.options.timeout;
  const hasAsked = (id: NodeId) => (id === m.id ? m.complete : m.requests.get(id)?.changes.some(isJoin));
  if (now >= until || config.nodes.every(({ id, isReturning }) => !isReturning || hasAsked(id))) return changes;
  wake(m, until);
  return changes.filter((change) => !isJoin(change));
}
