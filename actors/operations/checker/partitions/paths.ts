/**
 * Splits a run with partitions into ordinary runs, so that every property judges each component as it judges a domain.
 *
 * The components form a tree (X1). The run of a component has the records along the path that leads to it. A member
 * that takes another branch ends there, as if it had crashed.
 */
import { isComponent } from '../../../../lib/membership/domain-ids.js';
import type { Traced } from '../../../../lib/trace/format.js';
import { domainGroup, type Of } from '../history.js';

/** The path from the root of that tree to a component. */
interface Path {
  readonly component: string;
  /** The number of the last configuration on the path, for each lineage and component on it. */
  readonly limits: ReadonlyMap<string, number>;
  /** The lineage that each process's own core is in. */
  readonly lineages: ReadonlyMap<string, string>;
}

/**
 * Voids the outcome of each request that a transitional delivery served. Such a delivery is in no run: TRANSITIONAL and
 * MERGE-ALL judge it.
 */
export function agreedIn(records: readonly Traced[]): readonly Traced[] {
  const alone = new Set(records.filter((record) => record.e === 'transitional').map(({ r }) => r));
  if (alone.size === 0) return records;
  return records.map((record) => (record.e === 'asked' && alone.has(record.r) ? endedElsewhere(record) : record));
}

/** The run of the nodes' own cores. */
export function ofDomain(records: readonly Traced[]): readonly Traced[] {
  if (records.every(({ side: component }) => component === undefined)) return records;
  return records.flatMap((record) => {
    if (record.e === 'hash' && isComponent(record.dom ?? '')) return [];
    if (record.side === undefined || record.e === 'ask') return record;
    return record.e === 'asked' ? endedElsewhere(record) : [];
  });
}

/** A request may move between the cores of its node. The run in which it ends judges its outcome. */
function endedElsewhere(record: Of<'asked'>): Traced {
  return { ...record, outcome: 'elsewhere', got: [], missing: [] };
}

/** The run of each component. */
export function* ofComponents(records: readonly Traced[]): Iterable<readonly Traced[]> {
  const splits = new Map<string, Of<'part'> | undefined>();
  const lineages = new Map<string, string>();
  const groups = new Set<string | undefined>();
  for (const record of records) {
    if (record.side !== undefined) {
      splits.set(record.side, record.e === 'part' ? record : splits.get(record.side));
      if ('g' in record) groups.add(record.g);
    } else if (record.e === 'view') lineages.set(record.p, record.dom);
  }
  if (splits.size === 0) return;
  const relevant = records.filter((record) => !('g' in record) || groups.has(record.g));
  for (const component of splits.keys()) {
    const limits = new Map([[component, Infinity]]);
    for (let at = splits.get(component); at && !limits.has(at.from); at = splits.get(at.from))
      limits.set(at.from, at.k);
    yield along({ component, limits, lineages }, relevant);
  }
}

function along(path: Path, records: readonly Traced[]): Traced[] {
  const closing = closingDeliveries(path, records);
  const unanswered = new Set<string>();
  const back = comebacks(path, records);
  return records.flatMap((record) => {
    if (record.e === 'tell' && (back.has(record.p) || back.has(record.to))) return [];
    if (record.e === 'told' && (back.has(record.p) || back.has(record.from))) return [];
    if (record.e === 'answered')
      return unanswered.delete(`${record.p} ${record.r}`) || record.side === path.component ? record : [];
    const seen = closing.has(record) ? undefined : seenFrom(path, record);
    // the actor never gets a repetition, so no later answer belongs to it
    if (seen?.e === 'deliver' && seen.r !== undefined && !seen.repeated) unanswered.add(`${seen.p} ${seen.r}`);
    return seen ?? [];
  });
}

/** The nodes that were in the component twice. Each membership numbers its messages anew, so they cannot be paired. */
function comebacks({ component }: Path, records: readonly Traced[]): Set<string> {
  const states = records.filter(
    (one): one is Of<'view'> => one.e === 'view' && one.g === domainGroup && one.side === component,
  );
  const gone = new Set<string>();
  const back = new Set<string>();
  for (const { m, left } of states.sort((a, b) => a.k - b.k)) {
    for (const [id] of left) gone.add(id);
    for (const id of m) if (gone.has(id)) back.add(id);
  }
  return back;
}

/** The last configuration on the path of the core that wrote the record; -1 if the path avoids that core. */
function limitOf({ limits, lineages }: Path, { side: component, p }: Traced): number {
  const lineage = component ?? lineages.get(p);
  return lineage === undefined ? -1 : (limits.get(lineage) ?? -1);
}

/** The deliveries right before a view off the path. Only the members of that view have agreed to them. */
function closingDeliveries(path: Path, records: readonly Traced[]): Set<Traced> {
  const closing = new Set<Traced>();
  const turning = new Set<string>();
  for (const record of records.toReversed()) {
    if (!('g' in record)) continue;
    const member = `${record.p} ${record.g}`;
    if (record.e === 'view' && record.k > limitOf(path, record)) turning.add(member);
    else if (['view', 'blocked', 'left', 'excluded'].includes(record.e)) turning.delete(member);
    else if (record.e === 'deliver' && turning.has(member)) closing.add(record);
  }
  return closing;
}

/** The record as the run of the path has it; undefined if it has no part in that run. */
function seenFrom(path: Path, record: Traced): Traced | undefined {
  const limit = limitOf(path, record);
  const isOwn = record.side === path.component;
  if (record.e === 'start' || record.e === 'ask' || record.e === 'state-out') return record;
  if (record.e === 'asked') return isOwn ? record : endedElsewhere(record);
  if (record.e === 'view') return viewFrom(path, record, limit);
  if (record.e === 'hash')
    return record.dom && Number(record.v) <= (path.limits.get(record.dom) ?? -1) ? record : undefined;
  if (record.e === 'excluded' && record.to !== undefined && path.limits.has(record.to)) return undefined;
  if (record.e === 'excluded' || record.e === 'left')
    return isOwn || (limit >= 0 && record.g !== undefined) ? record : undefined;
  // a multicast may wait in one core and leave from another
  if ('v' in record) return record.v === null || Number(record.v) <= limit ? record : undefined;
  return isOwn ? record : undefined;
}

function viewFrom({ component }: Path, record: Of<'view'>, limit: number): Traced | undefined {
  const { t, p, g, v, k, primary, divisible: partitionable = false } = record;
  if (g === domainGroup) return record.side === component ? { ...record, primary: true } : undefined;
  if (k <= limit) return { ...record, dom: component, primary: primary || partitionable };
  return limit < 0 ? undefined : { t, p, e: 'excluded', g, v, why: 'it goes another way' };
}
