/** Views for pages and terminals: as records of events, and with their causes in words. */
import type { ViewInfo } from '../../lib/events.js';
import { type NodeId, nameOf } from '../../lib/ids.js';
import { spellCause } from '../../lib/looking/causes.js';
import type { DomainState, GroupState, LeaveCause } from '../../lib/membership/state.js';
import { causeOf } from '../member/views.js';
import { clock } from './clock.js';
import type { Seen, ViewSeen } from './format.js';
import type { Vantage } from './vantage.js';

/** A view of a group that has no member in this process. Only what the domain has agreed on is known. */
export interface Agreed {
  readonly group: GroupState;
  readonly members: readonly NodeId[];
  /** The view before it; null if this is the first that was seen. */
  readonly previous: number | null;
  readonly joined: readonly NodeId[];
  readonly left: readonly (readonly [NodeId, LeaveCause])[];
}

export function changeOf({ departures }: Vantage, group: GroupState, earlier: GroupState | undefined): Agreed {
  const members = group.members.map(({ node }) => node);
  // members of the first view that is seen may have joined long ago
  const before = earlier?.members.map(({ node }) => node) ?? members;
  const gone = before.filter((id) => !members.includes(id));
  return {
    group,
    members,
    previous: earlier?.view ?? null,
    joined: members.filter((id) => !before.includes(id)),
    left: gone.map((id) => [id, departures.get(id) ?? 'left'] as const),
  };
}

export function agreedView({ group, members, previous, joined, left }: Agreed): ViewSeen {
  const change = {
    size: members.length,
    isFirst: false,
    joined: joined.map(nameOf),
    left: left.map(([id, how]) => [nameOf(id), how] as const),
  };
  const cause = previous === null ? 'seen for the first time' : spellCause(change);
  return { id: String(group.view), members, cause, at: Date.now() };
}

export function agreedRecord(
  { node }: Vantage,
  state: DomainState,
  { group, members, previous, joined, left }: Agreed,
): Seen {
  return {
    t: clock(),
    p: node,
    e: 'view',
    g: group.name,
    v: String(group.view),
    k: group.view,
    m: members,
    primary: true,
    prev: previous === null ? null : String(previous),
    joined,
    left,
    dom: state.id,
  };
}

export function installedView(view: ViewInfo): ViewSeen {
  const members = view.members.map(({ id }) => id);
  return {
    id: String(view.id),
    members,
    cause: causeOf(view),
    at: Date.now(),
    ...(!view.primary && { primary: false }),
  };
}

export function viewRecord({ node }: Vantage, view: ViewInfo, t: number): Seen {
  return {
    t,
    p: node,
    e: 'view',
    g: view.group,
    v: String(view.id),
    k: view.id,
    m: view.members.map(({ id }) => id),
    primary: view.primary,
    prev: view.previous === null ? null : String(view.previous),
    joined: view.joined.map(({ id }) => id),
    left: view.left.map(({ member, cause }) => [member.id, cause] as const),
    dom: view.domain,
  };
}
