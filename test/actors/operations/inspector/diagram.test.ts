/** The history and the geometry of the diagram, without a page. */
import test from 'ava';
import type { Seen } from '../../../../actors/operations/inspector/format.js';
import { heat } from '../../../../actors/operations/inspector/page/heat.js';
import { PageHistory } from '../../../../actors/operations/inspector/page/history.js';
import { Diagram, type DiagramFrame, spellTime } from '../../../../actors/operations/inspector/page/layout.js';
import { sortGroups } from '../../../../actors/operations/inspector/page/panels.js';
import { thinOut } from '../../../../actors/operations/inspector/page/thinning.js';

function view(
  t: number,
  p: string,
  v: number,
  m: string[],
  left: [string, 'failed' | 'left'][] = [],
  joined: string[] = [],
): Seen {
  const rest = { primary: true, prev: null, joined, left, dom: 'a#1' };
  return { t, p, e: 'view', g: 'g', v: String(v), k: v, m, ...rest };
}

function send(t: number, id: string, v: string | null = '1'): Seen {
  return { t, p: id.split(':')[0] as string, e: 'send', g: 'g', id, o: 'total', u: false, v, h: '' };
}

function deliver(t: number, p: string, id: string, pos: number): Seen {
  return { t, p, e: 'deliver', g: 'g', id, v: '1', o: 'total', u: false, pos, h: '' };
}

function historyOf(...records: Seen[]): PageHistory {
  const history = new PageHistory();
  for (const record of records) history.take(record);
  return history;
}

const all = ['a#1', 'b#2', 'c#3'];
const room = { gap: 10, kept: new Set<string>(), pinned: null };
const frame = { group: 'g', from: 0, to: 1000, origin: null, length: 500, breadth: 300, room };

const layOut = (history: PageHistory, shown: DiagramFrame & Omit<typeof frame, 'origin'>) =>
  new Diagram(history, shown, () => shown);

test('a multicast has an arrow to each member that delivered it or reported its receipt', (t) => {
  const history = historyOf(
    ...all.map((p) => view(100, p, 1, all)),
    send(200, 'a#1:1'),
    deliver(300, 'a#1', 'a#1:1', 7),
    deliver(400, 'b#2', 'a#1:1', 7),
    { t: 500, p: 'c#3', e: 'received', g: 'g', id: 'a#1:1' },
  );
  const { lanes, arrows, bars, sent } = layOut(history, frame);
  t.deepEqual(
    lanes.map(({ name, v }) => [name, v]),
    [
      ['a', 50],
      ['b', 150],
      ['c', 250],
    ],
  );
  t.is(sent, 1);
  t.is(arrows.length, 1);
  t.deepEqual(arrows[0]?.from, { u: 100, v: 50 });
  t.deepEqual(
    arrows[0]?.to.map(({ u, v, kind }) => [u, v, kind]),
    [
      [150, 50, 'delivered'],
      [200, 150, 'delivered'],
      [250, 250, 'received'],
    ],
  );
  t.is(bars.length, 1);
  t.true(bars[0]?.points.every(({ u, isSeen }) => u === 50 && isSeen));
  t.deepEqual(history.lacking(arrows[0]!.multicast), []);
});

test('a view that one process was seen to install is a bar across all its members', (t) => {
  const history = historyOf(view(100, 'a#1', 1, all));
  const { bars } = layOut(history, frame);
  t.deepEqual(
    bars[0]?.points.map(({ isSeen }) => isSeen),
    [true, false, false],
  );
});

test('a view names its cause: members that joined or left, or a barrier', (t) => {
  const two = ['a#1', 'b#2'];
  const history = historyOf(
    { ...view(100, 'a#1', 1, two), joined: two } as Seen,
    { ...view(200, 'a#1', 2, two), prev: '1' } as Seen,
    { ...view(300, 'a#1', 3, ['a#1', 'c#3'], [['b#2', 'left']]), prev: '2', joined: ['c#3'] } as Seen,
  );
  const causes = [...(history.views.get('g')?.values() ?? [])].map(({ cause }) => cause);
  t.deepEqual(causes, ['founded', 'barrier', 'left: b; joined: c']);
});

test('the line of a failed process ends where it was last seen, and the next view is without it', (t) => {
  const two = ['a#1', 'b#2'];
  const history = historyOf(
    ...all.map((p) => view(100, p, 1, all)),
    deliver(450, 'c#3', 'a#1:1', 1),
    ...two.map((p) => view(600, p, 2, two, [['c#3', 'failed']])),
    { ...view(590, 'a#1', 9, two, [['c#3', 'failed']]), g: '$domain' } as Seen,
  );
  const { lanes, bars } = layOut(history, frame);
  const c = lanes.find(({ name }) => name === 'c');
  t.deepEqual(c?.end, { u: 225, how: 'failed' });
  t.deepEqual(c?.member, [{ from: 50, to: 225 }]);
  t.is(bars.at(-1)?.view.cause, 'failed: c');
  t.deepEqual(lanes.find(({ name }) => name === 'a')?.member, [{ from: 50, to: 500 }]);
});

