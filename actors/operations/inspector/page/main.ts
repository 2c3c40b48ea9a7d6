/**
 * The inspector's page. It shows a running domain from the server's events, or opened traces. It inserts data only as
 * text and geometry, never as markup.
 */
import type { Rates, RecordsMessage, DomainSnapshot } from '../format.js';
import { check, type Report } from '../../checker/check.js';
import { nodeName } from '../../checker/history.js';
import { formatUntraced } from '../../checker/report.js';
import { type TraceText, readShown } from '../../checker/shown.js';
import { LineFault, readUserText } from '../../../../lib/user-text.js';
import { tokenEvents } from './asking.js';
import { followTools, startDataPanel } from './data-panel.js';
import { detailOf } from './detail.js';
import { showDiagram } from './diagram.js';
import { button, byId, el, fill, setText, onButton } from './dom.js';
import { PageHistory, type DrawnMulticast, groupOf } from './history.js';
import { spellTime } from './layout.js';
import { showOverview } from './overview.js';
import { showGroups, showSnapshot, showViewsOf, steadyGroups } from './panels.js';
import { plotFrom, plotRates, startPlots } from './plots.js';
import { provenanceOf, traceProvenance } from './provenance.js';
import { showShardField } from './shards.js';
import { offerData, startSides, turnToSide } from './sides.js';
import { counted } from './spelling.js';
import { listenTo } from './stream.js';
import { toggleGroups } from './summaries.js';

/** How long events of a running domain are kept, in nanoseconds. */
const keptNanos = 120e9;
/** Least and greatest time span of the diagram, in nanoseconds. */
const spanMin = 1e5;
const spanMax = keptNanos;
/** The time span at first. */
const spanLive = 8e9;
/** Nothing is known from before the page was opened. So the time span begins with this, and grows. */
const spanNew = 1e9;
/** Multicasts to show before and after the event that the user goes to, in a trace. */
const multicastsAround = 6;

class InspectorPage {
  history = new PageHistory();
  snapshot: DomainSnapshot | null = null;
  rates: Rates | null = null;
  /** The observing node and the selected group; empty means the first. */
  node = '';
  group = '';
  /** True while the page shows traces, and not a running domain. */
  isTrace = false;
  /** The end of the shown time; null follows the running domain. */
  to: number | null = null;
  span = spanLive;
  /** The time span to return to when the running domain goes on. */
  spanAfter = spanLive;
  chosen: DrawnMulticast | null = null;
  lost = 0;
  /** Deliveries before their sends. If there are any, the traces come from machines with different clocks. */
  backward = 0;
  /** The domain's clock minus this page's clock, in nanoseconds. */
  clock = -Infinity;
  /** The time at which the inspector stopped answering; null while it answers. */
  silentFrom: number | null = null;
}

const page = new InspectorPage();
let disconnect: (() => void) | null = null;
/** The snapshot that waits for the next redraw. Undefined until a connection's first one, which is shown at once. */
let unshown: DomainSnapshot | null | undefined;

function now(): number {
  return page.silentFrom ?? performance.now() * 1e6 + page.clock;
}

/** Listens to the events for the selected node and group. */
function connect(): void {
  disconnect?.();
  unshown = undefined;
  const query = new URLSearchParams();
  if (page.node !== '') query.set('node', page.node);
  if (page.group !== '') query.set('group', page.group);
  disconnect = listenTo(query, { opened, lost: fallSilent, told });
}

function opened(): void {
  // the server may be another process, with another clock
  page.clock = -Infinity;
  page.lost = 0;
  page.silentFrom = null;
  document.body.classList.remove('silent');
}

function told(event: string, data: unknown): void {
  if (event === 'snapshot' && unshown !== undefined) unshown = data as DomainSnapshot;
  else if (event === 'snapshot') takeSnapshot(data as DomainSnapshot);
  else if (event === 'rates') plotRates((page.rates = data as Rates));
  else if (event === 'records') takeRecords(data as RecordsMessage);
}

/** Stops the clock of the diagram, and says that the page shows an old state. */
function fallSilent(): void {
  if (unshown) takeSnapshot(unshown);
  unshown = undefined;
  if (page.isTrace) return;
  page.silentFrom ??= now();
  document.body.classList.add('silent');
  byId('summary').classList.add('bad');
  setText(byId('summary'), 'The inspector does not answer; its process may have ended. Trying again …');
}

