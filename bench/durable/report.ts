/** The figures of the command `durable`, as tables in Markdown. */
import { median } from '../statistics.js';
import type { Recovery } from './recovery.js';
import type { Entrant } from './systems.js';
import type { Writes } from './writes.js';

const whole = (value: number): string => Math.round(value).toLocaleString('en');

/** The first `texts` columns are aligned left, the others right. */
function markdown(head: readonly string[], rows: readonly (readonly string[])[], texts: number): string {
  const widths = head.map((title, column) => Math.max(title.length, ...rows.map((row) => row[column]?.length ?? 0)));
  const rule = widths.map((width, column) => (column < texts ? '-' : ':').padStart(width, '-'));
  const pad = (cell: string, column: number) => cell[column < texts ? 'padEnd' : 'padStart'](widths[column] ?? 0);
  return [head, rule, ...rows].map((row) => `| ${row.map(pad).join(' | ')} |`).join('\n');
}

/** The library's rate as a multiple of the fastest other system's. */
function leadOf({ 'nact-groups': own, ...others }: Writes['rates']): string {
  const rates = Object.values(others).map(median);
  return own && rates.length > 0 ? `${(median(own) / Math.max(...rates)).toFixed(2)} x` : '-';
}

/** The rates, and what each system has confirmed. */
export function writesTables(points: readonly Writes[], entrants: readonly Entrant[]): string[] {
  if (points.length === 0) return [];
  const systems = [...new Set(entrants.map(({ system }) => system))];
  const rows = points.map(({ members, bytes, outstanding, rates }) => [
    ...[members, bytes, outstanding].map(whole),
    ...systems.map((system) => (rates[system] ? whole(median(rates[system])) : '-')),
    leadOf(rates),
  ]);
  const meanings = entrants.map(({ system, version, members, confirms, absence }) => [
    `${system} ${version}`.trim(),
    String(members),
    absence === undefined ? confirms : `left out: ${absence}`,
  ]);
  return [
    'Writes a second that are confirmed on disk, from one Node.js process. Medians of the rounds.',
    markdown(['members', 'bytes', 'outstanding', ...systems, 'to the best other'], rows, 0),
    markdown(['system', 'members', 'what it confirms'], meanings, 3),
  ];
}

/** The times of recovery. */
export function recoveryTables(recoveries: readonly Recovery[]): string[] {
  if (recoveries.length === 0) return [];
  const rows = recoveries.map(({ what, bytes, replayed, seconds }) => [
    what,
    whole(bytes / 1e6),
    whole(replayed),
    seconds.toFixed(1),
  ]);
  return [
    "Recovery after kill -9, from the start of the process until it has its state. The files are in the system's cache.",
    markdown(['on disk', 'MB read', 'messages applied again', 'seconds'], rows, 1),
  ];
}
