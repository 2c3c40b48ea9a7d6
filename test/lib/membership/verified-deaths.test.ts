/** With verified deaths a survivor may go on alone. These rules keep it from contradicting what the dead have decided. */
import test from 'ava';
import { noteDeath } from '../../../lib/membership/membership.js';
import { World } from './world.js';

/** A settled domain of a, b and c, in that order of age. */
function trio(): World {
  const w = new World(1, { quorum: 'verified-deaths', process: 'a process' });
  for (const name of ['a', 'b', 'c']) {
    w.start(name);
    w.until('in', () => w.settled(), 2000);
  }
  w.run(2000);
  return w;
}

/** Kills a and b, and lets the system confirm that to c. */
function killAllButC(w: World): void {
  const c = w.get('c');
  const dead = ['a', 'b'].map((name) => w.get(name).membership.id);
  w.crash('a');
  w.crash('b');
  w.run(300);
  for (const id of dead) w.step(c, () => noteDeath(c.membership, id, w.now));
  w.run(3000);
}

const sizeAt = (w: World, name: string) => w.get(name).membership.config?.nodes.length;
const lineageAt = (w: World, name: string) => w.get(name).membership.config?.id;

test('D14: a majority decides nothing without the vote of a node that it hears', (t) => {
  const w = trio();
  w.rule = ({ message }, to) => (message.kind === 'accept' && to.name === 'c' ? 'drop' : 'pass');
  w.joinGroup('a', 'stock');
  w.run(500);
  t.false(w.get('a').membership.config?.groups.has('stock'));
  w.rule = () => 'pass';
  w.until('the group', () => w.get('a').membership.config?.groups.has('stock') === true, 2000);
});

test('D15: a survivor that was awake goes on alone in its lineage', (t) => {
  const w = trio();
  const lineage = lineageAt(w, 'c');
  killAllButC(w);
  t.is(sizeAt(w, 'c'), 1);
  t.is(lineageAt(w, 'c'), lineage);
});

test('D15: a survivor that has slept through its exclusion decides nothing more in its lineage', (t) => {
  const w = trio();
  w.rule = (_, to) => (to.name === 'c' ? 'drop' : 'pass');
  w.stall('c', 3000);
  w.run(2990);
  t.is(sizeAt(w, 'a'), 2);
  const lineage = lineageAt(w, 'a');
  killAllButC(w);
  t.is(sizeAt(w, 'c'), 1);
  t.not(lineageAt(w, 'c'), lineage);
});

for (const [cut, counts] of [
  [500, true],
  [2000, false],
] as const) {
  test(`D15: after a cut of ${cut} ms, an old packet makes ${counts ? 'a' : 'no'} death count`, (t) => {
    const w = trio();
    const { id, number } = w.get('c').membership.config!;
    w.partition(['a', 'b'], ['c']);
    w.run(cut);
    t.is(sizeAt(w, 'a'), counts ? 3 : 2);
    // a connection delivers what it has held since the cut began
    for (const name of 'ab') w.hear(w.get(name), 'c', number);
    killAllButC(w);
    t.is(sizeAt(w, 'c'), 1);
    t.is(lineageAt(w, 'c') === id, counts);
  });
}

test('D15: a stall that a large domain probes late is no cut, so deaths count right after it', (t) => {
  const w = new World(1, { quorum: 'verified-deaths', process: 'a process' });
  w.watch = ({ membership }, output) => {
    if (output.kind !== 'confirm' || [...w.processes.values()].some((one) => one.membership.id === output.who)) return;
    noteDeath(membership, output.who, w.now);
  };
  w.startAll([...'abcdefghijklmnopqr']);
  w.until('in', () => w.settled(), 8000);
  w.run(3000);
  const names = w.get('a').membership.config!.nodes.map(({ name }) => name);
  const [second, third, youngest] = [names[1]!, names[2]!, names.at(-1)!];
  const lineage = lineageAt(w, youngest);
  w.stall(second, 1100);
  w.run(500);
  w.stall(third, 1700);
  w.run(700);
  for (const name of names) if (name !== third && name !== youngest) w.crash(name);
  w.run(6000);
  t.is(sizeAt(w, youngest), 2);
  t.is(lineageAt(w, youngest), lineage);
});

test('D13: a node that wakes founds no lineage while the node that has shown a later configuration only stalls', (t) => {
  const w = trio();
  w.isOneMachine = false;
  const [lineage, dead] = [lineageAt(w, 'a'), w.get('c').membership.id];
  w.watch = ({ membership }, output) => {
    if (output.kind === 'confirm' && output.who === dead && !w.processes.has('c')) noteDeath(membership, dead, w.now);
  };
  w.stall('a', 2500);
  w.run(2400);
  w.crash('c');
  w.run(120);
  w.stall('b', 8000);
  w.run(7900);
  t.is(lineageAt(w, 'a'), lineage);
  w.until('a to be let in again', () => w.settled(), 15_000);
  t.is(lineageAt(w, 'b'), lineage);
});
