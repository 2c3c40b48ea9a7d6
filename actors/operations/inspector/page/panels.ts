/** The page's tables and lists: nodes, groups, views, waits and the stability matrix. */
import { shortened } from '../../../../lib/ids.js';
import type { GroupSeen, MatrixSeen, NodeSeen, OwnMember, Rates, DomainSnapshot } from '../format.js';
import { button, byId, el, fill, setText, noteRow, tableRow } from './dom.js';
import { showHealth } from './health-table.js';
import { heat, type Cell } from './heat.js';
import { type PageHistory, nameOf } from './history.js';
import { spellTime } from './layout.js';
import { showPending } from './pending.js';
import { counted, whole } from './spelling.js';
import { showSummaries } from './summaries.js';
import type { DrawnView } from './views.js';

/** Number of groups from which the table has a filter. */
const groupsToFilter = 9;
/** Characters of a name in the matrix. More would make its columns too wide. */
const charsMax = 14;
/** Most views of a trace in the list. */
const viewsMax = 500;

/** Shows a snapshot in all panels. */
export function showSnapshot(snapshot: DomainSnapshot, group: string, rates: Rates | null): void {
  const { nodes, groups, matrix } = snapshot;
  setText(byId('domain'), snapshot.domain);
  byId('summary').classList.toggle('bad', snapshot.lack !== null || snapshot.phase === 'refused');
  setText(byId('summary'), summaryOf(snapshot));
  const rows = nodes.map((node) => nodeRow(node, snapshot.self));
  fill(byId('nodes'), rows);
  showGroups(snapshot, group, rates);
  const chosen = groups.find(({ name }) => name === group);
  for (const each of document.querySelectorAll('.group-name')) setText(each, group);
  fill(byId('views'), viewRows(chosen));
  fill(byId('waits'), waitRows(snapshot));
  showHealth(snapshot);
  showPending(groups);
  showSummaries(groups);
  fill(byId('matrix'), matrix ? matrixParts(matrix) : []);
  setText(byId('matrix-note'), matrix ? matrixNote(matrix) : 'Nothing is known about this group yet.');
}

function summaryOf({ domain, isOutside, phase, lack, number, self, nodes, side }: DomainSnapshot): string {
  // from outside there is no joining, only waiting for an answer
  if (isOutside && number === 0) {
    return lack ?? `no node of domain '${domain}' answers yet: does one run, with the same transport and key?`;
  }
  const state = lack === null ? '' : ` · wedged: ${lack}`;
  const apart = side ? ` · at the side of ${side.map(nameOf).join(', ')}` : '';
  const where = number === 0 ? 'joining the domain' : `view ${number}, ${counted(nodes.length, 'node')}`;
  return `${where} · seen from ${self}${isOutside ? '' : ` (${phase})`}${apart}${state}`;
}

function nodeRow(node: NodeSeen, self: string): HTMLElement {
  const isSelf = node.id === self;
  const [word, kind] = node.suspected ? ['suspected', 'bad'] : isSelf ? ['this node', 'good'] : ['heard', 'good'];
  const said = Object.entries(node.metadata).map(([key, value]) => `${key}=${value}`);
  return tableRow(
    el('td', { class: 'name', title: [node.id, ...said].join(' ') }, node.name),
    el('td', { class: kind }, el('span', { class: 'tag', 'aria-hidden': 'true' }), word),
    node.silence === null ? '' : `${whole(node.silence)} ms ago`,
    `${whole(node.lag)} ms`,
    String(node.weight),
    el('td', { class: 'mono' }, node.address),
  );
}

