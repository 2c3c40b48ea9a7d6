/** The default transport within one process. `test/system/local` has other users, namespaces and stalled processes. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import test, { type ExecutionContext } from 'ava';
import { domainTag } from '../../transport/addresses.js';
import { raiseBeacon, readBeacons } from '../../transport/beacons/beacon.js';
import { Listing } from '../../transport/beacons/listing.js';
import type { Handshake, HandshakeMessage } from '../../transport/connections/handshake.js';
import { drawShare, type Share } from '../../transport/encryption/key-agreement.js';
import { local } from '../../transport/local/local.js';
import { socketName } from '../../transport/local/unix-medium.js';
import { userHandshakes } from '../../transport/local/user-handshake.js';
import type { TransportFactory } from '../../transport/transport.js';
import { eventually } from '../harness/waiting.js';
import { compliance, freshDomain, nodes } from './compliance.js';
import { asObserver, keyOf, ringOf, under } from './keyed.js';
import { bytesOf, listen, textOf } from './listener.js';

compliance({ name: 'local', network: () => local() });
compliance({ name: 'local with a key', network: () => under(ringOf('one'), local()) });

async function node(t: ExecutionContext, open: TransportFactory, domain: string) {
  return (await nodes(t, open, 1, domain))[0];
}

test('local: nodes that open at the same instant all reach each other', async (t) => {
  const domain = freshDomain();
  const all = await Promise.all(Array.from({ length: 8 }, () => node(t, local(), domain)));
  for (const { transport, address } of all) transport.multicast(bytesOf(address));
  for (const each of all) {
    await each.until(() => each.datagrams.length === all.length - 1);
    t.true(each.datagrams.every((heard) => textOf(heard) === heard.from));
    t.deepEqual([each.downs, each.errors], [[], []]);
  }
});

test('local: a node that closes while a second connection is under way is told as down once', async (t) => {
  for (let turns = 0; turns < 8; turns++) {
    const domain = freshDomain();
    const [a, b] = await nodes(t, local(), 2, domain);
    const opening = node(t, local(), domain);
    for (let i = 0; i < turns; i++) await nextTurn();
    // b finds the newcomer, which is already connecting to it
    b.transport.look?.();
    const c = await opening;
    await b.transport.close();
    await c.until(() => c.downs.length > 0);
    for (let round = 1; round <= 3; round++) {
      a.transport.stream(c.address, bytesOf('still here'));
      await c.until(() => c.messages.length === round);
    }
    t.is(c.downs.length, 1, `after ${turns} turns`);
  }
});

test('local: the probe shows that nobody stalls, and a closed node leaves no socket', async (t) => {
  const domain = freshDomain();
  const a = await node(t, local(), domain);
  t.is(a.transport.look?.(), 'nobody');
  const b = await node(t, local(), domain);
  await eventually(() => a.transport.look?.() === 'nobody' && a.transport.look(b.address) === 'nobody', 'a pong');
  const ports = () => readBeacons().map(({ port }) => `local:${port}`);
  t.true(ports().includes(b.address));
  await b.transport.close();
  await eventually(() => !ports().includes(b.address), 'the end of the beacon');
  t.is(a.transport.look?.(), 'nobody');
});

test('local: an observer finds nodes that start after it, and no node waits for it', async (t) => {
  const domain = freshDomain();
  const observer = await node(t, asObserver(local()), domain);
  t.deepEqual(new Listing('local', domain, undefined).namesakesIn(readBeacons()), []);
  const a = await node(t, local(), domain);
  await eventually(() => (a.transport.multicast(bytesOf('here')), observer.datagrams.length > 0), 'a datagram');
  t.is(observer.datagrams[0]?.from, a.address);
});

test('local: processes with other keys get no message from each other', async (t) => {
  const domain = freshDomain();
  // as nodes, all but one would stop
  const open = asObserver(local());
  const opens = [open, under(ringOf('one'), open), under(ringOf('two'), open)];
  const all = await Promise.all(opens.map((each) => node(t, each, domain)));
  for (const from of all) {
    const others = all.filter((each) => each !== from);
    for (const to of others) from.transport.stream(to.address, bytesOf('secret'));
    await from.until(() => from.downs.length === others.length);
  }
  for (const { messages } of all) t.deepEqual(messages, []);
});

test('local: after a rotation, a newcomer with only the new key finds the nodes', async (t) => {
  const domain = freshDomain();
  const ring = ringOf('old');
  const a = await node(t, under(ring, local()), domain);
  ring.replace([keyOf('new')]);
  const b = await node(t, under(ringOf('new'), local()), domain);
  b.transport.multicast(bytesOf('hello'));
  await a.until(() => a.datagrams.length === 1);
  t.deepEqual(new Listing('local', domain, ringOf('old')).nodesIn(readBeacons()), []);
});

test('local: a beacon takes another port if one of its addresses is in use', async (t) => {
  const ports: number[] = [];
  const beacon = await raiseBeacon(async (each) => {
    await each.show(['127.9.9.1']);
    if (ports.push(each.port) === 1) {
      const squatter = createSocket('udp4').bind(each.port, '127.9.9.2');
      t.teardown(() => void squatter.close());
      await once(squatter, 'listening');
    }
    await each.show(['127.9.9.1', '127.9.9.2']);
    return each;
  });
  t.teardown(() => beacon.close());
  t.true(ports.length > 1);
  const shown = readBeacons().filter(({ hosts }) => hosts.has('127.9.9.1'));
  t.deepEqual(
    shown.map(({ uid, port, hosts }) => [uid, port, [...hosts].sort()]),
    [[process.geteuid?.(), beacon.port, ['127.9.9.1', '127.9.9.2']]],
  );
});

test('local: a socket at the name of a node that has ended gets no message', async (t) => {
  const domain = freshDomain();
  const [a, b] = await nodes(t, local(), 2, domain);
  await b.transport.close();
  await a.until(() => a.downs.length === 1);
  // it knows the protocol, and no beacon vouches for its key
  const tag = domainTag(domain);
  const handshakes = userHandshakes({ tag, address: b.address, share: drawShare(), isTrusted: () => true });
  const read: Buffer[] = [];
  const server = createServer((socket) => {
    const handshake = handshakes.accepting();
    socket.on('error', () => undefined);
    socket.on('data', (chunk: Buffer) => {
      read.push(chunk);
      socket.write(answerOf(handshake.push(chunk)));
    });
  }).listen(socketName(tag, b.address));
  t.teardown(() => void server.close());
  a.transport.stream(b.address, bytesOf('secret'));
  await a.until(() => a.downs.length === 2);
  t.like(a.downs[1], { why: 'it belongs to another user, or has just ended', wasUp: false });
  t.true(read.length > 0);
  t.false(Buffer.concat(read).includes('secret'));
});

test('local: a connection for whose key no beacon vouches gets no answer', async (t) => {
  const domain = freshDomain();
  const [a, b] = await nodes(t, local(), 2, domain);
  const tag = domainTag(domain);
  const handshakes = userHandshakes({ tag, address: b.address, share: drawShare(), isTrusted: () => true });
  const socket = connect(socketName(tag, a.address));
  socket.write(handshakes.connecting(a.address).handshakeMessage);
  await once(socket.resume(), 'close');
  t.is(socket.bytesRead, 0);
  await a.until(() => a.errors.length > 0);
  t.regex(String(a.errors), /closed: it belongs to another user/);
  t.deepEqual(a.downs, []);
});

test('local: takes no options', async (t) => {
  const open = (local as (options: object) => TransportFactory)({ port: 7000 });
  await t.throwsAsync(listen(open, freshDomain()), { message: 'local() takes no options, not { port: 7000 }' });
});

function answerOf(result: HandshakeMessage): Uint8Array {
  return (result.kind !== 'bad' && result.answer) || new Uint8Array(0);
}

function handshakesAt(address: string, share: Share = drawShare(), domain = 'shop') {
  return userHandshakes({ tag: domainTag(domain), address, share, isTrusted: () => true });
}

/** Feeds one byte at a time, and returns the last result. */
function feed(handshake: Handshake, bytes: Uint8Array): HandshakeMessage {
  return [...bytes].map((byte) => handshake.push(Uint8Array.of(byte))).at(-1) as HandshakeMessage;
}

