/** What the views of maps, queues and locks are made of. */
import type { ShownValue } from '../data-format.js';
import type { PageAsk } from './asking.js';
import { type DomAttributes, button, byId, el, fill } from './dom.js';
import { counted, cutTo, indented } from './spelling.js';

/** Rows in one page of a list. */
export const pageRows = 50;
/** Characters of a reason or a stack on the page. */
const textCharsMax = 100_000;

/** What a view needs of its panel. */
export interface Panel {
  readonly ask: PageAsk;
  readonly canChange: boolean;
  /** Does the work of a click, and shows its failure. */
  readonly run: (work: () => Promise<void>) => void;
  /** Makes one change at a time, reads the view again, and shows the words that `work` returns. Null: nothing was done. */
  readonly change: (work: () => Promise<string | null>) => void;
}

/** The view of one map or queue, or of the locks. */
export interface DataView {
  readonly element: HTMLElement;
  /** Reads again what it shows. */
  readonly refresh: () => Promise<void>;
}

/** Returns a function that reads and then shows, unless it was called again meanwhile. */
export function latestOnly(): <T>(read: Promise<T>, show: (answer: T) => void) => Promise<void> {
  let latest: unknown;
  return async (read, show) => {
    latest = read;
    const answer = await read;
    if (latest === read) show(answer);
  };
}

/** A form that sends nothing by itself. */
export function form(attributes: DomAttributes, submit: () => void, ...children: readonly Node[]): HTMLFormElement {
  const made = el('form', attributes, ...children);
  made.addEventListener('submit', (event) => {
    event.preventDefault();
    submit();
  });
  return made;
}

/**
 * Replaces the contents of an element. The focus goes to the new child with the same `data-key`, else to `otherwise`.
 * Unlike `fill` it keeps no old child, whose listeners would act on what was shown before.
 */
export function replace(element: HTMLElement, children: readonly Node[], otherwise: HTMLElement = element): void {
  const focused = element.contains(document.activeElement) ? document.activeElement : null;
  element.replaceChildren(...children);
  if (focused === null) return;
  const key = focused.getAttribute('data-key');
  const same = [...element.querySelectorAll<HTMLElement>('[data-key]')].find(({ dataset }) => dataset['key'] === key);
  (same ?? otherwise).focus();
}

/** Asks before something is destroyed. The focus begins on the harmless answer. */
export function confirmed(question: string, verb: string): Promise<boolean> {
  const dialog = byId<HTMLDialogElement>('question');
  byId('question-text').textContent = question;
  const yes = byId('question-yes');
  yes.textContent = verb;
  // the second half of a double click may land here
  yes.onclick = ({ detail }) => detail < 2;
  dialog.returnValue = '';
  dialog.showModal();
  return new Promise((resolve) => {
    dialog.addEventListener('close', () => resolve(dialog.returnValue === 'yes'), { once: true });
  });
}

/** Names with their values. */
export function facts(pairs: Readonly<Record<string, string>>): HTMLElement {
  const items = Object.entries(pairs).flatMap(([name, text]) => [el('dt', {}, name), el('dd', {}, text)]);
  return el('dl', { class: 'facts' }, ...items);
}

/** The warning for an answer of a node that is cut off. */
export function staleness(isCurrent: boolean): HTMLElement[] {
  return isCurrent ? [] : [el('p', { class: 'warn' }, 'The node that answers is cut off. This may be out of date.')];
}

/** A text of many lines below its title. */
export function textBlock(title: string, text: string): HTMLElement {
  return block(title, cutTo(text, textCharsMax));
}

/** A value below its title. The user can save the whole of one that is cut. */
export function valueBlock(
  { run }: Panel,
  title: string,
  { json, isCut, bytes }: ShownValue,
  readWhole: () => Promise<ShownValue | undefined>,
): HTMLElement {
  if (!isCut) return block(title, indented(json));
  const save = async (): Promise<void> => {
    const value = await readWhole();
    if (value === undefined) throw new Error('The value is gone.');
    const href = URL.createObjectURL(new Blob([value.json], { type: 'application/json' }));
    el('a', { href, download: `${title.toLowerCase()}.json` }).click();
    setTimeout(() => URL.revokeObjectURL(href), 60_000);
  };
  const note = el('span', { class: 'note' }, `This is the beginning of ${counted(bytes, 'byte')}.`);
  const download = button('Download all', () => run(save), { 'data-key': `download ${title}` });
  return block(title, `${indented(json)}…`, el('div', { class: 'tools' }, note, download));
}

