/** A domain does not rest on the weight of a newcomer that may never know that it was let in (D22). */
import test from 'ava';
import { World } from './world.js';

const stateAt = (w: World, name: string) => w.get(name).membership.state;
/** In these worlds a life that ends has no successor. */
const hasEnded = (w: World, name: string): boolean => !w.processes.has(name);

/** Starts a node that hears nothing more once the domain lets it in. */
function letInUnaware(w: World, name: string): void {
  w.rule = ({ message }, to) => (to.name === name && message.kind === 'welcome' ? 'drop' : 'pass');
  w.start(name);
  w.until(`${name} is let in`, () => stateAt(w, 'a')?.nodes.some((node) => node.name === name) === true, 3000);
}

/** The node a wants a group, and weighs too little for one. */
function light(): World {
  const w = new World(1, { minimumWeight: 1.5 });
  w.restarts = false;
  w.start('a');
  w.joinGroup('a', 'g');
  w.until('a domain', () => w.settled(), 3000);
  return w;
}

test('the first group forms once the node that brings the weight knows that it is in', (t) => {
  const w = light();
  letInUnaware(w, 'b');
  w.run(3000);
  t.is(stateAt(w, 'a')?.groups.size, 0);
  w.rule = () => 'pass';
  w.until('the group', () => stateAt(w, 'a')?.groups.size === 1, 500);
  t.false(hasEnded(w, 'a'));
});

test('a domain without groups is given up if that node dies before it knows', (t) => {
  const w = light();
  letInUnaware(w, 'b');
  w.crash('b');
  w.run(1500);
  t.false(hasEnded(w, 'a'));
  w.run(1000);
  t.true(hasEnded(w, 'a'));
});

test('a domain waits for a node that was in, with groups or without', (t) => {
  for (const hasGroup of [true, false]) {
    const w = new World(1, { minimumWeight: 1.5 });
    w.restarts = false;
    w.startAll(['a', 'b']);
    w.until('two', () => w.settled(), 3000);
    if (hasGroup) w.joinGroup('a', 'g');
    w.run(500);
    const [oldest, other] = stateAt(w, 'a')!.nodes;
    w.crash(other!.name);
    w.run(20_000);
    t.false(hasEnded(w, oldest!.name));
  }
});

test('a node whose weight counts stays until the newcomer that replaces it knows that it is in', (t) => {
  const w = light();
  w.start('b');
  Object.assign(w.settings, { weight: 0 });
  w.startAll(['x', 'y']);
  w.until('four', () => w.settled(), 3000);
  Object.assign(w.settings, { weight: 1 });
  letInUnaware(w, 'c');
  w.leave('b');
  w.run(1000);
  t.is(stateAt(w, 'a')?.nodes.length, 5);
  w.rule = () => 'pass';
  w.until('b has left', () => stateAt(w, 'a')?.nodes.length === 4, 500);
});
