/** A type of objects or keyed actors: a page of them by key or by an index, and one of them. */
import type { PageRequests } from '../data.js';
import type { Search } from '../objects.js';
import { Browser, type ListPage, type Place, type Shown } from './browser.js';
import { type Columns, columnsOf, head } from './columns.js';
import { form, type Panel } from './data-parts.js';
import { button, el, fill } from './dom.js';
import { partsOfObject } from './object-parts.js';
import { counted, labelOf, textOf } from './spelling.js';

/** Characters of a key above its object. */
const titleCharsMax = 1000;

/** The object to which the page's address leads, if any. It stands in the fragment, which no server or proxy gets. */
export function linkedObject(): { readonly type: string; readonly id: string } | undefined {
  const link = new URLSearchParams(location.hash.slice(1));
  const type = link.get('objects');
  const id = link.get('key');
  return type === null || id === null ? undefined : { type, id };
}

function field(label: string): HTMLInputElement {
  return el('input', { type: 'search', 'aria-label': label, placeholder: 'any' });
}

/** The key in the index, if the objects come from one, and the fields of their states. */
function columnsFor(objects: PageRequests['objects.list']['answer']['objects']): Columns {
  const { heads, cells } = columnsOf(
    objects.map(({ state }) => state),
    'State',
  );
  const keys = objects.flatMap(({ indexKey }) => (indexKey ? el('td', { class: 'json' }, textOf(indexKey)) : []));
  if (keys.length === 0) return { heads, cells };
  return { heads: [head('Key in the index'), ...heads], cells: keys.map((key, i) => [key, ...(cells[i] ?? [])]) };
}

/** See the top of this file. */
export class ObjectsView extends Browser {
  readonly #index = el('select', { 'aria-label': 'Order' });
  readonly #prefix = field('Beginning of a key');
  readonly #from = field('From');
  readonly #to = field('To');
  readonly #reverse = el('input', { type: 'checkbox' });
  readonly #range = [
    el('label', { class: 'field' }, 'From', this.#from),
    el('label', { class: 'field' }, 'To', this.#to),
    el('label', { class: 'check' }, this.#reverse, 'Last first'),
  ];
  #hasLabel = false;
  #linked = linkedObject();

  constructor(
    panel: Panel,
    private readonly type: string,
  ) {
    super(panel, 'Objects', 'Key');
    this.element.className = 'objects';
    this.#reverse.onchange = () => this.#find();
    this.#index.onchange = () => {
      for (const each of [this.#prefix, this.#from, this.#to]) each.value = '';
      this.#showFields();
      this.#find();
    };
    this.#showFields();
    this.addForm(
      form({ class: 'tools' }, () => this.#find(), this.#index, this.#prefix, ...this.#range, el('button', {}, 'Find')),
    );
  }

  override async refresh(): Promise<void> {
    const linked = this.#linked;
    this.#linked = undefined;
    // the list may fail for a lost shard, while the object has another
    await super.refresh().finally(() => linked?.type === this.type && this.open(linked.id));
  }

  #showFields(): void {
    const isByKey = this.#index.value === '';
    this.#index.hidden = this.#index.length < 2;
    for (const each of this.#range) each.hidden = isByKey;
    const label = isByKey && this.#hasLabel ? 'A whole key' : 'Beginning of a key';
    this.#prefix.placeholder = label;
    this.#prefix.setAttribute('aria-label', label);
  }

  #find(): void {
    const bounds = { prefix: this.#prefix.value, from: this.#from.value, to: this.#to.value };
    const search: Search = { index: this.#index.value, ...bounds, reverse: this.#reverse.checked };
    this.turnTo({ filter: JSON.stringify(search), offset: 0 });
  }

  protected async readPage({ filter, after }: Place): Promise<ListPage> {
    const search = JSON.parse(filter || '{}') as Search;
    const { objects, next, count, indexes, hasLabel, isCurrent } = await this.panel.ask('objects.list', {
      ...search,
      after,
    });
    const options = indexes.map((name) => el('option', { value: name }, `By index ${name}`));
    fill(this.#index, [el('option', { value: '' }, 'By key'), ...options]);
    this.#hasLabel = hasLabel;
    this.#showFields();
    const rows = objects.map(({ id, label }) => ({ id, label: labelOf(label) }));
    const columns = columnsFor(objects);
    const title = count === undefined ? this.type : `${this.type}: ${counted(count, 'object')}`;
    const parts = this.#hintsFor(search, rows.length === 0);
    return {
      title,
      parts,
      rows,
      columns,
      after: next,
      hasMore: next !== undefined,
      isCurrent,
      ifEmpty: 'No object is found.',
    };
  }

  #hintsFor({ index, prefix }: Search, isEmpty: boolean): HTMLElement[] {
    const forms = 'Write keys of the index as the list shows them. ["ann"] is the beginning of ["ann",7].';
    if (index) return [el('p', { class: 'note' }, forms)];
    if (this.#hasLabel) return [el('p', { class: 'note' }, 'A label hides the keys of this type.')];
    // an object in its first call has a journal, but is in no list
    return prefix && isEmpty
      ? [
          el(
            'div',
            { class: 'tools' },
            button('Open this key anyway', () => this.open(prefix)),
          ),
        ]
      : [];
  }

  protected async readDetail(id: string): Promise<Shown> {
    const object = await this.panel.ask('objects.get', { id });
    const href = `#${new URLSearchParams({ objects: this.type, key: id }).toString()}`;
    const title = el('a', { href, title: 'The link to this object' }, labelOf(object.label, titleCharsMax));
    return { title, isCurrent: object.isCurrent, parts: await partsOfObject(this.panel, id, object) };
  }
}
