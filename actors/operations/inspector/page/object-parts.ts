/** The details of one object: its state, journals, timers, sends and collections. */
import type { PageRequests, ShownValue } from '../data.js';
import { columnsOf, head } from './columns.js';
import { type Panel, valueBlock } from './data-parts.js';
import { button, el } from './dom.js';
import { counted, textOf, timeOf, whole } from './spelling.js';

type ShownObject = PageRequests['objects.get']['answer'];
type Letter = ShownObject['timers']['items'][number];
type Journal = ShownObject['journals']['items'][number];

/** `["pay",5]` as `pay(5)`. Any other message stays as it is. */
function callOf(message: ShownValue): HTMLElement {
  const [, method = '', rest] = /^\["([\w$]+)",?(.*)$/s.exec(textOf(message)) ?? [];
  return el('code', {}, rest === undefined ? textOf(message) : `${method}(${rest.replace(/\]$/, ')')}`);
}

/** Reads the first rows of each collection too. */
export async function partsOfObject(panel: Panel, id: string, object: ShownObject): Promise<HTMLElement[]> {
  const { state, version, shard, collections } = object;
  const readWhole = async () => (await panel.ask('objects.get', { id, isWhole: true })).state ?? undefined;
  const facts = state ? `${counted(state.bytes, 'byte')} · version ${version}` : 'No state is stored for this key';
  const work = [
    ...section('Journal', object.journals, journalItem),
    ...section('Timers', object.timers, letterItem),
    ...section('Inbox', object.inbox, letterItem),
    ...section('Failed sends and timers', object.failed, letterItem),
  ];
  return [
    el('p', { class: 'note' }, `${facts} · shard ${shard}${work.length > 0 ? '' : ' · no timers, sends or journal'}`),
    ...(state ? [valueBlock(panel, 'State', state, readWhole)] : []),
    ...work,
    ...(await Promise.all(collections.map((name) => collectionBlock(panel, id, name)))),
  ];
}

function list(title: string, items: readonly HTMLElement[]): HTMLElement {
  return el('ul', { class: 'items', tabindex: 0, 'aria-label': title }, ...items);
}

function restOf(hasMore: boolean): HTMLElement[] {
  return hasMore ? [el('li', { class: 'soft' }, 'There may be more.')] : [];
}

function section<Item>(
  title: string,
  { items, hasMore }: { readonly items: readonly Item[]; readonly hasMore: boolean },
  show: (item: Item) => HTMLElement,
): HTMLElement[] {
  const all = [...items.map(show), ...restOf(hasMore)];
  return all.length > 0 ? [el('div', { class: 'block' }, el('h4', {}, title), list(title, all))] : [];
}

function troublesOf({ isHeld, why }: Letter | Journal): HTMLElement[] {
  return [
    ...(isHeld ? [el('p', { class: 'warn' }, 'Held until nact-groups hold release')] : []),
    ...(why ? [el('p', { class: 'bad' }, why)] : []),
  ];
}

function letterItem(letter: Letter): HTMLElement {
  const { name, message, at, every, failures, why } = letter;
  const notes = [
    name !== null && `“${name}”`,
    at > 0 && `${why ? 'failed' : 'due'} ${timeOf(at)}`,
    every && `every ${whole(every)} ms`,
    failures > 0 && !why && counted(failures, 'failure'),
  ];
  return el(
    'li',
    {},
    callOf(message),
    el('span', { class: 'soft' }, notes.filter(Boolean).join(' · ')),
    ...(letter.isPaused ? [el('p', { class: 'warn' }, 'Paused until nact-groups import --start')] : []),
    ...troublesOf(letter),
  );
}

function journalItem(journal: Journal): HTMLElement {
  const { call, why, entries } = journal;
  const tones: Record<string, string> = { done: 'good', failed: 'bad' };
  const steps = entries.items.map(({ title, status, answer }) =>
    el(
      'li',
      {},
      `${title}: `,
      el('span', { class: tones[status] ?? 'warn' }, status),
      ' ',
      el('code', {}, answer ? textOf(answer) : ''),
    ),
  );
  const status = el('span', { class: 'soft' }, why ? 'failed' : 'unfinished');
  return el('li', {}, callOf(call), status, ...troublesOf(journal), el('ol', {}, ...steps, ...restOf(entries.hasMore)));
}

function rowsTable(rows: PageRequests['objects.rows']['answer']['rows']): HTMLElement {
  const { heads, cells } = columnsOf(
    rows.map(({ value }) => value),
    'Value',
  );
  const lines = rows.map(({ key }, i) =>
    el('tr', { class: 'row' }, el('td', { class: 'json' }, key), ...(cells[i] ?? [])),
  );
  return el('table', {}, el('thead', {}, el('tr', {}, head('Key'), ...heads)), el('tbody', {}, ...lines));
}

/** A refusal of the rows leaves the rest of the object in sight. */
async function collectionBlock(panel: Panel, id: string, collection: string): Promise<HTMLElement> {
  const title = `Collection ${collection}`;
  const body = el('div', {});
  /** `ends` has the last key of each page before this one. */
  const show = async (reverse: boolean, ends: readonly string[]): Promise<void> => {
    const { rows, hasMore } = await panel.ask('objects.rows', { id, collection, reverse, after: ends.at(-1) });
    const turn = (text: string, ...to: Parameters<typeof show>): HTMLElement =>
      button(text, () => panel.run(() => show(...to).then(() => body.querySelector<HTMLElement>('.items')?.focus())));
    const turns = [
      ...(ends.length > 0 ? [turn('Previous rows', reverse, ends.slice(0, -1))] : []),
      ...(hasMore ? [turn('Next rows', reverse, [...ends, rows.at(-1)?.key ?? ''])] : []),
    ];
    if (turns.length > 0) turns.push(turn(reverse ? 'From the start' : 'From the end', !reverse, []));
    const content = rows.length > 0 ? rowsTable(rows) : el('p', { class: 'soft' }, 'No rows.');
    const region = el('div', { class: 'items', tabindex: 0, role: 'region', 'aria-label': title }, content);
    body.replaceChildren(region, el('div', { class: 'tools', hidden: turns.length === 0 }, ...turns));
  };
  await show(false, []).catch((error: Error) => body.append(el('p', { class: 'bad' }, error.message)));
  return el('div', { class: 'block' }, el('h4', {}, title), body);
}