test('user handshake: both ends learn the address of the other, and a recorded one does not pass again', (t) => {
  const [dialler, acceptor] = [handshakesAt('local:1'), handshakesAt('local:2')];
  const [connecting, accepting] = [dialler.connecting('local:2'), acceptor.accepting()];
  const answer = answerOf(feed(accepting, connecting.handshakeMessage));
  const atDialler = feed(connecting, answer);
  t.like(atDialler, { kind: 'hello', address: 'local:2' });
  t.like(feed(accepting, answerOf(atDialler)), { kind: 'hello', address: 'local:1' });

  const refused = { kind: 'bad', reason: 'it cannot prove its user' };
  t.like(dialler.connecting('local:2').push(answer), refused);
  const again = acceptor.accepting();
  again.push(connecting.handshakeMessage);
  t.like(again.push(answerOf(atDialler)), refused);
});

test('user handshake: a public key is of no use without its private half', (t) => {
  const borrowed = { ...drawShare(), bytes: drawShare().bytes };
  const connecting = handshakesAt('local:1').connecting('local:2');
  const answer = answerOf(handshakesAt('local:2', borrowed).accepting().push(connecting.handshakeMessage));
  t.like(connecting.push(answer), { kind: 'bad', reason: 'it cannot prove its user' });
});

test('user handshake: the answer of a node at another address, or of another domain, does not pass', (t) => {
  const toThird = handshakesAt('local:1').connecting('local:3');
  const answer = answerOf(handshakesAt('local:2').accepting().push(toThird.handshakeMessage));
  t.like(toThird.push(answer), { kind: 'bad', reason: 'local:2 answers there' });

  const withTag = (bytes: Uint8Array, domain: string): Buffer => Buffer.from(bytes).fill(domainTag(domain), 5, 13);
  const connecting = handshakesAt('local:1').connecting('local:2');
  const foreign = handshakesAt('local:2', drawShare(), 'bank').accepting();
  const translated = withTag(answerOf(foreign.push(withTag(connecting.handshakeMessage, 'bank'))), 'shop');
  t.like(connecting.push(translated), { kind: 'bad', reason: 'it cannot prove its user' });
});
