/** D17: a quorum that lacks only weight goes on when nodes come that make up for it. */
import test from 'ava';
import { isQuorate } from '../../../lib/membership/membership.js';
import { World } from './world.js';

/** a and b need the weight of c, which has died before it learned that it is in. */
function restingOnDeadJoiner(): World {
  const w = new World(1, { minimumWeight: 2 });
  w.startAll(['a', 'b']);
  w.until('two', () => w.settled(), 3000);
  w.rule = ({ message }) => (message.kind === 'welcome' ? 'drop' : 'pass');
  w.start('c');
  w.until('three', () => w.get('a').membership.config?.nodes.length === 3, 3000);
  w.crash('c');
  w.rule = () => 'pass';
  w.until('a lack of weight', () => !isQuorate(w.get('a').membership), 5000);
  return w;
}

for (const [who, name] of [
  ['its successor', 'c'],
  ['another node', 'd'],
] as const) {
  test(`${who} makes up for the weight of a dead joiner`, (t) => {
    const w = restingOnDeadJoiner();
    const a = w.get('a');
    // these offers come first, and must not take the room
    Object.assign(w.settings, { weight: 0 });
    w.startAll(['x', 'y']);
    w.run(1000);
    Object.assign(w.settings, { weight: 1 });
    w.start(name);
    w.until('all', () => w.settled(), 5000);
    t.true(isQuorate(a.membership));
  });
}

test('a node without weight changes nothing in a domain that lacks weight', (t) => {
  const w = restingOnDeadJoiner();
  const { config } = w.get('a').membership;
  Object.assign(w.settings, { weight: 0 });
  w.start('d');
  w.run(10_000);
  t.is(w.get('a').membership.config, config);
});

test('D17: nodes leave only while those that stay have more than the minimum weight', (t) => {
  const w = new World(1, { minimumWeight: 2 });
  w.startAll(['a', 'b', 'c', 'd']);
  w.until('four', () => w.settled(), 5000);
  w.run(300);
  w.leave('c');
  w.leave('d');
  w.run(500);
  t.is(w.get('a').membership.config?.nodes.length, 3);
});
