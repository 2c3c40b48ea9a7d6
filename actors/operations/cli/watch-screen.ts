/** The screen of `nact-groups watch`, as lines of text. A node's *lag* is that of its event loop, not of its replicas. */
import { nameOf } from '../../../lib/ids.js';
import { isOverdue, spellDue } from '../../../lib/inspection/due.js';
import type { GroupSeen, Health, Rates, DomainSnapshot } from '../inspector/format.js';
import type { ShownTable } from '../../groups/types/summary.js';
import type { Spectator } from '../inspector/watching.js';
import { counted } from './output.js';
import { cutTo, printable, wrapped, type Paint, type Column, tableLines, type Tone, paintFor } from './terminal.js';

/** The contents of the screen. */
export interface ScreenContents {
  readonly snapshot: DomainSnapshot;
  /** Null before the first count. */
  readonly rates?: Rates | null;
  /** Multicasts a second by node id. */
  readonly sending?: ReadonlyMap<string, number>;
  /** Warnings that explain an empty screen; shown until a node answers. */
  readonly said?: readonly string[];
}

/** The size and colours of the screen, and how many lines of the tables are scrolled away. */
export interface Screen {
  readonly columns: number;
  readonly rows: number;
  readonly paint: Paint;
  readonly scrolled: number;
}

/**
 * Lays out the screen: the domain and its rates stay at the top; the tables of nodes and groups scroll below. The
 * `lines` fit the screen in number and length. `scrolledMax` is the largest useful value of `scrolled`.
 */
export function watchScreen(contents: ScreenContents, screen: Screen): { lines: string[]; scrolledMax: number } {
  const { snapshot, rates = null, sending, said = [] } = contents;
  const { columns: width, rows, paint } = screen;
  const { lack, waits, groups, number: configNumber } = snapshot;
  const notes = configNumber === 0 ? said.flatMap((text) => wrapped(printable(text), width)) : [];
  const top: ScreenLine[] = [
    { tone: 'strong', text: titleOf(snapshot) },
    ...(lack === null ? [] : [{ tone: 'bad' as const, text: `wedged: ${printable(lack)}` }]),
    ...notes.map((text) => ({ tone: 'warn' as const, text })),
    { text: ratesLine(rates) },
    { text: '' },
  ];
  const tables = [
    nodeLines(snapshot, sending, width),
    waitLines(waits, width),
    // before the first answer of a node the groups are unknown
    configNumber === 0 ? [] : groupLines(snapshot, rates, width),
    timerLines(groups, width),
    sendLines(groups, width),
    typeLines(groups, width),
    ...groups.flatMap((group) => tablesOf(group, groups).map((table) => summaryLines(group.name, table, width))),
  ].flatMap((lines, i): ScreenLine[] => (i > 0 && lines.length > 0 ? [{ text: '' }, ...lines] : lines));
  const room = Math.max(0, rows - top.length);
  const scrolledMax = Math.max(0, tables.length - room);
  const scrolled = Math.min(screen.scrolled, scrolledMax);
  const [first, ...rest] = tables.slice(scrolled, scrolled + room);
  // repeat the head of a table whose beginning is scrolled away
  const seen = first === undefined ? [] : [first.head ?? first, ...rest];
  const lines = [...top, ...seen].slice(0, rows).map(({ tone, text }) => {
    const fitting = cutTo(text, width);
    return tone === undefined || fitting === '' ? fitting : paint(tone, fitting);
  });
  return { lines, scrolledMax };
}

/**
 * The last line of the screen: time, keys, and the number of lines below. It is cut to the width, as a longer line
 * would scroll the screen.
 */
export function helpLine(time: string, below: number, scrolls: boolean, width: number): string {
  return cutTo(`${time}  q ends${scrolls ? `  ↑ ↓ PgUp PgDn: ${below} more lines` : ''}`, width);
}

interface ScreenLine {
  readonly tone?: Tone;
  readonly text: string;
  /** The head of the table to which this line belongs. */
  readonly head?: ScreenLine;
}

/** More lines than any table has. */
const all = 1e9;

