/** The checker can fail: a small story for each violation, which differs from a sound one in just that. */
import test from 'ava';
import type { Call, Effect, Outage, Run, Seen, TryEnd, Word } from '../told.js';
import { faultsIn } from './check.js';

/** All stories are about the key `k`. The mark `a2` is the second run of the call `a`. */
const key = 'k';
type Line = Word & { readonly process?: string };

const call = (id: string, more: Partial<Call> & { process?: string } = {}): Line => ({
  event: 'call',
  id,
  ticket: id,
  key,
  verb: 'write',
  how: 'call',
  ...more,
});
const begin = (mark: string, seen: Seen, more: Partial<Run> = {}): Line => {
  const id = mark.slice(0, -1);
  return { event: 'run', mark, id, key, seen, verb: 'write', contextId: id, version: 0, clock: 0, ...more };
};
const run = (mark: string, seen: Seen, effects: Effect[] = [], more: Partial<Run> = {}): Line[] => [
  begin(mark, seen, more),
  { event: 'return', mark, effects },
];
const result = (mark: string, seen: Seen, more = {}): Line => ({
  event: 'result',
  ticket: mark.slice(0, -1),
  mark,
  seen,
  ...more,
});
const write = (...args: Parameters<typeof run>): Line[] => [
  call(args[0].slice(0, -1)),
  ...run(...args),
  result(args[0], args[1]),
];
const look = (seen: Seen, process = 'q', more = {}): Line[] => [
  call('l', { verb: 'look', process }),
  begin('l1', seen),
  result('l1', seen, more),
];
const failed = (mayHaveTakenEffect: boolean, code = 'timeout'): Line => ({
  event: 'result',
  ticket: 'a',
  failure: { code, message: '', mayHaveTakenEffect },
});
const nested = (ticket: string, mark: string): Line[] => [
  call('a/n', { how: 'nested', verb: 'look', ticket }),
  begin(mark, null),
  result(mark, null, { ticket }),
];
const subscribe = (process = 'q'): Line => ({ event: 'subscribe', watcher: 'w', key, process });
const states = (...all: Seen[]): Line[] => all.map((seen) => ({ event: 'state', watcher: 'w', seen }));
const events = (...marks: string[]): Line[] =>
  marks.map((mark) => (mark === 'gap' ? { event: 'gap', watcher: 'w' } : { event: 'event', watcher: 'w', mark }));
const send = (id: string): Effect => ({ kind: 'send', id, to: key });
const timer = (due = 0): Effect => ({ kind: 'timer', id: 't', slot: 'alarm', due });

const [a, b, c] = [write('a1', null), write('b1', 'a1'), write('c1', 'b1')];
const removal = write('b1', 'a1', [], { verb: 'remove' });
const watched = [subscribe(), ...a, ...b, ...c];
const outage: Outage = { processes: ['p'], from: 0, until: Infinity };
/** A run of `a` at this process makes a nested call, and is later told that the result is erased. */
const inner = (process: string, ticket = 'x'): Line[] => [
  call('a'),
  call('a/n', { how: 'nested', ticket, process }),
  ...run('a/n1', null),
];
const erased = (process: string): Line => ({
  event: 'result',
  ticket: 'x',
  failure: { code: 'conflict', message: 'its outcome has gone with its object', mayHaveTakenEffect: true },
  process,
});
const stall: Outage = { ...outage, processes: ['q'] };
/** As {@link inner}, but the nested call throws, and the run at p hears that. */
const throwing: Line[] = [
  ...inner('q').slice(0, 2),
  call('a/n', { how: 'nested', ticket: 'y' }),
  begin('a/n1', null),
  result('a/n1', null, { ticket: 'y', hasThrown: true }),
];
const outer = [...run('a1', 'a/n1'), result('a1', 'a/n1')];