function takeSnapshot(snapshot: DomainSnapshot): void {
  unshown = null;
  page.snapshot = snapshot;
  const groups = snapshot.groups.map(({ name }) => name);
  if (page.isTrace) return;
  if (!groups.includes(page.group)) page.group = snapshot.matrix?.group ?? groups[0] ?? '';
  options('group', groups, page.group);
  const selected = snapshot.groups.find(({ name }) => name === page.group);
  if (selected) showShardField(selected, snapshot.groups, setGroup);
  options('looker', snapshot.lookers, snapshot.self, nodeName);
  byId('looker-field').hidden = snapshot.lookers.length < 2;
  document.body.classList.toggle('outside', snapshot.isOutside);
  plotFrom(snapshot.isOutside);
  showSnapshot(snapshot, page.group, page.rates);
  followTools(snapshot);
  byId('token-note').hidden = !snapshot.lacksToken;
  offerData(snapshot.groups.some(({ health }) => health));
  setText(byId('provenance'), provenanceOf(snapshot));
}

function takeRecords({ records, every, lost, clock }: RecordsMessage): void {
  page.lost += lost;
  page.clock = Math.max(page.clock, clock - performance.now() * 1e6);
  if (page.isTrace) return;
  for (const record of records) page.history.take(record, every);
  page.history.forget(now() - keptNanos);
}

/** Fills a select with choices, if they changed. */
function options(id: string, values: readonly string[], chosen: string, textOf = (value: string) => value): void {
  const select = byId<HTMLSelectElement>(id);
  const choices = values.map((value) => el('option', { value }, textOf(value)));
  fill(select, choices);
  if (select.value !== chosen) select.value = chosen;
}

function choose(multicast: DrawnMulticast | null): void {
  page.chosen = multicast;
  // keep the chosen multicast in sight
  if (multicast !== null && page.to === null) pause(true);
  else if (multicast === null && !page.isTrace) pause(false);
  draw();
}

function pause(isPaused: boolean): void {
  if (isPaused) page.spanAfter = page.span;
  else if (page.to !== null) page.span = page.spanAfter;
  page.to = isPaused ? now() : null;
  byId('pause').setAttribute('aria-pressed', String(isPaused));
  setText(byId('pause'), isPaused ? 'Resume' : 'Pause');
}

/** The time span that the diagram shows. */
function shownTime(): { readonly from: number; readonly to: number } {
  const { span, isTrace, history } = page;
  const to = page.to ?? now();
  const known = isTrace ? Infinity : Math.max(spanNew, to - history.from);
  return { from: to - Math.min(span, known), to };
}

/** Draws the diagram and its notes. */
function draw(): void {
  const { history, group, isTrace, chosen, lost, backward } = page;
  const { from, to } = shownTime();
  if (!Number.isFinite(to)) return;
  const origin = isTrace ? history.from : null;
  const picture = { history, group, from, to, origin, chosen };
  const { arrows, lanes, sent } = showDiagram(picture, choose);
  // a running domain reports one multicast of so many, so their number is an estimate
  const digits = isTrace ? 21 : 2;
  const about = Number(sent.toPrecision(digits)) === sent ? '' : 'about ';
  if (isTrace) showOverview(picture, (middle) => goTo(middle + (to - from) / 2));
  const many = new Intl.NumberFormat('en', { maximumSignificantDigits: digits }).format(sent);
  const what = [
    `${spellTime(to - from)}, ${lanes.length} processes`,
    sent > arrows.length
      ? `${arrows.length} of ${about}${many} multicasts are drawn; zoom in for more`
      : `${arrows.length} multicasts`,
  ];
  if (!isTrace && lost > 0) what.push(`${lost} records were dropped, as the page was too slow`);
  if (isTrace && backward > 0)
    what.push(`${backward} deliveries come before their sends: the clocks of these traces differ`);
  setText(byId('diagram-note'), what.join(' · '));
  fill(byId('detail'), chosen === null ? [] : [detailOf(history, chosen, isTrace)]);
}

function pan(share: number): void {
  if (page.to === null) pause(true);
  const { from, to } = shownTime();
  goTo(to + share * (to - from));
}

/** Moves the end of the shown time here, or as near as there are events. */
function goTo(end: number): void {
  const { from, to } = shownTime();
  const { history, isTrace } = page;
  const span = to - from;
  const [first, last] = isTrace ? [history.from + span / 4, history.to + span / 2] : [history.from + span, now()];
  page.to = Math.min(last, Math.max(first, end));
  draw();
}

