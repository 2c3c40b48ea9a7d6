/** The checker tells committed runs from others, and holds the library to what its callers were told. */
import test from 'ava';
import { type Deed, heldByBackup, type How, type Word } from '../told.js';
import { faultsIn } from './check.js';
import type { Lists } from './history.js';

const call = (id: string, how: How = 'call'): Word => ({ event: 'call', id, ticket: id, how, what: '' });
const answer = (mark: string): Word => ({ event: 'result', ticket: mark.charAt(0), marks: [mark] });
const failure = (mayHaveTakenEffect: boolean): Word => ({
  event: 'result',
  ticket: 'a',
  marks: [],
  failure: { code: 'timeout', message: '', mayHaveTakenEffect },
});
/** Appends the last digit to the others. */
const append = (text: string): Deed => ({ list: 'x', seen: [...text.slice(0, -1)], value: text.slice(-1) });
/** A mark begins with its unit, or with `v` for a visit. It ends with `!` if the run throws. */
const end = (mark: string, ...deeds: Deed[]): Word => ({
  event: mark.startsWith('v') ? 'visited' : 'return',
  id: mark.charAt(0),
  mark,
  deeds,
  hasThrown: mark.endsWith('!'),
});
const root = (...visits: string[]): Word[] => [end('a1', { visits }), answer('a1')];
const shown = (text: string): Word => ({ event: 'shown', watcher: 'w', list: 'x', seen: [...text] });
const twice = [end('a1', append('1')), end('a2', append('12')), answer('a2')];
const sending = [call('b', 'send'), end('v!', { post: 'b' }), ...root('v!'), end('b1', append('1'))];

/** The violations, the last list, and what follows the call `a`. */
const stories: Record<string, [string, string, Word[]]> = {
  'a run that gives way': ['', '2', [end('a1', append('1')), end('a2', append('2')), answer('a2')]],
  'two runs that commit': ['ONCE', '12', twice],
  'parallel visits in the other order': [
    '',
    '12',
    [end('v', append('12')), end('v2', append('1')), ...root('v', 'v2')],
  ],
  'parallel visits in no order': [
    'LOST-WRITE INTERNAL',
    '2',
    [end('v', append('1')), end('v2', append('2')), ...root('v', 'v2')],
  ],
  'a visit that is rolled back': ['', '', [end('v', append('1')), end('v!', { visits: ['v'] }), ...root('v!')]],
  'a visit that outlives its error': ['ABORTED-WRITE', '1', [end('v!', append('1')), ...root('v!')]],
  'a send that outlives a rollback': ['POST', '1', sending],
  'a lost send': ['POST', '', [call('b', 'send'), end('a1', { post: 'b' }), answer('a1')]],
  'a failure without a fault': ['SERVED', '1', [end('a1', append('1')), failure(true)]],
  'a commit after a refusal': ['REFUSED SERVED', '1', [end('a1', append('1')), failure(false)]],
  'a call without an end': ['SERVED', '', []],
  'a watcher of an aborted append': ['WATCH', '', [end('a!', append('1')), shown('1'), answer('a!')]],
  'a watcher of half a commit': ['WATCH', '12', [end('a1', append('1'), append('12')), shown('1'), answer('a1')]],
  'a watcher that goes back': ['WATCH', '1', [end('a1', append('1')), shown('1'), shown(''), answer('a1')]],
  'a stale read': [
    'REAL-TIME',
    '1',
    [end('a1', append('1')), answer('a1'), call('b'), end('b1', { list: 'x', seen: [] }), answer('b1')],
  ],
};

for (const [what, [expected, list, words]] of Object.entries(stories)) {
  test(`${what}: ${expected || 'no violation'}`, (t) => {
    const told = [call('a'), ...words].map((word) => ({ ...word, process: 'p', time: 0 }));
    const faults = faultsIn({ told, lists: { x: [...list] }, outages: [], living: ['p'] });
    t.is(faults.map((line) => line.split(':')[0]).join(' '), expected);
  });
}

/** The names of the violations. With `began`, the lists are those of a backup that began before the word at this place. */
function namesIn(words: Word[], lists: Lists, began = Infinity): string[] {
  const told = heldByBackup(
    words.map((word, time) => ({ ...word, process: 'p', time })),
    began,
  );
  return faultsIn({ told, lists, outages: [], living: [] }).map((line) => line.split(':')[0]!);
}

const unit = (id: string, ...deeds: Deed[]): Word[] => [call(id), end(id, ...deeds), answer(id)];

test('a unique value is refused while it is held, and granted afterwards', (t) => {
  const gain = unit('a', { list: 'x', seen: [], value: '1#red' });
  const drop = unit('b', { list: 'x', seen: ['1#red'], value: '2#' });
  const grant = unit('c', { list: 'y', seen: [], value: '3#red' });
  const about = { id: 'd', token: 'red' };
  const refusal: Word[] = [call('d'), { event: 'claim', list: 'y', ...about }, { event: 'refusal', ...about }];
  const lists = { x: ['1#red', '2#'], y: ['3#red'] };
  t.deepEqual(namesIn([gain, refusal, drop, grant].flat(), lists), []);
  t.deepEqual(namesIn([gain, grant, drop].flat(), lists), ['TWO-HOLDERS']);
  t.deepEqual(namesIn([gain, drop, refusal, grant].flat(), lists), ['NOT-TAKEN']);
});

test('a backup may lack only a whole transaction that had not answered', (t) => {
  const words = unit('a', append('1'), { list: 'y', seen: [], value: '2' });
  t.deepEqual(namesIn(words, {}, 2), []);
  t.deepEqual(namesIn(words, { x: ['1'], y: ['2'] }, 2), []);
  t.deepEqual(namesIn(words, { x: ['1'] }, 2), ['LOST-WRITE']);
  t.deepEqual(namesIn(words, {}, 3), ['LOST-WRITE', 'LOST-WRITE']);
});
