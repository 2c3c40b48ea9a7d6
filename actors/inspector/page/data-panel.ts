/**
 * The panel with the contents of maps, queues and locks. It reads only when the user asks: each read costs a node a
 * search and a line in its log, and a list that moves cannot be read.
 */
import type { PageRequests } from '../data.js';
import type { DomainSnapshot } from '../format.js';
import { askerOf, findToken, TokenNeeded, useToken } from './asking.js';
import type { Browser } from './browser.js';
import type { Panel } from './data-parts.js';
import { byId, el, fill, setText, onButton } from './dom.js';
import { LocksView } from './locks-view.js';
import { MapView } from './map-view.js';
import { QueueView } from './queue-view.js';
import { cutTo } from './spelling.js';

/** Characters of a failure's text, which may quote a key of any length. */
const failureCharsMax = 1000;

const kinds = [
  { prefix: 'tools.jobs.', word: 'Queue', View: QueueView },
  { prefix: 'tools.map.', word: 'Map', View: MapView },
  { prefix: 'tools.locks', word: 'Locks and leaders', View: LocksView },
] as const;

function kindOf(group: string): (typeof kinds)[number] | undefined {
  return kinds.find(({ prefix }) => group.startsWith(prefix));
}

/** True if the panel can show this group. */
export function hasContents(group: string): boolean {
  return kindOf(group) !== undefined;
}

/** See the top of this file. */
export class DataPanel {
  readonly #select = byId<HTMLSelectElement>('data-tool');
  #node: string | null = null;
  #domain = '';
  /** What the last snapshot has said about the tools. */
  #known = '';
  /** Null while the server wants a token. */
  #tools: PageRequests['tools']['answer'] | null = null;
  #group = '';
  #view: Browser | null = null;
  #pending = 0;
  #isChanging = false;

  constructor() {
    findToken();
    addEventListener('hashchange', () => {
      if (!location.hash.startsWith('#token=')) return;
      findToken();
      this.#run(() => this.#readTools());
    });
    byId('data-token').addEventListener('submit', () => this.#run(() => this.#unlock(byId('token'))));
    this.#select.addEventListener('change', () => this.#run(() => this.#choose(this.#select.value)));
    byId('data-refresh').addEventListener('click', () =>
      this.#run(() => this.#readTools().then(() => this.#view?.refresh())),
    );
    onButton('states', 'contents', (group) => {
      (this.#tools ? this.#select : byId('token')).focus();
      byId('data').scrollIntoView();
      this.#run(() => this.#choose(group));
    });
  }

  /** Follows the tools of the domain, and the node from which the page looks. */
  follow({ domain, self, groups, groupsOmitted }: DomainSnapshot): void {
    const names = groups.map(({ name }) => name).filter(hasContents);
    const known = JSON.stringify([self, names, groupsOmitted]);
    if (known === this.#known) return;
    if (domain !== this.#domain) void this.#choose('');
    [this.#known, this.#node, this.#domain] = [known, self, domain];
    if (names.length + groupsOmitted === 0) return;
    byId('data').hidden = false;
    this.#readTools().catch((error: unknown) => this.#fail(error));
  }

  async #unlock(field: HTMLInputElement): Promise<void> {
    useToken(field.value.trim());
    field.value = '';
    await this.#readTools().catch((error: unknown) => {
      throw error instanceof TokenNeeded ? new Error('This is not the token of this inspector.') : error;
    });
    this.#select.focus();
  }

  async #readTools(): Promise<void> {
    const tools = await askerOf(this.#node, null)('tools', null);
    const isOther = tools.whyReadOnly !== this.#tools?.whyReadOnly;
    this.#showTools(tools, tools.whyReadOnly ?? 'This page can change data. The nodes log each change.');
    if (isOther || this.#group === '') await this.#choose(this.#group || (tools.groups[0] ?? ''));
  }

  #showTools(tools: PageRequests['tools']['answer'] | null, note: string): void {
    this.#tools = tools;
    setText(byId('data-note'), note);
    byId('data-token').hidden = tools !== null;
    byId('data-choice').hidden = tools === null;
    // a tool that has ended stays chosen, and reading it says what has become of it
    const options = [...new Set([...(tools?.groups ?? []), this.#group])].flatMap((group) => {
      const kind = kindOf(group);
      return kind ? [el('option', { value: group }, `${kind.word} ${group.slice(kind.prefix.length)}`.trim())] : [];
    });
    fill(this.#select, options);
    this.#select.value = this.#group;
  }

  async #choose(group: string): Promise<void> {
    this.#group = this.#select.value = group;
    const [kind, domain] = [kindOf(group), this.#domain];
    const panel: Panel = {
      ask: (action, args) =>
        domain === this.#domain
          ? askerOf(this.#node, group)(action, args)
          : Promise.reject(new Error('The page shows another domain now.')),
      canChange: this.#tools?.whyReadOnly === null,
      run: (work) => this.#run(work),
      change: (work) => this.#change(work),
    };
    this.#view = kind && this.#tools ? new kind.View(panel) : null;
    byId('data-view').replaceChildren(...(this.#view ? [this.#view.element] : []));
    await this.#view?.refresh();
  }

  #run(work: () => Promise<void>): void {
    const count = (step: number): void => byId('data').setAttribute('aria-busy', String((this.#pending += step) > 0));
    this.#say('', '');
    count(1);
    void work()
      .catch((error: unknown) => this.#fail(error))
      .finally(() => count(-1));
  }

  #change(work: () => Promise<string | null>): void {
    if (this.#isChanging) return this.#say('warn', 'The change before this one is still under way.');
    this.#isChanging = true;
    this.#run(async () => {
      const [outcome] = await Promise.allSettled([work()]);
      this.#isChanging = false;
      if (outcome.status === 'rejected') this.#fail(outcome.reason);
      else if (outcome.value === null) return;
      else this.#say('good', outcome.value);
      // also a change that has failed may have had an effect; a failure to read must not hide its outcome
      await this.#view?.refresh().catch(() => byId('data-said').append(' The page could not read the data again.'));
    });
  }

  #fail(error: unknown): void {
    const text = cutTo(error instanceof Error ? error.message : String(error), failureCharsMax);
    if (!(error instanceof TokenNeeded)) return this.#say('bad', text.charAt(0).toUpperCase() + text.slice(1));
    this.#showTools(null, text);
    void this.#choose(this.#group);
  }

  #say(tone: string, text: string): void {
    const said = byId('data-said');
    said.className = tone;
    said.textContent = text;
  }
}
