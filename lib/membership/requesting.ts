/**
 * Requests: the changes that this node asks the proposer for. It may want to join or leave groups, to leave the domain,
 * to release a holder, or a new view after a barrier.
 *
 * The node keeps the desired memberships, and reconciles them with the configuration. It sends the difference to the
 * presumed proposer until the configuration shows it. So no request gets lost with a proposer, and none has to be
 * withdrawn.
 *
 * Invariant: `leaves` and `joins` hold exactly that difference. A new request or a configuration change reviews only
 * the groups that it touches, so its cost does not grow with the node's other groups.
 */
import type { ConfigNumber, Millis, ViewId } from '../ids.js';
import {
  changesPerProposalMax,
  crowdGroups,
  datagramsInVain,
  configChangeBytesMax,
  groupNameBytesMax,
} from '../limits.js';
import { hasStoredShards, unplaced } from './shards.js';
import { isPartitionable, isSharded, isDurable } from './group-modes.js';
import { utf8Length } from '../wire/utf8.js';
import { log, unicast, isMember, lastResort, mayTryEveryWay, wake, type Control } from './control.js';
import { changeBytes } from './forms.js';
import { asksToFound, foundersOf, mayJoinGroup } from './founding.js';
import { believedProposer, isSurelyGone } from './suspicion.js';
import { isIndispensable, isInMemory, isNeedless, isOutdated, stopsAfter } from './last-copy.js';
import type { ControlMessageOf } from './messages.js';
import { endWithGoodbye } from './goodbye.js';
import { fillAllSeats, haveWeight, votersLacking, votersOf } from './quorum.js';
import { whyNoRoom } from './capacity.js';
import { hasHolder, holdersOf, releaseOf } from './roster.js';
import { membershipIn, sameSettings } from './configuration.js';
import type { Change, Config, GroupSettings, GroupState, Holder } from './configuration.js';

/**
 * Wants to be in a group. If this node still has an earlier membership of the group, that one ends first. So does one
 * of which this node has not heard, if a configuration change up to `after` began it.
 */
export function joinGroup(
  m: Control,
  group: string,
  settings: GroupSettings,
  now: Millis,
  after: ConfigNumber = 0,
  isShard = false,
): void {
  if (utf8Length(group) > groupNameBytesMax || utf8Length(settings.codec) > groupNameBytesMax) {
    const why = `a group's name and its codec's have at most ${groupNameBytesMax} bytes`;
    m.outputs.push({ kind: 'group-refused', group, why });
    return;
  }
  if (m.pendingChanges.wanted.has(group)) return;
  const held = membershipIn(m.config?.groups.get(group), m.id);
  m.pendingChanges.wanted.set(group, { settings, after: Math.max(after, held?.joined ?? 0), isShard });
  m.pendingChanges.left.delete(group);
  reconsider(m, [group], now);
}

/**
 * Wants to be out of a group. `hasSuccessors`: the member stays for nodes that join before it is out, and asks again
 * when they have its state.
 */
export function leaveGroup(m: Control, group: string, now: Millis, hasSuccessors = false): void {
  const at = hasSuccessors ? (m.config?.number ?? 0) : Infinity;
  if (!m.pendingChanges.wanted.delete(group) && (m.pendingChanges.left.get(group) ?? at) === at) return;
  m.pendingChanges.left.set(group, at);
  reconsider(m, [group], now);
}

/** Wants another view to follow this view of a group, because this node has sent a barrier in it. */
export function endView(m: Control, group: string, view: ViewId, now: Millis): void {
  m.pendingChanges.barriers.set(group, view);
  reconsider(m, [group], now);
}

/** Notes that this node will leave the domain, and is about to leave its groups first. */
export function prepareToLeave(m: Control): void {
  m.pendingChanges.isLeaving = true;
}