/** Lists the groups, those with the most multicasts first, and filters them by name if there are many. */
export function showGroups({ groups, groupsOmitted }: DomainSnapshot, group: string, rates: Rates | null): void {
  const table = byId('groups');
  const filter = byId<HTMLInputElement>('group-filter');
  filter.hidden = groups.length < groupsToFilter;
  const wanted = filter.hidden ? '' : filter.value.trim().toLowerCase();
  const rateOf = (name: string): number => rates?.byGroup[name] ?? 0;
  // rows under the pointer or with the focus keep their place
  const standing = table.matches(':hover, :focus-within')
    ? Array.from(table.querySelectorAll<HTMLElement>('[data-group]'), ({ dataset }) => dataset['group'] ?? '')
    : [];
  const found = groups.filter(({ name }) => name.toLowerCase().includes(wanted));
  const rows = sortGroups(found, rateOf, standing).map((each) =>
    groupRow(each, each.name === group, rateOf(each.name)),
  );
  const ifEmpty = groups.length === 0 ? 'There is no group yet.' : 'No group has a name with this text.';
  fill(table, rows.length > 0 ? rows : [noteRow(5, ifEmpty)]);
  const omitted = groupsOmitted > 0 ? `; ${whole(groupsOmitted)} more are not shown` : '';
  setText(byId('groups-note'), filter.hidden ? '' : `${found.length} of ${groups.length}${omitted}`);
}

/** Lets the user hit a group, although the panels above the table grow and shrink. */
export function steadyGroups(): void {
  const [table, waits] = [byId('groups'), byId('waits')];
  // in a busy domain this list changes several times a second
  table.addEventListener('pointerenter', () => (waits.style.height = getComputedStyle(waits).height));
  table.addEventListener('pointerleave', () => waits.style.removeProperty('height'));
  table.addEventListener('pointerdown', ({ target, pointerId }) => {
    if (target instanceof HTMLButtonElement) target.setPointerCapture(pointerId);
  });
}

/**
 * Sorts by the order of magnitude of the rates, since exact rates always change, and then by name. The names in
 * `standing` come first and keep their order.
 */
export function sortGroups<Group extends Pick<GroupSeen, 'name'>>(
  groups: readonly Group[],
  rateOf: (name: string) => number,
  standing: readonly string[] = [],
): Group[] {
  const places = new Map(standing.map((name, i) => [name, i]));
  const placeOf = ({ name }: Group): number => places.get(name) ?? standing.length;
  const size = ({ name }: Group): number => Math.round(Math.log2(1 + rateOf(name)));
  return [...groups].sort(
    (a, b) => placeOf(a) - placeOf(b) || size(b) - size(a) || a.name.localeCompare(b.name, 'en', { numeric: true }),
  );
}

function groupRow(each: GroupSeen, isChosen: boolean, rate: number): HTMLElement {
  const { own } = each;
  const kind = own === null ? 'soft' : own.status === 'active' ? 'good' : own.status === 'wedged' ? 'bad' : 'warn';
  const pick = { type: 'button', 'data-group': each.name, 'data-key': each.name, 'aria-pressed': String(isChosen) };
  const sort = each.shards === undefined ? `${each.kind}, ${each.order}` : counted(each.shards, 'shard');
  const name = el('td', {}, el('button', pick, each.name), ` ${sort}`);
  const title = own ? standing(own) : 'this node has no member of the group';
  const status = el('td', { class: `only-node ${kind}`, title }, own?.status ?? 'no member');
  const row = tableRow(name, status, each.view, each.members.length, rate);
  row.classList.toggle('chosen', isChosen);
  return row;
}

function standing({ why, queued, unstable, mailbox }: OwnMember): string {
  return `${why}; own multicasts: ${queued} queued, ${unstable} not stable; ${mailbox} items wait for the member's function`;
}

function viewRows(group: GroupSeen | undefined): HTMLElement[] {
  if (!group || group.views.length === 0) return [el('li', { class: 'soft' }, 'No view was seen yet.')];
  return group.views.map(({ id, members, cause, at, primary = true }) => {
    const when = new Date(at).toLocaleTimeString('en-GB');
    return viewRow(when, el('span', { class: 'name' }, id), { members, cause, isPrimary: primary });
  });
}

