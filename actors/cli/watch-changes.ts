/** Differences between two snapshots of a domain: one change a line, for logs and programs. */
import { isDeepStrictEqual } from 'node:util';
import { nameOf } from '../../lib/ids.js';
import { isOverdue, spellDue } from '../../lib/inspection/due.js';
import type { DomainSnapshot, GroupSeen } from '../inspector/format.js';
import type { ShownTable } from '../types/summary.js';
import { counted } from './output.js';
import { type Paint, printable } from './terminal.js';

/** One change of a domain: a line for people, and an event for programs. */
export type Change = readonly [text: string, event: { readonly event: string } & Record<string, unknown>];
/** The earlier snapshot; null for the first. */
type Before = DomainSnapshot | null;

/** The changes in a fixed order: first the domain, then its nodes, then its groups. */
export function* changesBetween(before: Before, after: DomainSnapshot, paint: Paint): Iterable<Change> {
  const { phase, lack } = after;
  const quorum = lack === null ? paint('good', 'quorum restored') : paint('bad', printable(`wedged: ${lack}`));
  if (before?.phase !== phase) yield [phase, { event: 'phase', phase }];
  if ((before?.lack ?? null) !== lack) yield [quorum, { event: 'quorum', lack }];
  for (const [node, change] of nodeChanges(before, after)) {
    const tone = change === 'suspected' || change === 'gone' ? 'bad' : 'good';
    yield [`node ${printable(node)} ${paint(tone, change)}`, { event: 'node', node, change }];
  }
  yield* groupChanges(before, after);
}

function* nodeChanges(before: Before, after: DomainSnapshot): Iterable<[node: string, change: string]> {
  const old = new Map(before?.nodes.map(({ id, suspected }) => [id, suspected]));
  for (const { id, suspected } of after.nodes) {
    if (!old.has(id)) yield [id, 'joined'];
    if (suspected !== (old.get(id) ?? false)) yield [id, suspected ? 'suspected' : 'heard again'];
    old.delete(id);
  }
  for (const id of old.keys()) yield [id, 'gone'];
}

function* groupChanges(before: Before, after: DomainSnapshot): Iterable<Change> {
  const old = new Map(before?.groups.map((group) => [group.name, group]));
  // in a new lineage another view may have the same id
  for (const { name: group, view, members, views } of differing(before, after, (each) => [each.view, each.members])) {
    // several views may lie between two snapshots; report the oldest first
    const missed = views.filter(({ id }) => Number(id) > Number(old.get(group)?.view ?? Infinity)).reverse();
    const told = missed.length > 0 ? missed : [{ id: view, members, cause: views[0]?.cause ?? '' }];
    for (const { id, members, cause } of told) {
      const text = `view ${id} of ${group}: ${members.map(nameOf).join(' ')}${cause === '' ? '' : ` (${cause})`}`;
      yield [printable(text), { event: 'view', group, id, members, cause }];
    }
  }
  for (const { name } of after.groups) old.delete(name);
  for (const group of old.keys()) yield [printable(`group ${group} has ended`), { event: 'group-ended', group }];
}

/** The groups of which a part differs between two snapshots. */
function differing(before: Before, after: DomainSnapshot, partOf: (group: Partial<GroupSeen>) => unknown): GroupSeen[] {
  const old = new Map(before?.groups.map((group) => [group.name, group]));
  return after.groups.filter((group) => !isDeepStrictEqual(partOf(group), partOf(old.get(group.name) ?? {})));
}

/** The summaries that differ between two snapshots. */
export function summaryChanges(before: Before, after: DomainSnapshot): Change[] {
  return differing(before, after, ({ summary }) => summary).map(({ name: group, summary: tables = [] }) => [
    printable(`summary of ${group}: ${tables.map(summaryText).join(' ') || 'none'}`),
    { event: 'summary', group, tables },
  ]);
}

/** The groups whose timers or sends differ between two snapshots. A timer that only comes nearer is no change. */
export function pendingChanges(before: Before, after: DomainSnapshot): Change[] {
  const gistOf = ({ timers, sends, targetsOmitted }: Partial<GroupSeen>) => [
    timers && [timers.count, timers.bytes, isOverdue(timers.nextIn)],
    sends,
    targetsOmitted,
  ];
  return differing(before, after, gistOf).map(({ name: group, timers, sends = [], targetsOmitted }) => {
    const parts = [
      ...(timers ? [`${counted(timers.count, 'timer')}, the next ${spellDue(timers.nextIn)}`] : []),
      ...sends.map(({ target, count, why = 'under way' }) => `${counted(count, 'send')} to ${target} (${why})`),
      ...(targetsOmitted ? [counted(targetsOmitted, 'more target')] : []),
    ];
    const text = `pending in ${group}: ${parts.join('; ') || 'nothing'}`;
    return [printable(text), { event: 'pending', group, timers, sends, targetsOmitted }];
  });
}

/** One table of a group's summary, within a line. */
function summaryText({ title, columns: heads, rows, total }: ShownTable): string {
  const texts = rows.map((row) => heads.map((head, i) => `${head}: ${row[i] ?? ''}`).join(', '));
  if (total > rows.length) texts.push(`${total - rows.length} more`);
  return `${title} (${texts.join('; ') || 'none'})`;
}
