/**
 * Groups in the configuration of the domain: how members join, leave and come back, what happens if settings differ,
 * the founding, and the dead.
 */
import test from 'ava';
import type { Config } from '../../../lib/membership/configuration.js';
import { World, p2pMessages, plain } from './world.js';

const configOf = (w: World, name: string) => w.get(name).membership.config as Config;
const membersOf = (w: World, group: string) =>
  configOf(w, 'a')
    .groups.get(group)
    ?.members.map(({ node }) => node.slice(0, 1)) ?? [];

function domainOf(count: number, settings = {}): World {
  const w = new World(count, settings);
  for (const name of p2pMessages(count)) {
    w.start(name);
    w.until('in', () => w.settled(), 2000);
  }
  return w;
}

test('a group lists its members by age, and numbers its view after the configuration change', (t) => {
  const w = domainOf(3);
  w.joinGroup('b', 'red');
  w.run(100);
  w.joinGroup('a', 'red');
  w.run(100);
  t.deepEqual(membersOf(w, 'red'), ['b', 'a']);
  const group = configOf(w, 'c').groups.get('red');
  const number: number = configOf(w, 'c').number;
  t.is(Number(group?.view), number);
  t.is(Number(group?.members[1]?.joined), number);
});

test('a handful of configuration changes creates a thousand groups', (t) => {
  const w = domainOf(2);
  const before = configOf(w, 'a').number;
  for (let i = 0; i < 1000; i++) w.joinGroup('b', `group ${i}`);
  w.until('all', () => configOf(w, 'a').groups.size === 1000, 3000);
  t.true(configOf(w, 'a').number - before < 10);
  t.is(new Set([...configOf(w, 'a').groups.values()].map(({ id }) => id)).size, 1000);
});

test('a group refuses a member with other settings, and tells it the right ones', (t) => {
  const w = domainOf(2);
  w.joinGroup('a', 'red', plain);
  w.run(200);
  w.joinGroup('b', 'red', { ...plain, order: 'total' });
  const refusal = w.get('b').outputs.at(-1);
  t.true(refusal?.kind === 'group-refused' && refusal.why.includes('fifo') && refusal.why.includes('total'));
  w.run(1000);
  t.deepEqual(membersOf(w, 'red'), ['a']);
});

test('a domain refuses one of two nodes that create a group with different settings', (t) => {
  const w = domainOf(3);
  w.joinGroup('b', 'red', plain);
  w.joinGroup('c', 'red', { ...plain, kind: 'replicated' });
  w.run(1000);
  t.is(membersOf(w, 'red').length, 1);
  const refused = ['b', 'c'].filter((name) => w.get(name).outputs.some((output) => output.kind === 'group-refused'));
  t.is(refused.length, 1);
});

test('a node that leaves a group and joins it again is a new member', (t) => {
  for (const name of ['a', 'b']) {
    const w = domainOf(2);
    w.joinGroup(name, 'red');
    w.run(200);
    const first = configOf(w, 'a').groups.get('red');
    w.leaveGroup(name, 'red');
    w.joinGroup(name, 'red');
    w.run(500);
    const second = configOf(w, 'a').groups.get('red');
    t.is(second?.members.length, 1);
    t.true((second?.members[0]?.joined ?? 0) > (first?.members[0]?.joined ?? 0));
    t.not(second?.id, first?.id);
  }
});

test('a withdrawn join does not come back with a late packet', (t) => {
  const w = new World(1);
  w.startAll(['a', 'b']);
  w.until('two', () => w.settled(), 2000);
  w.weather = { loss: 0.1, duplication: 0.5, delayMin: 0.1, delayMax: 150 };
  for (let i = 0; i < 30; i++) {
    w.joinGroup('b', 'red');
    w.run(w.below(300));
    w.leaveGroup('b', 'red');
    w.run(w.below(300));
  }
  w.run(2000);
  const number = configOf(w, 'a').number;
  t.deepEqual(membersOf(w, 'red'), []);
  w.run(3000);
  t.is(configOf(w, 'a').number, number);
});

test('the proposer ignores a request that a later configuration change has overtaken', (t) => {
  const w = domainOf(2);
  const { id, number: at } = configOf(w, 'b');
  w.joinGroup('b', 'red');
  w.run(300);
  w.leaveGroup('b', 'red');
  w.run(300);
  const number = configOf(w, 'a').number;
  const node = w.get('b').membership.id;
  w.get('a').membership.requests.clear();
  w.inject('b', 'a', {
    kind: 'request',
    domain: id,
    at,
    changes: [{ kind: 'group-join', group: 'red', node, settings: plain }],
  });
  w.run(1000);
  t.is(configOf(w, 'a').number, number);
});

