/** The tables in which groups describe their states: locks, jobs, maps, and those of the user's own actors. */
import type { ShownTable } from '../../../groups/types/summary.js';
import type { GroupSeen } from '../format.js';
import { byId, el, fill, noteRow, tableRow } from './dom.js';
import { groupAround } from '../../../../lib/inspection/group-rows.js';

const figure = new Intl.NumberFormat('en', { maximumSignificantDigits: 16 });

/** The types whose groups and tables the user has asked for. */
const unfolded = new Set<string>();

/** Shows or hides the groups and tables of a type, from the next drawing on. */
export function toggleGroups(name: string): void {
  if (!unfolded.delete(name)) unfolded.add(name);
}

/** True while the groups and tables of this type are shown. */
export function isUnfolded(name: string): boolean {
  return unfolded.has(name);
}

/** Shows the summaries of all groups, or hides the panel if no group has one. Those of types go below their health. */
export function showSummaries(groups: readonly GroupSeen[]): void {
  const tables = groups.flatMap((group) => (group.shards === undefined ? tablesOf(group) : []));
  byId('states-panel').hidden = tables.length === 0;
  fill(byId('states'), tables);
  fill(byId('shard-tables'), groups.filter(({ name }) => unfolded.has(name)).flatMap(tablesOf));
}

function tablesOf(group: GroupSeen): HTMLElement[] {
  const { overview, summary = [] } = group;
  return [...(overview ? [{ ...overview, title: 'Groups' }] : []), ...summary].map((table) => tableOf(group, table));
}

function tableOf({ name: group, shards, overview }: GroupSeen, table: ShownTable): HTMLElement {
  const { title, columns, rows, total } = table;
  const kinds = columns.map((_, i) => (rows.some((row) => typeof row[i] === 'number') ? 'number' : null));
  const head = el('tr', {}, ...columns.map((name, i) => el('th', { scope: 'col', class: kinds[i] }, name)));
  const contentOf = (cell: string | number, i: number): HTMLElement | string => {
    if (shards === undefined || columns[i] !== 'shard') return typeof cell === 'number' ? figure.format(cell) : cell;
    const shard = groupAround(overview, { name: group, shard: Number.parseInt(String(cell)), shards }).group;
    return el('button', { type: 'button', 'data-shard': shard, 'aria-label': `Select shard ${cell}` }, String(cell));
  };
  const body = rows.map((row) => tableRow(...row.map((cell, i) => el('td', { class: kinds[i] }, contentOf(cell, i)))));
  if (total === 0) body.push(noteRow(columns.length, 'None.'));
  if (total > rows.length) body.push(noteRow(columns.length, `${figure.format(total - rows.length)} more`));
  const caption = el('caption', {}, el('span', { class: 'name' }, title), ' ', el('span', { class: 'soft' }, group));
  return el(
    'div',
    { class: 'scroll bounded', tabindex: 0, role: 'region', 'aria-label': `${title} of ${group}` },
    el('table', {}, caption, el('thead', {}, head), el('tbody', {}, ...body)),
  );
}