test('a failed process has the same line whether its own trace is read first or last', (t) => {
  const two = ['a#1', 'b#2'];
  const domain = (record: Seen): Seen => ({ ...record, g: '$domain' }) as Seen;
  const own = [view(100, 'c#3', 1, all), deliver(450, 'c#3', 'a#1:1', 1)];
  const others = [
    domain(view(90, 'a#1', 8, all)),
    view(100, 'a#1', 1, all),
    domain(view(590, 'a#1', 9, two, [['c#3', 'failed']])),
    view(600, 'a#1', 2, two, [['c#3', 'failed']]),
  ];
  for (const records of [
    [...own, ...others],
    [...others, ...own],
  ]) {
    const { lanes } = layOut(historyOf(...records), frame);
    const c = lanes.find(({ name }) => name === 'c');
    t.deepEqual(c?.end, { u: 225, how: 'failed' });
    t.deepEqual(c?.member, [{ from: 50, to: 225 }]);
  }
});

test('a multicast begins with its transmission, or with its first delivery if nothing else is known', (t) => {
  const history = historyOf(view(1, 'a#1', 1, all), send(10, 'a#1:1', null), deliver(700, 'b#2', 'c#3:5', 2), {
    ...{ t: 300, p: 'a#1', e: 'xmit', g: 'g', id: 'a#1:1', v: '1' },
  });
  const [queued, other] = [...history.multicasts.values()];
  t.is(queued!.began, 300);
  t.is(other!.began, 700);
  t.deepEqual(history.lacking(queued!), ['b#2', 'c#3']);
  t.false(history.isSettled(queued!));
  history.take(view(800, 'a#1', 2, all));
  t.true(history.isSettled(queued!));
});

test('old events are forgotten but the current view is not; the busiest groups come first', (t) => {
  const history = historyOf(view(10, 'a#1', 1, all), view(20, 'a#1', 2, all), send(30, 'a#1:1'), send(900, 'a#1:2'), {
    ...view(15, 'a#1', 1, all),
    g: 'quiet',
  } as Seen);
  t.deepEqual(history.groups(), ['g', 'quiet']);
  history.forget(500);
  t.deepEqual(
    [...history.multicasts.values()].map(({ id }) => id),
    ['a#1:2'],
  );
  t.deepEqual([...(history.views.get('g')?.keys() ?? [])], ['2']);
  t.is(layOut(history, { ...frame, from: 600 }).lanes.length, 3);
});

test('a state transfer leads from donor to joiner, and a violation stands where it was found', (t) => {
  const history = historyOf(
    view(100, 'a#1', 1, ['a#1', 'b#2']),
    { t: 200, p: 'a#1', e: 'state-out', g: 'g', for: 'b#2', v: '1', h: '' },
    { t: 300, p: 'b#2', e: 'state-in', g: 'g', from: 'a#1', v: '1', h: '' },
  );
  const record = deliver(300, 'b#2', 'a#1:1', 1);
  history.marks.push(
    { record, kind: 'violation', number: 0, text: 'STATE: other' },
    { record: { ...record, g: 'h' } as Seen, kind: 'violation', number: 1, text: 'TOTAL: of another group' },
  );
  const { transfers, spots } = layOut(history, { ...frame, breadth: 200 });
  t.deepEqual(transfers, [{ from: { u: 100, v: 50 }, to: { u: 150, v: 150 } }]);
  t.deepEqual(
    spots.map(({ kind, at }) => [kind, at.u]),
    [
      ['state-out', 100],
      ['state-in', 150],
      ['violation', 150],
    ],
  );
});

test('only as many multicasts are drawn as there is room for, each with all arrows; all are counted, and all views are drawn', (t) => {
  const history = historyOf(
    ...[1, 2, 3].map((k) => view(k, 'a#1', k, all)),
    ...Array.from({ length: 500 }, (_, i) => [
      send(2 * i, `a#1:${i}`),
      deliver(2 * i + 1, 'b#2', `a#1:${i}`, i),
    ]).flat(),
  );
  const { arrows, sent, bars } = layOut(history, frame);
  t.is(sent, 500);
  t.is(arrows.length, 50);
  t.true(arrows.every(({ to }) => to.length === 1));
  t.is(bars.length, 3);
  const near = layOut(history, { ...frame, from: 400, to: 500 });
  t.deepEqual([near.arrows.length, near.sent], [51, 51]);
});

test('a sampled multicast counts for those that were left out', (t) => {
  const history = new PageHistory();
  history.take(send(10, 'a#1:64'), 64);
  history.take(send(20, 'a#1:65'));
  t.is(layOut(history, frame).sent, 65);
});

