/**
 * Wishes: the changes that would give this node the groups that it wants.
 *
 * Invariant: `leaves` and `joins` hold exactly the differences between the wants and the state. A new want or a decree
 * reviews only the groups that it touches, so its cost does not grow with the node's other groups.
 */
import { changesPerDecreeMax, decreeBytesMax } from '../limits.js';
import { codecOf, durableMark, isDivisible, isDurable } from '../wire/capabilities.js';
import type { Membership, Outputs } from './control.js';
import { changeBytes } from './forms.js';
import { isOutdated } from './last-copy.js';
import { whyNoRoom } from './room.js';
import { releaseOf } from './roster.js';
import { membershipIn, sameSettings, type Change, type DomainState, type GroupSettings } from './state.js';

/** Works out what this node wishes for in one group. */
export function reviewGroup(m: Membership, state: DomainState, name: string, out: Outputs): void {
  refuseDifferentSettings(m, state, name, out);
  const group = state.groups.get(name);
  const held = membershipIn(group, m.id);
  const want = m.wanted.get(name);
  // whatever ended a view, it has delivered its barriers
  if (held === undefined || group?.view !== m.barriers.get(name)) m.barriers.delete(name);
  if (held === undefined) m.left.delete(name);
  const { leaves, joins } = m.wishes;
  const isOver = held && (want ? held.joined <= want.after : !isOutdated(group, m.left.get(name) ?? Infinity));
  if (isOver) leaves.add(name);
  else leaves.delete(name);
  if (want && !held) joins.set(name, want.settings);
  else joins.delete(name);
}

/** Gives up the oldest joins while the state has no room for them. Each later one is judged when it is the oldest. */
export function refuseBeyondRoom(m: Membership, state: DomainState, out: Outputs): void {
  for (const [group, settings] of m.wishes.joins) {
    const why = whyNoRoom(m, state, group, settings);
    if (why === null) return;
    m.wanted.delete(group);
    m.wishes.joins.delete(group);
    out.push({ kind: 'group-refused', group, why });
  }
}

/** True if this node waits for a decree. */
export function hasWishes({ leavingSince, wishes, barriers, complete }: Membership): boolean {
  const { leaves, joins, releases } = wishes;
  return leavingSince !== null || leaves.size + barriers.size + releases.size > 0 || (complete && joins.size > 0);
}

/** The changes that this node asks for now. */
export function wishesOf(m: Membership): readonly Change[] {
  return m.leavingSince !== null ? [{ kind: 'leave', node: m.id }] : fitting(groupWishes(m));
}

/** Barriers come before joins: a group stands still until its barrier's decree, and thousands of joins may wait. */
function* groupWishes({ id: node, wishes, barriers, complete, isLeaving, state }: Membership): Iterable<Change> {
  // announces why this node leaves its groups: see `last-copy.ts`
  if (isLeaving && wishes.leaves.size > 0 && state?.roster?.voters) yield { kind: 'leave', node };
  for (const holder of wishes.releases) yield releaseOf(holder);
  for (const group of wishes.leaves) yield { kind: 'group-leave', group, node };
  for (const [group, view] of barriers) yield { kind: 'group-barrier', group, node, view };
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
  const settings = m.wanted.get(group)?.settings;
  if (settings === undefined) return;
  // a durable group is still there when all its members are gone
  const kept = m.ledger.rolls.has(group)
    ? ({ kind: 'replicated', order: 'total', codec: codecOf(settings) + durableMark } as const)
    : undefined;
  const agreed = state.groups.get(group)?.settings ?? kept;
  if (agreed === undefined || sameSettings(agreed, settings)) return;
  m.wanted.delete(group);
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
