/** Which addresses a TCP mesh connects to, and when. The tests need no socket, as the time is an argument. */
import test from 'ava';
import { seedDialsMax } from '../../lib/limits.js';
import { addressFault } from '../../transport/addresses.js';
import { Targets } from '../../transport/mesh/targets.js';

const self = '10.0.0.1:7000';
const [one, two] = ['10.0.0.2:7000', '10.0.0.3:7000'];

/** The addresses that are due, with nobody connected but these. */
function due(targets: Targets, now: number, ...linked: string[]): string[] {
  return targets.due(now, (peer) => linked.includes(peer)).map(({ key }) => key);
}

test('a node connects to seeds, nodes and liveness connections, but never to itself or twice', (t) => {
  const targets = new Targets(self, addressFault);
  targets.setSeeds([self, one]);
  targets.setNodes([self, two, 'nonsense']);
  targets.tether(['10.0.0.4:7000']);
  t.deepEqual(due(targets, 0).sort(), [one, two, '10.0.0.4:7000']);
  t.deepEqual(due(targets, 0, two, '10.0.0.4:7000'), [one]);
  targets.at(one).isDialled = true;
  t.deepEqual(due(targets, 0, two, '10.0.0.4:7000'), []);
});

test('an absent seed is a fault only when that has lasted, and soon only at a node that has met nobody', (t) => {
  const targets = new Targets(self, addressFault);
  const seed = targets.at(one);
  const faultsAt = (...times: number[]): boolean[] => times.map((now) => targets.noteAbsence(seed, now));
  t.deepEqual(faultsAt(1000, 5999, 6000), [false, false, true]);
  targets.noteLink(one);
  t.deepEqual(faultsAt(100_000, 159_999, 160_000), [false, false, true]);
  targets.noteAnswer(seed, two, 170_000);
  t.deepEqual(faultsAt(180_000), [false]);
});

test('a node tries a failing target ever later, and soon again after a connection', (t) => {
  const targets = new Targets(self, addressFault);
  targets.setNodes([one]);
  const target = targets.at(one);
  let now = 0;
  for (const wait of [100, 200, 400, 800, 1000, 1000]) {
    targets.noteFailure(target, 'refused', now);
    t.deepEqual(due(targets, now + wait - 1), []);
    now += wait;
    t.deepEqual(due(targets, now), [one]);
  }
  targets.noteLink(one);
  targets.noteFailure(target, 'refused', now);
  t.deepEqual(due(targets, now + 100), [one]);
});

test('a node tries an address again if another, connected node answered there', (t) => {
  const targets = new Targets(self, addressFault);
  const balanced = '10.0.0.9:7000';
  targets.setSeeds([balanced]);
  targets.noteAnswer(targets.at(balanced), one, 0);
  t.deepEqual(due(targets, 99, one), []);
  t.deepEqual(due(targets, 100, one), [balanced]);
});

test('a node tries a limited number of seeds at once, and all in turn', (t) => {
  const targets = new Targets(self, addressFault);
  const seeds = Array.from({ length: 3 * seedDialsMax }, (_, i) => `10.0.1.${i % 250}:${7000 + Math.floor(i / 250)}`);
  targets.setSeeds(seeds);
  const tried = new Set<string>();
  for (let turn = 0; turn < 3; turn++) {
    const now = due(targets, turn);
    t.is(now.length, seedDialsMax);
    for (const each of now) tried.add(each);
  }
  t.is(tried.size, seeds.length);
});

test('a seed counts as free if nobody or only this node listens there, but not if it is silent', (t) => {
  const targets = new Targets(self, addressFault);
  const seed = targets.at(one);
  targets.noteFailure(seed, 'refused', 0);
  t.true(seed.isFree);
  seed.muteSince = 5;
  targets.noteFailure(seed, 'mute', 10);
  t.deepEqual([seed.isFree, seed.muteSince], [false, 5]);
  targets.noteAnswer(seed, self, 20);
  t.deepEqual([seed.isFree, seed.muteSince], [true, null]);
});

test('the targets are settled once no attempt is under way', (t) => {
  const targets = new Targets(self, addressFault);
  const target = targets.at(one);
  target.isDialled = true;
  t.false(targets.isSettled);
  target.isDialled = false;
  t.true(targets.isSettled);
});
