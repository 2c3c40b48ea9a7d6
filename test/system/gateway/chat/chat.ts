/** Three servers of the chat behind nginx, a browser, and what must hold in each of its tabs. */
import type { ExecutionContext } from 'ava';
import { freePort } from '../../../harness/ports.js';
import { stageOf } from '../../../harness/stage.js';
import { eventually, patience } from '../../../harness/waiting.js';
import { thisTree } from '../../processes/release.js';
import { inAll, longHidden, type OpenTab, startChromium, type Tab } from '../chromium.js';
import { startNginx } from '../network.js';
import { Servers } from '../servers.js';
import { type Notes, wordsInPoem } from './page.js';

/** Whether a tab has a stream of its own. */
export type Role = 'carry' | 'ride';

/** The detector's timeout in milliseconds, and the folder of a release whose client the servers offer too. */
interface Setup {
  readonly timeout?: number;
  readonly released?: string;
}

/** The site and its visitors. */
export class Chat {
  readonly ports: number[] = [];
  /** The tabs that share the connections to nginx, with their users. */
  readonly tabs = new Map<Tab, string>();
  /** Tabs that reach nginx by names of their own, and are in no presence. */
  readonly guests: Tab[] = [];
  readonly open: OpenTab;
  #nginx = 0;

  private constructor(
    private readonly t: ExecutionContext,
    readonly servers: Servers,
    private readonly setup: Setup,
  ) {
    this.open = startChromium(t, longHidden);
  }

  static async start(t: ExecutionContext, setup: Setup = {}): Promise<Chat> {
    // each wait has its own limit; on a very busy machine they add up
    t.timeout(15 * patience);
    const stage = stageOf(t);
    const chat = new Chat(t, new Servers(stage, new URL('main.js', import.meta.url)), setup);
    t.teardown(() => (t.passed ? undefined : chat.#report()));
    chat.ports.push(await freePort(), await freePort(), await freePort());
    await Promise.all(chat.ports.map((port) => chat.startServer(port)));
    chat.#nginx = await startNginx(stage, chat.ports);
    return chat;
  }

  startServer(port: number): Promise<void> {
    const { timeout = 20_000, released = '' } = this.setup;
    return this.servers.start(port, timeout, thisTree, released);
  }

  /** Opens so many tabs, each with another user. */
  async join(count: number, query = ''): Promise<void> {
    for (let index = 0; index < count; index++) {
      const user = `user-${index}`;
      this.tabs.set(await this.#visit('chat', `?user=${user}&${query}`), user);
    }
  }

  async addGuest(path: string): Promise<Tab> {
    const tab = await this.#visit(`guest-${this.guests.length}`, path);
    this.guests.push(tab);
    return tab;
  }

  /** The tabs of a role, as soon as there are any, and at most two carry. */
  async thatDo(role: Role): Promise<[Tab, ...Tab[]]> {
    const tabs = [...this.tabs.keys()];
    let roles: Role[] = [];
    const areSettled = async (): Promise<boolean> => {
      roles = await Promise.all(tabs.map((tab) => tab.evaluate<Role>('role')));
      return roles.includes(role) && roles.filter((each) => each === 'carry').length <= 2;
    };
    await eventually(areSettled, () => `at most two carriers among ${roles.join()}`);
    return tabs.filter((_, index) => roles[index] === role) as [Tab];
  }

  /** Each tab makes a call, which resolves with the room's count. */
  say(): Promise<number>[] {
    return [...this.tabs.keys()].map((tab) => tab.evaluate<number>('say()'));
  }

  /** Resolves when the tabs, and these, have had the view and the event of a count. */
  reach(count: number, ...more: readonly Tab[]): Promise<void> {
    return inAll([...this.tabs.keys(), ...more], `notes.failures[0] ?? hasReached(${count})`);
  }

  /** Resolves when all tabs and guests have seen a new call of each tab. */
  async talk(): Promise<void> {
    await this.reach(Math.max(...(await Promise.all(this.say()))), ...this.guests);
  }

  /** Resolves when each tab's presence has exactly the users of the tabs, and these. */
  arePresent(...more: readonly string[]): Promise<void> {
    return inAll(this.tabs.keys(), 'present()', [...this.tabs.values(), ...more].sort().join());
  }

  /** Restarts one server after the other. */
  async deploy(): Promise<void> {
    for (const port of this.ports) {
      this.t.is(await this.servers.stop(port, 'SIGTERM'), 0);
      await this.startServer(port);
      await this.talk();
    }
  }

  /** Checks all that the tabs have noted, and resolves with it. */
  async check(): Promise<Notes[]> {
    const { t } = this;
    const all = await Promise.all([...this.tabs.keys(), ...this.guests].map((tab) => tab.evaluate<Notes>('notes')));
    for (const notes of all) {
      const { user, views, failures, poems } = notes;
      t.deepEqual(failures, [], user);
      t.deepEqual(new Set(views.map((view) => view.user)), new Set([user]));
      t.deepEqual(
        views,
        views.toSorted((a, b) => a.count - b.count),
        `no value of ${user} goes back`,
      );
      checkEvents(t, notes);
      for (const poem of poems) checkPoem(t, poem);
    }
    return all;
  }

  /** Logs where each tab stands, and its last requests for a stream. */
  async #report(): Promise<void> {
    const reports = [...this.tabs.keys()].map((tab) => tab.evaluate('JSON.stringify(report())').catch(String));
    for (const report of await Promise.all(reports)) this.t.log(report);
  }

  async #visit(host: string, path: string): Promise<Tab> {
    const tab = await this.open(`http://${host}.test:${this.#nginx}/${path}`);
    await tab.until('notes.failures[0] ?? (notes.views.length > 0 && notes.heard.length > 0)');
    return tab;
  }
}

/** They are the user's own, and each follows the one before or a gap. */
function checkEvents(t: ExecutionContext, { user, heard }: Notes): void {
  let last = 0;
  let maySkip = true;
  for (const { kind, event } of heard) {
    maySkip ||= kind === 'gap';
    if (event) t.deepEqual([event.user, event.secretOf ?? user], [user, user]);
    if (event?.count === undefined) continue;
    t.true(maySkip ? event.count > last : event.count === last + 1, `${user} has ${event.count} after ${last}`);
    last = event.count;
    maySkip = false;
  }
}

/** After the last restart come the words of the run that has committed: all, unless a gap says otherwise. */
function checkPoem(t: ExecutionContext, { items, run }: Notes['poems'][number]): void {
  const last = items.slice(items.findLastIndex(({ kind }) => kind === 'restart') + 1);
  const words = last.flatMap((item) => (item.kind === 'value' ? item.value : []));
  const whole = Array.from({ length: wordsInPoem }, (_, word) => `${run} ${word}`);
  t.deepEqual(words, words.length === last.length ? whole : whole.filter((word) => words.includes(word)));
}
