/** The worlds that are searched, with all rules and without each, and what the search must find there. */
import type { Case } from '../../splits/cases.js';
import { search } from '../../splits/search.js';
import { transactions } from './model.js';
import type { Call, Faults, Method, Rule } from './world.js';

/** `A.t` is the method `t` of the object `A`. */
const write = (title: string, ...calls: Method[]): Method => ({ at: title.charAt(0), name: title.charAt(2), calls });
const look = (title: string): Method => ({ ...write(title), onlyReads: true });
const atomic = (title: string, ...calls: Method[]): Call => ({ ...write(title, ...calls), kind: 'atomic' });
const ordinary = (title: string): Call => ({ ...write(title), kind: 'ordinary' });
const read = (title: string): Call => ({ ...look(title), kind: 'read' });
const within = (outer: Call, inner: Call): Call[] => [outer, { ...inner, caller: outer.name }];

const transfer = atomic('A.t', write('B.a'));
const back = atomic('B.u', write('A.b'));
const audit = atomic('A.t', look('B.a'));
const siblings = { ...atomic('A.t', write('B.a', write('C.b')), write('C.c')), isParallel: true };

const programs = {
  'one writer': [transfer],
  'two writers': [atomic('A.t', write('B.a'), write('C.b'))],
  'two visits of one object': [atomic('A.t', write('B.a'), write('B.b'))],
  'crossing roots': [transfer, back],
  'crossing visits': [atomic('A.t', write('C.a'), write('D.b')), atomic('B.u', write('D.c'), write('C.d'))],
  'a ring of three': [transfer, atomic('B.u', write('C.b')), atomic('C.v', write('A.c'))],
  'a shared participant': [transfer, atomic('C.u', write('B.b'))],
  'write skew': [audit, atomic('B.u', look('A.b'))],
  'a nested visit': [atomic('A.t', write('B.a', write('C.b')))],
  'a rollback': [atomic('A.t', { ...write('B.a', write('C.b')), throws: true }, write('C.c'))],
  siblings: [siblings],
  'siblings and a rival': [siblings, atomic('C.u', look('A.d'))],
  'replica reads': [transfer, read('A.r'), read('B.s')],
  'replica reads of crossing roots': [transfer, back, read('A.r'), read('B.s')],
  'an overwritten read': [audit, ordinary('B.o'), read('A.r')],
  'a root that throws': [{ ...audit, throws: true }, ordinary('A.w'), ordinary('B.v'), read('A.r')],
  'an ordinary call of the root': [transfer, ...within(ordinary('B.o'), ordinary('A.i'))],
  'an ordinary call of an atomic method': [transfer, ...within(ordinary('B.o'), atomic('A.u', write('C.b')))],
  'an ordinary read of an intent': [atomic('A.t', write('B.a'), write('C.b')), ...within(ordinary('C.o'), read('B.r'))],
  'crossing queries': [
    { ...transfer, queries: 'D' },
    { ...atomic('C.u', write('D.b')), queries: 'B' },
  ],
  'a transaction that locks its ordinary caller': within(ordinary('B.o'), audit),
} satisfies Record<string, Call[]>;

type Row = readonly [program: keyof typeof programs, faults: Faults, flaw?: string];

const crash = { crashes: 1 };
const repeat = { repeats: 1 };
const deposed = { depositions: 1 };
const backup = { backups: 1 };

const small: Row[] = [
  ['one writer', { ...crash, ...repeat }],
  ['one writer', deposed],
  ['one writer', backup],
  ['two writers', crash],
  ['two visits of one object', repeat],
  ['crossing roots', {}],
  ['write skew', {}],
  ['a shared participant', {}],
  ['a rollback', {}],
  ['siblings', {}],
  ['replica reads', crash],
  ['an overwritten read', crash],
  ['a root that throws', {}],
  ['an ordinary call of the root', {}],
  ['an ordinary read of an intent', {}],
  ['crossing queries', {}],
  // no rule of locking frees this one, so the library must not let it wait
  ['a transaction that locks its ordinary caller', {}, 'stuck'],
];

