/** In a large view the sequencer gathers the ack vectors and tells all what is stable (S5). Progress does not rest on that. */
import test from 'ava';
import { watermarkFlag } from '../../../lib/group/ack-vectors.js';
import { explain } from '../../../lib/inspection/explain.js';
import { Section } from '../../../lib/wire/packet.js';
import { secondTier } from '../../harness/tiers.js';
import {
  type Network,
  type Packet,
  actorOf,
  at,
  grouped,
  inject,
  isQuiet,
  multicast,
  run,
  runUntil,
} from '../network.js';
import { body, headerOf, packet } from '../packets.js';

const names = ['a', 'b', 'c', 'd'];

/** A view that counts as large, at rest. */
function large(options = {}): Network {
  const net = grouped(names, { relayAbove: 2, ...options });
  run(net, 200);
  return net;
}

const isAckVector = ({ holds }: Packet): boolean => holds.includes('row');
const addressOf = (net: Network, name: string): string => at(net, name).address;
const viewOf = (net: Network, name: string) => at(net, name).node.groups.get('g')!.current!;

/** The members that multicast ack vectors from now on. */
function ackVectorsToAll(net: Network, drops: (packet: Packet) => boolean = () => false): Set<string> {
  const senders = new Set<string>();
  net.rule = (sent) => {
    const name = [...net.members.keys()].find((each) => addressOf(net, each) === sent.from);
    if (isAckVector(sent) && sent.by === 'multicast' && name !== undefined) senders.add(name);
    return drops(sent) ? 'drop' : 'pass';
  };
  return senders;
}

test('only the sequencer multicasts ack vectors, and all learn what is stable', (t) => {
  const net = large();
  const senders = ackVectorsToAll(net);
  for (const name of names) multicast(net, name, name);
  runUntil(net, () => isQuiet(net), 'all is stable', 35);
  run(net, 2000);
  t.deepEqual([...senders], ['a']);
  for (const name of names) t.is(actorOf(at(net, name)).stable, 1);
});

test('a uniform multicast takes one more hop, and waits for no timer', (t) => {
  const net = large();
  for (let sent = 1; sent <= 3; sent++) {
    const from = net.now;
    multicast(net, 'b', 'x', { uniform: true });
    runUntil(net, () => actorOf(at(net, 'c')).deliveries.length === sent, 'it is delivered');
    t.true(net.now - from <= 4, `${net.now - from} ms`);
  }
  // the sequencer's own take one hop less, so only they are quicker than the timer
  for (let sent = 4; sent <= 6; sent++) {
    const from = net.now;
    multicast(net, 'a', 'x', { uniform: true });
    runUntil(net, () => actorOf(at(net, 'c')).deliveries.length === sent, 'it is delivered');
    t.true(net.now - from <= 3, `${net.now - from} ms`);
  }
});

test('nothing is stable while one member lacks it, and soon all know which', (t) => {
  const net = large();
  ackVectorsToAll(net, ({ to, holds }) => to === addressOf(net, 'd') && holds.includes('data'));
  multicast(net, 'b', 'x', { uniform: true });
  run(net, 1000);
  for (const name of names) t.deepEqual(actorOf(at(net, name)).deliveries, []);
  const waits = explain(at(net, 'b').node, 'g').filter(({ what }) => what === 'acknowledgements');
  t.deepEqual(
    waits.flatMap(({ who }) => who),
    [at(net, 'd').node.self],
  );
  ackVectorsToAll(net);
  runUntil(net, () => isQuiet(net), 'all is stable');
});

for (const [lost, from, to] of [
  ['a row', 'c', 'a'],
  ['a floor', 'a', 'c'],
] as const) {
  test(`${lost} that is lost is repeated without ack vectors to all`, (t) => {
    const net = large();
    const until = net.now + 30;
    const senders = ackVectorsToAll(
      net,
      (sent) =>
        net.now < until && isAckVector(sent) && sent.from === addressOf(net, from) && sent.to === addressOf(net, to),
    );
    multicast(net, 'b', 'x');
    run(net, 30);
    t.false(isQuiet(net));
    runUntil(net, () => isQuiet(net), 'all is stable', 100);
    t.deepEqual([...senders], ['a']);
  });
}

test('a member that the sequencer reminds answers to it alone', (t) => {
  const net = large();
  const senders = ackVectorsToAll(net);
  multicast(net, 'b', 'x');
  runUntil(net, () => isQuiet(net), 'all is stable');
  const { id } = at(net, 'a').node.groups.get('g')!;
  const reminder = body(id, viewOf(net, 'a').view.id, 0, 0, 0, 0, 0, 1, 2);
  const before = net.sent;
  inject(net, at(net, 'c'), packet(headerOf(at(net, 'a')), [{ kind: Section.ackVector, body: reminder }]));
  t.is(net.sent, before + 1);
  t.deepEqual([...senders], ['a']);
});

test('if no stable watermark reaches a member, it asks all others', (t) => {
  const net = large();
  const senders = ackVectorsToAll(net, (sent) => isAckVector(sent) && sent.from === addressOf(net, 'a'));
  multicast(net, 'a', 'x');
  runUntil(net, () => viewOf(net, 'c').stability.stable(0) > 0, 'c knows that it is stable');
  t.true(senders.has('c'));
});

