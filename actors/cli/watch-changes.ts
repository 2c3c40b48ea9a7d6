/** Differences between two snapshots of a domain: one change a line, for logs and programs. */
import { isDeepStrictEqual } from 'node:util';
import { isOverdue } from '../../lib/inspection/due.js';
import type { DomainSnapshot, GroupSeen } from '../inspector/format.js';
import type { ShownTable } from '../types/summary.js';

/** One change of a domain. */
export type WatchedChange =
  | { readonly event: 'node'; readonly node: string; readonly change: 'joined' | 'gone' | 'suspected' | 'heard again' }
  | {
      readonly event: 'view';
      readonly group: string;
      readonly id: string;
      readonly members: readonly string[];
      readonly cause: string;
    }
  | { readonly event: 'summary'; readonly group: string; readonly tables: readonly ShownTable[] }
  | ({ readonly event: 'pending'; readonly group: string } & Pick<GroupSeen, 'timers' | 'sends' | 'targetsOmitted'>)
  | { readonly event: 'group-ended'; readonly group: string }
  | { readonly event: 'quorum'; readonly lack: string | null }
  | { readonly event: 'phase'; readonly phase: DomainSnapshot['phase'] };

/**
 * The changes in a fixed order: first the domain, then its nodes, then its groups. `before` is null for the first
 * snapshot.
 */
export function changesBetween(before: DomainSnapshot | null, after: DomainSnapshot): WatchedChange[] {
  const changes: WatchedChange[] = [];
  if (before?.phase !== after.phase) changes.push({ event: 'phase', phase: after.phase });
  if ((before?.lack ?? null) !== after.lack) changes.push({ event: 'quorum', lack: after.lack });
  changes.push(...nodeChanges(before, after), ...groupChanges(before, after));
  return changes;
}

function nodeChanges(before: DomainSnapshot | null, after: DomainSnapshot): WatchedChange[] {
  const old = new Map((before?.nodes ?? []).map((node) => [node.id, node]));
  const changes: WatchedChange[] = [];
  for (const { id, suspected } of after.nodes) {
    const was = old.get(id);
    old.delete(id);
    if (!was) changes.push({ event: 'node', node: id, change: 'joined' });
    if (suspected !== (was?.suspected ?? false)) {
      changes.push({ event: 'node', node: id, change: suspected ? 'suspected' : 'heard again' });
    }
  }
  for (const id of old.keys()) changes.push({ event: 'node', node: id, change: 'gone' });
  return changes;
}

/** The summaries that differ between two snapshots. */
export function summaryChanges(before: DomainSnapshot | null, after: DomainSnapshot): WatchedChange[] {
  const old = new Map((before?.groups ?? []).map(({ name, summary }) => [name, summary]));
  return after.groups
    .filter(({ name, summary }) => !isDeepStrictEqual(summary, old.get(name)))
    .map(({ name, summary = [] }) => ({ event: 'summary', group: name, tables: summary }));
}

/** The groups whose timers or sends differ between two snapshots. A timer that only comes nearer is no change. */
export function pendingChanges(before: DomainSnapshot | null, after: DomainSnapshot): WatchedChange[] {
  const gistOf = ({ timers, sends, targetsOmitted }: Partial<GroupSeen> = {}) => [
    timers && [timers.count, timers.bytes, isOverdue(timers.nextIn)],
    sends,
    targetsOmitted,
  ];
  const old = new Map((before?.groups ?? []).map((group) => [group.name, group]));
  return after.groups
    .filter((group) => !isDeepStrictEqual(gistOf(group), gistOf(old.get(group.name))))
    .map(({ name, timers, sends = [], targetsOmitted }) => ({
      event: 'pending',
      group: name,
      ...(timers && { timers }),
      sends,
      ...(targetsOmitted !== undefined && { targetsOmitted }),
    }));
}

function groupChanges(before: DomainSnapshot | null, after: DomainSnapshot): WatchedChange[] {
  const old = new Map((before?.groups ?? []).map((group) => [group.name, group]));
  const changes: WatchedChange[] = [];
  for (const { name, view, members, views } of after.groups) {
    const was = old.get(name);
    old.delete(name);
    // in a new lineage another view may have the same id
    if (was?.view === view && was.members.join() === members.join()) continue;
    // several views may lie between two snapshots; report the oldest first
    const missed = views.filter(({ id }) => was !== undefined && Number(id) > Number(was.view)).reverse();
    const told = missed.length > 0 ? missed : [{ id: view, members, cause: views[0]?.cause ?? '' }];
    for (const each of told) {
      changes.push({ event: 'view', group: name, id: each.id, members: each.members, cause: each.cause });
    }
  }
  for (const name of old.keys()) changes.push({ event: 'group-ended', group: name });
  return changes;
}
