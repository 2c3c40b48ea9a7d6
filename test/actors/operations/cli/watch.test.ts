/** The output of `nact-groups watch` for given snapshots. */
import { execFileSync } from 'node:child_process';
import test from 'ava';
import type { GroupSeen, NodeSeen, Rates, DomainSnapshot } from '../../../../actors/operations/inspector/format.js';
import {
  type Column,
  cutTo,
  tableLines,
  plain,
  printable,
  wrapped,
} from '../../../../actors/operations/cli/terminal.js';
import { changesBetween } from '../../../../actors/operations/cli/watch-changes.js';
import {
  helpLine,
  ratesLine,
  scrollOf,
  watchScreen,
  type ScreenContents,
  type Screen,
} from '../../../../actors/operations/cli/watch-screen.js';

function node(name: string, incarnation: number, more: Partial<NodeSeen> = {}): NodeSeen {
  const id = `${name}#${incarnation}`;
  return { id, name, address: '127.0.0.1:5', weight: 1, suspected: false, silence: 12, lag: 0, metadata: {}, ...more };
}

function group(name: string, view: string, members: string[], causes: [string, string][] = []): GroupSeen {
  const views = causes.map(([id, cause]) => ({ id, members, cause, at: 0 }));
  return { name, kind: 'replicated', order: 'total', view, members, own: null, views };
}

const base: DomainSnapshot = {
  ...{ domain: 'shop', self: 'w#9', isOutside: false, lookers: ['w#9'], number: 4, phase: 'running', lack: null },
  nodes: [node('a', 1), node('b', 2), node('w', 9, { silence: null, weight: 0 })],
  groups: [group('stock', '3', ['a#1', 'b#2'], [['3', 'joined: b']])],
  ...{ waits: [], groupsOmitted: 0, matrix: null },
};

const rates: Rates = {
  ...{ at: 0, multicasts: 1234, bytes: 56_000, byGroup: { stock: 1234 }, deliveries: 0, packets: 90, views: 0 },
  ...{ delivery: null, stability: null, unstableBytes: 0, lag: 0 },
};

const picture: ScreenContents = { snapshot: base, rates, sending: new Map([['a#1', 1000]]), said: [] };
const large: Screen = { columns: 100, rows: 40, paint: plain, scrolled: 0 };

test('the screen shows nodes, groups, views and rates, and fits the terminal', (t) => {
  const text = watchScreen(picture, large).lines.join('\n');
  t.regex(text, /^shop · state 4 · 3 nodes · 1 group$/m);
  t.regex(text, /^1,234 multicasts\/s · 56 kB\/s · 90 packets\/s$/m);
  t.regex(text, /^a {5}heard +1,000 +12 ms +0 ms +1 +127\.0\.0\.1:5$/m);
  t.regex(text, /^w +this one +0 /m);
  t.regex(text, /^stock +1,234 +3 +2 +a b +joined: b +replicated, total$/m);
  const { lines } = watchScreen(picture, { ...large, columns: 30, rows: 6 });
  t.is(lines.length, 6);
  t.true(lines.every((line) => [...line].length <= 30));
});

test('the help line is cut to the width', (t) => {
  t.is(helpLine('21:14:09', 3, true, 80), '21:14:09  q ends  ↑ ↓ PgUp PgDn: 3 more lines');
  t.is(helpLine('21:14:09', 0, false, 80), '21:14:09  q ends');
  t.is([...helpLine('21:14:09', 3, true, 30)].length, 30);
});

test('until a node answers, the screen says what may be wrong', (t) => {
  const said = ["no node of domain 'shop' answers yet: does one run, with the same transport and key?"];
  const nobody = { ...base, number: 0, nodes: [], groups: [] };
  const shown = (snapshot: DomainSnapshot) =>
    watchScreen({ ...picture, snapshot, said }, { ...large, columns: 60 }).lines;
  t.deepEqual(shown(nobody).slice(0, 3), [
    'shop · running',
    "no node of domain 'shop' answers yet: does one run, with the",
    'same transport and key?',
  ]);
  t.notRegex(shown(nobody).join(), /no group/);
  t.notRegex(shown(base).join(), /no node/);
  t.deepEqual(wrapped('abcdefgh ij k', 4), ['abcd', 'efgh', 'ij k']);
});