test('a member whose actor is behind tells all, so that they stop sending', (t) => {
  const net = large({ backlogBytesMax: 1000 });
  actorOf(at(net, 'd')).consumes = false;
  multicast(net, 'b', new Uint8Array(2000));
  run(net, 30);
  t.is(viewOf(net, 'b').paused[3], 1);
});

/** Lets time pass while a member multicasts, so that the stable watermark keeps rising. */
function runBusy(net: Network, millis: number): void {
  for (let passed = 0; passed < millis; passed += 10) {
    multicast(net, 'a', 'noise', { order: 'fifo' });
    run(net, 10);
  }
}

test('a member that has missed the end of a pause learns it from a stable watermark', (t) => {
  const net = large();
  runBusy(net, 50);
  viewOf(net, 'b').paused[3] = 1;
  multicast(net, 'b', 'x');
  runBusy(net, 100);
  t.is(actorOf(at(net, 'b')).stable, 1);
});

test('a sequencer that has missed the end of a pause stops no other sender', (t) => {
  const net = large();
  runBusy(net, 50);
  ackVectorsToAll(
    net,
    (sent) => isAckVector(sent) && sent.from === addressOf(net, 'd') && sent.to === addressOf(net, 'a'),
  );
  viewOf(net, 'a').paused[3] = 1;
  multicast(net, 'b', 'x', { order: 'fifo' });
  for (let passed = 0; passed < 200; passed++) {
    run(net, 1);
    if (viewOf(net, 'b').paused[3] === 1) t.fail(`paused after ${passed} ms`);
  }
  t.deepEqual(viewOf(net, 'b').aggregation?.slowest.length, names.length, 'floors have come');
});

secondTier('while others send, each member names only the one that lacks a multicast', (t) => {
  const net = large();
  const isLost = ({ to, bytes }: Packet) => to === addressOf(net, 'd') && Buffer.from(bytes).includes('the lost one');
  ackVectorsToAll(net, isLost);
  multicast(net, 'b', 'the lost one', { order: 'fifo' });
  runBusy(net, 3000);
  for (const name of ['a', 'b', 'c']) {
    const waits = explain(at(net, name).node, 'g').filter(({ millis }) => millis > 1500);
    t.deepEqual(
      waits.flatMap(({ who }) => who),
      [at(net, 'd').node.self],
    );
  }
});

test('while the sequencer is silent, a member blames it and not the last one that a stable watermark has named', (t) => {
  const net = large({ timeout: 5000, timeoutMax: 5000 });
  ackVectorsToAll(net, (sent) => isAckVector(sent) && sent.from === addressOf(net, 'd'));
  multicast(net, 'b', 'x', { order: 'fifo' });
  const blamed = () => explain(at(net, 'b').node, 'g').flatMap(({ who }) => who);
  run(net, 50);
  t.deepEqual(blamed(), [at(net, 'd').node.self]);
  ackVectorsToAll(net, ({ from }) => from === addressOf(net, 'a'));
  run(net, 300);
  t.deepEqual(blamed(), [at(net, 'a').node.self]);
});

test('a member whose ack vectors do not reach the sequencer holds the others up less and less often', (t) => {
  const net = large();
  ackVectorsToAll(net, (sent) => isAckVector(sent) && sent.by === 'unicast' && sent.from === addressOf(net, 'c'));
  const slow = Array.from({ length: 60 }, (_, before) => {
    const from = net.now;
    multicast(net, 'b', 'x', { uniform: true });
    runUntil(net, () => actorOf(at(net, 'b')).deliveries.length > before, 'it is delivered');
    return net.now - from;
  }).filter((millis) => millis > 10);
  t.is(slow.length, 2, slow.join(' '));
});

test('a stable watermark counts only from the sequencer, and never above what the member has', (t) => {
  const net = large();
  ackVectorsToAll(net, isAckVector);
  multicast(net, 'b', 'x', { order: 'fifo' });
  run(net, 3);
  const c = at(net, 'c');
  const has = viewOf(net, 'c').streams[1]!.received;
  const stableAfter = (from: string, seqno: number): number => {
    const watermark = body(
      c.node.groups.get('g')!.id,
      viewOf(net, 'c').view.id,
      watermarkFlag,
      0,
      seqno,
      0,
      0,
      0,
      0,
      0,
      0,
      0,
    );
    inject(net, c, packet(headerOf(at(net, from)), [{ kind: Section.ackVector, body: watermark }]));
    return viewOf(net, 'c').stability.stable(1);
  };
  t.is(stableAfter('d', has), 0);
  t.is(stableAfter('a', has + 1), 0);
  t.is(c.node.dropped.malformed, 1);
  t.is(stableAfter('a', has), has);
});

test('where nodes relay, ack vectors go to all only after the sequencer has read none for a timeout', (t) => {
  const net = large({ quorum: 'verified-deaths', process: 'of this machine', timeout: 1000, timeoutMax: 1000 });
  const senders = ackVectorsToAll(net, (sent) => isAckVector(sent) && sent.by !== 'multicast');
  multicast(net, 'a', 'x');
  run(net, 900);
  t.deepEqual([...senders], ['a']);
  runUntil(net, () => isQuiet(net), 'all is stable', 3000);
});