const large: Row[] = [
  ['one writer', { crashes: 3 }],
  ['one writer', { ...deposed, ...repeat }],
  ['two writers', { ...backup, ...crash }],
  ['crossing roots', { ...crash, stragglers: 0 }],
  ['crossing roots', { ...repeat, stragglers: 1 }],
  ['an overwritten read', deposed],
  ['a shared participant', { ...deposed, stragglers: 0 }],
  ['crossing roots', backup],
  ['crossing visits', {}],
  ['a ring of three', { stragglers: 0 }],
  ['a nested visit', deposed],
  ['a nested visit', backup],
  ['a rollback', crash],
  ['a rollback', repeat],
  ['siblings', repeat],
  ['siblings', { ...crash, stragglers: 0 }],
  ['siblings and a rival', { stragglers: 0 }],
  ['replica reads of crossing roots', { stragglers: 0 }],
  ['a root that throws', crash],
  ['an ordinary call of the root', crash],
  ['an ordinary call of an atomic method', {}],
];

const losses: Record<Rule, Row> = {
  'a retry keeps its age': ['siblings and a rival', {}, 'oldest wounded'],
  'an attempt has a fresh id': ['one writer', crash, 'lost write'],
  'a visit answers when confirmed': ['one writer', crash, 'lost write'],
  "a reader's lock is stored": ['an overwritten read', crash, 'not serializable'],
  'a term inherits locks': ['an overwritten read', crash, 'not serializable'],
  'a visit runs on its given tip': ['one writer', crash, 'written twice'],
  'an intent has a fresh id': ['one writer', repeat, 'written twice'],
  'an error drops its tips': ['a rollback', {}, 'uncommitted write'],
  'siblings that overlap give way': ['siblings', {}, 'lost write'],
  'calls take turns after an overlap': ['siblings', {}, 'starved'],
  'a run outlasts its calls': ['one writer', {}, 'lost write'],
  'a decision leaves when confirmed': ['one writer', {}, 'uncommitted write'],
  'readers are freed when confirmed': ['an overwritten read', {}, 'not serializable'],
  'an error frees when confirmed': ['a root that throws', {}, 'not serializable'],
  'only the path to the tip counts': ['a rollback', {}, 'uncommitted write'],
  'a settle answers when confirmed': ['one writer', crash, 'lost write'],
  'a settle answers without a lock': ['one writer', crash, 'stuck'],
  'forgetting waits for all writers': ['two writers', {}, 'lost write'],
  'a term announces decisions': ['one writer', crash, 'stuck'],
  'a participant asks': ['one writer', crash, 'stuck'],
  'an inquiry waits for the attempt': ['one writer', {}, 'lost write'],
  'an inquiry answers when confirmed': ['one writer', {}, 'uncommitted write'],
  'an inquiry proves the term': ['one writer', deposed, 'uncommitted write'],
  'the older wounds': ['crossing roots', {}, 'stuck'],
  'the younger waits': ['a shared participant', {}, 'oldest wounded'],
  'the oldest claim comes first': ['crossing roots', {}, 'starved'],
  'a staged decision ignores wounds': ['a shared participant', {}, 'lost write'],
  'patience ends': ['an ordinary read of an intent', {}, 'stuck'],
  'a retry locks the obstacle first': ['an ordinary call of the root', {}, 'starved'],
  'inner calls pass a waiting root': ['an ordinary call of the root', {}, 'stuck'],
  'a read waits for intents': ['replica reads', {}, 'not serializable'],
  'a query passes running attempts': ['crossing queries', {}, 'stuck'],
  'a backup holds answers of visits': ['one writer', backup, 'lost write'],
  'a backup holds decisions': ['one writer', backup, 'uncommitted write'],
  'a backup holds answers of settles': ['one writer', backup, 'lost write'],
  'a backup holds answers of inquiries': ['one writer', backup, 'uncommitted write'],
};

function caseOf([program, faults, flaw]: Row, isLarge: boolean, without?: Rule): Case {
  const counts = Object.entries(faults).map((entry) => entry.join(' '));
  const title = [program, ...counts, without ? `without "${without}"` : 'all rules'].join(', ');
  const world = { calls: programs[program], faults, ...(without && { without }) };
  return { title, flaw, isLarge, run: () => search(transactions(world)) };
}

/** All searches. */
export const cases: readonly Case[] = [
  ...small.map((row) => caseOf(row, false)),
  ...Object.entries(losses).map(([rule, row]) => caseOf(row, false, rule as Rule)),
  ...large.map((row) => caseOf(row, true)),
];
