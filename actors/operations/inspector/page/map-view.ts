/** A map: its keys by prefix, a page at a time, and one entry. */
import type { ShownEntry, ShownValue } from '../data.js';
import { Browser, type ListPage, pageRows, type Place, type Shown } from './browser.js';
import { columnsOf } from './columns.js';
import { confirmed, facts, form, type Panel, valueBlock } from './data-parts.js';
import { button, el } from './dom.js';
import { counted, indented, labelOf, timeOf } from './spelling.js';

/** Characters of a key above its value. */
const titleCharsMax = 1000;
/** Stands for a value that the list has not read. */
const unread: ShownValue = { json: '', isCut: true, bytes: 0 };

/** See the top of this file. */
export class MapView extends Browser {
  constructor(panel: Panel) {
    super(panel, 'Keys', 'Key');
    this.addSearch('Beginning of a key', ...(panel.canChange ? [button('New key', () => this.#edit(null, null))] : []));
  }

  protected async readPage({ filter: prefix, after, before }: Place): Promise<ListPage> {
    const [{ name, entries, bytes }, { keys, values = [], ...page }] = await Promise.all([
      this.panel.ask('map.describe', null),
      this.panel.ask('map.keys', { prefix, after: after ?? null, limit: pageRows, withValues: true }),
    ]);
    const title = `Map ${labelOf(name)}: ${counted(entries, 'key')}, ${bytes === null ? 'in shards' : counted(bytes, 'byte')}`;
    const ifEmpty = before ? 'No more keys.' : prefix === '' ? 'No keys.' : `No key begins with ${labelOf(prefix)}.`;
    const columns = columnsOf(
      keys.map((_, i) => values[i] ?? unread),
      'Value',
    );
    return { ...page, title, rows: keys.map((key) => ({ id: key, label: labelOf(key) })), columns, ifEmpty };
  }

  protected async readDetail(key: string): Promise<Shown> {
    const { entry, isCurrent } = await this.panel.ask('map.get', { key });
    const parts = entry ? this.#partsOf(key, entry) : [el('p', {}, 'The map does not have this key.')];
    return { title: labelOf(key, titleCharsMax), isCurrent, parts };
  }

  #partsOf(key: string, { value, version, ttl }: ShownEntry): HTMLElement[] {
    const { panel } = this;
    const end = ttl === null ? null : Date.now() + ttl;
    const readWhole = async () => (await panel.ask('map.get', { key, isWhole: true })).entry?.value;
    const buttons = [
      button(value.isCut ? 'Replace' : 'Edit', () => this.#edit(key, { value, version, end }), { 'data-key': 'edit' }),
      button('Delete', () => panel.change(() => this.#delete(key)), { class: 'bad', 'data-key': 'delete' }),
    ];
    return [
      facts({ Expires: end === null ? 'never' : timeOf(end), Size: counted(value.bytes, 'byte') }),
      ...(panel.canChange ? [el('div', { class: 'tools' }, ...buttons)] : []),
      valueBlock(panel, 'Value', value, readWhole),
    ];
  }

  async #delete(key: string): Promise<string | null> {
    if (!(await confirmed(`Delete the key ${labelOf(key)} with its value?`, 'Delete'))) return null;
    const wasThere = await this.panel.ask('map.delete', { key });
    this.close();
    return wasThere ? `Deleted the key ${labelOf(key)}.` : `The key ${labelOf(key)} was gone already.`;
  }

  /** Opens the form for an entry, or for a new key. A field would drop a key's line breaks, so a known key has none. */
  #edit(key: string | null, old: (Omit<ShownEntry, 'ttl'> & { readonly end: number | null }) | null): void {
    const end = old?.end ?? null;
    const left = (): number | null => (end === null ? null : Math.max(1, Math.round(end - Date.now())));
    const name = el('input', { type: 'text', required: true, spellcheck: 'false' });
    // the beginning of a value must never be saved as the value
    const text = old && !old.value.isCut ? indented(old.value.json) : '';
    const json = el('textarea', { rows: 10, required: true, spellcheck: 'false' }, text);
    const seconds = el('input', { type: 'number', min: 0.001, step: 'any', placeholder: 'never' });
    if (end !== null) seconds.defaultValue = String(Math.ceil((left() ?? 0) / 1000));
    const ttl = (): number | null => {
      if (seconds.value === seconds.defaultValue) return left();
      return seconds.value === '' ? null : Math.round(seconds.valueAsNumber * 1000);
    };
    const back = (): void => (key === null ? this.close() : this.open(key));
    const editor = form(
      { class: 'editor' },
      () => this.panel.change(() => this.#save(key ?? name.value, json.value, ttl, old?.version)),
      ...(key === null ? [el('label', {}, 'Key', name)] : []),
      el('label', {}, 'Value as JSON', json),
      el('label', {}, 'Expires in seconds', seconds),
      el('div', { class: 'tools' }, el('button', {}, 'Save'), button('Cancel', back)),
    );
    const title = key === null ? 'New key' : labelOf(key, titleCharsMax);
    void this.showDetail(key, { title, parts: [editor] }).then(() => (key === null ? name : json).focus());
  }

  /** `version` is that of the entry from which the user has begun. */
  async #save(key: string, json: string, ttl: () => number | null, version?: number): Promise<string | null> {
    const { ask } = this.panel;
    const { entry } = await ask('map.get', { key });
    const label = labelOf(key);
    if (entry) {
      const news = version === undefined ? 'exists already' : 'has changed since you opened it';
      const question = entry.version === version ? `Replace the value of ${label}?` : `${label} ${news}. Replace it?`;
      if (!(await confirmed(question, 'Replace'))) return null;
    } else if (version !== undefined && !(await confirmed(`${label} is gone by now. Set it again?`, 'Set')))
      return null;
    await ask('map.set', { key, json, ttl: ttl() });
    await this.showDetail(key, { title: label });
    return `Saved the key ${label}.`;
  }
}