/** Zooms around the chosen multicast, or else around the middle. A running domain keeps its end at the present. */
function zoom(factor: number): void {
  const { from, to } = shownTime();
  const span = Math.min(page.isTrace ? Infinity : spanMax, Math.max(spanMin, (to - from) * factor));
  page.span = span;
  if (page.to === null) return draw();
  const centre = page.chosen === null ? (from + to) / 2 : page.chosen.began;
  goTo(centre + ((to - centre) * span) / (to - from));
}

async function openFiles(files: Iterable<File>): Promise<void> {
  const traces: TraceText[] = [];
  for (const file of [...files]) {
    try {
      traces.push({ file: file.name, text: readUserText(await file.bytes(), file.name) });
    } catch (error) {
      if (!(error instanceof LineFault)) throw error;
      return showVerdict(error.message);
    }
  }
  if (traces.length > 0) showTraces(traces);
}

function showVerdict(text: string, isGood = false): void {
  byId('findings').hidden = false;
  byId('findings-note').className = isGood ? 'note good' : 'note bad';
  setText(byId('findings-note'), text);
}

/** Turns to traces, or back to the running domain. */
function turnTo(isTrace: boolean): void {
  page.isTrace = isTrace;
  page.history = new PageHistory();
  offerData(false);
  document.body.classList.toggle('trace', isTrace);
  byId('findings').hidden = !isTrace;
  byId('live').hidden = !isTrace || disconnect === null;
  byId('pause').hidden = isTrace;
  byId('looker-field').hidden = true;
}

/**
 * Checks traces with the code of `nact-groups check`; nothing leaves the browser. Shows the first violation, or the
 * whole time if there is none.
 */
function showTraces(traces: readonly TraceText[]): void {
  const read = readShown(traces);
  if (!read.ok) return showVerdict(read.why);
  turnTo(true);
  const { history } = page;
  for (const record of read.records) history.take(record);
  page.backward = 0;
  for (const { sent, delivered } of history.multicasts.values())
    for (const { t } of delivered.values()) if (t < sent && sent !== Infinity) page.backward += 1;
  const report = check(read.records);
  const [first] = report.violations.flatMap(({ events }) => events);
  const groups = history.groups();
  page.group = (first && groupOf(first)) ?? groups[0] ?? '';
  options('group', groups, page.group);
  setText(byId('domain'), traces.map(({ file }) => file).join(', '));
  const { records, processes } = report;
  byId('summary').classList.remove('bad');
  setText(byId('summary'), `${records} records of ${processes} ${processes === 1 ? 'process' : 'processes'}`);
  setText(byId('provenance'), traceProvenance);
  showFindings(report);
  const whole = Math.max(1, history.to - history.from);
  page.span = whole * 1.08;
  page.to = history.to + whole * 0.04;
  if (first) showAround(first.t);
  setGroup(page.group);
}

/** Shows a moment with the multicasts around it. */
function showAround(t: number): void {
  const times = [...page.history.multicasts.values()]
    .flatMap(({ group, sent }) => (group === page.group && sent !== Infinity ? sent : []))
    .sort((a, b) => a - b);
  const at = times.findLastIndex((time) => time <= t);
  const from = Math.min(t, times[Math.max(0, at - multicastsAround)] ?? t);
  const to = Math.max(t, times[Math.min(times.length - 1, at + multicastsAround)] ?? t);
  page.span = Math.max(spanMin, (to - from) * 1.3);
  page.to = to + page.span * 0.12;
}

/** Goes to a moment of a group, and chooses a multicast there. */
function show(t: number, group: string, multicast: DrawnMulticast | null): void {
  if (group !== page.group) setGroup(group);
  showAround(t);
  choose(multicast);
  byId('diagram-title').scrollIntoView({ block: 'nearest' });
}

/** Goes to the multicast whose id is in the search field. */
function search(): void {
  const field = byId<HTMLInputElement>('message');
  const multicast = page.history.findMulticast(page.group, field.value.trim());
  if (multicast !== null) return show(multicast.began, multicast.group, multicast);
  field.setCustomValidity('No multicast in these traces has this id.');
  field.reportValidity();
}

