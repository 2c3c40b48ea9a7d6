/** SEND and TIMER follow a shard into its new group. */
import test from 'ava';
import { check } from '../../../../actors/operations/checker/check.js';
import type { Traced } from '../../../../lib/trace/format.js';

const parent = 'it+0of4';
const child = 'it+2of4';
const shard = 'it+3of4';

/** The steps of each group's only replica. */
type Story = Record<string, readonly object[]>;

const says = test.macro((t, sentences: RegExp, story: Story) => {
  const records = Object.entries(story).flatMap(([g, steps], p) => {
    const m = [`p${p}`];
    const common = { t: 0, p: m[0], g, dom: 'd', v: '1' };
    const view = { ...common, e: 'view', k: 1, m, primary: true, prev: null, joined: m, left: [] };
    return [view, ...steps.map((step, i) => ({ ...common, c: g, i, pos: i, time: 0, ...step }))];
  });
  const found = check(records as Traced[]).violations.filter(({ property }) => ['SEND', 'TIMER'].includes(property));
  t.regex(found.map(({ sentence }) => sentence).join('\n'), sentences);
});

const nothing = /^$/;
const split = { e: 'split', to: child, f: 'f', h: '', pos: 9 };
const splitOff = { e: 'split-off', f: 'f', n: 9, h: '' };
const post = (n: number, to = shard) => ({ e: 'posted', to, f: 'f', n, h: 'h' });
const take = (n: number, from = 'source', to = shard) => ({ e: 'taken', from, to, f: 'f', n, h: 'h' });
const timer = (op: string, at: number) => ({ e: 'timer', op, n: 1, at, pos: 9 });

const received = { source: [post(1), post(2), post(3)], [parent]: [take(1), split] };
test('a new group takes the next send', says, nothing, { ...received, [child]: [splitOff, take(2)] });
test('it takes one again', says, /taken twice/, { ...received, [child]: [splitOff, take(1)] });
test('it skips one', says, /send 2 is left out/, { ...received, [child]: [splitOff, take(3)] });
test('it begins empty', says, /send 1 is left out/, { ...received, [child]: [take(2)] });
test('the parent goes on', says, /has given that shard up/, { ...received, [parent]: [split, take(1)] });

const sent = { [parent]: [post(1, 't'), split, post(2, 't')], [child]: [splitOff, post(1, 't')] };
const inOrder = [take(1, parent, 't'), take(1, child, 't')];
test("a new group's send passes a later one", says, nothing, { ...sent, t: [...inOrder, take(2, parent, 't')] });
test('it passes an earlier one', says, /after a later send/, { ...sent, t: [...inOrder].reverse() });

const timed = { [parent]: [timer('set', 50), timer('cancel', 50), split] };
test('a timer moves', says, nothing, { ...timed, [child]: [timer('set', 50), splitOff] });
test('it is lost', says, /other timers/, { ...timed, [child]: [splitOff] });
test('it gets another deadline', says, /other timers/, { ...timed, [child]: [timer('set', 60), splitOff] });