test('forty groups on 80 by 24: the busiest come first, and the rest follows a page below, under the same head', (t) => {
  const members = ['shop-1-10432#1', 'shop-2-20001#2', 'shop-3-21377#3'];
  const groups = Array.from({ length: 40 }, (_, i) =>
    group(`group-${i}`, '7', members, [['7', 'joined: shop-3-21377']]),
  );
  const byGroup = { 'group-31': 5, 'group-9': 700 };
  const many: ScreenContents = { ...picture, snapshot: { ...base, groups }, rates: { ...rates, byGroup } };
  const screen = { ...large, columns: 80, rows: 23 };
  const first = watchScreen(many, screen);
  const named = (lines: readonly string[]) => lines.flatMap((line) => /^group-\d+/.exec(line)?.[0] ?? []);
  t.deepEqual(named(first.lines).slice(0, 4), ['group-9', 'group-31', 'group-0', 'group-1']);
  t.true(first.lines.every((line) => [...line].length <= 80));
  t.regex(first.lines.join('\n'), /^group-9 +700 +7 +3 +shop-1-10432 shop.*… +joined: shop-3-21377$/m);
  const last = watchScreen(many, { ...screen, scrolled: Infinity });
  t.is(last.lines.length, 23);
  t.regex(last.lines[3] ?? '', /^GROUP +SENT\/S/);
  t.is(named(last.lines).at(-1), 'group-39');
  t.is(first.scrolledMax, last.scrolledMax);
});

test('long names that differ only at the end can be told apart on 80 columns', (t) => {
  const names = ['shopping-cart-7f9c4d5b6-x8k20', 'shopping-cart-7f9c4d5b6-x8k24'] as const;
  const ids = [`${names[0]}#0`, `${names[1]}#1`] as const;
  const wait = { what: 'acknowledgements', who: [ids[1]], millis: 3000 };
  const snapshot: DomainSnapshot = {
    ...base,
    nodes: names.map((name, i) => node(name, i, { address: '192.168.100.100:45000' })),
    groups: names.map((name) => group(`of-${name}`, '7', [...ids], [['7', `joined: ${name}`]])),
    waits: [{ group: `of-${names[0]}`, node: ids[0], status: 'active', waiting: [wait] }],
  };
  const { lines } = watchScreen({ ...picture, snapshot }, { ...large, columns: 80 });
  t.true(lines.every((line) => [...line].length <= 80));
  const text = lines.join('\n');
  t.regex(text, /^shop\S+…\S*x8k20 +heard[^]*^shop\S+…\S*x8k24 +heard/m);
  t.regex(text, /^of-s\S+…\S*x8k20 +shop\S+…\S*x8k20 +3 s +shop\S+…\S*x8k24 +ack/m);
  t.regex(text, /^of-s\S+…\S*k20 +0 [^]*^of-s\S+…\S*k24 +0 /m);
});

test('many members with the same wait share a row', (t) => {
  const waits = [1000, 4000, 2000, 3000].map((millis, i) => {
    return {
      group: 'g',
      node: `n${i}#1`,
      status: 'active' as const,
      waiting: [{ what: 'votes', who: ['z#1'], millis }],
    };
  });
  const { lines } = watchScreen({ ...picture, snapshot: { ...base, waits } }, large);
  t.deepEqual(
    lines.filter((line) => line.includes('votes')),
    ['g      4 members    4 s  z    votes'],
  );
});

test('waits of over a second are shown, the longest first', (t) => {
  const wait = (what: string, who: string[], millis: number) => ({ what, who, millis });
  const waits = [
    { group: 'stock', node: 'a#1', status: 'active' as const, waiting: [wait('acknowledgements', ['b#2'], 1900)] },
    {
      ...{ group: 'rooms', node: 'b#2', status: 'changing' as const },
      waiting: [wait('the install of view 4', ['a#1', 'w#9'], 12_000), wait('replies', ['a#1'], 900)],
    },
  ];
  const { lines } = watchScreen({ ...picture, snapshot: { ...base, waits } }, large);
  const from = lines.findIndex((line) => /^GROUP +MEMBER/.test(line));
  t.deepEqual(lines.slice(from, from + 4), [
    'GROUP  MEMBER  WAITS  FOR  FOR WHAT',
    'rooms  b        12 s  a w  the install of view 4',
    'stock  a         1 s  b    acknowledgements',
    '',
  ]);
});

