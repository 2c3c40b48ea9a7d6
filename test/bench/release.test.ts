/** How two versions are compared. */
import test from 'ava';
import type { Series } from '../../bench/release/measure.js';
import { compare } from '../../bench/release/report.js';

function series(programs: string, values: number[], unit: Series['unit'] = 'a second'): Series {
  return { row: 'row', programs, unit, values, cpus: values };
}

test('a higher rate is quicker, and a longer time slower', (t) => {
  const twice = (unit: Series['unit']) => compare([series('new', [2], unit), series('old', [1], unit)], 'new');
  t.like(twice('a second'), [{ speed: { median: 2 }, cpu: { median: 2 }, verdict: 'quicker' }]);
  t.like(twice('median µs'), [{ speed: { median: 0.5 }, cpu: { median: 2 }, verdict: 'slower' }]);
});

test('turns are divided pair by pair, whichever version begins a set', (t) => {
  const all = [series('new', [1, 10]), series('old', [2, 20]), series('old', [200, 8]), series('new', [100, 4])];
  t.like(compare(all, 'new'), [{ pairs: 4, speed: { low: 0.5, median: 0.5, high: 0.5 } }]);
});

test('a difference within the spread gets no verdict', (t) => {
  const all = [series('new', [1, 6, 7, 10, 90]), series('old', [10, 10, 10, 10, 10])];
  t.like(compare(all, 'new'), [{ speed: { low: 0.6, median: 0.7, high: 1 }, verdict: undefined }]);
});