/** Wants to leave the domain and all its groups. */
export function leaveDomain(m: Control, now: Millis): void {
  m.pendingChanges.isGivingUp = false;
  if (m.leavingSince !== null || m.phase.kind === 'over') return;
  m.leavingSince = now;
  if (m.phase.kind === 'discovering') endWithGoodbye(m);
  else if (m.phase.kind === 'joining') {
    m.phase.offerAt = now;
    wake(m, now);
  } else reconsider(m, [], now);
}

/** Recomputes the pending changes for the `touched` groups (null: all), after a new configuration or request. */
export function reconsider(m: Control, touched: Iterable<string> | null, now: Millis): void {
  if (!isMember(m)) return;
  m.complete ||= m.config.groups.size > 0 || mayHaveGroups(m, m.config, now);
  const { wanted, left, barriers, joins, leaves } = m.pendingChanges;
  const names = touched ?? new Set([wanted, m.config.groups, left, barriers, leaves].flatMap((all) => [...all.keys()]));
  const before = joins.size + leaves.size;
  for (const name of names) reviewGroup(m, m.config, name);
  refuseBeyondRoom(m, m.config);
  // a request that was granted in part was not in vain
  if (joins.size + leaves.size < before) m.pendingChanges.requestTries = 0;
  // a long request is not sent again for each configuration change that serves other nodes
  const isSame = touched !== null && before > crowdGroups && joins.size + leaves.size === before;
  if (isSame && m.pendingChanges.barriers.size === 0 && m.leavingSince === null) return;
  if (hasPendingChanges(m)) {
    m.pendingChanges.requestAt = now;
    wake(m, now);
  }
}

/**
 * True if groups may form. A bare majority of the voters first listens for the others, since those may hold a history
 * that it has forgotten or missed (Q6).
 */
function mayHaveGroups(m: Control, config: Config, now: Millis): boolean {
  const { nodes } = config;
  if (foundersOf(config) > 0 || !haveWeight(nodes) || votersLacking(m, nodes) > 0) return false;
  const listening = fillAllSeats(nodes, m.profile.voters) ? 0 : m.options.discoveryMax;
  if (listening === 0) return true;
  if (!m.suspicion.quorate) return false;
  const isOutranked = [...m.discoveredDomains.values()].some(({ strongerAt }) => now - strongerAt <= m.options.timeout);
  return !isOutranked && now - m.learner.movedAt >= listening;
}

/** Tells the node that can propose it which changes this node wants. */
export function request(m: Control, now: Millis): void {
  if (!isMember(m)) return;
  if (!m.complete && mayHaveGroups(m, m.config, now)) reconsider(m, [], now);
  if (m.pendingChanges.isLeaving) considerStopping(m, m.config, now);
  if (m.leavingSince !== null && leaveAlone(m, m.config, m.leavingSince, now)) return;
  const proposer = believedProposer(m, m.config);
  if (!hasPendingChanges(m) || proposer.id === m.id) {
    m.pendingChanges.requestTries = 0;
    return;
  }
  if (now >= m.pendingChanges.requestAt) {
    const changes = pendingChangesOf(m);
    m.pendingChanges.requestTries += 1;
    const isAgain = m.pendingChanges.requestTries > datagramsInVain && mayTryEveryWay(m, m.config);
    unicast(m, proposer, { kind: 'request', domain: m.config.id, at: m.config.number, changes }, isAgain);
    m.pendingChanges.requestAt = now + m.options.heartbeat;
  }
  wake(m, m.pendingChanges.requestAt);
}

/** Q4: an indispensable node begins to stop. If a quorum returns in time, it first leaves its groups after all (J5). */
function considerStopping(m: Control, config: Config, now: Millis): void {
  const { pendingChanges, suspicion } = m;
  if (pendingChanges.isGivingUp && suspicion.quorate) {
    pendingChanges.isGivingUp = false;
    m.leavingSince = null;
  }
  if (m.leavingSince !== null || !isIndispensable(m, config) || !isDone(m, config)) return;
  leaveDomain(m, now);
  pendingChanges.isGivingUp = !suspicion.quorate;
}