/** Lists the violations, and puts a mark into the history at each event that one names. */
function showFindings(report: Report): void {
  const { violations, omitted } = report;
  const more = Object.values(omitted).reduce((sum, count) => sum + count, 0);
  const found = `${counted(violations.length, 'violation')}${more > 0 ? `, and ${more} more of the same kinds` : ''}.`;
  showVerdict(report.ok ? 'No property is violated.' : found, report.ok);
  setText(byId('untraced'), formatUntraced(report));
  const rows = violations.map(({ property, sentence, events }, number) => {
    const [where] = events;
    const [group] = events.flatMap((event) => groupOf(event) ?? []);
    const text = `${property}: ${sentence}`;
    for (const record of events) page.history.marks.push({ record, kind: 'violation', text, number });
    if (!where) return el('li', {}, text);
    const [id] = events.flatMap((event) => ('id' in event && event.id !== null ? [event.id] : []));
    const multicast = page.history.multicasts.get(`${group ?? ''}\n${id ?? ''}`) ?? null;
    const link = button(text, () => show(where.t, group ?? page.group, multicast), { 'data-key': number });
    return el('li', {}, link);
  });
  byId('violations').replaceChildren(...rows);
}

/** Selects another group. */
function setGroup(group: string): void {
  page.group = group;
  page.chosen = null;
  byId<HTMLSelectElement>('group').value = group;
  if (!page.isTrace) {
    connect();
    if (page.snapshot) showSnapshot(page.snapshot, group, page.rates);
  } else showViewsOf(page.history, group, ({ known }) => show(known, group, null));
  draw();
}

function backToLive(): void {
  turnTo(false);
  page.group = '';
  page.chosen = null;
  page.spanAfter = spanLive;
  pause(false);
  connect();
}

function listen(): void {
  byId('pause').addEventListener('click', () => {
    pause(page.to === null);
    if (page.to === null) page.chosen = null;
    draw();
  });
  tokenEvents.addEventListener('change', () => disconnect && connect());
  byId('live').addEventListener('click', backToLive);
  byId('earlier').addEventListener('click', () => pan(-0.5));
  byId('later').addEventListener('click', () => pan(0.5));
  byId('closer').addEventListener('click', () => zoom(0.5));
  byId('wider').addEventListener('click', () => zoom(2));
  byId('diagram').addEventListener('keydown', ({ key }) => {
    if (key === '+' || key === '=') zoom(0.5);
    if (key === '-') zoom(2);
  });
  byId('group').addEventListener('change', ({ target }) => setGroup((target as HTMLSelectElement).value));
  byId<HTMLSelectElement>('looker').addEventListener('change', (event) => {
    page.node = (event.target as HTMLSelectElement).value;
    plotRates(null);
    connect();
  });
  steadyGroups();
  onButton('groups', 'group', setGroup);
  onButton('health', 'unfold', (name) => {
    toggleGroups(name);
    if (page.snapshot) showSnapshot(page.snapshot, page.group, page.rates);
  });
  onButton('shard-tables', 'shard', (shard) => {
    turnToSide('messages');
    setGroup(shard);
    byId('diagram-title').scrollIntoView({ block: 'nearest' });
  });
  byId('group-filter').addEventListener('input', () => {
    if (page.snapshot) showGroups(page.snapshot, page.group, page.rates);
  });
  // no form of the page sends anything, but that of the dialog has to close it
  document.querySelector('main')?.addEventListener('submit', (event) => event.preventDefault(), true);
  byId('search').addEventListener('submit', search);
  byId('message').addEventListener('input', ({ target }) => (target as HTMLInputElement).setCustomValidity(''));
  const files = byId<HTMLInputElement>('files');
  files.addEventListener('change', () => {
    if (files.files) void openFiles(files.files).then(() => (files.value = ''));
  });
  document.addEventListener('dragover', (event) => {
    event.preventDefault();
    document.body.classList.add('dropping');
  });
  document.addEventListener('dragleave', () => document.body.classList.remove('dropping'));
  document.addEventListener('drop', (event) => {
    event.preventDefault();
    document.body.classList.remove('dropping');
    if (event.dataTransfer) void openFiles(event.dataTransfer.files);
  });
  new ResizeObserver(draw).observe(byId('diagram'));
}

function redraw(): void {
  if (document.hidden) return;
  if (unshown) takeSnapshot(unshown);
  if (page.to === null && !page.isTrace && document.body.dataset['side'] !== 'data') draw();
}

async function fetchTrace(file: string): Promise<TraceText> {
  return { file, text: await (await fetch(`/file?name=${encodeURIComponent(file)}`)).text() };
}

startPlots();
startSides();
startDataPanel();
listen();
/** Trace files that the server was started with; empty if it shows a domain. */
const served = await fetch('/files').then((response) => (response.ok ? (response.json() as Promise<string[]>) : []));
if (served.length > 0) showTraces(await Promise.all(served.map(fetchTrace)));
else {
  connect();
  setInterval(redraw, matchMedia('(prefers-reduced-motion: reduce)').matches ? 1000 : 100);
}