/** Multicasts two pixels apart, by the senders in turn. */
const crowd = Array.from({ length: 400 }, (_, i) => ({ id: String(i), sender: all[i % 3] as string, u: 2 * i }));

test('multicasts that were drawn stay while the picture moves or zooms in', (t) => {
  const drawn = thinOut(crowd.slice(0, 200), { ...room, gap: 25 });
  const kept = new Set(drawn.map(({ id }) => id));
  const moved = crowd.slice(30, 230).map((each) => ({ ...each, u: each.u - 60 + Math.random() }));
  const nearer = crowd.slice(50, 150).map((each) => ({ ...each, u: 4 * each.u }));
  for (const next of [moved, nearer]) {
    const now = new Set(thinOut(next, { ...room, gap: 25, kept }).map(({ id }) => id));
    t.true(next.every(({ id }) => !kept.has(id) || now.has(id)));
    t.true([...now].some((id) => !kept.has(id)));
  }
});

test('a chosen multicast is always drawn, and so is a sender that always speaks right after another one', (t) => {
  const drawn = thinOut(crowd, { gap: 25, kept: new Set(['6', '8']), pinned: '7' });
  t.deepEqual(
    drawn.filter(({ u }) => u < 30).map(({ id }) => id),
    ['7'],
  );
  const pairs = crowd.filter((_, i) => i % 30 < 2).map((each, i) => ({ ...each, sender: i % 2 === 0 ? 'a#1' : 'b#2' }));
  t.is(new Set(thinOut(pairs, { ...room, gap: 25 }).map(({ sender }) => sender)).size, 2);
});

test('there are few ticks with distinct labels, counted back from now or forward from the start of a trace', (t) => {
  const history = historyOf(view(0, 'a#1', 1, all));
  const labels = (from: number, to: number, origin: number | null): string[] =>
    layOut(history, { ...frame, from, to, origin }).ticks.map(({ label }) => label);
  const back = labels(0, 1000, null);
  t.is(back[0], 'now');
  t.true(back.length >= 2 && back.length <= 12);
  t.deepEqual(labels(350, 1000, 100), ['400 ns', '600 ns', '800 ns']);
  t.deepEqual(labels(10.7e9, 10.8e9, 0), ['10.7 s', '10.72 s', '10.74 s', '10.76 s', '10.78 s', '10.8 s']);
  t.deepEqual(labels(100e9, 100e9 + 1e5, 0), ['100 s', '+20 µs', '+40 µs', '+60 µs', '+80 µs', '+100 µs']);
});

test('the matrix is warm where a member is behind', (t) => {
  const cells = heat({
    members: ['a#1', 'b#2'],
    received: [
      [500, 40],
      [100, 40],
    ],
  });
  t.deepEqual(cells[0]?.[1], { received: 40, behind: 0, level: 0, isOwn: false });
  t.deepEqual(cells[1]?.[0], { received: 100, behind: 400, level: 3, isOwn: false });
  t.true(cells[1]?.[1]?.isOwn);
});

test('times have three significant digits and a unit', (t) => {
  t.deepEqual(
    [1, 1500, 2_345_678, 12_345_678_901].map((time) => spellTime(time)),
    ['1 ns', '1.5 µs', '2.35 ms', '12.3 s'],
  );
});

test('groups are sorted by the magnitude of their rates, but those under the pointer stay', (t) => {
  const rates: Readonly<Record<string, number>> = { 'g-2': 100, 'g-10': 104, 'g-9': 900 };
  const groups = ['g-10', 'g-3', 'g-2', 'g-9'].map((name) => ({ name }));
  const sorted = (standing?: string[]) =>
    sortGroups(groups, (name) => rates[name] ?? 0, standing).map(({ name }) => name);
  t.deepEqual(sorted(), ['g-9', 'g-2', 'g-10', 'g-3']);
  t.deepEqual(sorted(['g-3', 'g-2']), ['g-3', 'g-2', 'g-9', 'g-10']);
});

test('views of two sides with the same id stay apart', (t) => {
  const history = new PageHistory();
  const same = { t: 1, e: 'view', g: 'g', v: '2', k: 2, prev: '1', joined: [], left: [] } as const;
  history.take({ ...same, p: 'a#1', m: ['a#1', 'b#2'], dom: 'a#1', primary: true });
  history.take({ ...same, p: 'c#3', m: ['c#3', 'd#4'], dom: '#9', side: '#9', primary: false });
  for (const p of ['a#1', 'c#3']) history.take({ t: 2, p, e: 'xmit', g: 'g', id: `${p}:1`, v: '2' });
  t.deepEqual(
    [...history.multicasts.values()].map((each) => history.lacking(each)),
    [['b#2'], ['d#4']],
  );
});
