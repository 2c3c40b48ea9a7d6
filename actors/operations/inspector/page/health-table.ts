/** The table of all types and tools with their health. Those that are unwell come first. */
import type { DomainSnapshot, GroupSeen, Health } from '../format.js';
import { byId, el, fill, setText, tableRow } from './dom.js';
import { counted, whole } from './spelling.js';
import { isUnfolded } from './summaries.js';
import { titleOf, toolOf } from './tools.js';

type Judged = GroupSeen & { readonly health: Health };

const ranks = { bad: 0, warn: 1, unknown: 2, good: 2 };

/** Shows the table, or hides it if the domain has neither types nor tools. */
export function showHealth({ groups, groupsOmitted }: DomainSnapshot): void {
  const all = groups.filter((group): group is Judged => group.health !== undefined);
  all.sort(
    (a, b) => ranks[a.health.level] - ranks[b.health.level] || a.name.localeCompare(b.name, 'en', { numeric: true }),
  );
  byId('health-panel').hidden = all.length === 0;
  fill(byId('health'), all.map(rowOf));
  const unwell = all.filter(({ health }) => ranks[health.level] < ranks.good).length;
  const notes = [
    unwell > 0 && `${unwell} of ${all.length} ${unwell === 1 ? 'needs' : 'need'} attention.`,
    groupsOmitted > 0 && `${counted(groupsOmitted, 'group')} did not fit in.`,
  ];
  setText(byId('health-note'), notes.filter(Boolean).join(' '));
}

function rowOf({ name, health, shards, timers, sends = [] }: Judged): HTMLElement {
  const { kind, title } = titleOf(name);
  const canOpen = toolOf(name) !== undefined || !name.startsWith('tools.');
  const open = {
    type: 'button',
    'data-contents': name,
    'data-key': name,
    'aria-label': `Show the contents of ${name}`,
  };
  const unfold = {
    type: 'button',
    'data-unfold': name,
    'data-key': `shards ${name}`,
    'aria-expanded': String(isUnfolded(name)),
    'aria-label': `Shards of ${name}`,
  };
  const tone = health.level === 'unknown' ? 'soft' : health.level;
  const waiting = sends.reduce((sum, { count, why }) => sum + (why === undefined ? count : 0), 0);
  return tableRow(
    el('td', { class: 'name' }, canOpen ? el('button', open, title) : title),
    el('td', { class: 'soft' }, kind),
    el('td', { class: `words ${tone}` }, el('span', { class: 'tag', 'aria-hidden': 'true' }), health.words),
    ...[health.failing, health.failed, health.unreadable].map((count) => figureCell(count, 'bad')),
    ...[waiting, timers?.count ?? 0].map((count) => figureCell(count, '')),
    el('td', { class: 'number' }, shards === undefined ? '' : el('button', unfold, whole(shards))),
  );
}

function figureCell(count: number, tone: string): HTMLElement {
  return el('td', { class: `number ${count > 0 ? tone : 'soft'}` }, count > 0 ? whole(count) : '–');
}