test('one new view serves the barriers of many members, though requests are lost', (t) => {
  const w = domainOf(4);
  for (const name of ['a', 'b', 'c', 'd']) {
    w.joinGroup(name, 'red');
    w.run(200);
  }
  const before = configOf(w, 'a').groups.get('red');
  for (const name of ['a', 'b', 'c']) w.endView(name, 'red');
  w.run(300);
  const next = configOf(w, 'a').groups.get('red');
  t.deepEqual({ ...next, view: 0 }, { ...before, view: 0 }, 'the members are the same');
  const number: number = configOf(w, 'a').number;
  t.is(number, Number(before?.view) + 1, 'one decree');
  t.is(Number(next?.view), number);
  for (const name of ['a', 'b', 'c', 'd']) t.is(w.get(name).membership.pendingChanges.barriers.size, 0);

  // the proposer dies before it has heard of the wish
  w.restarts = false;
  w.crash('a');
  w.endView('d', 'red');
  w.until('a view without a', () => configOf(w, 'b').groups.get('red')?.members.length === 3, 3000);
  w.run(1000);
  t.is(w.get('d').membership.pendingChanges.barriers.size, 0, 'a view that ended otherwise will do');
  t.is(Number(configOf(w, 'b').groups.get('red')?.view), configOf(w, 'b').number, 'and no other is made');
});

test('a node cannot end the view of a group that it is not in, nor speak for another node', (t) => {
  const w = domainOf(3);
  w.joinGroup('a', 'red');
  w.run(300);
  const { number, id } = configOf(w, 'a');
  w.endView('b', 'red');
  const changes = [
    { kind: 'group-barrier', group: 'red', node: w.get('a').membership.id, view: Number(number) },
  ] as const;
  w.inject('c', 'a', { kind: 'request', domain: id, at: number, changes });
  w.run(1000);
  t.is(configOf(w, 'a').number, number);
  t.is(w.get('b').membership.pendingChanges.barriers.size, 0);
});

test('a group forms only after all voters have been there', (t) => {
  const w = new World(3, { voters: 3 });
  w.startAll(['a', 'b']);
  w.joinGroup('a', 'red');
  w.until('two', () => w.settled(), 2000);
  w.run(2000);
  t.is(configOf(w, 'a').groups.size, 0);
  w.start('c');
  w.until('red', () => membersOf(w, 'red').length === 1, 1500);
  w.crash('c');
  w.joinGroup('b', 'blue');
  w.until('blue', () => membersOf(w, 'blue').length === 1, 3000);
  t.pass();
});

test('dead nodes leave their groups, and a group without members is gone', (t) => {
  const w = domainOf(3);
  w.joinGroup('b', 'red');
  w.joinGroup('c', 'red');
  w.joinGroup('c', 'blue');
  w.run(300);
  w.restarts = false;
  w.crash('c');
  w.until('two', () => w.settled(), 3000);
  t.deepEqual(membersOf(w, 'red'), ['b']);
  t.false(configOf(w, 'a').groups.has('blue'));
});

test('a node forgets the groups that it has left', (t) => {
  const w = new World(1);
  const [a] = w.startAll(['a', 'b']);
  w.until('two', () => w.settled(), 2000);
  for (let i = 0; i < 20; i++) w.joinGroup('a', `g${i}`);
  w.until('in all', () => a?.membership.config?.groups.size === 20, 2000);
  for (let i = 0; i < 20; i++) w.leaveGroup('a', `g${i}`);
  w.until('out of all', () => a?.membership.config?.groups.size === 0, 2000);
  t.is(a?.membership.pendingChanges.left.size, 0);
});

test("a node's one group does not wait for another node's thousands", (t) => {
  const w = domainOf(3);
  for (let i = 0; i < 4000; i++) w.joinGroup('a', `group-${i}`);
  const { number } = configOf(w, 'a');
  w.joinGroup('c', 'red');
  w.until('all are in', () => configOf(w, 'a').groups.size === 4001, 2000);
  t.true(Number(configOf(w, 'a').groups.get('red')?.view) <= number + 3);
  t.true(configOf(w, 'a').number > number + 4);
});

test('the wish for a new view outlasts a change of another group', (t) => {
  const w = new World(1);
  w.startAll(['a', 'b']);
  w.until('two', () => w.settled(), 3000);
  w.joinGroup('b', 'g');
  w.run(500);
  const view = () => w.get('b').membership.config?.groups.get('g')?.view ?? 0;
  const before = view();
  w.rule = ({ message }) => (message.kind === 'request' ? 'drop' : 'pass');
  w.endView('b', 'g');
  w.joinGroup('a', 'other');
  w.run(500);
  w.rule = () => 'pass';
  w.run(500);
  t.true(view() > before);
});
