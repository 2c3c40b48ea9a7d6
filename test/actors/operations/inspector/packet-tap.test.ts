/** What a node hears of its groups, and which multicasts are shown. */
import test from 'ava';
import { PacketTap } from '../../../../actors/operations/inspector/packet-tap.js';
import type { Seen } from '../../../../actors/operations/inspector/format.js';
import { Monitor } from '../../../../actors/operations/inspector/monitor.js';
import type { Vantage } from '../../../../actors/operations/inspector/vantage.js';
import { Sampling } from '../../../../actors/operations/inspector/sampling.js';
import { matrixOf } from '../../../../lib/inspection/inspect.js';
import type { Config } from '../../../../lib/membership/configuration.js';
import { actorOf, at, grouped, isQuiet, join, multicast, run, runUntil } from '../../../lib/network.js';

function tapAt({ node }: ReturnType<typeof at>, records: Seen[] = [], every = 1): PacketTap {
  const packetTap = new PacketTap(
    () => node.self,
    Object.assign(new Sampling(), { every }),
    (record) => records.push(record),
  );
  packetTap.follow(node.domain as Config);
  return packetTap;
}

test('a listening node finally knows what a member knows, and what happened to each multicast', (t) => {
  const names = ['a', 'b', 'c'];
  const net = grouped(names);
  run(net, 1000);
  const records: Seen[] = [];
  const packetTap = tapAt(at(net, 'c'), records);
  net.rule = ({ bytes, by, to, from }) => {
    // c hears what comes to it and what it sends, once
    const isHeard = by === 'multicast' && (to === 'at-c' || to === 'c' || (from.endsWith('c') && to.endsWith('a')));
    if (isHeard) packetTap.hear(bytes, net.now * 1e6);
    return 'pass';
  };
  for (let i = 0; i < 4; i++) multicast(net, 'b', new Uint8Array(10), { order: 'total' });
  runUntil(net, () => names.every((name) => actorOf(at(net, name)).deliveries.length === 4), 'all have delivered');
  runUntil(net, () => isQuiet(net), 'all is quiet');

  const b = at(net, 'b').node.self;
  const kinds = (id: string) => records.filter((record) => 'id' in record && record.id === id).map(({ e }) => e);
  for (const id of [1, 2, 3, 4].map((number) => `${b}:${number}`)) {
    const told = kinds(id);
    t.is(told[0], 'send');
    // by a and by c itself, each once, and before it is said that all have it
    t.deepEqual(told.slice(1), ['received', 'received', 'stable']);
  }
  t.is(packetTap.followed.size, 0);
  t.is(packetTap.traffic.stabilities.length, 4);
  const heard = packetTap.matrix('g');
  const own = matrixOf(at(net, 'c').node, 'g');
  t.deepEqual(heard?.received.flat(), own?.received.flat());
});

test('a listening node learns from the floors of a large view that all have a multicast', (t) => {
  const net = grouped(['a', 'b', 'c', 'd'], { relayAbove: 2 });
  const packetTap = tapAt(at(net, 'c'));
  net.rule = ({ bytes, by, to }) => {
    if (by === 'multicast' && to === at(net, 'c').address) packetTap.hear(bytes, net.now * 1e6);
    return 'pass';
  };
  multicast(net, 'b', 'x');
  runUntil(net, () => isQuiet(net), 'all is quiet');
  t.is(packetTap.traffic.stabilities.length, 1);
  t.deepEqual(packetTap.matrix('g')?.received.flat(), matrixOf(at(net, 'a').node, 'g')?.received.flat());
});

test('a node that hears only some frames counts the multicasts between them', (t) => {
  const net = grouped(['a', 'b']);
  const packetTap = tapAt(at(net, 'a'));
  for (let i = 0; i <= 10; i++) {
    net.rule = ({ bytes }) => {
      if (i % 5 === 0) packetTap.hear(bytes, net.now * 1e6);
      return 'pass';
    };
    multicast(net, 'b', new Uint8Array(10));
    runUntil(net, () => actorOf(at(net, 'a')).deliveries.length > i, 'a has delivered');
  }
  t.deepEqual([...packetTap.traffic.byGroup], [['g', 11]]);
});

test("a node's rate counts all its groups, also between samples, and ends when the node stops sending", (t) => {
  const names = ['a', 'b', 'c'];
  const net = grouped(names);
  for (const name of names) join(net, name, 'h');
  run(net, 1000);
  const nothing = (): void => undefined;
  const observer = new Monitor({ look: () => nothing, load: () => ({}) } as unknown as Vantage, nothing, nothing);
  const packetTap = (observer.packetTap = tapAt(at(net, 'c'), [], 1024));
  net.rule = ({ bytes }) => {
    packetTap.hear(bytes, net.now * 1e6);
    return 'pass';
  };
  t.is(observer.activity(0), null);

  for (let i = 0; i < 6; i++) multicast(net, 'a', 'x');
  for (let i = 0; i < 4; i++) multicast(net, 'a', 'x', { group: 'h' });
  multicast(net, 'b', 'x');
  runUntil(net, () => isQuiet(net), 'all is quiet');
  const busy = observer.activity(2000);
  t.like(busy?.rates, { multicasts: 5.5, byGroup: { g: 3.5, h: 2 } });
  t.deepEqual(Object.fromEntries(busy?.bySender ?? []), { [at(net, 'a').node.self]: 5, [at(net, 'b').node.self]: 0.5 });
  const idle = observer.activity(3000);
  t.deepEqual([idle?.rates.multicasts, idle?.bySender.size], [0, 0]);
});

test('multicasts with the same number in different groups are told apart', (t) => {
  const names = ['a', 'b'];
  const net = grouped(names);
  for (const name of names) join(net, name, 'h');
  run(net, 1000);
  const records: Seen[] = [];
  const packetTap = tapAt(at(net, 'a'), records);
  net.rule = ({ bytes, to }) => {
    if (to.endsWith('a')) packetTap.hear(bytes, net.now * 1e6);
    return 'pass';
  };
  for (const group of ['g', 'h']) multicast(net, 'b', 'both are the first of b', { group });
  runUntil(net, () => isQuiet(net), 'all is quiet');
  const told = records.map((record) => `${record.e} ${'g' in record ? record.g : ''}`);
  for (const group of ['g', 'h']) t.is(told.filter((each) => each === `send ${group}`).length, 1, told.join());
  t.is(packetTap.traffic.stabilities.length, 2);
});

test('all multicasts are shown while they are few; otherwise a sample, which is the same everywhere', (t) => {
  const sampling = new Sampling();
  for (let message = 1; message <= 10; message++) t.true(sampling.chooses(message));
  sampling.review();
  t.is(sampling.every, 1);
  let shown = 0;
  for (let second = 1; second <= 12; second++) {
    shown = 0;
    for (let message = 0; message < 5000; message++) {
      if (sampling.chooses(message)) shown += 1;
    }
    sampling.review();
  }
  t.true(shown > 50 && shown <= 150, `${shown}`);
  t.true(sampling.every >= 32);
  t.is(Math.log2(sampling.every) % 1, 0);
  for (let second = 0; second < 20; second++) sampling.review();
  t.is(sampling.every, 1);
});