/** True if this node has nothing left to do in its groups, or lacks a quorum because other nodes have ended. */
function isDone(m: Control, config: Config): boolean {
  if (!m.suspicion.quorate)
    return m.pendingChanges.wanted.size === 0 || [...m.suspects].every((id) => isSurelyGone(m, id));
  const holds = (group: GroupState) => isInMemory(config, group.name) && membershipIn(group, m.id) !== undefined;
  return m.pendingChanges.wanted.size === 0 && ![...config.groups.values()].some(holds);
}

/** Leaves without a configuration change if this node is the last, or has long had no answer. True if it has left. */
function leaveAlone(m: Control, config: Config, since: Millis, now: Millis): boolean {
  // a node that has just had an answer is about to offer itself
  const soughtUntil = m.admission.soughtAt + m.options.heartbeat;
  const last = config.nodes.length === 1 && m.admission.offers.size === 0 && now >= soughtUntil;
  if (now < soughtUntil) wake(m, soughtUntil);
  const stops = isIndispensable(m, config) && now - since >= stopsAfter(m, config);
  const inVain = stops || now - since >= lastResort(m);
  if (!last && !inVain) return false;
  if (stops) log(m, 'info', 'stops in its seat: the voters that stay are no majority', { number: config.number });
  else if (!last) log(m, 'info', 'left without a decree: no quorum answered', { number: config.number });
  endWithGoodbye(m);
  return true;
}

/** The domain does not let this node into a group. */
export function onGroupRefusal(m: Control, { group, why }: ControlMessageOf<'group-refusal'>, now: Millis): void {
  if (!m.pendingChanges.wanted.has(group) || membershipIn(m.config?.groups.get(group), m.id) !== undefined) return;
  if (m.pendingChanges.wanted.get(group)?.isShard && why.startsWith(unplaced)) return;
  refuse(m, group, why);
  reconsider(m, [group], now);
}

function refuse(m: Control, group: string, why: string): void {
  m.pendingChanges.wanted.delete(group);
  m.outputs.push({ kind: 'group-refused', group, why });
}

/** Asks to release the holders for which no group has to wait any more. */
export function reviewHolders(m: Control, now: Millis): void {
  if (!isMember(m)) return;
  for (const holder of holdersOf(m.config)) {
    if (!m.pendingChanges.releases.has(holder.id) && isNeedless(m, holder)) release(m, holder, now);
  }
}

/** Asks the domain to release a holder. */
export function release(m: Control, { id }: Holder, now: Millis): void {
  m.pendingChanges.releases.add(id);
  m.pendingChanges.requestAt = now;
  wake(m, now);
}

/** Stops asking for releases that the configuration shows. */
export function forgetReleases({ pendingChanges: { releases } }: Control, config: Config): void {
  for (const id of releases) if (!hasHolder(config, id)) releases.delete(id);
}

/** Recomputes this node's pending changes for one group. */
function reviewGroup(m: Control, config: Config, name: string): void {
  refuseDifferentSettings(m, config, name);
  const group = config.groups.get(name);
  const held = membershipIn(group, m.id);
  const want = m.pendingChanges.wanted.get(name);
  // whatever ended a view, it has delivered its barriers
  if (held === undefined || group?.view !== m.pendingChanges.barriers.get(name)) m.pendingChanges.barriers.delete(name);
  if (held === undefined) m.pendingChanges.left.delete(name);
  const { leaves, joins } = m.pendingChanges;
  const isOver =
    held && (want ? held.joined <= want.after : !isOutdated(group, m.pendingChanges.left.get(name) ?? Infinity));
  if (isOver) leaves.add(name);
  else leaves.delete(name);
  if (want && !held) joins.set(name, want.settings);
  else joins.delete(name);
}

/** Refuses the oldest joins while the configuration has no room for them. Later ones are checked in their turn. */
function refuseBeyondRoom(m: Control, config: Config): void {
  for (const [group, settings] of m.pendingChanges.joins) {
    const why = whyNoRoom(m, config, group, settings);
    if (why === null) return;
    m.pendingChanges.joins.delete(group);
    refuse(m, group, why);
  }
}

