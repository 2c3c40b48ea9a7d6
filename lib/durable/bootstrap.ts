/** What the bootstrapper of a group begins with: the initial state or, in a durable group, one of its logs. */
import type { GroupItem } from '../events.js';
import { tombstoneOf } from '../membership/restart/ledger.js';
import { resumeServed } from '../requests/sessions.js';
import type { Group } from '../state/group.js';
import { trace, type Node } from '../state/node.js';
import type { AgreedView } from '../state/view.js';
import type { StateCopy } from '../wire/durable-messages.js';
import type { InstallRecord } from '../wire/flush-messages.js';

/** The item that gives the bootstrapper's actor its state. On resuming, it also restores the served requests. */
export function bootstrapItem(
  node: Node,
  group: Group,
  target: AgreedView,
  { durable, loud }: InstallRecord,
): GroupItem {
  if (durable === undefined) {
    const kept = node.copies.get(group.name);
    resumeServed(group, kept && !kept.isOutdated ? kept.served : [], target.nodes);
    if (kept?.isOutdated) return { kind: 'found', loud, isOutdated: true };
    return { kind: 'found', loud, ...(kept && { resumes: true }) };
  }
  const { resumed: copy, history } = durable;
  trace(node, {
    e: 'resumed',
    g: group.name,
    v: String(target.id),
    dom: node.domain?.id ?? '',
    pos: group.position,
    from: copy?.owner.node ?? null,
    fromView: copy && String(copy.end.view),
    fromDom: copy?.end.domain ?? null,
    forced: history.forced === history.generation || (copy === null && followsDeletion(node, group)),
  });
  if (copy === null) return { kind: 'found', loud };
  const served = group.durability?.logs?.find((found) => isSameLog(found.copy, copy))?.served ?? [];
  resumeServed(group, served, target.nodes);
  return { kind: 'resume', copy };
}

/** True if a group has had no member since an operator has deleted it. */
function followsDeletion({ membership: { ledger } }: Node, { name }: Group): boolean {
  return tombstoneOf(ledger, name) !== undefined && ledger.groupRecords.get(name)?.isWhole === true;
}

/** True if both describe the same log. A restored backup may put two logs of one incarnation into a directory. */
export function isSameLog(
  a: Pick<StateCopy, 'incarnation' | 'end'> | null,
  b: Pick<StateCopy, 'incarnation' | 'end'>,
): boolean {
  return a?.incarnation === b.incarnation && a.end.view === b.end.view && a.end.position === b.end.position;
}
