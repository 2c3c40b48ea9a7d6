/** The checker finds each kind of fault in the trace of a partition. Each case doctors the same good trace. */
// @alone because it awaits at its top level
import test from 'ava';
import { multicast } from '../../../actors/index.js';
import { check } from '../../../actors/operations/checker/check.js';
import { cutProperties, type Property } from '../../../actors/operations/checker/finding.js';
import type { Traced } from '../../../lib/trace/format.js';
import { partition, formed, healed, office, pin } from './board.js';

// d and e form a component, in which a barrier makes a second view
const domain = await office(5);
await partition(domain, 'abc', 'de');
pin(domain, 'a1', 'd1', 'd2', 'e1');
await domain.until(multicast(domain.node('d').actors.board, 'd3', { uniform: true }).stable);
await domain.until(multicast(domain.node('d').actors.board, 'd4', { order: 'barrier' }).delivered);
await healed(domain);
// c is excluded before it can part
domain.partition(['c']);
pin(domain, 'c1');
await domain.advance(10);
domain.pause('c');
await formed(domain, 'abde');
domain.heal();
domain.resume('c');
await healed(domain);

const options = { quiesced: true, alive: domain.nodes.map(({ id }) => id) };

type Doctor = (record: Traced) => Traced | Traced[];

/** Applies a change to the records whose line `process kind place JSON` matches. */
function at(pattern: RegExp, change: Doctor | Partial<Traced>): Doctor {
  return (record) => {
    const line = `${record.p.charAt(0)} ${record.e} ${record.side ? 'side' : 'domain'} ${JSON.stringify(record)}`;
    if (!pattern.test(line)) return record;
    return typeof change === 'function' ? change(record) : ({ ...record, ...change } as Traced);
  };
}

const drop: Doctor = () => [];
const twice: Doctor = (record) => [record, record];
const carriedByE = domain.trace.filter((record) => record.e === 'carry').find(({ p }) => p.startsWith('e'))!.c;

const cases: [Property, string, Doctor][] = [
  ['SIDES', 'two origins', at(/^e part/, { k: 1 })],
  ['SIDES', 'a second parting', at(/^e part/, twice)],
  ['SIDES', 'a primary view', at(/^. view side/, { primary: true })],
  ['TRANSITIONAL', 'an own multicast is missing', at(/^c transitional/, drop)],
  ['TRANSITIONAL', 'a repetition', at(/^c transitional/, twice)],
  ['TRANSITIONAL', 'a gap', at(/^c transitional/, { pos: 99 })],
  ['TRANSITIONAL', 'another content', at(/^c transitional/, { h: 'other' })],
  ['TRANSITIONAL', 'an ordinary group', at(/^c transitional/, { g: 'till' })],
  ['MERGE-AGREE', 'one member does not merge', at(/^b merge/, drop)],
  ['MERGE-AGREE', 'another position', at(/^b merge/, { pos: 99 })],
  ['MERGE-ONCE', 'the same state', at(/^. merge/, twice)],
  ['MERGE-ONCE', 'each member brings its side', at(/^. merge/, (one) => [one, { ...one, c: carriedByE } as Traced])],
  ['MERGE-ALL', 'a state is dropped', at(/^. merge/, drop)],
  ['MERGE-ALL', 'a state is forgotten', at(/^. (merge|carry|contained)/, drop)],
  ['MERGE-ALL', 'an old state is carried', at(/^c carry/, { pos: 0 })],
  ['PRIMARY-ONLY', 'an ordinary group delivers at a side', at(/^. view/, { divisible: false })],
  ['VIEW-AGREE', 'at a side', at(/^e view side/, { m: ['e#5'] })],
  ['VSYNC', 'at a side', at(/^e deliver side.*"d#4:2"/, drop)],
  ['UNIFORM', 'at a side', at(/^e deliver side.*"u":true/, drop)],
  ['NO-DUP', 'at a side', at(/^e deliver side/, twice)],
  ['TOTAL', 'across the parting', at(/^. deliver side/, (one) => ('pos' in one ? { ...one, pos: one.pos + 1 } : one))],
  ['STATE', 'at a side', at(/^e hash.*"dom":"#/, { h: 'other' })],
];

test('the good trace puts all properties of partitions to the test, in any order of its processes', (t) => {
  const byProcess = domain.trace.toSorted((a, b) => b.p.localeCompare(a.p));
  t.deepEqual(check(byProcess, { ...options, expect: cutProperties }).violations, []);
  for (const property of cutProperties)
    t.true(
      cases.some(([one]) => one === property),
      property,
    );
});

for (const [property, what, doctor] of cases) {
  test(`${property}: ${what}`, (t) => {
    t.true(check(domain.trace.flatMap(doctor), options).violations.some((one) => one.property === property));
  });
}

test('a loss that a member reports is no violation', (t) => {
  t.deepEqual(check(domain.trace.flatMap(at(/^. merge/, { e: 'unmerged', why: 'it threw' })), options).violations, []);
});