/** The one violation, or null; the history; what was told; an outage. */
const stories: readonly (readonly [RegExp | null, string, (Line | Line[])[], Outage?])[] = [
  [null, 'a2', [call('a'), run('a1', null), run('a2', null), result('a2', null), look('a2')]],
  [null, 'a1 b1', [a, removal, look(null)]],
  [null, 'a1', [call('a'), run('a1', null), look(null), result('a1', null)]],
  [null, 'a1', [call('a'), run('a1', null), failed(true)], outage],
  [null, 'a1 s1 t1', [write('a1', null, [send('s'), timer()]), run('s1', 'a1'), run('t1', 's1')]],
  [null, 'a1 b1 c1', [watched, states('a1', 'c1'), events('gap', 'b1', 'c1')]],
  [/^ONCE/, 'a1 a2', [call('a'), run('a1', null), run('a2', 'a1'), result('a2', 'a1')]],
  [/^SERIAL/, 'a1 b1', [a, write('b1', null)]],
  [/^ATOMIC.*not returned/, 'a1', [call('a'), begin('a1', null), result('a1', null)]],
  [/^ATOMIC.*no commit made it/, 'a1', [a, run('a2', null, [send('s')]), run('s1', 'a1')]],
  [/^VERSION/, 'a1 b1', [write('a1', null, [], { version: 1 }), b]],
  [/^KEPT.*nothing/, 'a1', [a, b]],
  [/^KEPT.*has a2/, 'a2', [a, run('a2', null)]],
  [/^KEPT.*has seen/, 'a1', [a, look('x1')]],
  [/^KEPT.*relied/, 'a1', [a, { event: 'confirmed', key, seen: 'x1' }]],
  [/^REFUSED/, 'a1', [call('a'), run('a1', null), failed(false)], outage],
  [/^REFUSED.*own error/, 'a1', [call('a'), run('a1', null), result('a1', null, { hasThrown: true })]],
  [/^ANSWER.*answer of/, 'a1', [a, look('a1', 'q', { mark: 'a1' })]],
  [/^ANSWER.*second/, 'a1', [nested('x', 'a/n1'), nested('y', 'a/n2'), a]],
  [/^ID.*and as/, 'a1', [a, begin('a2', null, { contextId: 'other' })]],
  [/^ID: both/, 'a1 b1', [a, write('b1', 'a1', [], { contextId: 'a' })]],
  [/^LINEAR/, 'a1', [a, look(null)]],
  [/^LINEAR/, 'a1', [a, look(null, 'q', { hasThrown: true })]],
  [/^LINEAR/, 'a1 b1', [b, a]],
  [/^LINEAR/, 'a1 b1 c1', [a, removal, write('c1', null), look(null)]],
  [/^ORDER/, 'a1', [call('a'), run('a1', null), look(null, 'p'), result('a1', null)]],
  [/^SEND.*not committed/, 'a1', [write('a1', null, [send('s')])]],
  [/^SEND.*overtaken/, 'a1 u1 s1', [write('a1', null, [send('s'), send('u')]), run('u1', 'a1'), run('s1', 'u1')]],
  [/^TIMER.*not fired/, 'a1', [write('a1', null, [timer()])]],
  [/^TIMER.*early/, 'a1 t1', [write('a1', null, [timer(200)]), run('t1', 'a1')]],
  [/^TIMER.*after its end/, 'a1 b1 t1', [write('a1', null, [timer()]), removal, run('t1', null)]],
  [/^WATCH.*goes back/, 'a1 b1 c1', [watched, states('b1', 'a1', 'c1')]],
  [/^WATCH.*is lost/, 'a1 b1 c1', [watched, states('x1', 'c1')]],
  [/^WATCH.*not the last/, 'a1 b1 c1', [watched, states('b1')]],
  [/^WATCH.*awaited/, 'a1', [subscribe('p'), states(null), a, states('a1'), events('a1')]],
  [/^EVENT.*repeated/, 'a1 b1 c1', [watched, states('c1'), events('c1', 'c1')]],
  [/^EVENT.*is lost/, 'a1 b1 c1', [watched, states('c1'), events('x1', 'a1', 'b1', 'c1')]],
  [/^EVENT.*without b1/, 'a1 b1 c1', [watched, states('c1'), events('a1', 'c1')]],
  [/^EVENT.*needless/, 'a1 b1 c1', [watched, states('c1'), events('a1', 'gap', 'c1')]],
  [/^EVENT.*not got a1/, 'a1', [subscribe('p'), call('a'), run('a1', null), states('a1'), result('a1', null)]],
  [/^SERVED.*not ended/, '', [call('a')]],
  [/^SERVED.*timeout/, '', [call('a'), failed(true)], { ...outage, processes: ['q'] }],
  [/^SERVED.*timeout/, '', [call('a'), failed(true)], { ...outage, from: 5 }],
  [/^SERVED.*conflict/, '', [call('a'), failed(false, 'conflict')], outage],
  [null, 'a/n1 a1 b1', [inner('q'), outer, removal, erased('q')], stall],
  [/^SERVED.*conflict/, 'a/n1 a1 b1', [inner('q'), outer, removal, erased('q')]],
  [/^SERVED.*conflict/, 'a/n1 a1 b1', [inner('p'), outer, removal, erased('p')], outage],
  [/^SERVED.*conflict/, 'a/n1 a1 b1', [inner('q'), outer, erased('q'), removal], stall],
  [/^SERVED.*conflict/, 'a/n1 a1 b1', [inner('q'), outer, b, erased('q')], stall],
  [/^SERVED.*conflict/, 'a/n1 a1 b1', [inner('r', 'y'), outer, removal, inner('q')[1]!, erased('q')], stall],
  [null, 'a1 b1', [throwing, run('a1', null), result('a1', null), removal, erased('q')], stall],
  [/^SERVED.*conflict/, 'a1 b1', [throwing, run('a1', null), result('a1', null), b, erased('q')], stall],
  [
    /^SERVED.*conflict/,
    'b1 a1',
    [write('b1', null, [], { verb: 'remove' }), throwing, write('a1', null).slice(1), erased('q')],
    stall,
  ],
  [/^SERVED.*watcher/, '', [subscribe(), { event: 'unsubscribe', watcher: 'w', why: 'ShardLost' }]],
];

