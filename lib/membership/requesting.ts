/**
 * Requests: the changes that this node asks the proposer for. It may want to join or leave groups, to leave the domain,
 * to release a holder, or a new view after a barrier.
 *
 * The node keeps the desired memberships, and reconciles them with the configuration. It sends the difference to the
 * presumed proposer until the configuration shows it. So no request gets lost with a proposer, and none has to be withdrawn.
 *
 * Invariant: `leaves` and `joins` hold exactly that difference. A new request or a configuration change reviews only the
 * groups that it touches, so its cost does not grow with the node's other groups.
 */
import type { DecreeNumber, Millis, ViewId } from '../ids.js';
import { changesPerDecreeMax, crowdGroups, datagramsInVain, decreeBytesMax, groupNameBytesMax } from '../limits.js';
import { codecOf, durableMark, isDivisible, isDurable } from '../wire/capabilities.js';
import { utf8Length } from '../wire/utf8.js';
import { isMember, lastResort, mayTryEveryWay, wake, type Membership } from './control.js';
import { changeBytes } from './forms.js';
import { believedProposer, isSurelyGone } from './judging.js';
import { isIndispensable, isInMemory, isNeedless, isOutdated, stopsAfter } from './last-copy.js';
import type { ControlMessageOf } from './messages.js';
import { log, unicast, type Outputs } from './outputs.js';
import { end } from './phase.js';
import { areTooLight, fillAllSeats, isHeavy, votersLacking, votersOf } from './quorum.js';
import { whyNoRoom } from './room.js';
import { holdersOf, releaseOf } from './roster.js';
import { membershipIn, sameSettings } from './state.js';
import type { Change, DomainState, GroupSettings, GroupState, Holder } from './state.js';

/**
 * Wants to be in a group. If this node is still in the group from a previous life, that life ends first. So does a life
 * of which this node has not heard, if a decree up to `after` began it.
 */
export function joinGroup(
  m: Membership,
  group: string,
  settings: GroupSettings,
  now: Millis,
  out: Outputs,
  after: DecreeNumber = 0,
): void {
  if (utf8Length(group) > groupNameBytesMax || utf8Length(settings.codec) > groupNameBytesMax) {
    out.push({
      kind: 'group-refused',
      group,
      why: `a group's name and its codec's have at most ${groupNameBytesMax} bytes`,
    });
    return;
  }
  if (m.wishes.wanted.has(group)) return;
  const held = membershipIn(m.state?.groups.get(group), m.id);
  m.wishes.wanted.set(group, { settings, after: Math.max(after, held?.joined ?? 0) });
  m.wishes.left.delete(group);
  reconsider(m, [group], now, out);
}

/**
 * Wants to be out of a group. `hasHeirs`: the member stays for nodes that join before it is out, and asks again when
 * they have its state.
 */
export function leaveGroup(m: Membership, group: string, now: Millis, out: Outputs, hasHeirs = false): void {
  const at = hasHeirs ? (m.state?.number ?? 0) : Infinity;
  if (!m.wishes.wanted.delete(group) && (m.wishes.left.get(group) ?? at) === at) return;
  m.wishes.left.set(group, at);
  reconsider(m, [group], now, out);
}

/** Wants another view to follow this view of a group, because this node has sent a barrier in it. */
export function endView(m: Membership, group: string, view: ViewId, now: Millis, out: Outputs): void {
  m.wishes.barriers.set(group, view);
  reconsider(m, [group], now, out);
}

/** Notes that this node will leave the domain, and is about to leave its groups first. */
export function prepareToLeave(m: Membership): void {
  m.wishes.isLeaving = true;
}

/** Wants to leave the domain and all its groups. */
export function leaveDomain(m: Membership, now: Millis, out: Outputs): void {
  if (m.leavingSince !== null || m.phase.kind === 'over') return;
  m.leavingSince = now;
  if (m.phase.kind === 'seeking') end(m, { kind: 'left' }, out);
  else if (m.phase.kind === 'joining') {
    m.phase.offerAt = now;
    wake(m, now);
  } else reconsider(m, [], now, out);
}

/** Works out which changes this node wants, after a new state or a new want that touches these groups; null: all. */
export function reconsider(m: Membership, touched: Iterable<string> | null, now: Millis, out: Outputs): void {
  if (!isMember(m)) return;
  m.complete ||= m.state.groups.size > 0 || hasMinimum(m, m.state, now);
  const names =
    touched ??
    new Set([
      ...m.wishes.wanted.keys(),
      ...m.state.groups.keys(),
      ...m.wishes.left.keys(),
      ...m.wishes.barriers.keys(),
      ...m.wishes.leaves,
    ]);
  const { joins, leaves } = m.wishes;
  const before = joins.size + leaves.size;
  for (const name of names) reviewGroup(m, m.state, name, out);
  refuseBeyondRoom(m, m.state, out);
  // a request that was granted in part was not in vain
  if (joins.size + leaves.size < before) m.wishes.requestTries = 0;
  // a long request is not sent again for each decree that serves other nodes
  const isSame = touched !== null && before > crowdGroups && joins.size + leaves.size === before;
  if (isSame && m.wishes.barriers.size === 0 && m.leavingSince === null) return;
  if (hasWishes(m)) {
    m.wishes.requestAt = now;
    wake(m, now);
  }
}

