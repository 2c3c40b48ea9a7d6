/**
 * Checks how the components of a partition begin, and how memberships of partitionable groups end. The second is
 * Self-Delivery of Moser, Amir, Melliar-Smith, Agarwal, "Extended virtual synchrony", ICDCS 1994.
 */
import { isComponent } from '../../../../lib/membership/domain-ids.js';
import type { MergingGroup, TracedReplica } from '../partitions/replicas.js';
import { violate, type Finding } from '../finding.js';
import type { Traced } from '../../../../lib/trace/format.js';
import type { Of } from '../history.js';

/**
 * SIDES: a component has one origin, a process splits off from each configuration at most once, and no view of a
 * component is primary.
 */
export function components(found: Finding, records: readonly Traced[]): void {
  const origins = new Map<string, Of<'part'>>();
  const latest = new Map<string, Of<'part'>>();
  for (const record of records) {
    if (record.e === 'view' && record.side !== undefined && record.primary && isComponent(record.dom ?? ''))
      violate(found, `${record.p} takes view ${record.v} of a side for primary`, record);
    if (record.e !== 'part') continue;
    found.held += 1;
    const { p, side: component = '', from, k } = record;
    const origin = origins.get(component) ?? record;
    if (origin.from !== from || origin.k !== k) violate(found, `side ${component} has two origins`, origin, record);
    const before = latest.get(`${p} ${from}`);
    if (before && before.k >= k) violate(found, `${p} parts again from state ${k} of ${from}`, before, record);
    origins.set(component, origin);
    latest.set(`${p} ${from}`, record);
  }
}

/**
 * TRANSITIONAL: a member of a partitionable group delivers all that it has transmitted, even if it is excluded. What it
 * delivers alone was sent, comes once, has the next position, and ends the membership. No other member delivers alone.
 */
export function transitional(found: Finding, groups: readonly MergingGroup[]): void {
  for (const { records, replicas } of groups) {
    for (const replica of replicas) checkEnd(found, replica);
    const sends = new Map(records.flatMap((record) => (record.e === 'send' ? [[record.id, record]] : [])));
    const traced = new Set(records.map(({ p }) => p));
    const steps = new Set(replicas.flatMap((replica) => replica.steps));
    for (const record of records) {
      if (record.e !== 'transitional') continue;
      const { p, id, h } = record;
      if (!steps.has(record)) violate(found, `${p} delivers ${id} alone, and is in no divisible group`, record);
      if (traced.has(id.slice(0, id.lastIndexOf(':'))) && sends.get(id)?.h !== h)
        violate(found, `${p} delivers ${id}, which was not sent with this content`, sends.get(id), record);
    }
  }
}

function checkEnd(found: Finding, { process, steps, transmitted, end }: TracedReplica): void {
  const delivered = new Set<string>();
  let position = 0;
  for (const [i, step] of steps.entries()) {
    if (step.e !== 'transitional' && steps[i - 1]?.e === 'transitional')
      violate(found, `${process} goes on after it has delivered alone`, steps[i - 1], step);
    if (step.e === 'view') continue;
    const { id, pos = 0 } = step;
    if (step.e === 'transitional' && (delivered.has(id) || (position > 0 && pos > 0 && pos !== position + 1)))
      violate(found, `${process} delivers ${id} twice or out of turn`, step);
    delivered.add(id);
    position = Math.max(position, pos);
  }
  for (const sent of end?.e === 'excluded' ? transmitted : []) {
    found.held += 1;
    if (!delivered.has(sent.id)) violate(found, `${process} ends without its own ${sent.id}`, sent, end);
  }
}
