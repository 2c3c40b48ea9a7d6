/** D17: nodes without a weight do not go on by themselves. */
import test from 'ava';
import { isQuorate } from '../../../lib/membership/membership.js';
import { World } from './world.js';

/** a and b have no weight. They are a quorum without c, which has one, and has crashed. */
function withoutWeight(): World {
  const w = new World(1, { weight: 0 });
  w.startAll(['a', 'b']);
  w.until('two', () => w.settled(), 3000);
  Object.assign(w.settings, { weight: 1 });
  w.start('c');
  w.until('three', () => w.settled(), 3000);
  w.crash('c');
  w.run(5000);
  return w;
}

test('D17: a quorum without a weight waits, and admits no further node without one', (t) => {
  const w = withoutWeight();
  const { membership } = w.get('a');
  const { config } = membership;
  t.false(isQuorate(membership));
  Object.assign(w.settings, { weight: 0 });
  w.start('d');
  w.run(10_000);
  t.is(membership.config, config);
});

for (const [who, name] of [
  ['its successor', 'c'],
  ['another node', 'd'],
] as const) {
  test(`D17: ${who} makes up for the weight of a dead node`, (t) => {
    const w = withoutWeight();
    w.start(name);
    w.until('all', () => w.settled(), 5000);
    t.true(isQuorate(w.get('a').membership));
  });
}
