/** How configuration changes change the configuration of the domain, and which nodes are a quorum. */
import test from 'ava';
import type { DomainId, NodeId } from '../../../lib/ids.js';
import { applyConfigChange } from '../../../lib/membership/config-change.js';
import { isQuorum, keepsQuorum } from '../../../lib/membership/quorum.js';
import type { Change, Config, GroupSettings, GroupState, Rules } from '../../../lib/membership/configuration.js';
import { ordinary } from '../profiles.js';

const settings: GroupSettings = { kind: 'plain', order: 'fifo', codec: 'none' };
const idOf = (name: string) => `${name}#${name.charCodeAt(0)}` as NodeId;
const join = (name: string, address = name): Change => ({
  kind: 'join',
  name,
  incarnation: name.charCodeAt(0),
  address,
  weight: 1,
  process: '',
  metadata: '',
  ...ordinary,
  publicKey: '',
});
const leave = (name: string): Change => ({ kind: 'leave', node: idOf(name) });
const exclude = (name: string): Change => ({ kind: 'exclude', node: idOf(name), cause: 'failed', dead: false });
const enter = (group: string, name: string, as = settings): Change => ({
  kind: 'group-join',
  group,
  node: idOf(name),
  settings: as,
});
const withdraw = (group: string, name: string): Change => ({ kind: 'group-leave', group, node: idOf(name) });

function after(config: Config, ...changes: Change[]): Config {
  return applyConfigChange(config, { number: config.number + 1, changes });
}

const rules: Rules = { quorum: 'majority', heartbeat: 0, timeout: 0 };

function domainOf(...names: string[]): Config {
  const [bootstrapper, ...others] = names as [string, ...string[]];
  const info = {
    id: idOf(bootstrapper),
    name: bootstrapper,
    incarnation: bootstrapper.charCodeAt(0),
    address: bootstrapper,
    weight: 1,
    process: '',
    metadata: '',
    ...ordinary,
    publicKey: '',
    joined: 1,
  };
  const founded: Config = {
    id: idOf(bootstrapper) as string as DomainId,
    number: 1,
    rules,
    nodes: [info],
    groups: new Map(),
  };
  return others.reduce((config, name) => after(config, join(name)), founded);
}

const spell = (config: Config) => config.nodes.map((node) => node.name).join('');

test('the configuration lists nodes by age, each with the configuration change that let it in', (t) => {
  const config = domainOf('a', 'b', 'c');
  t.is(spell(config), 'abc');
  t.deepEqual(
    config.nodes.map((node) => Number(node.joined)),
    [1, 2, 3],
  );
  t.is(spell(after(config, leave('a'), join('d'))), 'bcd');
});

test('a configuration ignores changes that it cannot apply', (t) => {
  const config = domainOf('a', 'b');
  for (const change of [join('a'), join('c', 'b'), leave('x'), exclude('x'), enter('red', 'x'), withdraw('red', 'a')]) {
    const { nodes, groups } = after(config, change);
    t.deepEqual({ nodes, groups }, { nodes: config.nodes, groups: config.groups });
  }
});

test('a name is free again in the configuration change that removes its node', (t) => {
  const config = after(domainOf('a', 'b'), exclude('b'), {
    kind: 'join',
    name: 'b',
    incarnation: 200,
    address: 'b',
    weight: 1,
    process: '',
    metadata: '',
    ...ordinary,
    publicKey: '',
  });
  t.is(config.nodes[1]?.id, 'b#200' as NodeId);
});

test('configuration changes apply in order only', (t) => {
  const config = domainOf('a', 'b');
  t.throws(() => applyConfigChange(config, { number: 4, changes: [] }));
  t.throws(() => applyConfigChange(config, { number: 2, changes: [] }));
});

test('a configuration change makes a new configuration and leaves the old one unchanged', (t) => {
  const config = after(domainOf('a', 'b'), enter('red', 'a'));
  const copy = structuredClone(config);
  after(config, leave('a'), join('c'), enter('red', 'b'), enter('blue', 'c'));
  t.deepEqual(config, copy);
});

test('a group gets a new view when its members change, and only then', (t) => {
  const one = after(domainOf('a', 'b', 'c'), enter('red', 'b'));
  t.is(Number(one.groups.get('red')?.view), 4);
  const two = after(one, exclude('c'));
  t.is(Number(two.groups.get('red')?.view), 4);
  const three = after(two, enter('red', 'a'));
  t.is(Number(three.groups.get('red')?.view), 6);
  t.deepEqual(
    three.groups.get('red')?.members.map(({ node, joined }) => [node, Number(joined)]),
    [
      [idOf('b'), 4],
      [idOf('a'), 6],
    ],
  );
});

test('a group without members is gone, and its id is never used again', (t) => {
  const one = after(domainOf('a', 'b'), enter('red', 'a'), enter('blue', 'a'));
  const ids = [...one.groups.values()].map(({ id }) => Number(id));
  t.deepEqual(ids, [3 * 4096, 3 * 4096 + 1]);
  const two = after(one, withdraw('red', 'a'), enter('red', 'b'));
  t.is(Number(two.groups.get('red')?.id), 4 * 4096);
  t.is(after(two, exclude('b')).groups.has('red'), false);
});

test('a barrier makes a view of the same members, one for all barriers of the view before', (t) => {
  const barrier = (name: string, view: number): Change => ({
    kind: 'group-barrier',
    group: 'red',
    node: idOf(name),
    view,
  });
  const red = after(domainOf('a', 'b', 'c'), enter('red', 'a'), enter('red', 'b'));
  const before = red.groups.get('red') as GroupState;
  const one = Number(before.view);
  const both = after(red, barrier('a', one), barrier('b', one));
  const two = Number(both.number);
  t.deepEqual(both.groups.get('red'), { ...before, view: two });
  for (const change of [barrier('a', one), barrier('a', two + 1), barrier('c', two)]) {
    t.is(after(both, change).groups.get('red')?.view, two, 'overtaken, or not of a member');
  }
  const joined = after(both, enter('red', 'c'), barrier('a', two));
  t.is(joined.groups.get('red')?.members.length, 3, 'any other change of the view does as well');
  t.is(after(both, { ...barrier('a', two), group: 'blue' } as Change).groups.get('red')?.view, two);
});

test('a group refuses members with other settings', (t) => {
  const one = after(domainOf('a', 'b'), enter('red', 'a'), enter('red', 'b', { ...settings, order: 'total' }));
  t.is(one.groups.get('red')?.members.length, 1);
});

test('half of the nodes are a quorum only with the oldest', (t) => {
  const { nodes } = domainOf('a', 'b', 'c', 'd');
  const is = (names: string) => isQuorum({ nodes }, (id) => names.includes(id.charAt(0)));
  t.true(is('abc') && is('bcd') && is('ab') && is('ad'));
  t.false(is('bc') || is('cd') || is('a') || is(''));
});

test('leavers do not count for the quorum of those who stay', (t) => {
  const keeps = (names: string, ...changes: Change[]) => keepsQuorum(domainOf(...names.split('')), { changes });
  t.true(keeps('ab', exclude('b')));
  t.false(keeps('ab', exclude('a')));
  t.true(keeps('ab', leave('a')));
  t.true(keeps('abcd', exclude('c'), exclude('d')));
  t.false(keeps('abcd', exclude('a'), exclude('b')));
  // b is the oldest of those who do not leave
  t.true(keeps('abcd', leave('a'), leave('c'), exclude('d')));
  t.false(keeps('abcd', leave('c'), leave('d'), exclude('a')));
  t.false(keeps('abc', leave('a'), leave('b'), leave('c')));
});
