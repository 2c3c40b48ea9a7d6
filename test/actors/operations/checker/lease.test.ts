/** LEASE accepts a good trace, and notices each way to rely on a lease too late. */
import test from 'ava';
import { check } from '../../../../actors/operations/checker/check.js';
import type { Traced } from '../../../../lib/trace/format.js';
import { parseTrace } from '../../../../actors/operations/checker/parse.js';

const [a, c] = ['a#1', 'c#3'];
const deliver = (t: number, p: string, u: boolean, v = '4', pos = 1): Traced => {
  return { t, p, e: 'deliver', g: 'g', id: 'a#1:1', v, o: 'total', u, pos, h: '' };
};
const stable: Traced = { t: 10, p: a, e: 'stable', g: 'g', id: 'a#1:1' };
const read = (since: number, pos: number, v = '4'): Traced => ({
  t: since + 5,
  p: c,
  e: 'leased',
  g: 'g',
  v,
  pos,
  since,
});
const told = (since: number): Traced => ({ t: since + 5, p: c, e: 'leased', g: '$domain', v: '4', since });
const without = (g: string): Traced => {
  const view = { v: '5', k: 5, m: [a], primary: true, prev: '4', joined: [], dom: 'd' };
  return { t: 10, p: a, e: 'view', g, left: [[c, 'failed']], ...view };
};
const violations = (...records: Traced[]): number =>
  check(records, { oneClock: true }).violations.filter(({ property }) => property === 'LEASE').length;

test('a lease ends before anybody has a configuration without its node', (t) => {
  t.is(violations(without('$domain'), told(9)), 0);
  t.is(violations(without('$domain'), told(11)), 1);
});

test('a member reads under a lease only in a view that the others have not left', (t) => {
  t.is(violations(without('g'), read(9, 0)), 0);
  t.is(violations(without('g'), read(11, 0)), 1);
  t.is(violations(without('g'), read(11, 0, '6')), 0, 'it has joined again');
});

test('a read has what any member had delivered as uniform', (t) => {
  const [first, late] = [deliver(10, a, true), deliver(30, c, true)];
  t.is(violations(first, read(9, 0), late), 0);
  t.is(violations(first, read(11, 0), late), 1);
  t.is(violations(first, late, read(26, 1)), 0);
  t.is(violations(deliver(10, a, true, '5', 1), read(11, 7), deliver(30, c, true, '5', 1)), 1, 'positions began anew');
});

test('a read has what was stable at its sender, and need not have what was only delivered', (t) => {
  const [first, late] = [deliver(5, a, false), deliver(30, c, false)];
  t.is(violations(first, read(11, 0), late), 0);
  t.is(violations(first, stable, read(11, 0), late), 1);
});

test('traces with clocks of their own do not put it to the test', (t) => {
  const unjudged = check([without('$domain'), told(11)]);
  t.is(unjudged.antecedents.LEASE, 0);
  t.false(unjudged.violations.some(({ property }) => property === 'LEASE'));
  t.is(check([told(1), read(2, 0)], { oneClock: true }).antecedents.LEASE, 2);
});

test('its records are read from a file', (t) => {
  const records = [told(1), read(2, 0)];
  const text = records.map((record) => `${JSON.stringify(record)}\n`).join('');
  t.deepEqual(parseTrace('c.jsonl', text), { ok: true, records, torn: false });
});
