/**
 * An observer watches a domain from outside. It sees what the nodes see, changes nothing, and gets nothing that is not
 * meant for it.
 */
import test from 'ava';
import * as fc from 'fast-check';
import { nameOf } from '../../lib/ids.js';
import { ask, overhearPacket, shownBy, Observer } from '../../lib/inspection/observer.js';
import {
  type Network,
  type Packet,
  act,
  actorOf,
  at,
  crash,
  grouped,
  inject,
  multicast,
  run,
  runUntil,
  start,
} from './network.js';

const address = 'at-onlooker';

/** Somebody who looks at the network's domain. What it was sent alone is kept. */
function lookAt(net: Network): { readonly observer: Observer; readonly p2pMessages: Packet[] } {
  const observer = new Observer({ domain: 'd', name: 'eye', incarnation: 7, metadata: '' }, net.now);
  const p2pMessages: Packet[] = [];
  const { rule } = net;
  net.rule = (packet) => {
    if (packet.to === address) p2pMessages.push(packet);
    if (packet.to === address || packet.by === 'multicast')
      overhearPacket(observer, packet.bytes, packet.from, net.now);
    return rule(packet);
  };
  return { observer, p2pMessages };
}

/** Lets it ask, from where it is or from where it says, until something holds. */
function askUntil(net: Network, observer: Observer, holds: () => boolean, what: string, from = address): void {
  runUntil(
    net,
    () => {
      for (const { to, bytes } of ask(observer, net.now)) {
        for (const member of [...net.members.values()])
          if (to === null || to === member.address) inject(net, member, bytes, from);
      }
      return holds();
    },
    what,
  );
}

