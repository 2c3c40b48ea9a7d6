/**
 * The panel with the contents of objects, maps, queues and locks. It reads only when the user asks: each read costs a node a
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
import { titleOf, toolOf } from './tools.js';
import { linkedObject, ObjectsView } from './objects-view.js';

/** Characters of a failure's text, which may quote a key of any length. */
const failureCharsMax = 1000;

const views = { jobs: QueueView, map: MapView, locks: LocksView };

const choice = () => byId<HTMLSelectElement>('data-tool');
let looker: string | null = null;
let shownDomain = '';
/** What the last snapshot has said about the tools. */
let knownTools = '';
/** Null while the server wants a token. */
let offered: PageRequests['tools']['answer'] | null = null;
let chosen = '';
let view: Browser | null = null;
let pending = 0;
let isChanging = false;

/** Takes the token, and begins to listen to the user. */
export function startDataPanel(): void {
  findToken();
  addEventListener('hashchange', () => {
    const linked = linkedObject();
    if (linked) run(() => choose(linked.type));
    if (!location.hash.startsWith('#token=')) return;
    findToken();
    run(readTools);
  });
  byId('data-token').addEventListener('submit', () => run(() => unlock(byId('token'))));
  choice().addEventListener('change', () => run(() => choose(choice().value)));
  byId('data-refresh').addEventListener('click', () => run(() => readTools().then(() => view?.refresh())));
  onButton('health', 'contents', (group) => {
    (offered ? choice() : byId('token')).focus({ preventScroll: true });
    byId('data').scrollIntoView();
    run(() => choose(group));
  });
}

/** Follows the tools of the domain, and the node from which the page looks. */
export function followTools({ domain, self, groups, groupsOmitted }: DomainSnapshot): void {
  const names = groups
    .filter(({ name, health }) => toolOf(name) ?? (health && !name.startsWith('tools.')))
    .map(({ name }) => name);
  const known = JSON.stringify([self, names, groupsOmitted]);
  if (known === knownTools) return;
  if (domain !== shownDomain) void choose('');
  [knownTools, looker, shownDomain] = [known, self, domain];
  if (names.length + groupsOmitted === 0) return;
  byId('data').hidden = false;
  readTools().catch(fail);
}

async function unlock(field: HTMLInputElement): Promise<void> {
  useToken(field.value.trim());
  field.value = '';
  await readTools().catch((error: unknown) => {
    throw error instanceof TokenNeeded ? new Error('This is not the token of this inspector.') : error;
  });
  choice().focus();
}

async function readTools(): Promise<void> {
  const tools = await askerOf(looker, null)('tools', null);
  const isOther = tools.whyReadOnly !== offered?.whyReadOnly || tools.whyNoObjects !== offered.whyNoObjects;
  showTools(tools, tools.whyReadOnly ?? 'This page can change data. The nodes log each change.');
  const firstType = tools.whyNoObjects === null ? tools.groups.find((group) => !toolOf(group)) : undefined;
  if (isOther || chosen === '') await choose(chosen || (linkedObject()?.type ?? firstType ?? tools.groups[0] ?? ''));
}

function showTools(tools: PageRequests['tools']['answer'] | null, note: string): void {
  offered = tools;
  setText(byId('data-note'), note);
  byId('data-token').hidden = tools !== null;
  byId('data-choice').hidden = tools === null;
  // a tool that has ended stays chosen, and reading it says what has become of it
  const options = [...new Set([...(tools?.groups ?? []), chosen])].flatMap((group) => {
    const { kind, title } = titleOf(group);
    return group === '' ? [] : [el('option', { value: group }, toolOf(group) === 'locks' ? kind : `${kind} ${title}`)];
  });
  fill(choice(), options);
  choice().value = chosen;
}

async function choose(group: string): Promise<void> {
  chosen = choice().value = group;
  const [kind, domain] = [toolOf(group), shownDomain];
  const panel: Panel = {
    ask: (action, args) =>
      domain === shownDomain
        ? askerOf(looker, group)(action, args)
        : Promise.reject(new Error('The page shows another domain now.')),
    canChange: offered?.whyReadOnly === null,
    run,
    change,
  };
  const refusal = kind || group === '' ? null : offered?.whyNoObjects;
  if (!offered || group === '' || refusal) view = null;
  else view = kind ? new views[kind](panel) : new ObjectsView(panel, group);
  byId('data-view').replaceChildren(view?.element ?? refusal ?? '');
  // the note is about changes, and no page changes objects
  byId('data-note').classList.toggle('unsaid', offered !== null && !kind);
  await view?.refresh();
}

function run(work: () => Promise<void>): void {
  const count = (step: number): void => byId('data').setAttribute('aria-busy', String((pending += step) > 0));
  say('', '');
  count(1);
  void work()
    .catch(fail)
    .finally(() => count(-1));
}

function change(work: () => Promise<string | null>): void {
  if (isChanging) return say('warn', 'The change before this one is still under way.');
  isChanging = true;
  run(async () => {
    const [outcome] = await Promise.allSettled([work()]);
    isChanging = false;
    if (outcome.status === 'rejected') fail(outcome.reason);
    else if (outcome.value === null) return;
    else say('good', outcome.value);
    // also a change that has failed may have had an effect; a failure to read must not hide its outcome
    await view?.refresh().catch(() => byId('data-said').append(' The page could not read the data again.'));
  });
}

function fail(error: unknown): void {
  const text = cutTo(error instanceof Error ? error.message : String(error), failureCharsMax);
  if (!(error instanceof TokenNeeded)) return say('bad', text.charAt(0).toUpperCase() + text.slice(1));
  showTools(null, text);
  void choose(chosen);
}

function say(tone: string, text: string): void {
  const said = byId('data-said');
  said.className = tone;
  setText(said, text);
}
