/** The view of the locks and leaderships that are held. */
import type { LockRow, AdminActions } from '../../../groups/admin/requests.js';
import { Browser, type ListPage, pageRows, type Place, type Shown } from './browser.js';
import { head } from './columns.js';
import { confirmed, facts, type Panel } from './data-parts.js';
import { button, el } from './dom.js';
import { counted, cutTo, labelOf, timeOf } from './spelling.js';

/** Characters of a list of nodes. */
const namesCharsMax = 500;

/** See the top of this file. */
export class LocksView extends Browser {
  /** The latest answer has all locks, so pages and details need no other. */
  #answer!: Promise<AdminActions['locks.list']['answer']>;

  constructor(panel: Panel) {
    super(panel, 'Locks', 'Name');
    this.addSearch('Part of a name');
  }

  override refresh(): Promise<void> {
    this.#answer = this.panel.ask('locks.list', null);
    return super.refresh();
  }

  protected async readPage({ filter, offset }: Place): Promise<ListPage> {
    const { locks, isCurrent } = await this.#answer;
    const found = locks.filter(({ title }) => title.includes(filter));
    const shown = found.slice(offset, offset + pageRows);
    const rows = shown.map(({ title }) => ({ id: title, label: labelOf(title) }));
    const cells = shown.map((lock) => {
      const since = lock.holders[0] ? timeOf(lock.holders[0].since) : '';
      return [holdersOf(lock), since, namesOf(lock.waiting) || 'nobody'].map((text) => el('td', {}, text));
    });
    const columns = { heads: ['Held by', 'Since', 'Waiting'].map((text) => head(text)), cells };
    const hasMore = offset + pageRows < found.length;
    return { title: `Held: ${counted(locks.length, 'lock')}`, isCurrent, rows, columns, hasMore, ifEmpty: 'None.' };
  }

  protected async readDetail(title: string): Promise<Shown> {
    const { canChange, change } = this.panel;
    const lock = (await this.#answer).locks.find((each) => each.title === title);
    if (!lock) return { title: labelOf(title), parts: [el('p', {}, 'Nobody holds it any more.')] };
    const release = button('Release', () => change(() => this.#release(lock)), { class: 'bad', 'data-key': 'release' });
    const parts = [
      ...lock.holders
        .slice(0, pageRows)
        .map(({ node, fence, since }) => facts({ Holder: node, Since: timeOf(since), Fence: String(fence) })),
      ...(lock.isKept ? [el('p', {}, 'Its last holder keeps it, and may not be using it.')] : []),
      facts({ Waiting: namesOf(lock.waiting) || 'nobody' }),
      ...(canChange ? [el('div', { class: 'tools' }, release)] : []),
    ];
    return { title: labelOf(title), parts };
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