function viewRow(when: string, name: Node, view: Pick<DrawnView, 'members' | 'cause' | 'isPrimary'>): HTMLElement {
  const side = view.isPrimary ? [] : [el('span', { class: 'warn' }, ' (side without a quorum)')];
  const cause = el('span', { class: 'soft' }, view.cause);
  return item(when, name, ` ${view.members.map(nameOf).join(' ')} `, cause, ...side);
}

/** An item of a list, with a label in its margin. */
function item(label: string, ...text: readonly (Node | string)[]): HTMLElement {
  return el('li', {}, el('span', { class: 'when' }, label), el('span', {}, ...text));
}

/** Lists the views of a group in traces. A click leads to the view. */
export function showViewsOf(history: PageHistory, group: string, go: (view: DrawnView) => void): void {
  for (const each of document.querySelectorAll('.group-name')) setText(each, group);
  const views = [...(history.views.get(group)?.values() ?? [])].sort((a, b) => a.known - b.known);
  const rows = views.slice(0, viewsMax).map((view) => {
    const link = button(`view ${view.id}`, () => go(view));
    return viewRow(spellTime(view.known - history.from, 1e6), link, view);
  });
  const more = views.length - rows.length;
  if (more > 0) rows.push(el('li', { class: 'soft' }, `and ${whole(more)} more`));
  if (rows.length === 0) rows.push(el('li', { class: 'soft' }, 'These traces have no views.'));
  byId('views').replaceChildren(...rows);
}

function waitRows({ waits, lack, side }: DomainSnapshot): HTMLElement[] {
  const rows = waits.flatMap(({ group, node, shards, waiting }) =>
    waiting.map(({ what, who, millis }) => {
      const seconds = Math.floor(millis / 1000);
      const name = shards === undefined ? group : `${group} (${counted(shards, 'shard')})`;
      const others = el('span', { class: 'name warn' }, who.map(nameOf).join(', '));
      return item(name, `${nameOf(node)} → `, others, seconds > 0 ? ` ${what}, for ${seconds} s` : ` ${what}`);
    }),
  );
  if (lack !== null)
    rows.unshift(el('li', { class: 'bad' }, `${side ? "Groups without whenCut: 'both'" : 'All groups'} wait: ${lack}`));
  if (rows.length === 0) rows.push(el('li', { class: 'soft' }, 'Nobody waits, as far as is known here.'));
  return rows;
}

function matrixParts(matrix: MatrixSeen): HTMLElement[] {
  const names = matrix.members.map(nameOf);
  const head = tableRow(
    el('th', { scope: 'col' }, 'member ↓ sender →'),
    ...names.map((name) => el('th', { scope: 'col', title: name }, shortened(name, charsMax))),
  );
  const rows = heat(matrix).map((row, receiver) => {
    const isPaused = matrix.paused[receiver] === true;
    const title = names[receiver] ?? '';
    const text = `${shortened(title, charsMax)}${isPaused ? ' (behind)' : ''}`;
    return el('tr', {}, el('th', { scope: 'row', class: isPaused ? 'warn' : '', title }, text), ...row.map(matrixCell));
  });
  return [el('thead', {}, head), el('tbody', {}, ...rows)];
}

function matrixCell({ received, behind, level, isOwn }: Cell): HTMLElement {
  const text = behind > 0 ? `−${whole(behind)}` : whole(received);
  const title = `${whole(received)} records${behind > 0 ? `, ${whole(behind)} behind` : ''}`;
  return el('td', { class: isOwn ? 'own' : `h${level}`, title }, text);
}

function matrixNote({ source, view }: MatrixSeen): string {
  const from =
    source === 'own'
      ? "These are the figures of this node's member."
      : 'These figures are put together from packets since the page was opened; earlier ones are missing.';
  return (
    `View ${view}. Each row shows what a member has received from the sender of each column: the number of records, or how many are missing (−). ` +
    `Records that a whole column has are stable. ${from}`
  );
}
