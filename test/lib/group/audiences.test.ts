/** Rules A1 to A4: a group's packets reach its members, and no other node. */
import test from 'ava';
import { statistics } from '../../../lib/inspection/inspect.js';
import { channelsMax } from '../../../lib/limits.js';
import { subscribe } from '../../../lib/links/channels.js';
import { Routing } from '../../../lib/links/routing.js';
import type { NodeOptions } from '../../../lib/state/options.js';
import { Reader } from '../../../lib/wire/bytes.js';
import { readHeader } from '../../../lib/wire/packet.js';
import { secondTier } from '../../harness/tiers.js';
import {
  type Network,
  type Packet,
  type Verdict,
  act,
  actorOf,
  at,
  crash,
  grouped,
  isQuiet,
  join,
  multicast,
  multicastEvent,
  release,
  run,
  runUntil,
  start,
} from '../network.js';

const ofGroups = ['data', 'row', 'nak', 'fetch', 'fetched', 'cut', 'install', 'piece'];
const isOfGroup = ({ holds }: Packet): boolean => holds.some((kind) => ofGroups.includes(kind));
const members = ['a', 'b', 'c'];

/** The members of `g`, and a node `x` that is in no group. */
function besideOutsider(names = members, own: Partial<NodeOptions> = {}): Network {
  const net = grouped(names);
  start(net, 'x', own);
  const size = names.length + 1;
  runUntil(net, () => [...net.members.values()].every(({ node }) => node.domain?.nodes.length === size), 'x is in');
  return net;
}

/** From now on keeps all packets that the rule lets pass. */
function record(net: Network, rule: (packet: Packet) => Verdict = () => 'pass'): Packet[] {
  const packets: Packet[] = [];
  net.rule = (packet) => {
    const verdict = rule(packet);
    if (verdict === 'pass') packets.push(packet);
    return verdict;
  };
  return packets;
}

/** The senders of the group's packets that have reached the outsider. */
const leaked = (packets: Packet[]): string[] =>
  packets.filter((each) => each.to === 'at-x' && isOfGroup(each)).map(({ from }) => from);

/** Returns the milliseconds until a uniform multicast is stable everywhere. */
function write(net: Network, name = 'a', bytes = 1): number {
  const { now } = net;
  multicast(net, name, new Uint8Array(bytes), { uniform: true });
  runUntil(net, () => isQuiet(net), 'a multicast is stable');
  return net.now - now;
}

test('an outsider gets nothing of multicasts, repairs and a flush', (t) => {
  const net = besideOutsider([...members, 'd']);
  let isLossy = false;
  const packets = record(net, ({ from, to, holds }) =>
    isLossy && from === 'at-d' && to !== 'at-a' && holds.includes('data') ? 'drop' : 'pass',
  );
  for (const name of members) write(net, name, 100_000);
  isLossy = true;
  write(net, 'd');
  multicast(net, 'd', 'last words');
  crash(net, 'd');
  runUntil(net, () => isQuiet(net), 'a view without d');
  for (const kind of ['data', 'row', 'nak', 'install']) t.true(packets.some(({ holds }) => holds.includes(kind)));
  t.is(actorOf(at(net, 'c')).deliveries.length, 5);
  t.deepEqual(leaked(packets), []);
});

test('a group of all nodes sends one multicast, and a group of one sends nothing', (t) => {
  const net = grouped(members);
  join(net, 'a', 'alone');
  runUntil(net, () => isQuiet(net, 'alone'), 'a is in its own group');
  const packets = record(net);
  multicast(net, 'a', 'to myself', { group: 'alone', uniform: true });
  run(net, 100);
  t.is(actorOf(at(net, 'a'), 'alone').deliveries.length, 1);
  t.deepEqual(packets.filter(isOfGroup), []);
  write(net);
  const frames = packets.filter(({ holds }) => holds.includes('data'));
  t.deepEqual(
    frames.map(({ by }) => by),
    ['multicast', 'multicast'],
  );
});

test('the frames of many groups share one packet for each peer', (t) => {
  const net = besideOutsider([...members, 'd', 'e']);
  const pairs = ['bc', 'bd', 'be', 'cd', 'ce', 'de'];
  const groups = Array.from({ length: 24 }, (_, i) => `g${i}`);
  for (const [i, group] of groups.entries()) for (const name of `a${pairs[i % pairs.length]!}`) join(net, name, group);
  runUntil(net, () => groups.every((group) => isQuiet(net, group)), 'all groups have formed');
  const packets = record(net);
  const a = at(net, 'a');
  const before = statistics(a.node)['payloadBytesOut'] as number;
  act(net, a, ...groups.map((group) => multicastEvent(a, 'four', { group })));
  t.deepEqual(packets.map(({ to, holds }) => `${to} ${holds.length}`).sort(), [
    'at-b 12',
    'at-c 12',
    'at-d 12',
    'at-e 12',
  ]);
  t.is(statistics(a.node)['payloadBytesOut'], before + 4 * groups.length, 'a payload counts once');
});

