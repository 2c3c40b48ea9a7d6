/** What the views of maps, queues and locks share: a table in pages, with the details of one row beside it. */
import { type Columns, head } from './columns.js';
import { form, type Panel } from './data-parts.js';
import { button, el, fill } from './dom.js';
import { whole } from './spelling.js';

/** Rows in one page of a list. */
export const pageRows = 50;

/** Where a page begins: behind so many of the rows that pass a filter, and behind the row with this id. */
export interface Place {
  filter: string;
  readonly offset: number;
  readonly after?: string | undefined;
  readonly before?: Place;
}

/** What a view has read: the head of its list, or the details of a row. */
export interface Shown {
  readonly title: string | Node;
  readonly parts?: readonly Node[];
  /** False if the node that answers is cut off. */
  readonly isCurrent?: boolean;
}

/** One page of a list. */
export interface ListPage extends Shown {
  readonly rows: readonly { readonly id: string; readonly label: string }[];
  /** What follows the labels. */
  readonly columns: Columns;
  /** Where the next page begins. Default: behind the last row. */
  readonly after?: string | undefined;
  readonly hasMore: boolean;
  readonly ifEmpty: string;
}

/** The view of one tool. The list is one stop of the Tab key; arrows move within. */
export abstract class Browser {
  readonly #head = el('div', { tabindex: -1, role: 'group', 'aria-label': 'Overview' });
  readonly #list = el('div', { class: 'rows', tabindex: -1, role: 'group' });
  readonly #pager = el('div', { class: 'tools' });
  readonly #detail = el('div', { class: 'card', tabindex: -1, role: 'region', 'aria-label': 'Details', hidden: true });
  readonly element = el('div', {}, this.#head);
  #place: Place = { filter: '', offset: 0 };
  #rows: ListPage['rows'] = [];
  /** The id of the row whose details are shown. */
  #chosen: string | null = null;
  /** What was asked for last. An earlier answer that comes late is not shown. */
  #latestPage: unknown;
  #latestDetail: unknown;

  constructor(
    protected readonly panel: Panel,
    name: string,
    private readonly firstHead: string,
  ) {
    this.element.append(el('div', { class: 'browser' }, el('div', {}, this.#list, this.#pager), this.#detail));
    this.#list.setAttribute('aria-label', name);
    this.#list.addEventListener('click', ({ target }) => {
      const row = this.#rows[this.#buttons().findIndex((each) => each.closest('tr')?.contains(target as Node))];
      // a drag over a cell selects its text
      if (row && (target instanceof HTMLButtonElement || getSelection()?.isCollapsed !== false)) this.open(row.id);
    });
    this.#list.addEventListener('keydown', (event) => this.#move(event));
    this.#detail.addEventListener('keydown', ({ key, target }) => {
      // what was typed is not lost by one key
      if (key === 'Escape' && (target as Element).closest('form') === null) this.close();
    });
  }

  protected abstract readPage(place: Place): Promise<ListPage>;
  protected abstract readDetail(id: string): Promise<Shown>;

