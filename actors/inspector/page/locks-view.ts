/** The view of the locks and leaderships that are held. */
import type { LockRow } from '../../operating/requests.js';
import {
  Browser,
  confirmed,
  type DataView,
  facts,
  form,
  latestOnly,
  pageRows,
  type Panel,
  staleness,
} from './data-parts.js';
import { button, el } from './dom.js';
import { counted, cutTo, labelOf, timeOf } from './spelling.js';

/** Characters of a list of nodes. */
const namesCharsMax = 500;

/** See the top of this file. */
export class LocksView implements DataView {
  readonly element: HTMLElement;
  readonly #figures = el('div', { class: 'figures' });
  readonly #part = el('input', { type: 'search', 'aria-label': 'Part of a name', placeholder: 'Part of a name' });
  readonly #browser = new Browser('Locks', (title) => {
    this.#show(title);
    this.#browser.enter();
  });
  readonly #latest = latestOnly();
  #locks: readonly LockRow[] = [];
  #offset = 0;

  constructor(private readonly panel: Panel) {
    const search = form({ class: 'tools' }, () => this.#list(0), this.#part, el('button', {}, 'Find'));
    this.element = el('div', {}, this.#figures, search, this.#browser.element);
  }

  refresh(): Promise<void> {
    return this.#latest(this.panel.ask('locks.list', null), ({ locks, isCurrent }) => {
      this.#locks = locks;
      this.#figures.replaceChildren(el('p', {}, `Held: ${counted(locks.length, 'lock')}`), ...staleness(isCurrent));
      this.#list(this.#offset);
      if (this.#browser.chosen !== null) this.#show(this.#browser.chosen);
    });
  }

  #list(offset: number): void {
    this.#offset = offset;
    const found = this.#locks.filter(({ title }) => title.includes(this.#part.value));
    const rows = found
      .slice(offset, offset + pageRows)
      .map((lock) => ({ id: lock.title, label: labelOf(lock.title), note: `held by ${holdersOf(lock)}` }));
    this.#browser.showRows(rows, offset, 'None.', {
      Previous: offset > 0 ? () => this.#list(offset - pageRows) : null,
      Next: offset + pageRows < found.length ? () => this.#list(offset + pageRows) : null,
    });
  }

  #show(title: string): void {
    const { canChange, change } = this.panel;
    const lock = this.#locks.find((each) => each.title === title);
    if (!lock) return this.#browser.showDetail(title, labelOf(title), [el('p', {}, 'Nobody holds it any more.')]);
    const release = button('Release', () => change(() => this.#release(lock)), { class: 'bad', 'data-key': 'release' });
    this.#browser.showDetail(title, labelOf(title), [
      ...lock.holders
        .slice(0, pageRows)
        .map(({ node, fence, since }) => facts({ Holder: node, Since: timeOf(since), Fence: String(fence) })),
      ...(lock.isKept ? [el('p', {}, 'Its last holder keeps it, and may not be using it.')] : []),
      facts({ Waiting: namesOf(lock.waiting) || 'nobody' }),
      ...(canChange ? [el('div', { class: 'tools' }, release)] : []),
    ]);
  }

  async #release(lock: LockRow): Promise<string | null> {
    const { ask } = this.panel;
    const label = labelOf(lock.title);
    const question = `Take ${label} from ${holdersOf(lock)}? The next one gets it, even if the work under it goes on.`;
    if (!(await confirmed(question, 'Release'))) return null;
    // the page may have been open for hours, and the user has agreed only for these holders
    const now = (await ask('locks.list', null)).locks.find(({ title }) => title === lock.title);
    if (now?.holders.some(({ fence }) => !lock.holders.some((holder) => holder.fence === fence)))
      throw new Error(`Nothing has changed: ${label} has a new holder.`);
    const holders = await ask('locks.release', { title: lock.title });
    return holders.length === 0 ? `Nobody held ${label} any more.` : `Took ${label} from ${namesOf(holders)}.`;
  }
}

function holdersOf({ holders, isKept }: LockRow): string {
  return namesOf(holders.map(({ node }) => node)) + (isKept ? ' (kept)' : '');
}

function namesOf(nodes: readonly string[]): string {
  return cutTo(nodes.join(', '), namesCharsMax);
}
