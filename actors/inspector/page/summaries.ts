/** The tables in which groups describe their states: locks, jobs, maps, and those of the user's own actors. */
import { shardGroup } from '../../../lib/shard-names.js';
import type { ShownTable } from '../../types/summary.js';
import type { GroupSeen } from '../format.js';
import { toolOf } from './data-panel.js';
import { byId, el, fill, noteRow, tableRow } from './dom.js';

const figure = new Intl.NumberFormat('en', { maximumSignificantDigits: 16 });

/** Shows the summaries of all groups, or hides the panel if no group has one. */
export function showSummaries(groups: readonly GroupSeen[]): void {
  const tables = groups.flatMap((group) => (group.summary ?? []).map((table, i) => tableOf(group, table, i === 0)));
  byId('states-panel').hidden = tables.length === 0;
  fill(byId('states'), tables);
}

function tableOf({ name: group, shards }: GroupSeen, table: ShownTable, isFirst: boolean): HTMLElement {
  const { title, columns, rows, total } = table;
  const kinds = columns.map((_, i) => (rows.some((row) => typeof row[i] === 'number') ? 'number' : null));
  const head = el('tr', {}, ...columns.map((name, i) => el('th', { scope: 'col', class: kinds[i] }, name)));
  const contentOf = (cell: string | number, i: number): HTMLElement | string => {
    if (shards === undefined || columns[i] !== 'shard') return typeof cell === 'number' ? figure.format(cell) : cell;
    const shard = shardGroup(group, Number(cell), shards);
    return el('button', { type: 'button', 'data-shard': shard, 'aria-label': `Select shard ${cell}` }, String(cell));
  };
  const body = rows.map((row) => tableRow(...row.map((cell, i) => el('td', { class: kinds[i] }, contentOf(cell, i)))));
  if (total === 0) body.push(noteRow(columns.length, 'None.'));
  if (total > rows.length) body.push(noteRow(columns.length, `${figure.format(total - rows.length)} more`));
  const caption = el('caption', {}, el('span', { class: 'name' }, title), ' ', el('span', { class: 'soft' }, group));
  const show = { type: 'button', 'data-contents': group, 'aria-label': `Show the contents of ${group}` };
  if (isFirst && toolOf(group)) caption.append(' ', el('button', show, 'Show'));
  return el(
    'div',
    { class: 'scroll bounded', tabindex: 0, role: 'region', 'aria-label': `${title} of ${group}` },
    el('table', {}, caption, el('thead', {}, head), el('tbody', {}, ...body)),
  );
}
