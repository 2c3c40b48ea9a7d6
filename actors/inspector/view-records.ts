/** Views for pages and terminals: as trace records, and with their causes in words. */
import type { ViewInfo } from '../../lib/events.js';
import { type NodeId, nameOf } from '../../lib/ids.js';
import { spellCause } from '../../lib/inspection/causes.js';
import type { Config, GroupState } from '../../lib/membership/configuration.js';
import { causeOf } from '../member/views.js';
import { clock } from './clock.js';
import type { Seen, ViewSeen } from './format.js';
import type { Vantage } from './vantage.js';

type ViewRecord = Extract<Seen, { e: 'view' }>;

/** A view as the configuration has it. */
interface Agreed {
  readonly number: number;
  readonly members: readonly NodeId[];
}

function recordOf(from: Vantage, dom: string, g: string, view: Agreed, earlier: Agreed | undefined): ViewRecord {
  const { number: k, members: m } = view;
  // members of the first view that is seen may have joined long ago
  const before = earlier?.members ?? m;
  const joined = m.filter((id) => !before.includes(id));
  const left = before.filter((id) => !m.includes(id)).map((id) => [id, from.departures.get(id) ?? 'left'] as const);
  const prev = earlier ? String(earlier.number) : null;
  return { t: clock(), p: from.node, e: 'view', g, v: String(k), k, m, primary: true, prev, joined, left, dom };
}

/** The view of a group that has no member in this process. `earlier` is the group as it was seen last. */
export function agreedRecord(from: Vantage, dom: string, group: GroupState, earlier?: GroupState): ViewRecord {
  const viewOf = ({ view, members }: GroupState): Agreed => ({
    number: view,
    members: members.map(({ node }) => node),
  });
  return recordOf(from, dom, group.name, viewOf(group), earlier && viewOf(earlier));
}

/** A configuration, as a view of the group `$domain`. */
export function domainRecord(from: Vantage, config: Config, before: Config | undefined): ViewRecord {
  const viewOf = ({ number, nodes }: Config): Agreed => ({ number, members: nodes.map(({ id }) => id) });
  return {
    ...recordOf(from, config.id, '$domain', viewOf(config), before?.id === config.id ? viewOf(before) : undefined),
    prev: before ? String(before.number) : null,
    joined: config.nodes.filter(({ joined }) => joined === config.number).map(({ id }) => id),
  };
}

/** The entry in the list of views for a result of {@link agreedRecord}. */
export function agreedView({ v, m, prev, joined, left }: ViewRecord): ViewSeen {
  const gone = left.map(([id, how]) => [nameOf(id), how] as const);
  const change = { size: m.length, isFirst: false, joined: joined.map(nameOf), left: gone };
  return { id: v, members: m, cause: prev === null ? 'seen for the first time' : spellCause(change), at: Date.now() };
}

/** The entry in the list of views for a view that a local member has installed. */
export function installedView(view: ViewInfo): ViewSeen {
  const members = view.members.map(({ id }) => id);
  const seen = { id: String(view.id), members, cause: causeOf(view), at: Date.now() };
  return view.primary ? seen : { ...seen, primary: false };
}

/** A view that a local member has installed. */
export function viewRecord({ node }: Vantage, view: ViewInfo, t: number): ViewRecord {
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
