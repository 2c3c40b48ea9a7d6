/** The black box's judgement of increments. */
import test from 'ava';
import { Conditions } from '../../verification/history/conditions.js';
import type { Fact } from '../../verification/history/facts.js';
import { miscountsIn } from './black-box/counts.js';

/** `a1` counts 5 from 10 to 20 ms, and is killed at 100 ms. Then or before, `b1` counts too. */
function isWrong(count: number, asked: number, hasDisks = false): boolean {
  const facts: Fact[] = [
    { kind: 'started', at: 0, process: 'a1', machine: 'a' },
    { kind: 'started', at: 0, process: 'b1', machine: 'b' },
    { kind: 'ended', at: 100, process: 'a1', how: 'killed' },
  ];
  const setup = {
    machines: ['a', 'b'],
    hasVoters: true,
    hasDisks,
    groups: [{ name: 'map', isDurable: hasDisks }],
    notice: 0,
    bound: 0,
  };
  const counts = [
    { process: 'a1', count: 5, asked: 10, at: 20 },
    { process: 'b1', count, asked, at: asked + 10 },
  ];
  return miscountsIn(counts, new Conditions(facts, setup)).length > 0;
}

test('increments that overlap may return in either order, but not the same count', (t) => {
  t.deepEqual([isWrong(4, 15), isWrong(5, 15), isWrong(6, 15)], [false, true, false]);
});

test('a later increment returns a higher count, while a process or a disk has the earlier', (t) => {
  t.deepEqual([isWrong(4, 30), isWrong(6, 30), isWrong(1, 200), isWrong(1, 200, true)], [true, false, false, true]);
});