/** True if this node waits for a configuration change. */
export function hasPendingChanges(m: Control): boolean {
  if (asksToFound(m)) return true;
  const { leavingSince, pendingChanges } = m;
  const { leaves, joins, barriers, releases } = pendingChanges;
  if (leavingSince !== null || leaves.size + barriers.size + releases.size > 0) return true;
  return m.complete && joins.size > 0 && joins.keys().some((group) => mayJoinGroup(m, group));
}

/** The changes that this node asks for now. */
export function pendingChangesOf(m: Control): readonly Change[] {
  return m.leavingSince !== null && !m.pendingChanges.isGivingUp
    ? [{ kind: 'leave', node: m.id }]
    : fitting(groupPendingChanges(m));
}

/** Barriers come before joins: a group waits until its barrier gets a new view, and thousands of joins may wait. */
function* groupPendingChanges(m: Control): Iterable<Change> {
  const { id: node, pendingChanges, config } = m;
  // announces why this node leaves its groups: see `last-copy.ts`
  if (pendingChanges.isLeaving && pendingChanges.leaves.size > 0 && config && votersOf(config) > 0)
    yield { kind: 'leave', node };
  if (asksToFound(m)) yield { kind: 'found' };
  for (const holder of pendingChanges.releases) yield releaseOf(holder);
  for (const group of pendingChanges.leaves) yield { kind: 'group-leave', group, node };
  for (const [group, view] of pendingChanges.barriers) yield { kind: 'group-barrier', group, node, view };
  for (const [group, settings] of pendingChanges.joins)
    if (mayJoinGroup(m, group)) yield { kind: 'group-join', group, node, settings };
}

/** As many of the changes as one configuration change takes. The others follow when these are done. */
export function fitting(changes: Iterable<Change>): readonly Change[] {
  const chosen: Change[] = [];
  let bytes = 0;
  for (const change of changes) {
    bytes += changeBytes(change);
    if (bytes > configChangeBytesMax || chosen.length === changesPerProposalMax) break;
    chosen.push(change);
  }
  return chosen;
}

function refuseDifferentSettings(m: Control, config: Config, group: string): void {
  const settings = m.pendingChanges.wanted.get(group)?.settings;
  if (settings === undefined) return;
  // a durable group is still there when all its members are gone
  const kept = m.ledger.groupRecords.has(group)
    ? ({ kind: 'replicated', order: 'total', codec: settings.codec, mode: 'durable' } as const)
    : undefined;
  const agreed = config.groups.get(group)?.settings ?? kept ?? keptShards(m, group, settings);
  if (agreed === undefined || sameSettings(agreed, settings)) return;
  refuse(m, group, `the group is ${spell(agreed)}, this member wants ${spell(settings)}${remedyFor(agreed, settings)}`);
}

/** Durable shards keep the name of their actors while no process runs their placement. */
function keptShards({ ledger }: Control, group: string, wanted: GroupSettings): GroupSettings | undefined {
  if (isSharded(wanted) || !hasStoredShards(ledger.groupRecords, group)) return undefined;
  return { kind: 'replicated', order: 'total', codec: wanted.codec, mode: 'sharded' };
}

function remedyFor(agreed: GroupSettings, wanted: GroupSettings): string {
  if (isSharded(agreed) !== isSharded(wanted))
    return `; its name is in use ${isSharded(agreed) ? 'with' : 'without'} shards: open it in that way here too, or take another name`;
  if (isPartitionable(agreed) !== isPartitionable(wanted)) return '; give all members the same whenCut';
  if (isDurable(agreed) === isDurable(wanted)) return '';
  return isDurable(agreed)
    ? '; it is on disk, so give this process a directory and leave out durable: false. A process that only calls it says script: true, or replica: false for a tool. To go on in memory, take a new name'
    : '; its members keep it in memory, so say durable: false here. To keep it on disk, give all processes a directory, take a new name, and copy what you need';
}

function spell({ kind, order, codec, mode }: GroupSettings): string {
  return `${kind}, ${order}, codec ${codec}${mode ? `, ${mode}` : ''}`;
}
