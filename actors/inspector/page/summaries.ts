/** The tables in which groups describe their states: locks, jobs, maps, and those of the user's own actors. */
import type { ShownTable } from '../../types/summary.js';
import type { GroupSeen } from '../format.js';
import { toolOf } from './data-panel.js';
import { byId, el, fill, noteRow, tableRow } from './dom.js';
import { groupAround } from '../../../lib/inspection/group-rows.js';

const figure = new Intl.NumberFormat('en', { maximumSignificantDigits: 16 });

/** The types whose groups and tables the user has asked for. */
const unfolded = new Set<string>();

/** Shows or hides the groups and tables of a type. */
export function toggleGroups(name: string, groups: readonly GroupSeen[]): void {
  if (!unfolded.delete(name)) unfolded.add(name);
  showSummaries(groups);
}

/** Shows the summaries of all groups, or hides the panel if no group has one. */
export function showSummaries(groups: readonly GroupSeen[]): void {
  const types = groups.filter(({ shards }) => shards !== undefined);
  const tables = [...(types.length > 0 ? [typesTable(types)] : []), ...groups.flatMap(tablesOf)];
  byId('states-panel').hidden = tables.length === 0;
  fill(byId('states'), tables);
}

function tablesOf(group: GroupSeen): HTMLElement[] {
  const { name, shards, overview, summary = [] } = group;
  if (shards === undefined) return summary.map((table, i) => tableOf(group, table, i === 0));
  if (!unfolded.has(name)) return [];
  return [...(overview ? [{ ...overview, title: 'Groups' }] : []), ...summary].map((table) =>
    tableOf(group, table, false),
  );
}

/** A type with a group for each shard has no overview. Its first table counts the shards by their status. */
function lineOf({ overview, summary, shards = 0 }: GroupSeen): string {
  const { columns = [], rows = [] } = summary?.[0] ?? {};
  const counts = columns.flatMap((name, i) => (rows[0]?.[i] ? `${rows[0][i]} ${name}` : []));
  return overview?.title ?? (counts.join(', ') || `${shards} shards`);
}

/** One line for each type of object or keyed actor, and for each sharded map. */
function typesTable(types: readonly GroupSeen[]): HTMLElement {
  const title = 'Objects and sharded maps';
  const head = el('tr', {}, ...['name', 'state', 'details'].map((name) => el('th', { scope: 'col' }, name)));
  const body = types.map((type) => {
    const { name } = type;
    const unfold = {
      type: 'button',
      'data-unfold': name,
      'aria-expanded': String(unfolded.has(name)),
      'aria-label': `Groups of ${name}`,
    };
    const buttons = [showButton(name), ' ', el('button', unfold, 'Groups')];
    return tableRow(
      el('td', { class: 'name' }, name),
      el('td', { class: 'line' }, lineOf(type)),
      el('td', {}, ...buttons),
    );
  });
  const caption = el('caption', {}, el('span', { class: 'name' }, title));
  return el(
    'div',
    { class: 'scroll types', tabindex: 0, role: 'region', 'aria-label': title },
    el('table', {}, caption, el('thead', {}, head), el('tbody', {}, ...body)),
  );
}

function showButton(group: string): HTMLElement {
  return el(
    'button',
    { type: 'button', 'data-contents': group, 'aria-label': `Show the contents of ${group}` },
    'Show',
  );
}

function tableOf({ name: group, shards, overview }: GroupSeen, table: ShownTable, isFirst: boolean): HTMLElement {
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
  if (isFirst && toolOf(group)) caption.append(' ', showButton(group));
  return el(
    'div',
    { class: 'scroll bounded', tabindex: 0, role: 'region', 'aria-label': `${title} of ${group}` },
    el('table', {}, caption, el('thead', {}, head), el('tbody', {}, ...body)),
  );
}
