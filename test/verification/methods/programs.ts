/** The methods to try: well-known ones, all the smallest, and random ones. */
import { chance, integer, pick, type SimulationRandom } from '../../../transport/simulation/random.js';
import type { Call, Code, Method, Program, Turns } from './code.js';

function call(cell: Call['cell'], method: Call['method'], rest: Partial<Call> = {}): Call {
  return { op: 'call', cell, method, item: 'tea', fails: [], lags: [], ...rest };
}

const add = (cell: Call['cell'], item = 'tea'): Code => call(cell, 'add', { item });
const flaky = (): Code => call('y', 'add', { fails: [0] });
const fetch = (fails: Turns = [0]): Code => ({ op: 'fetch', fails });
const charge = (fails: Turns = []): Code => ({ op: 'charge', fails });
const toss = (isStep: boolean): Code => ({ op: 'toss', isStep, heads: [0] });
const sleep = (lags: Turns): Code => ({ op: 'sleep', lags });
const sequence = (...parts: Code[]): Code => parts.reduce((first, second) => ({ op: 'sequence', first, second }));
const all = (first: Code, second: Code): Code => ({ op: 'all', first, second });
const race = (first: Code, second: Code): Code => ({ op: 'race', first, second });
const branch = (first: Code, odd: Code, even: Code): Code => ({ op: 'if', first, odd, even });
const rescue = (first: Code, handler: Code): Code => ({ op: 'try', first, handler, end: 'return' });
const undo = (first: Code, handler: Code): Code => ({ op: 'try', first, handler, end: 'rethrow' });
const method = (name: string, body: Code, commits = true): Method => ({ op: 'method', name, commits, body });
const program = (title: string, body: Code): Program => ({ title, method: method('order', body) });

/** Only a whole body may throw afresh, and its risk must be an atom: otherwise it has not undone all its work. */
function saga(what: 'stock' | 'credit', risk: Code, end: 'rethrow' | 'afresh'): Code {
  return sequence({ op: 'move', what, by: -1 }, { op: 'try', first: risk, handler: { op: 'move', what, by: 1 }, end });
}

const withdrawal = (how: 'get' | 'read'): Code =>
  branch(call('x', how), sequence(call('x', 'take'), add('y')), call('y', 'get'));
const transfer = (): Code => sequence(call('x', 'take'), undo(flaky(), add('x', 'refund')));

const flat: readonly Program[] = [
  program('withdraw and deposit', sequence(call('x', 'take'), add('y'))),
  program('equal calls', sequence(add('x'), all(add('x'), add('x')))),
  program('tea and cake', all(sequence(sleep([0]), add('x')), sequence(sleep([1]), add('x', 'cake')))),
  program('tea fails beside cake', all(flaky(), add('y', 'cake'))),
  program(
    'cake overtakes tea in the retry',
    all(sequence(sleep([1]), call('y', 'add', { fails: [0], lags: [0] })), sequence(sleep([0]), add('y', 'cake'))),
  ),
  program('look, then withdraw', withdrawal('get')),
  program('read, then withdraw', withdrawal('read')),
  program('withdraw, then stumble', sequence(withdrawal('get'), fetch())),
  program('voucher or card', branch(toss(false), add('x', 'voucher'), add('y', 'card'))),
  program('voucher or nothing', branch(toss(false), add('x', 'voucher'), call('y', 'get'))),
  program('voucher or card, by a step', branch(toss(true), add('x', 'voucher'), add('y', 'card'))),
  program('card if the voucher fails', rescue(flaky(), add('x', 'card'))),
  program(
    'the faster one decides',
    branch(race(call('x', 'get', { lags: [0] }), add('y')), add('y', 'cake'), sequence(add('x'), add('y'))),
  ),
  program('own retry', sequence({ op: 'retry', first: flaky() }, add('x'))),
  program('charge and book', sequence(charge(), flaky(), charge([0]))),
  program('transfer with a refund', transfer()),
  program('a step, then a transfer', sequence(charge(), transfer())),
  { ...program('saga around a call', saga('stock', flaky(), 'rethrow')), saga: 'plain' },
  { ...program('saga around a fetch', saga('stock', fetch(), 'rethrow')), saga: 'plain' },
  { ...program('saga afresh', saga('stock', flaky(), 'afresh')), saga: 'afresh' },
  { ...program('saga of steps afresh', saga('credit', charge([0]), 'afresh')), saga: 'afresh' },
  program('afresh with a call under way', {
    op: 'try',
    first: all(add('x'), fetch()),
    handler: toss(false),
    end: 'afresh',
  }),
];

function atDesk(inner: Program): Program {
  return { ...inner, ...program(`${inner.title}, at a desk`, method('desk', inner.method.body)) };
}

/** Methods as people write them, each at an order and at a desk. */
export const classics: readonly Program[] = [...flat, ...flat.map(atDesk)];

/** Each way to join two of seven atoms, and each branch on one. */
export function smallest(): Program[] {
  const atoms = [() => call('x', 'get'), () => call('x', 'read'), () => call('x', 'take'), flaky, fetch, charge];
  atoms.push(() => method('desk', add('x')));
  const pairs = [sequence, all, race, rescue, undo].flatMap((join) =>
    atoms.flatMap((first) => atoms.map((second) => join(first(), second()))),
  );
  const branches = atoms.map((atom) => branch(atom(), add('x'), add('y')));
  return [...pairs, ...branches].map((body) => program('smallest', body));
}

/** A method with two to about six atoms. Half of them take no outside input but by steps. */
export function drawProgram(random: SimulationRandom): Program {
  const looksOutside = chance(random, 0.5);
  const turns = (): Turns => pick(random, [[0], [0], [1], [0, 1], [0, 2]]);
  const rarely = (): Turns => (chance(random, 0.25) ? turns() : []);
  let desks = 0;

  function atom(): Code {
    if (looksOutside && chance(random, 0.3)) return pick(random, [toss(false), fetch(turns()), sleep(turns())]);
    if (chance(random, 0.15)) return pick(random, [toss(true), charge(rarely())]);
    const cell = pick(random, ['x', 'y'] as const);
    if (chance(random, 0.12)) return call(cell, 'read');
    const rest = { item: pick(random, ['tea', 'cake']), fails: rarely(), lags: rarely() };
    return call(cell, pick(random, ['get', 'add', 'add', 'take'] as const), rest);
  }

  function body(size: number, mayNest: boolean): Code {
    if (chance(random, 0.9)) return code(size, mayNest);
    return saga(pick(random, ['stock', 'credit'] as const), atom(), pick(random, ['rethrow', 'afresh'] as const));
  }

  function code(size: number, mayNest: boolean): Code {
    if (mayNest && chance(random, 0.2)) return method(`desk${++desks}`, body(size, false), chance(random, 0.6));
    if (size <= 2 && chance(random, 0.08)) return { op: 'retry', first: code(size, mayNest) };
    if (size === 1) return atom();
    const left = integer(random, 1, size - 1);
    const first = code(left, mayNest);
    const second = code(size - left, mayNest);
    if (chance(random, 0.2)) return branch(first, second, atom());
    return pick(random, [sequence, sequence, sequence, all, all, race, rescue, undo])(first, second);
  }

  return { title: 'random', method: method('order', body(integer(random, 2, 6), true), chance(random, 0.8)) };
}
