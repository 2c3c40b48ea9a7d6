/** A node leaves quickly and suspects nobody. It succeeds whoever else leaves or dies. All nodes may leave. */
import test from 'ava';
import type { Process } from './world.js';
import { World, p2pMessages } from './world.js';

const kinds = ({ outputs }: Process) => outputs.map((output) => output.kind);

function domainOf(count: number, seed = count): World {
  const w = new World(seed);
  for (const name of p2pMessages(count)) {
    w.start(name);
    w.until('in', () => w.settled(), 2000);
  }
  return w;
}

test('a node leaves quickly, nobody suspects it, and its last event is its leave', (t) => {
  for (const leaver of ['a', 'b', 'e']) {
    const times = Array.from({ length: 11 }, (_, seed) => {
      const w = domainOf(5, seed);
      const process = w.get(leaver);
      w.leave(leaver);
      const millis = w.until('four', () => w.settled() && w.processes.size === 4, 2000);
      t.is(kinds(process).at(-1), 'left');
      w.run(3000);
      t.is(kinds(process).at(-1), 'left');
      for (const other of w.processes.values()) t.false(kinds(other).includes('suspect'));
      return millis;
    }).sort((one, other) => one - other);
    // two proposals at the same moment cost a second attempt
    t.true((times[5] ?? NaN) < 150 && (times[10] ?? NaN) < 250, `${leaver}: ${times.join()}`);
  }
});

test('either of two nodes may leave, and the last one too', (t) => {
  for (const leaver of ['a', 'b']) {
    const w = domainOf(2);
    w.leave(leaver);
    w.until('one', () => w.settled() && w.processes.size === 1, 2000);
    const last = [...w.processes.values()][0] as Process;
    w.leave(last.name);
    w.until('none', () => w.processes.size === 0, 1000);
    t.is(kinds(last).at(-1), 'left');
  }
});

test('all nodes may leave at once', (t) => {
  for (const count of [2, 3, 5]) {
    const w = domainOf(count);
    const all = p2pMessages(count).map((name) => w.get(name));
    for (const { name } of all) w.leave(name);
    w.until('none', () => w.processes.size === 0, 3000);
    for (const process of all) t.is(kinds(process).at(-1), 'left');
  }
});

test('a node that has not joined yet leaves at once', (t) => {
  const w = new World(1);
  const a = w.start('a');
  w.run(100);
  w.leave('a');
  t.deepEqual(kinds(a), ['left']);
});

test('a leaver that nobody answers leaves in the end', (t) => {
  const w = domainOf(3);
  const c = w.get('c');
  w.partition(['a', 'b'], ['c']);
  w.leave('c');
  w.run(9000);
  t.false(kinds(c).includes('left'));
  w.run(2000);
  t.is(kinds(c).at(-1), 'left');
});

test('leavers still vote to exclude the dead', (t) => {
  const w = domainOf(5);
  w.crash('d');
  w.crash('e');
  w.run(400);
  w.leave('a');
  w.leave('b');
  w.until('one', () => w.settled(['c']) && w.processes.size === 1, 5000);
  t.pass();
});

test('a leaver stays until a node that has just died is excluded', (t) => {
  for (let millis = 0; millis <= 200; millis += 10) {
    for (const [leaver, dead, other] of [
      ['a', 'b', 'c'],
      ['c', 'a', 'b'],
    ] as const) {
      const w = domainOf(3);
      w.run(millis);
      w.crash(dead);
      w.run(1);
      w.leave(leaver);
      w.until(`one, ${millis} ms on`, () => w.settled([other]) && w.processes.size === 1, 5000);
    }
  }
  t.pass();
});

test('a leave succeeds though the proposer dies', (t) => {
  const w = domainOf(5);
  const c = w.get('c');
  w.rule = ({ message }) => (message.kind === 'accepted' ? 'drop' : 'pass');
  w.leave('c');
  w.until('it is proposed', () => w.get('a').membership.instance.proposer.kind === 'proposing', 200);
  w.run(10);
  w.crash('a');
  w.rule = () => 'pass';
  w.until('three', () => w.settled(['b', 'd', 'e']), 5000);
  t.is(kinds(c).at(-1), 'left');
});

test("a leaver waits for a frozen node that alone keeps the group's state", (t) => {
  for (const leaver of ['a', 'b']) {
    const w = domainOf(2);
    const other = leaver === 'a' ? 'b' : 'a';
    for (const name of ['a', 'b']) w.joinGroup(name, 'g');
    w.run(500);
    const { id } = w.get(other).membership;
    w.stall(other, 4000);
    w.leaveAll(leaver, 'g', 2000);
    w.run(3900);
    t.true(w.processes.has(leaver), 'it waits');
    w.until('one', () => w.settled([other]) && w.processes.size === 1, 4000);
    t.is(w.get(other).membership.id, id, 'the same life as before');
  }
});