const names = (ids: readonly string[] | undefined) => ids?.map((id) => id.replace(/#.*/, ''));

test('an observer sees nodes and groups, and no node takes it for a member', (t) => {
  const net = grouped(['a', 'b', 'c']);
  const { observer } = lookAt(net);
  const before = at(net, 'a').node.domain;
  askUntil(net, observer, () => shownBy(observer, net.now).length === 3, 'all have shown what they see');
  t.deepEqual(
    observer.config?.nodes.map(({ name }) => name),
    ['a', 'b', 'c'],
  );
  t.deepEqual(names(observer.config?.groups.get('g')?.members.map(({ node }) => node)), ['a', 'b', 'c']);
  run(net, 2000);
  t.is(at(net, 'a').node.domain, before, 'nothing was decided');
});

test('an observer gets the frames that go only to members, if authorize lets it in and while it asks', (t) => {
  let denial: string | null = 'no';
  const net = grouped(['a', 'b'], { authorize: ({ name }) => (name === 'eye' ? denial : null) });
  start(net, 'x');
  runUntil(net, () => at(net, 'x').node.domain !== null, 'an outsider is in');
  const { observer, p2pMessages } = lookAt(net);
  const getsFrame = (): boolean => {
    p2pMessages.length = 0;
    multicast(net, 'a', 'for members');
    return p2pMessages.some(({ holds }) => holds.includes('data'));
  };
  askUntil(net, observer, () => observer.refusal !== null, 'a refusal');
  t.false(getsFrame());
  denial = null;
  askUntil(net, observer, () => shownBy(observer, net.now).length === 3, 'all have shown what they see');
  t.true(getsFrame());
  run(net, 1600);
  t.false(getsFrame());
});

test('an observer can watch a domain without a quorum, and sees who is missing', (t) => {
  const net = grouped(['a', 'b', 'c']);
  crash(net, 'a');
  crash(net, 'b');
  const { observer } = lookAt(net);
  askUntil(net, observer, () => shownBy(observer, net.now).some(({ lack }) => lack !== ''), 'c says what it lacks');
  const [shown] = shownBy(observer, net.now);
  t.regex(shown?.lack ?? '', /no quorum of the 3 nodes can be heard: a#\d+, b#\d+ missing/);
  t.deepEqual(names(shown?.suspected), ['a', 'b']);
  t.is(shown?.members[0]?.status, 'wedged');
});

test('an observer sees whom the members of each node wait for', (t) => {
  const net = grouped(['a', 'b', 'c'], { backlogBytesMax: 100 });
  actorOf(at(net, 'b')).consumes = false;
  for (let i = 0; i < 50; i++) multicast(net, 'a', 'something or other');
  run(net, 100);
  multicast(net, 'a', 'waits');
  const { observer } = lookAt(net);
  askUntil(net, observer, () => shownBy(observer, net.now).length === 3, 'all have shown what they see');
  const waits = shownBy(observer, net.now).find(({ id }) => nameOf(id) === 'a')?.members[0]?.waiting;
  t.deepEqual(names(waits?.find(({ what }) => what.startsWith('credit'))?.who), ['b']);
});

test('an observer follows the configuration changes of the domain, and knows why nodes went', (t) => {
  const net = grouped(['a', 'b', 'c', 'd']);
  const { observer } = lookAt(net);
  askUntil(net, observer, () => observer.config !== null, 'a state is shown');
  crash(net, 'd');
  runUntil(net, () => observer.config?.nodes.length === 3, 'a decree is overheard');
  act(net, at(net, 'c'), { kind: 'leave-domain' });
  runUntil(net, () => observer.config?.nodes.length === 2, 'another one');
  t.deepEqual(
    [...observer.departed].map(([id, cause]) => [nameOf(id), cause]),
    [
      ['d', 'failed'],
      ['c', 'left'],
    ],
  );
});

test('a node sends only a few bytes to an observer with a forged address', (t) => {
  const net = grouped(['a', 'b'], { challenge: () => 4711 });
  const { observer, p2pMessages } = lookAt(net);
  const victims: Packet[] = [];
  const { rule } = net;
  net.rule = (packet) => {
    if (packet.to === 'at-victim') victims.push(packet);
    return rule(packet);
  };
  const [question] = ask(observer, net.now);
  for (let i = 0; i < 10; i++)
    for (const name of ['a', 'b']) inject(net, at(net, name), question?.bytes ?? new Uint8Array(), 'at-victim');
  t.is(victims.length, 20);
  for (const { bytes } of victims) t.true(bytes.length <= (question?.bytes.length ?? 0) + 8, `${bytes.length}`);
  t.deepEqual(p2pMessages, []);
  askUntil(net, observer, () => shownBy(observer, net.now).length === 2, 'who is where it says is shown all');
});

test('a domain refuses an observer that may not join', (t) => {
  const net = grouped(['a', 'b'], { authorize: ({ name }) => (name === 'eye' ? 'no strangers' : null) });
  const { observer } = lookAt(net);
  askUntil(net, observer, () => observer.refusal !== null, 'it is refused');
  t.is(observer.refusal, 'no strangers');
  t.is(observer.config, null);
});

test('a node answers an observer at most five times a second', (t) => {
  const net = grouped(['a']);
  const { observer, p2pMessages } = lookAt(net);
  const [question] = ask(observer, net.now);
  for (let i = 0; i < 1000; i++) {
    inject(net, at(net, 'a'), question?.bytes ?? new Uint8Array(), address);
    run(net, 1);
  }
  t.is(p2pMessages.length, 5);
});

test('an observer survives any bytes', async (t) => {
  const net = grouped(['a', 'b']);
  const { observer, p2pMessages } = lookAt(net);
  askUntil(net, observer, () => shownBy(observer, net.now).length === 2, 'both have shown what they see');
  const samples = p2pMessages.map(({ bytes }) => bytes);
  const damaged = fc.tuple(
    fc.constantFrom(...samples),
    fc.array(fc.tuple(fc.nat(), fc.nat({ max: 255 })), { maxLength: 4 }),
  );
  await fc.assert(
    fc.property(damaged, fc.nat(), ([sample, changes], end) => {
      const bytes = sample.slice(0, 1 + (end % (2 * sample.length)));
      for (const [at, byte] of changes) bytes[at % bytes.length] = byte;
      overhearPacket(observer, bytes, 'anywhere', net.now);
    }),
  );
  t.pass();
});

test('a node that is alone sends heartbeats as if it were idle, and frames only while somebody observes it', (t) => {
  const net = grouped(['a']);
  const { observer } = lookAt(net);
  const { node } = at(net, 'a');
  /** The packets and the bytes of messages that leave in a second with so many multicasts in each 10 ms. */
  const sentWith = (multicasts: number) => {
    const [packets, bytes] = [node.packetsOut, node.out.counts.payloadBytes];
    for (let i = 0; i < 100; i++) {
      for (let k = 0; k < multicasts; k++) multicast(net, 'a', 'x');
      run(net, 10);
    }
    return { packets: node.packetsOut - packets, bytes: node.out.counts.payloadBytes - bytes };
  };
  const idle = sentWith(0).packets;
  t.true(idle > 0 && Math.abs(sentWith(1).packets - idle) <= 1);
  t.is(actorOf(at(net, 'a')).deliveries.length, 100);
  askUntil(net, observer, () => shownBy(observer, net.now).length === 1, 'it has shown what it sees');
  t.true(sentWith(1).bytes >= 100);
  run(net, 3000);
  t.true(sentWith(1).packets <= idle + 1);
});