/**
 * True if groups may form. A bare majority of voters first listens for the others, since those may hold a history that
 * the majority has forgotten or missed (Q6). Only a founding that a roll call has just begun need not listen.
 */
function hasMinimum(m: Membership, state: DomainState, now: Millis): boolean {
  const { nodes } = state;
  if (nodes.length < m.options.minimumNodes || !isHeavy(state, nodes) || votersLacking(m, nodes) > 0) return false;
  if (fillAllSeats(nodes, m.profile.capabilities.voters)) return true;
  if (!m.suspicion.quorate) return false;
  const isOutranked = [...m.sightings.values()].some(({ strongerAt }) => now - strongerAt <= m.options.timeout);
  const continues = m.options.former?.founds === true && now - m.detector.bornAt < m.options.timeout;
  return !isOutranked && (continues || now - m.learner.movedAt >= m.options.discoveryMax);
}

/** Tells the node that can propose it which changes this node wants. */
export function request(m: Membership, now: Millis, out: Outputs): void {
  if (!isMember(m)) return;
  if (!m.complete && hasMinimum(m, m.state, now)) reconsider(m, [], now, out);
  if (m.wishes.isLeaving && isIndispensable(m, m.state) && isDone(m, m.state)) leaveDomain(m, now, out);
  if (m.leavingSince !== null && leaveAlone(m, m.state, m.leavingSince, now, out)) return;
  const proposer = believedProposer(m, m.state);
  if (!hasWishes(m) || proposer.id === m.id) {
    m.wishes.requestTries = 0;
    return;
  }
  if (now >= m.wishes.requestAt) {
    const changes = wishesOf(m);
    m.wishes.requestTries += 1;
    const isAgain = m.wishes.requestTries > datagramsInVain && mayTryEveryWay(m, m.state);
    unicast(proposer, { kind: 'request', domain: m.state.id, at: m.state.number, changes }, out, isAgain);
    m.wishes.requestAt = now + m.options.heartbeat;
  }
  wake(m, m.wishes.requestAt);
}

/** True if this node has nothing left to do in its groups, or lacks a quorum because other nodes have ended. */
function isDone(m: Membership, state: DomainState): boolean {
  if (!m.suspicion.quorate) return m.wishes.wanted.size === 0 || [...m.suspects].every((id) => isSurelyGone(m, id));
  const holds = (group: GroupState) => isInMemory(state, group.name) && membershipIn(group, m.id) !== undefined;
  return m.wishes.wanted.size === 0 && ![...state.groups.values()].some(holds);
}

/** Leaves without a decree if this node is the last one, or if nobody has answered it for long. True if it has left. */
function leaveAlone(m: Membership, state: DomainState, since: Millis, now: Millis, out: Outputs): boolean {
  // a node that has just had an answer is about to offer itself
  const soughtUntil = m.admission.soughtAt + m.options.heartbeat;
  const last = state.nodes.length === 1 && m.admission.offers.size === 0 && now >= soughtUntil;
  if (now < soughtUntil) wake(m, soughtUntil);
  const rest = state.nodes.filter(({ id }) => id !== m.id);
  // the domain decides no leave that makes it too light
  const light = areTooLight(state, rest) && now - since >= 2 * m.options.timeout;
  const stops = isIndispensable(m, state) && now - since >= stopsAfter(m, state);
  const inVain = light || stops || now - since >= lastResort(m);
  if (!last && !inVain) return false;
  if (stops) log(out, 'info', 'stops in its seat: the voters that stay are no majority', { number: state.number });
  else if (!last) {
    const why = light ? 'the others weigh too little to go on' : 'no quorum answered';
    log(out, 'warn', `left without a decree: ${why}`, { number: state.number });
  }
  end(m, { kind: 'left' }, out);
  return true;
}

/** The domain does not let this node into a group. */
export function onGroupRefusal(
  m: Membership,
  { group, why }: ControlMessageOf<'group-refusal'>,
  now: Millis,
  out: Outputs,
): void {
  if (!m.wishes.wanted.has(group) || membershipIn(m.state?.groups.get(group), m.id) !== undefined) return;
  m.wishes.wanted.delete(group);
  out.push({ kind: 'group-refused', group, why });
  reconsider(m, [group], now, out);
}

/** Asks to release the holders for which no group has to wait any more. */
export function reviewHolders(m: Membership, now: Millis, out: Outputs): void {
  if (!isMember(m)) return;
  const { state } = m;
  for (const holder of holdersOf(state)) {
    if (!m.wishes.releases.has(holder.id) && isNeedless(m, state, holder, now, out)) release(m, holder, now);
  }
}

