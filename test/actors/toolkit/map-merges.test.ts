/** The merge of two states of a map, with clocks and orders that a network seldom produces. */
import test from 'ava';
import type { Combine } from '../../../actors/toolkit/map/merging/choosing.js';
import { PartitionableMap } from '../../../actors/toolkit/map/merging/state.js';
import type { MapOp } from '../../../actors/toolkit/map/state.js';
import { times } from './trio.js';

type Write = readonly [session: string, time: number, ...MapOp];

const turnAt = (time: number) => ({ time, notify: () => undefined, emit: undefined });
const set = (session: string, time: number, key: string, ttl = 0): Write => [session, time, 'set', key, session, ttl];
const touch = (session: string, time: number): Write => [session, time, 'touch', 'x', 500];
const joined: Combine = (last, other) => [last, other].map(String).sort().join('+');

/** The state after these writes, as a joiner gets it. Sessions with a number as their name end after one write. */
function after(writes: readonly Write[], combine?: Combine): PartitionableMap {
  const [map, copy] = [new PartitionableMap(combine), new PartitionableMap(combine)];
  for (const [session, time, ...op] of writes) {
    map.apply(op, session, turnAt(time));
    if (/^\d/.test(session)) map.drop(new Set([session]), turnAt(time));
  }
  const { head, rows } = map.save();
  copy.loadHead(head as never);
  for (const row of rows) copy.loadRow(row as never);
  return copy;
}

function merged(map: PartitionableMap, other: PartitionableMap): Record<string, unknown> {
  Array.from(map.merge(other, () => turnAt(100)));
  return Object.fromEntries([...map.entries].map(([key, { data }]) => [key, data]));
}

const old = [set('o', 10, 'x')];
const brief = [set('o', 10, 'x', 50)];
const manyDeletions = times(5000, (n): Write => ['a', 40, 'delete', String(n).padEnd(1000)]);
const manySessions = (count: number) => times(count, (n): Write => [`${count}.${n}`, 40, 'count']);
const limit = (whenFull: 'evict' | 'refuse'): Write[] => [['o', 1, 'bound', { maxEntries: 2, whenFull }], ...old];

const cases: Record<
  string,
  readonly [before: Write[], one: Write[], other: Write[], result: object, combine?: Combine]
> = {
  'a side with a slow clock overwrites an older value': [old, [], [set('b', 1, 'x')], { x: 'b' }, joined],
  'a side with a slow clock deletes an older value': [old, [], [['b', 1, 'delete', 'x']], {}, joined],
  'clear undoes only earlier writes': [old, [['a', 30, 'clear']], [set('b', 20, 'y'), set('b', 40, 'z')], { z: 'b' }],
  'a clear from before the cut undoes nothing': [[['o', 50, 'clear']], [], [set('b', 1, 'x')], { x: 'b' }, joined],
  'a deletion counts although its side lacks the key': [[], [['a', 30, 'delete', 'x']], [set('b', 20, 'x')], {}],
  'a forgotten deletion brings no old value back': [old, [['a', 30, 'delete', 'x'], ...manyDeletions], [], {}],
  'a forgotten deletion loses against a write': [
    old,
    [['a', 30, 'delete', 'x'], ...manyDeletions],
    [set('b', 20, 'x')],
    { x: 'b' },
  ],
  'a value of a session long ago stays deleted': [
    [set('0', 1, 'x'), ...manySessions(12_000)],
    [['a', 50, 'clear'], ...manySessions(1000)],
    [],
    {},
    joined,
  ],
  'an expired write brings no old value back': [old, [set('a', 20, 'x', 5)], [], {}],
  'a touch saves an entry from expiry at the other side': [
    brief,
    [['a', 70, 'get', 'x']],
    [['b', 30, 'touch', 'x', 500]],
    { x: 'o' },
  ],
  'a touch undoes no deletion': [brief, [['a', 20, 'delete', 'x']], [['b', 30, 'touch', 'x', 500]], {}],
  'a touch is no conflict with a deletion': [old, [['a', 20, 'delete', 'x']], [touch('b', 30)], {}, joined],
  'touches are no conflict with a write': [
    old,
    [set('a', 20, 'x')],
    [touch('b', 30), touch('o', 40)],
    { x: 'a' },
    joined,
  ],
  'touches at both sides are no conflict': [old, [touch('a', 20)], [touch('b', 30)], { x: 'o' }, joined],
  'a touch hides no write before it': [
    old,
    [set('a', 20, 'x')],
    [set('b', 20, 'x'), touch('b', 30)],
    { x: 'a+b' },
    joined,
  ],
  'an initial entry undoes no write': [[], old, [['b', 30, 'seed', [['x', 'b']], 0]], { x: 'o' }, joined],
  'a full map evicts the oldest entry': [limit('evict'), [set('a', 20, 'y')], [set('b', 20, 'z')], { y: 'a', z: 'b' }],
  'a full map that refuses loses nothing': [
    limit('refuse'),
    [set('a', 20, 'y')],
    [set('b', 20, 'z')],
    { x: 'o', y: 'a', z: 'b' },
  ],
  'a write that both sides have applied is no conflict': [
    [],
    [set('b', 25, 'x')],
    [set('b', 20, 'x')],
    { x: 'b' },
    joined,
  ],
  'a write that only one side has refused is a conflict': [
    [],
    [set('a', 20, 'x'), ['b', 20, 'replace', 'x', 'b', 0, 0]],
    [['b', 20, 'replace', 'x', 'b', 0, 0]],
    { x: 'a+b' },
    joined,
  ],
  'an increment at both sides hides no write before it': [
    [],
    [
      ['a', 20, 'add', 'x', 5, 0],
      ['b', 20, 'add', 'x', 1, 0],
    ],
    times(2, () => ['b', 20, 'add', 'x', 1, 0]),
    { x: '2+6' },
    joined,
  ],
};

for (const [title, [before, one, other, result, combine]] of Object.entries(cases)) {
  test(title, (t) => {
    const side = (writes: Write[]) => after([...before, ...writes], combine);
    const map = side(one);
    t.deepEqual(merged(map, side(other)), result);
    t.deepEqual(merged(map, side(other)), result, 'a second time');
    t.deepEqual(merged(side(other), side(one)), result, 'the other way round');
  });
}

test('a version that the sides have given to different values fits no more', (t) => {
  const [map, other] = [after([set('a', 20, 'x')]), after([set('b', 20, 'x')])];
  const { version } = other.entries.get('x')!;
  t.is(map.entries.get('x')?.version, version);
  merged(map, other);
  t.false(map.apply(['replace', 'x', 'c', 0, version], 'b', turnAt(100)));
});

test('a map forgets sessions that have ended', (t) => {
  t.true(after(manySessions(20_000)).knowledge.sessions.size <= 8192);
});