for (const [i, [violation, history, lines, struck]] of stories.entries()) {
  test(`story ${i + 1}: ${violation?.source ?? 'sound'}`, (t) => {
    const told = lines.flat().map((line, time) => ({ process: 'p', ...line, time }));
    const histories = { [key]: history.split(' ').filter(Boolean) };
    const faults = faultsIn({
      told,
      histories,
      errands: { roots: [], entries: [] },
      outages: struck ? [struck] : [],
      living: ['p', 'q'],
    });
    t.is(faults.length, violation ? 1 : 0, faults.join('\n'));
    if (violation) t.regex(faults[0]!, violation);
  });
}

/** A run of the root of the errand `e`. A try is `thrown`, `unknown`, `refused`, `broken`, `open`, or its entry's mark. */
const root = (run: string, ...tries: string[]): Line[] => [
  { event: 'errand', id: 'e', run, how: 'send', isRelayed: false },
  ...tries.flatMap((each, i): Line[] => {
    const isFailure = ['thrown', 'unknown', 'refused', 'broken'].includes(each);
    const end: TryEnd = isFailure ? { end: each as TryEnd['end'] } : { end: 'entered', mark: each };
    const begun: Line = { event: 'try', run, number: i + 1 };
    return each === 'open' ? [begun] : [begun, { event: 'tried', run, number: i + 1, ...end }];
  }),
];
const desk = (mark: string): Line[] => [
  { event: 'desk', id: 'e', mark, method: 'enter', throws: false, contextId: mark },
];

/** The one violation, or null; the marks of the entries; what was told. The runs `R` and `S` have committed. */
const errandStories: readonly (readonly [RegExp | null, string, Line[][]])[] = [
  [null, 'x', [root('q', 'thrown', 'x'), root('R', 'thrown', 'x')]],
  [null, 'x y', [root('R', 'unknown', 'y')]],
  [null, 'x y', [root('q', 'unknown', 'y'), root('R', 'x')]],
  [null, 'x y z', [root('q', 'unknown', 'unknown', 'open'), root('R', 'thrown', 'y')]],
  [null, '', [root('R', 'thrown', 'thrown')]],
  [null, 'x', [root('R', 'thrown', 'unknown')]],
  [null, 'x', [root('q', 'thrown', 'thrown'), root('R', 'x')]],
  [/^ONCE.*x and y/, 'x y', [root('q', 'thrown', 'x'), root('R', 'y')]],
  [/^ONCE.*x and y/, 'x y', [root('q', 'open'), root('R', 'refused', 'y')]],
  // an unknown outcome excuses nothing unless its try was repeated, and then one entry: its own
  [/^ONCE.*x and y/, 'x y', [root('q', 'unknown'), root('R', 'thrown', 'y')]],
  [/^ONCE.*x and y/, 'x y', [root('q', 'thrown', 'unknown', 'x'), root('R', 'y')]],
  [/^ONCE.*x and y and z/, 'x y z', [root('q', 'unknown', 'open'), root('R', 'unknown', 'z')]],
  [/^ONCE.*root/, 'x', [root('R', 'x'), root('S', 'x')]],
  [/^KEPT.*as x/, '', [root('R', 'x')]],
  [/^KEPT.*as x/, 'y', [root('R', 'unknown', 'x')]],
  [/^REFUSED.*after/, 'x', [root('q', 'open'), root('R', 'thrown', 'thrown'), desk('x')]],
  [/^REFUSED.*before/, 'x', [desk('x'), root('q', 'x'), root('R', 'thrown', 'thrown')]],
  [/^SERVED/, '', [root('q', 'broken')]],
];