test('keys scroll by a line, by a page and to the ends, also several at once; other keys do nothing', (t) => {
  t.is(scrollOf('\u001b[B\u001b[B\u001bOA', 12), 1);
  t.is(scrollOf('\u001b[6~', 12), 12);
  t.is(scrollOf('\u001b[5~x\u001b[C', 12), -12);
  t.true(scrollOf('\u001b[F', 12) > 1000 && scrollOf('\u001b[1~', 12) < -1000);
});

test('names from other nodes cannot move the cursor', (t) => {
  const evil = { ...base, domain: 'shop\u001b[2J', nodes: [node('x\u0007\u009b1m', 3)] };
  const text = watchScreen({ ...picture, snapshot: evil }, large).lines.join('');
  t.notRegex(text, /[\u0000-\u001f\u007f-\u009f]/);
  t.is(printable('a\u001bb'), 'a\\x1bb');
});

test('changes: first everything, then only news, with all views between two snapshots in order', (t) => {
  const first = [...changesBetween(null, base, plain)];
  t.deepEqual(
    first.map(([, { event }]) => event),
    ['phase', 'node', 'node', 'node', 'view'],
  );
  t.deepEqual([...changesBetween(base, base, plain)], []);
  const causes: [string, string][] = [
    ['6', 'joined: c'],
    ['5', 'failed: b'],
    ['3', 'joined: b'],
  ];
  const later: DomainSnapshot = {
    ...base,
    lack: 'b cannot be heard',
    nodes: [node('a', 1, { suspected: true }), node('c', 7), node('w', 9)],
    groups: [group('stock', '6', ['a#1', 'c#7'], causes)],
  };
  t.deepEqual(
    [...changesBetween(base, later, plain)].map(([text]) => text),
    [
      'wedged: b cannot be heard',
      'node a#1 suspected',
      'node c#7 joined',
      'node b#2 gone',
      'view 5 of stock: a c (failed: b)',
      'view 6 of stock: a c (joined: c)',
    ],
  );
  t.deepEqual([...changesBetween(later, { ...base, groups: [] }, plain)].at(-1)?.[1], {
    event: 'group-ended',
    group: 'stock',
  });
});

test('there are colours only on a terminal, and not with NO_COLOR', (t) => {
  const module = new URL('../../../../actors/operations/cli/terminal.js', import.meta.url).href;
  const painted = (isTTY: boolean, env: NodeJS.ProcessEnv): string => {
    const program = `
      import { WriteStream } from 'node:tty';
      import { paintFor } from '${module}';
      Object.assign(process.stdout, { isTTY: ${isTTY}, getColorDepth: WriteStream.prototype.getColorDepth });
      process.stdout.write(paintFor(process.stdout)('bad', 'x'));`;
    return execFileSync(process.execPath, ['--input-type=module', '-e', program], { env, encoding: 'utf8' });
  };
  t.is(painted(true, { TERM: 'xterm' }), '\u001b[31mx\u001b[39m');
  t.is(painted(false, { TERM: 'xterm' }), 'x');
  t.is(painted(true, { TERM: 'xterm', NO_COLOR: '1' }), 'x');
});

test('a wide character takes two columns, and a cut keeps each character whole', (t) => {
  const columns: Column<string>[] = [
    ['key', 'name', (key) => key],
    ['n', 'figure', () => 1],
  ];
  t.deepEqual(tableLines(['東京', 'e\u0301'], columns), ['key   n', '東京  1', 'e\u0301     1']);
  t.deepEqual(tableLines(['東京都千代田区'], columns, 12).at(-1), '東京…田区  1');
  t.is(cutTo('👩‍👩‍👧👩‍👩‍👧👩‍👩‍👧', 4), '👩‍👩‍👧…');
});

test('columns are as wide as their contents, or as the space allows', (t) => {
  const columns: Column<number>[] = [
    ['a', 'text', () => 'bcdefghijklmnop'],
    ['1', 'figure', String],
  ];
  t.deepEqual(tableLines([1000], columns), ['a                   1', 'bcdefghijklmnop  1000']);
  t.deepEqual(tableLines([1000], columns, 16), ['a              1', 'bcdefghij…  1000']);
});

test('little traffic does not look like none', (t) => {
  const rates = { multicasts: 0.4, bytes: 42, packets: 1234.5 } as Rates;
  t.is(ratesLine(rates), '0.4 multicasts/s · 0.04 kB/s · 1,235 packets/s');
});
