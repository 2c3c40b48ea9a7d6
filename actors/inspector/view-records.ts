/** Views for pages and terminals, as trace records. */
import type { ViewInfo } from '../../lib/events.js';
import { viewRecordOf } from '../../lib/group/replica.js';
import type { NodeId } from '../../lib/ids.js';
import type { Config, GroupState } from '../../lib/membership/configuration.js';
import type { Seen } from './format.js';
import type { Vantage } from './vantage.js';

/** The clock of the records: monotonic nanoseconds, as in traces. */
export const clock = (): number => Number(process.hrtime.bigint());

/** A view that was seen. */
export type ViewRecord = Extract<Seen, { e: 'view' }>;
type Agreed = GroupState | Config;

/** The view of a group that has no member in this process, or of the domain. `earlier` is the one that was seen last. */
export function agreedRecord(from: Vantage, dom: string, now: Agreed, earlier?: Agreed): ViewRecord {
  const { g, k, m } = viewOf(now);
  // members of the first view that is seen may have joined long ago
  const before = viewOf(earlier ?? now);
  const joined = m.filter((id) => !before.m.includes(id));
  const left = before.m.filter((id) => !m.includes(id)).map((id) => [id, from.departures().get(id) ?? 'left'] as const);
  const prev = earlier ? String(before.k) : null;
  return { t: clock(), p: from.node(), e: 'view', g, v: String(k), k, m, primary: true, prev, joined, left, dom };
}

function viewOf(state: Agreed): { g: string; k: number; m: NodeId[] } {
  if ('nodes' in state) return { g: '$domain', k: state.number, m: state.nodes.map(({ id }) => id) };
  return { g: state.name, k: state.view, m: state.members.map(({ node }) => node) };
}

/** A configuration, as a view of the group `$domain`. */
export function domainRecord(from: Vantage, config: Config, before: Config | undefined): ViewRecord {
  return {
    ...agreedRecord(from, config.id, config, before?.id === config.id ? before : undefined),
    prev: before ? String(before.number) : null,
    joined: config.nodes.filter(({ joined }) => joined === config.number).map(({ id }) => id),
  };
}

/** A view that a local member has installed. */
export function viewRecord({ node }: Vantage, view: ViewInfo, t: number): ViewRecord {
  return { t, p: node(), ...viewRecordOf(view) };
}