for (const [i, [violation, marks, lines]] of errandStories.entries()) {
  test(`errand ${i + 1}: ${violation?.source ?? 'sound'}`, (t) => {
    const told = lines.flat().map((line, time) => ({ process: 'p', ...line, time }));
    const entries = marks.split(' ').flatMap((mark) => (mark ? { id: 'e', mark } : []));
    const faults = faultsIn({ told, histories: {}, errands: { roots: ['R', 'S'], entries }, outages: [], living: [] });
    t.is(faults.length, violation ? 1 : 0, faults.join('\n'));
    if (violation) t.regex(faults[0]!, violation);
  });
}

/** A try of the payment `p`, with its mark or its code. */
const pay = (amount: number, end: TryEnd['end'] | 'open', detail = '', isRepetition = false) => {
  const how = end === 'entered' || end === 'thrown' ? { mark: detail } : { code: detail };
  return (ticket: string): Line[] => [
    { event: 'pay', id: 'p', ticket, amount, isRepetition, isRelayed: false },
    ...(end === 'open' ? [] : [{ event: 'paid', ticket, end, ...how } as const]),
  ];
};
const [paid, lost] = [pay(1, 'entered', 'x'), pay(1, 'unknown', 'timeout')];

/** The one violation, or null; the marks of the bookings, all of the amount 1; the tries, one after the other. */
const paymentStories: readonly (readonly [RegExp | null, string, ReturnType<typeof pay>[]])[] = [
  [null, 'x', [pay(1, 'thrown', 'w'), lost, paid, pay(2, 'refused', 'conflict'), paid]],
  [null, '', [lost, pay(1, 'thrown', 'w', true), pay(1, 'thrown', 'w')]],
  [/^ONCE.*x and y/, 'x y', [lost, pay(1, 'entered', 'y', true)]],
  [/^KEPT/, '', [paid]],
  [/^ANSWER/, 'x', [paid, pay(1, 'thrown', 'w')]],
  [/^ANSWER/, '', [pay(1, 'thrown', 'v', true), pay(1, 'thrown', 'w')]],
  [/^CONFLICT/, 'x', [lost, pay(2, 'entered', 'x', true)]],
  [/^CONFLICT/, 'x', [paid, pay(2, 'thrown', 'w')]],
  [/^REFUSED.*repetition/, 'x', [lost, pay(1, 'thrown', 'w', true)]],
  [/^REFUSED.*each/, 'x', [pay(1, 'refused', 'timeout')]],
  [/^SERVED.*no other/, '', [pay(1, 'refused', 'conflict')]],
  [/^SERVED.*no other/, 'x', [paid, pay(2, 'refused', 'conflict'), pay(1, 'refused', 'conflict')]],
  [/^SERVED.*not ended/, '', [pay(1, 'open')]],
  [/^SERVED.*failed/, '', [pay(1, 'broken')]],
];

for (const [i, [violation, marks, tries]] of paymentStories.entries()) {
  test(`payment ${i + 1}: ${violation?.source ?? 'sound'}`, (t) => {
    const told = tries.flatMap((each, n) => each(`t${n}`)).map((line, time) => ({ process: 'p', ...line, time }));
    const bookings = marks.split(' ').flatMap((mark) => (mark ? { id: 'p', mark, amount: 1 } : []));
    const errands = { roots: [], entries: [] };
    const faults = faultsIn({ told, histories: {}, errands, bookings, outages: [], living: ['p'] });
    t.is(faults.length, violation ? 1 : 0, faults.join('\n'));
    if (violation) t.regex(faults[0]!, violation);
  });
}