/** Adds up the keys in one chunk of input: a terminal sends several together while a key is held. */
export function scrollOf(keys: string, page: number): number {
  // arrows, page up and down, home, end
  const down: Record<string, number> = { A: -1, B: 1, '5~': -page, '6~': page, H: -all, '1~': -all, F: all, '4~': all };
  return [...keys.matchAll(/\u001b[[O]([ABHF]|[1456]~)/g)].reduce((sum, [, key = '']) => sum + (down[key] ?? 0), 0);
}

/** The domain's name and size. */
function titleOf({ domain, number, phase, nodes, groups, groupsOmitted }: DomainSnapshot): string {
  if (number === 0) return `${printable(domain)} · ${phase}`;
  const suspected = nodes.filter((node) => node.suspected).length;
  const health = suspected === 0 ? '' : `, ${suspected} suspected`;
  return `${printable(domain)} · state ${number} · ${counted(nodes.length, 'node')}${health} · ${counted(groups.length + groupsOmitted, 'group')}`;
}

const whole = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const small = new Intl.NumberFormat('en', { maximumSignificantDigits: 1 });

/** A rate below 1 keeps a digit, so that little traffic does not look like none. */
const rounded = (rate: number): string => (rate < 1 ? small : whole).format(rate);

/** All rates in one line. */
export function ratesLine(rates: Rates | null): string {
  if (rates === null) return 'no rates yet';
  const { multicasts, bytes, packets } = rates;
  return `${rounded(multicasts)} multicasts/s · ${rounded(bytes / 1000)} kB/s · ${rounded(packets)} packets/s`;
}

function nodeLines({ nodes, self }: DomainSnapshot, sending: ScreenContents['sending'], width: number): ScreenLine[] {
  return tableOf(nodes, width, ({ suspected }) => suspected, [
    ['NODE', 'name', ({ name }) => name],
    ['HEALTH', 'fixed', ({ id, suspected }) => (suspected ? 'suspected' : id === self ? 'this one' : 'heard')],
    ['SENT/S', 'figure', ({ id }) => rounded(sending?.get(id) ?? 0)],
    ['HEARD', 'figure', ({ silence }) => (silence === null ? '' : `${whole.format(silence)} ms`)],
    ['WORST LAG', 'figure', ({ lag }) => `${whole.format(lag)} ms`],
    ['WEIGHT', 'figure', ({ weight }) => weight],
    ['ADDRESS', 'text', ({ address }) => address],
  ]);
}

/**
 * Members that wait for others, the longest wait first. Waits under a second are normal under load and are left out.
 * Many members with the same wait share a row.
 */
function waitLines(waits: DomainSnapshot['waits'], width: number): ScreenLine[] {
  const long = waits
    .flatMap(({ group, node, shards, waiting }) => waiting.map((wait) => ({ group, node, shards, ...wait })))
    .filter(({ millis }) => millis >= 1000)
    .sort((a, b) => b.millis - a.millis);
  if (long.length === 0) return [];
  const alike = Map.groupBy(long, ({ group, shards, what, who }) => JSON.stringify([group, shards, what, who]));
  const shown = [...alike.values()].flatMap((same) =>
    same.length < sharedRowFrom
      ? same.map((wait) => ({ ...wait, member: nameOf(wait.node) }))
      : same.slice(0, 1).map((wait) => ({ ...wait, member: counted(same.length, 'member') })),
  );
  shown.sort((a, b) => b.millis - a.millis);
  return tableOf(shown, width, () => true, [
    ['GROUP', 'name', ({ group, shards }) => withShards(group, shards)],
    ['MEMBER', 'name', ({ member }) => member],
    ['WAITS', 'figure', ({ millis }) => `${whole.format(Math.floor(millis / 1000))} s`],
    ['FOR', 'name', ({ who }) => who.map(nameOf).join(' ')],
    ['FOR WHAT', 'text', ({ what }) => what],
  ]);
}

/** The name of a group, or of so many shards of some actors. */
function withShards(name: string, shards: number | undefined): string {
  return shards === undefined ? name : `${name} (${counted(shards, 'shard')})`;
}

/** The groups, the busiest first. */
function groupLines({ groups, groupsOmitted }: DomainSnapshot, rates: Rates | null, width: number): ScreenLine[] {
  if (groups.length === 0) return [{ tone: 'soft', text: 'There is no group yet.' }];
  const rateOf = ({ name }: GroupSeen): number => Math.round(rates?.byGroup[name] ?? 0);
  const byNumber = { numeric: true }; // group-10 after group-9
  const busiest = groups.toSorted((a, b) => rateOf(b) - rateOf(a) || a.name.localeCompare(b.name, 'en', byNumber));
  const kind: Column<GroupSeen> = ['KIND', 'fixed', (group) => `${group.kind}, ${group.order}`];
  return tableOf(busiest, width, () => false, [
    ['GROUP', 'name', ({ name, shards }) => withShards(name, shards)],
    ['SENT/S', 'figure', (group) => rounded(rateOf(group))],
    ['VIEW', 'figure', ({ view }) => view],
    ['', 'figure', ({ members }) => members.length],
    ['MEMBERS', 'name', ({ members }) => members.map(nameOf).join(' ')],
    ['LAST CHANGE', 'text', ({ view, views }) => (views.find(({ id }) => id === view) ?? views[0])?.cause ?? ''],
    ...(width < kindWidthMin ? [] : [kind]),
  ]).concat(groupsOmitted > 0 ? { tone: 'soft', text: `and ${groupsOmitted} more groups` } : []);
}

/** The groups with pending timers. */
function timerLines(groups: readonly GroupSeen[], width: number): ScreenLine[] {
  const all = groups.flatMap(({ name, timers }) => (timers ? [{ name, ...timers }] : []));
  if (all.length === 0) return [];
  return tableOf(all, width, ({ nextIn }) => isOverdue(nextIn), [
    ['GROUP', 'name', ({ name }) => name],
    ['TIMERS', 'figure', ({ count }) => whole.format(count)],
    ['BYTES', 'figure', ({ bytes }) => whole.format(bytes)],
    ['NEXT', 'fixed', ({ nextIn }) => spellDue(nextIn)],
  ]);
}

/** The targets that have not confirmed sends. */
function sendLines(groups: readonly GroupSeen[], width: number): ScreenLine[] {
  const all = groups.flatMap(({ name, sends = [] }) => sends.map((each) => ({ name, ...each })));
  if (all.length === 0) return [];
  const omitted = groups.reduce((sum, { targetsOmitted = 0 }) => sum + targetsOmitted, 0);
  return tableOf(all, width, ({ why }) => why !== undefined, [
    ['FROM', 'name', ({ name }) => name],
    ['TO', 'name', ({ target }) => target],
    ['UNCONFIRMED', 'figure', ({ count }) => whole.format(count)],
    ['STATE', 'text', ({ why }) => why ?? 'under way'],
  ]).concat(omitted > 0 ? { tone: 'soft', text: `and ${counted(omitted, 'more target')}` } : []);
}

/** One line for each type of object, and for each sharded map. */
function typeLines(groups: readonly GroupSeen[], width: number): ScreenLine[] {
  const types = groups.flatMap(({ name, shards, overview, health }) => {
    if (overview) return { name, line: typeLine(overview.title, health), health };
    // a type with a group for each shard shows its tables instead, which know only the shards' status
    return shards !== undefined && health?.level === 'bad' ? { name, line: health.words, health } : [];
  });
  if (types.length === 0) return [];
  return tableOf(types, width, ({ line, health }) => health?.level === 'bad' || line.includes('lost'), [
    ['TYPE', 'name', ({ name }) => name],
    ['STATE', 'text', ({ line }) => line],
  ]);
}

/** The title of an overview knows only the shards' status, which stands between its colon and its splits. */
function typeLine(title: string, health: Health | undefined): string {
  if (!health || health.level === 'good') return title;
  return title.replace(health.level === 'unknown' ? /: ok/ : /: [^;]*/, `: ${health.words}`);
}

/** Those show their tables only if `--shard` names one of their shards. */
function tablesOf({ name, overview, summary = [] }: GroupSeen, all: readonly GroupSeen[]): readonly ShownTable[] {
  if (!overview) return summary;
  return all.some(({ shard }) => shard?.name === name) ? [{ ...overview, title: 'Groups' }, ...summary] : [];
}

/** One table of a group's summary, below its title. */
function summaryLines(group: string, { title, columns: heads, rows, total }: ShownTable, width: number): ScreenLine[] {
  const kindOf = (i: number) => (rows.some((row) => typeof row[i] === 'number') ? 'figure' : 'name');
  type Row = (typeof rows)[number];
  const columns = heads.map((head, i): Column<Row> => [head.toUpperCase(), kindOf(i), (row) => row[i] ?? '']);
  return [
    { tone: 'strong', text: printable(`${title} · ${group}`) },
    ...tableOf(rows, width, () => false, columns),
    ...(total > rows.length ? [{ tone: 'soft' as const, text: `${whole.format(total - rows.length)} more` }] : []),
  ];
}

/** So many members with the same wait share a row. */
const sharedRowFrom = 4;
/** A narrower screen omits the kind of a group, which never changes. */
const kindWidthMin = 100;

/** A head and its rows; `isBad` marks the rows with trouble. */
function tableOf<T>(rows: readonly T[], width: number, isBad: (row: T) => boolean, columns: Column<T>[]): ScreenLine[] {
  const [first = '', ...lines] = tableLines(rows, columns, width);
  const head: ScreenLine = { tone: 'soft', text: first };
  return [head, ...lines.map((text, i): ScreenLine => ({ text, head, ...(isBad(rows[i] as T) && { tone: 'bad' }) }))];
}

/** Shows a domain. */
export interface Output extends Pick<Spectator, 'snapshot' | 'rates'> {
  /** Shows a message that is in no snapshot. */
  readonly say: (text: string) => void;
  close(): void;
}

/** The time as `watch` shows it. */
export function timeOfDay(): string {
  return new Date().toLocaleTimeString('en-GB');
}

/** Number of messages that stay on the screen. */
const saidMax = 3;

/** Draws tables on the terminal's alternate screen, so that the normal one is unchanged afterwards. */
export function screenOutput(end: () => void): Output {
  const { stdout, stdin } = process;
  const paint = paintFor(stdout);
  let picture: Partial<ScreenContents> = {};
  let scrolled = 0;
  const draw = (news: Partial<ScreenContents> = {}): boolean => {
    const { snapshot } = (picture = { ...picture, ...news });
    if (!snapshot) return true;
    const screen = { columns: stdout.columns, rows: stdout.rows - 1, paint, scrolled };
    const { lines, scrolledMax } = watchScreen({ ...picture, snapshot }, screen);
    scrolled = Math.min(scrolled, scrolledMax);
    const help = helpLine(timeOfDay(), scrolledMax - scrolled, scrolledMax > 0, stdout.columns);
    const text = lines.map((line) => `${line}\u001b[K`).join('\n');
    return stdout.write(`\u001b[H${text}\n\u001b[J\u001b[${stdout.rows};1H${paint('soft', help)}`);
  };
  const onKey = (keys: Buffer): void => {
    // in raw mode control-C arrives as a character
    if (keys.includes('q') || keys.includes('\u0003')) return end();
    scrolled = Math.max(0, scrolled + scrollOf(keys.toString('latin1'), stdout.rows >> 1));
    draw();
  };
  stdout.write('\u001b[?1049h\u001b[?25l');
  stdout.on('resize', draw);
  if (stdin.isTTY) stdin.setRawMode(true).on('data', onKey);
  return {
    snapshot: (snapshot) => draw({ snapshot }),
    rates: ({ rates, bySender }) => draw({ rates, sending: bySender }),
    say: (text) => draw({ said: [...(picture.said ?? []).filter((each) => each !== text), text].slice(-saidMax) }),
    close: () => {
      stdout.off('resize', draw);
      if (stdin.isTTY) stdin.off('data', onKey).setRawMode(false).pause();
      stdout.write('\u001b[?25h\u001b[?1049l');
    },
  };
}