/** Asks the domain to release a holder. */
export function release(m: Membership, { id }: Holder, now: Millis): void {
  m.wishes.releases.add(id);
  m.wishes.requestAt = now;
  wake(m, now);
}

/** Stops asking for releases that the configuration shows. */
export function forgetReleases({ wishes: { releases } }: Membership, state: DomainState): void {
  for (const id of releases) if (!holdersOf(state).some((holder) => holder.id === id)) releases.delete(id);
}

/** Works out what this node wishes for in one group. */
function reviewGroup(m: Membership, state: DomainState, name: string, out: Outputs): void {
  refuseDifferentSettings(m, state, name, out);
  const group = state.groups.get(name);
  const held = membershipIn(group, m.id);
  const want = m.wishes.wanted.get(name);
  // whatever ended a view, it has delivered its barriers
  if (held === undefined || group?.view !== m.wishes.barriers.get(name)) m.wishes.barriers.delete(name);
  if (held === undefined) m.wishes.left.delete(name);
  const { leaves, joins } = m.wishes;
  const isOver = held && (want ? held.joined <= want.after : !isOutdated(group, m.wishes.left.get(name) ?? Infinity));
  if (isOver) leaves.add(name);
  else leaves.delete(name);
  if (want && !held) joins.set(name, want.settings);
  else joins.delete(name);
}

/** Gives up the oldest joins while the state has no room for them. Each later one is judged when it is the oldest. */
function refuseBeyondRoom(m: Membership, state: DomainState, out: Outputs): void {
  for (const [group, settings] of m.wishes.joins) {
    const why = whyNoRoom(m, state, group, settings);
    if (why === null) return;
    m.wishes.wanted.delete(group);
    m.wishes.joins.delete(group);
    out.push({ kind: 'group-refused', group, why });
  }
}

/** True if this node waits for a decree. */
export function hasWishes({ leavingSince, wishes, complete }: Membership): boolean {
  const { leaves, joins, barriers, releases } = wishes;
  return leavingSince !== null || leaves.size + barriers.size + releases.size > 0 || (complete && joins.size > 0);
}

/** The changes that this node asks for now. */
export function wishesOf(m: Membership): readonly Change[] {
  return m.leavingSince !== null ? [{ kind: 'leave', node: m.id }] : fitting(groupWishes(m));
}

/** Barriers come before joins: a group stands still until its barrier's decree, and thousands of joins may wait. */
function* groupWishes({ id: node, wishes, complete, state }: Membership): Iterable<Change> {
  // announces why this node leaves its groups: see `last-copy.ts`
  if (wishes.isLeaving && wishes.leaves.size > 0 && state && votersOf(state) > 0) yield { kind: 'leave', node };
  for (const holder of wishes.releases) yield releaseOf(holder);
  for (const group of wishes.leaves) yield { kind: 'group-leave', group, node };
  for (const [group, view] of wishes.barriers) yield { kind: 'group-barrier', group, node, view };
  if (complete) for (const [group, settings] of wishes.joins) yield { kind: 'group-join', group, node, settings };
}

/** As many of the changes as one decree takes. The others follow when these are done. */
export function fitting(changes: Iterable<Change>): readonly Change[] {
  const chosen: Change[] = [];
  let bytes = 0;
  for (const change of changes) {
    bytes += changeBytes(change);
    if (bytes > decreeBytesMax || chosen.length === changesPerDecreeMax) break;
    chosen.push(change);
  }
  return chosen;
}

function refuseDifferentSettings(m: Membership, state: DomainState, group: string, out: Outputs): void {
  const settings = m.wishes.wanted.get(group)?.settings;
  if (settings === undefined) return;
  // a durable group is still there when all its members are gone
  const kept = m.ledger.rolls.has(group)
    ? ({ kind: 'replicated', order: 'total', codec: codecOf(settings) + durableMark } as const)
    : undefined;
  const agreed = state.groups.get(group)?.settings ?? kept;
  if (agreed === undefined || sameSettings(agreed, settings)) return;
  m.wishes.wanted.delete(group);
  out.push({
    kind: 'group-refused',
    group,
    why: `the group is ${spell(agreed)}, this member wants ${spell(settings)}${remedyFor(agreed, settings)}`,
  });
}

function remedyFor(agreed: GroupSettings, wanted: GroupSettings): string {
  if (isDivisible(agreed) !== isDivisible(wanted)) return '; give all members the same whenCut';
  if (isDurable(agreed) === isDurable(wanted)) return '';
  return isDurable(agreed)
    ? '; give all members durable: true, or go on without the disk under a new name, and copy what you need'
    : '; leave out durable: true here, or give all members that option under a new name, and copy what you need';
}

function spell({ kind, order, codec }: GroupSettings): string {
  return `${kind}, ${order}, codec ${codec}`;
}
