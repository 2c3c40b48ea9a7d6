/** The checker tells committed runs from others, and holds the library to what its callers were told. */
import test from 'ava';
import type { Deed, How, Word } from '../told.js';
import { faultsIn } from './check.js';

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