for (const [what, isLost] of [
  ['to', ({ to }: Packet) => to === 'at-b'],
  ['from', ({ from }: Packet) => from === 'at-b'],
  ['to and from', ({ from, to }: Packet) => from === 'at-b' || to === 'at-b'],
] as const) {
  test(`a group keeps its speed while only multicasts get ${what} a member, and no longer sends to all after that`, (t) => {
    const net = besideOutsider();
    record(net, (packet) => (packet.by !== 'multicast' && isLost(packet) ? 'drop' : 'pass'));
    for (let round = 0; round < 3; round++) for (const name of members) write(net, name);
    run(net, 1000);
    for (const name of members) t.true(write(net, name) < 10);
    record(net);
    run(net, 1200);
    const packets = record(net);
    for (const name of members) write(net, name);
    t.deepEqual(leaked(packets), []);
  });
}

test('a member that has only been slow causes no detour', (t) => {
  const net = grouped(members, { timeout: 3000, timeoutMax: 3000 });
  start(net, 'x');
  runUntil(net, () => at(net, 'x').node.domain !== null, 'x is in');
  record(net, ({ to }) => (to === 'at-b' ? 'hold' : 'pass'));
  multicast(net, 'a', 'waits', { uniform: true });
  run(net, 1000);
  t.true(net.held.some(({ holds }) => holds.includes('detour-ping')));
  const packets = record(net);
  // it reads one socket before the other
  release(net, ({ by }) => by === 'multicast');
  run(net, 5);
  multicast(net, 'a', 'meanwhile');
  release(net);
  for (let i = 0; i < 50; i++) write(net);
  t.deepEqual(leaked(packets), []);
});

/** Five members that all have channels, of which `a` has been busy for a while. */
function busy(rule?: (packet: Packet) => Verdict): Network {
  const net = besideOutsider([...members, 'd', 'e']);
  for (const member of net.members.values()) act(net, member, { kind: 'has-channels' });
  record(net, rule);
  keepBusy(net, 500);
  return net;
}

function keepBusy(net: Network, millis: number): void {
  for (const end = net.now + millis; net.now < end; run(net, 50)) write(net, 'a', 10_000);
}

/** How the next frame of `a` travels to each node. */
function routesOfFrame(net: Network, rule?: (packet: Packet) => Verdict): string[] {
  const packets = record(net, rule);
  multicast(net, 'a', 'next');
  return packets.filter(({ holds }) => holds.includes('data')).map(({ by, to }) => `${by} ${to.slice(3)}`);
}

secondTier('a busy sender publishes each frame once, and the members unsubscribe when it is idle', (t) => {
  const net = busy();
  keepBusy(net, 12_000);
  t.deepEqual(routesOfFrame(net), ['multicast b', 'multicast c', 'multicast d', 'multicast e']);
  run(net, 1200);
  const idle = record(net);
  run(net, 15_000);
  t.false(idle.some(({ holds }) => holds.includes('probe')));
  t.deepEqual(
    at(net, 'b').told.findLast(({ kind }) => kind === 'subscribe'),
    { kind: 'subscribe', channels: [] },
  );
  t.is(at(net, 'a').node.out.shares.channels?.size, 0);
  t.deepEqual(routesOfFrame(net), ['unicast b', 'unicast c', 'unicast d', 'unicast e']);
});

const blocksChannelOfE = ({ by, to, holds }: Packet): Verdict =>
  by === 'multicast' && to === 'at-e' && holds.some((kind) => ['probe', 'data', 'row'].includes(kind))
    ? 'drop'
    : 'pass';
const besideChannel = ['multicast b', 'multicast c', 'multicast d', 'unicast e'];

test('a member that a channel never reaches gets copies', (t) => {
  t.deepEqual(routesOfFrame(busy(blocksChannelOfE), blocksChannelOfE), besideChannel);
});

test('a member that a channel reaches no more gets copies again', (t) => {
  const net = busy();
  record(net, blocksChannelOfE);
  keepBusy(net, 3500);
  t.deepEqual(routesOfFrame(net, blocksChannelOfE), besideChannel);
});

test('packets on a channel do not pass for multicasts to all (E9)', (t) => {
  const net = busy();
  const isToAll = (bytes: Uint8Array): boolean => readHeader(new Reader(bytes)).destination === 0;
  record(net, ({ from, bytes }) => (from === 'at-a' && isToAll(bytes) ? 'drop' : 'pass'));
  const { node } = at(net, 'b');
  for (let i = 0; i < 40 && node.suspicions === 0; i++) {
    multicast(net, 'a', new Uint8Array(10_000));
    run(net, 50);
  }
  t.is(node.suspicions, 1);
});

test('a node subscribes to a bounded number of channels', (t) => {
  const routing = new Routing();
  for (let channel = 0; channel < 2 * channelsMax; channel++)
    t.is(subscribe(routing, channel, 0), channel < channelsMax);
});

test('an inspector at an outsider gets the frames while it watches', (t) => {
  let isOpen = true;
  const net = besideOutsider(members, { isTapped: () => isOpen });
  run(net, 4000);
  const watched = record(net);
  write(net);
  t.deepEqual(new Set(leaked(watched)), new Set(['at-a', 'at-b', 'at-c']));
  isOpen = false;
  run(net, 1600);
  const after = record(net);
  write(net);
  t.deepEqual(leaked(after), []);
});
