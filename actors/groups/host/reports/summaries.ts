/**
 * Calls the prop `summary`, and carries its tables to observers: processes that watch a domain without joining it.
 *
 * A summary is a part of the state. So an observer gets it only if it could get the state by joining the group. No
 * summary harms its member, whatever the user's function does.
 */
import { inspect } from 'node:util';
import { summariesBytesMax } from '../../../../lib/limits.js';
import { hasState } from '../../../../lib/member-phase.js';
import type { ObserverIdentity } from '../../../../lib/state/options.js';
import { groupColumns } from '../../../../lib/inspection/group-rows.js';
import { allShardsOf } from '../../../../lib/shard-names.js';
import type { ShownTable, SummaryTable } from '../../types/summary.js';
import { mayEnter } from '../callbacks/authorizing.js';
import type { Host } from '../host.js';
import type { LocalMember } from '../local-member.js';
import { textOf } from '../logging/logging.js';
import { ownerAt } from '../shards/shard-owners.js';
import { type PendingReport, readPendingReport } from './pending-report.js';
import { sumOfReports } from './shard-reports.js';

const tablesMax = 4;
const columnsMax = 8;
const rowsMax = 20;
/** With the default number of shards, all groups of a type have a row. */
const groupRowsMax = 64;
const charsMax = 80;
/**
 * The group that places shards may have a thousand members with the same tables. Only so many report them to an
 * observer.
 */
const tellersMax = 8;

/** The tables of a member; none while it has no state. If the user's function fails, one table says why. */
export function summaryOf(member: LocalMember): readonly ShownTable[] {
  const { behavior, replica } = member;
  if (behavior.summary === undefined || !hasState(member)) return [];
  try {
    return cutTables(behavior.summary(replica.state));
  } catch (error) {
    const why = error instanceof Error ? error.message : textOf(error);
    return [{ title: 'The summary failed', columns: ['error'], rows: [[cutText(why)]], total: 1 }];
  }
}

/**
 * For sharded actors whose groups hold several shards: a table of the groups, with their status in one line as its
 * title.
 */
export function overviewOf(member: LocalMember): ShownTable | undefined {
  const { sharded } = member;
  const title = sharded?.isPacked() && sharded.line();
  if (!sharded || !title) return undefined;
  const rows = sharded
    .groups()
    .map(({ first, last, status, holders, coordinator, split }) => [
      first,
      last,
      status,
      holders.join(' '),
      coordinator,
      split,
    ]);
  return cutTable({ title, columns: groupColumns, rows }, groupRowsMax);
}

/**
 * The summaries that an observer may see, as JSON; '' if there are none. When the room runs short, tables lose their
 * rows. With `rekey` there are none, since an observer has no group key.
 *
 * A group's entry ends with the report of its timers and sends, and then its overview, if it has these.
 */
export function writeSummaries(
  host: Host,
  observerIdentity: ObserverIdentity,
  reportOf: (member: LocalMember) => PendingReport | undefined,
): string {
  if (host.options.rekey) return '';
  const entries: string[] = [];
  let room = summariesBytesMax - '[]'.length;
  for (const [group, { tables, pending: report, overview }] of reportsFor(host, observerIdentity, reportOf)) {
    if (tables.length === 0 && !report) continue;
    const entry = [(table: ShownTable) => table, (table: ShownTable) => ({ ...table, rows: [] })]
      .map((fit) => [group, tables.map(fit), ...(overview ? [report, fit(overview)] : report ? [report] : [])])
      .map((each) => JSON.stringify(each))
      .find((text) => Buffer.byteLength(text) < room);
    if (entry === undefined) break;
    entries.push(entry);
    room -= Buffer.byteLength(entry) + ','.length;
  }
  return entries.length === 0 ? '' : `[${entries.join()}]`;
}

/**
 * The reports by group. The shards of the same actors share one, which covers those whose oldest member is on this
 * node.
 */
function* reportsFor(
  host: Host,
  observerIdentity: ObserverIdentity,
  reportOf: (member: LocalMember) => PendingReport | undefined,
): Iterable<[string, StateReport]> {
  const shards: LocalMember[] = [];
  for (const [group, member] of host.members) {
    const hasBacklog = host.shards.routes.get(group)?.backlog() !== undefined;
    if (member.behavior.summary === undefined && !member.replica.systemState && !hasBacklog) continue;
    const rank = member.replica.view?.rank ?? Infinity;
    if (host.shards.routes.has(group)) {
      if (rank === 0) shards.push(member);
    } else if (mayEnter(host, observerIdentity, group)) {
      const isSilent = member.sharded !== undefined && rank >= tellersMax && member.stream.status !== 'wedged';
      const told = isSilent ? { tables: [] } : { tables: summaryOf(member), overview: overviewOf(member) };
      yield [group, { ...told, pending: reportOf(member) }];
    }
  }
  for (const [name, members] of Map.groupBy(shards, ({ group }) => ownerAt(host, group))) {
    if (!mayEnter(host, observerIdentity, name)) continue;
    const reports = members.flatMap((each) => reportOf(each) ?? []);
    yield [allShardsOf(name), { tables: [], pending: sumOfReports(reports, host) }];
  }
}

/** What a member tells observers about its group's state. */
export interface StateReport {
  readonly tables: readonly ShownTable[];
  readonly pending: PendingReport | undefined;
  /** See {@link overviewOf}. */
  readonly overview?: ShownTable | undefined;
}

/** Reads what another node's {@link writeSummaries} wrote, by group. Malformed text gives nothing. */
export function readSummaries(text: string): ReadonlyMap<string, StateReport> {
  try {
    const entries = JSON.parse(text) as readonly (readonly [unknown, unknown, unknown?, unknown?])[];
    return new Map(
      entries.map(([group, tables, pending, overview]) => [
        String(group),
        {
          tables: cutTables(tables),
          pending: readPendingReport(pending),
          ...(overview !== undefined && { overview: cutTable(overview, groupRowsMax) }),
        },
      ]),
    );
  } catch {
    return new Map();
  }
}

function cutTables(tables: unknown): ShownTable[] {
  return arrayOf(tables, 'the result')
    .slice(0, tablesMax)
    .map((table) => cutTable(table, rowsMax));
}

function cutTable(table: unknown, most: number): ShownTable {
  const { title, columns, rows, total = Array.isArray(rows) ? rows.length : 0 } = table as SummaryTable;
  const heads = arrayOf(columns, 'columns').slice(0, columnsMax).map(cutText);
  const shown: (string | number)[][] = [];
  for (const row of rows) {
    const cells = arrayOf(row, 'a row');
    shown.push(heads.map((_, i) => (Number.isFinite(cells[i]) ? (cells[i] as number) : cutText(cells[i] ?? ''))));
    if (shown.length === most) break;
  }
  const all = Math.max(Number.isSafeInteger(total) ? total : 0, shown.length);
  return { title: cutText(title), columns: heads, rows: shown, total: all };
}

function arrayOf(value: unknown, what: string): readonly unknown[] {
  if (Array.isArray(value)) return value;
  throw new TypeError(`${what} must be an array, not ${inspect(value, { depth: -1 })}`);
}

function cutText(value: unknown): string {
  // a character takes two code units at most
  const chars = Array.from(String(value).slice(0, 2 * charsMax + 1));
  return chars.length > charsMax ? `${chars.slice(0, charsMax - 1).join('')}…` : chars.join('');
}