  /** Reads again what it shows, apart from an open form. */
  async refresh(): Promise<void> {
    await this.#showPage(this.#place);
    const id = this.#chosen;
    if (id !== null && !this.#detail.querySelector('form')) await this.showDetail(id, this.readDetail(id));
  }

  /** Adds a field for the filter above the list. */
  protected addSearch(label: string, ...more: readonly Node[]): void {
    const field = el('input', { type: 'search', 'aria-label': label, placeholder: label });
    const find = (): void => this.turnTo({ filter: field.value, offset: 0 });
    this.addForm(form({ class: 'tools' }, find, field, el('button', {}, 'Find'), ...more));
  }

  protected addForm(search: HTMLFormElement): void {
    this.#head.after(search);
  }

  protected turnTo(place: Place): void {
    this.panel.run(() => this.#showPage(place));
  }

  async #showPage(place: Place): Promise<void> {
    const read = (this.#latestPage = this.readPage(place));
    const { title, parts = [], isCurrent, rows, columns, hasMore, ifEmpty, after = rows.at(-1)?.id } = await read;
    if (read !== this.#latestPage) return;
    const { filter, offset, before } = (this.#place = place);
    replace(this.#head, [el('div', { class: 'figures' }, el('p', {}, title), ...staleness(isCurrent)), ...parts]);
    if (rows[0]?.id !== this.#rows[0]?.id) this.#list.scrollTop = 0;
    this.#rows = rows;
    this.#draw(columns);
    const next = { filter, offset: offset + rows.length, after, before: place };
    const range = rows.length > 0 ? `${whole(offset + 1)} to ${whole(next.offset)}` : ifEmpty;
    const turns = Object.entries({ Previous: before, Next: hasMore && next }).flatMap(([name, to]) =>
      to ? [button(name, () => this.turnTo(to), { 'data-key': name })] : [],
    );
    replace(this.#pager, [el('span', { class: 'note' }, range), ...turns], this.#list);
  }

  /** Reads the details of a row, and puts the focus on them. */
  protected open(id: string): void {
    this.panel.run(() => this.showDetail(id, this.readDetail(id)).then(() => this.#detail.focus()));
  }

  /** Shows details. `id` is null if they belong to no row. */
  protected async showDetail(id: string | null, read: Shown | Promise<Shown>): Promise<void> {
    const { title, parts = [], isCurrent } = await (this.#latestDetail = read);
    if (read !== this.#latestDetail) return;
    this.#chosen = id;
    this.#mark();
    const close = button('Close', () => this.close(), { 'data-key': 'close' });
    replace(this.#detail, [el('div', { class: 'top' }, el('h3', {}, title), close), ...staleness(isCurrent), ...parts]);
    this.#detail.hidden = false;
  }

  /** Hides the details, and puts the focus on their row. */
  protected close(): void {
    (this.#buttons().find(({ tabIndex }) => tabIndex === 0) ?? this.#list).focus();
    this.#chosen = null;
    this.#detail.hidden = true;
    this.#detail.replaceChildren();
    for (const each of this.#buttons()) each.removeAttribute('aria-current');
  }

  #buttons(): HTMLButtonElement[] {
    return [...this.#list.querySelectorAll('button')];
  }

  #draw({ heads, cells }: Columns): void {
    const lines = this.#rows.map(({ label }, i) =>
      el('tr', {}, el('td', {}, el('button', { type: 'button', class: 'id' }, label)), ...(cells[i] ?? [])),
    );
    const top = el('thead', {}, el('tr', {}, head(this.firstHead), ...heads));
    fill(this.#list, lines.length > 0 ? [el('table', {}, top, el('tbody', {}, ...lines))] : []);
    this.#mark();
  }

  /** Marks the chosen row, and makes it the stop of the Tab key. */
  #mark(): void {
    const chosen = this.#rows.findIndex(({ id }) => id === this.#chosen);
    for (const [i, each] of this.#buttons().entries()) {
      each.tabIndex = i === Math.max(0, chosen) ? 0 : -1;
      each.ariaCurrent = i === chosen ? 'true' : null;
    }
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

/**
 * Replaces the contents of an element. The focus goes to the new child with the same `data-key`, else to `otherwise`.
 * Unlike `fill` it keeps no old child, whose listeners would act on what was shown before.
 */
function replace(element: HTMLElement, children: readonly Node[], otherwise: HTMLElement = element): void {
  const focused = element.contains(document.activeElement) ? document.activeElement : null;
  element.replaceChildren(...children);
  if (focused === null) return;
  const key = focused.getAttribute('data-key');
  const same = [...element.querySelectorAll<HTMLElement>('[data-key]')].find(({ dataset }) => dataset['key'] === key);
  (same ?? otherwise).focus();
}

/** The warning for an answer of a node that is cut off. */
function staleness(isCurrent = true): HTMLElement[] {
  return isCurrent ? [] : [el('p', { class: 'warn' }, 'The node that answers is cut off. This may be out of date.')];
}