function block(title: string, text: string, ...more: readonly Node[]): HTMLElement {
  const attributes = { tabindex: 0, role: 'region', 'aria-label': title, 'data-key': title };
  return el('div', { class: 'block' }, el('h4', {}, title), el('pre', attributes, text), ...more);
}

/** A row of a {@link Browser}. */
export interface BrowserRow {
  readonly id: string;
  readonly label: string;
  readonly note?: string;
}

/** A list in pages, with the details of one row beside it. The list is one stop of the Tab key; arrows move within. */
export class Browser {
  readonly element: HTMLElement;
  /** The id of the row whose details are shown. */
  chosen: string | null = null;
  readonly #list: HTMLElement;
  readonly #pager = el('div', { class: 'tools' });
  readonly #detail = el('div', { class: 'card', tabindex: -1, role: 'region', 'aria-label': 'Details', hidden: true });
  #rows: readonly BrowserRow[] = [];

  constructor(name: string, choose: (id: string) => void) {
    this.#list = el('ul', { class: 'list rows', tabindex: -1, 'aria-label': name });
    this.element = el('div', { class: 'browser' }, el('div', {}, this.#list, this.#pager), this.#detail);
    this.#list.addEventListener('click', ({ target }) => {
      const row = this.#rows[this.#buttons().findIndex((each) => each.contains(target as Node))];
      if (row) choose(row.id);
    });
    this.#list.addEventListener('keydown', (event) => this.#move(event));
    this.#detail.addEventListener('keydown', ({ key, target }) => {
      // what was typed is not lost by one key
      if (key === 'Escape' && (target as Element).closest('form') === null) this.close();
    });
  }

  /** Shows a page that has `offset` rows before it. `turn` has a function for each page that lies beside it. */
  showRows(
    rows: readonly BrowserRow[],
    offset: number,
    ifEmpty: string,
    turn: Record<string, (() => void) | null>,
  ): void {
    if (rows[0]?.id !== this.#rows[0]?.id) this.#list.scrollTop = 0;
    this.#rows = rows;
    this.#draw();
    const range = `${(offset + 1).toLocaleString('en')} to ${(offset + rows.length).toLocaleString('en')}`;
    const buttons = Object.entries(turn).flatMap(([name, go]) => (go ? [button(name, go, { 'data-key': name })] : []));
    replace(this.#pager, [el('span', { class: 'note' }, rows.length > 0 ? range : ifEmpty), ...buttons], this.#list);
  }

  /** Shows details. `id` is null if they belong to no row. */
  showDetail(id: string | null, title: string, children: readonly Node[]): void {
    this.chosen = id;
    this.#draw();
    const close = button('Close', () => this.close(), { 'data-key': 'close' });
    replace(this.#detail, [el('div', { class: 'top' }, el('h3', {}, title), close), ...children]);
    this.#detail.hidden = false;
  }

  /** Puts the focus on the details. */
  enter(): void {
    this.#detail.focus();
  }

  /** Hides the details, and puts the focus on their row. */
  close(): void {
    (this.#buttons().find(({ tabIndex }) => tabIndex === 0) ?? this.#list).focus();
    this.chosen = null;
    this.#detail.hidden = true;
    this.#detail.replaceChildren();
    for (const each of this.#buttons()) each.removeAttribute('aria-current');
  }

  #buttons(): HTMLButtonElement[] {
    return [...this.#list.querySelectorAll('button')];
  }

  #draw(): void {
    const chosen = this.#rows.findIndex(({ id }) => id === this.chosen);
    const items = this.#rows.map(({ label, note = '' }, i) => {
      const marks = { tabindex: i === Math.max(0, chosen) ? 0 : -1, 'aria-current': i === chosen && 'true' };
      const texts = [el('span', { class: 'id' }, label), ...(note === '' ? [] : [el('span', { class: 'soft' }, note)])];
      return el('li', {}, el('button', { type: 'button', ...marks }, ...texts));
    });
    fill(this.#list, items);
  }

  #move(event: KeyboardEvent): void {
    const buttons = this.#buttons();
    const at = buttons.findIndex((each) => each === event.target);
    const places: Record<string, number> = { ArrowDown: at + 1, ArrowUp: at - 1, Home: 0, End: buttons.length - 1 };
    const next = buttons[places[event.key] ?? -1];
    if (!next) return;
    event.preventDefault();
    for (const each of buttons) each.tabIndex = each === next ? 0 : -1;
    next.focus();
  }
}
