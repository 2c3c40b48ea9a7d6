/** `nact-groups watch` for logs and programs: a line for each difference between two snapshots of a domain. */
import { isDeepStrictEqual } from 'node:util';
import { spellMarks } from '../../../lib/direction-marks.js';
import { nameOf } from '../../../lib/ids.js';
import { isOverdue, spellDue } from '../../../lib/inspection/due.js';
import { looksLikeShard } from '../../../lib/shard-names.js';
import type { DomainSnapshot, GroupSeen } from '../inspector/format.js';
import type { ShownTable } from '../../groups/types/summary.js';
import { counted, printEvent } from './output.js';
import { type Paint, printable, paintFor } from './terminal.js';
import { ratesLine, type Output, timeOfDay } from './watch-screen.js';

/** One change of a domain: a line for people, and an event for programs. */
type Change = readonly [text: string, event: { readonly event: string } & Record<string, unknown>];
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
  const changed = differing(before, after, ({ summary, overview }) => (overview ? [overview, summary] : summary));
  return changed.map(({ name: group, summary: tables = [], overview }) => [
    printable(
      `summary of ${group}: ${overview ? `${overview.title}. ` : ''}${tables.map(summaryText).join(' ') || 'none'}`,
    ),
    { event: 'summary', group, tables, ...(overview && { overview }) },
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

/** Summaries, timers and sends may change all the time. So they are printed once in so many milliseconds at most. */
const summariesEvery = 5000;

/** Returns a function that gives those of the changes that are due. */
function paced(changesOf: typeof summaryChanges): (snapshot: DomainSnapshot) => Change[] {
  let printed: DomainSnapshot | null = null;
  let dueAt = 0;
  return (snapshot) => {
    const changes = performance.now() < dueAt ? [] : changesOf(printed, snapshot);
    if (changes.length > 0) [printed, dueAt] = [snapshot, performance.now() + summariesEvery];
    return changes;
  };
}

/** Writes a line for each change. */
export function lineOutput(isJson: boolean): Output {
  const paint = paintFor(process.stdout);
  let last: DomainSnapshot | null = null;
  let wasIdle = true;
  const [summariesOf, pendingOf] = [paced(summaryChanges), paced(pendingChanges)];
  return {
    snapshot(snapshot) {
      const changes = [...changesBetween(last, snapshot, paint), ...summariesOf(snapshot), ...pendingOf(snapshot)];
      for (const [text, event] of changes) printEvent(isJson, `${timeOfDay()} ${text}`, event);
      last = snapshot;
      return true;
    },
    rates({ rates }) {
      // print an idle domain's rates only once
      const isIdle = rates.multicasts === 0;
      const isListed = (group: string): boolean =>
        !looksLikeShard(group) || last?.groups.some(({ name }) => name === group) === true;
      const byGroup = Object.fromEntries(Object.entries(rates.byGroup).filter(([group]) => isListed(group)));
      if (!isIdle || !wasIdle)
        printEvent(isJson, `${timeOfDay()} ${ratesLine(rates)}`, { event: 'rates', ...rates, byGroup });
      wasIdle = isIdle;
      return true;
    },
    say: (text) => void process.stderr.write(`${spellMarks(text)}\n`),
    close: () => undefined,
  };
}
