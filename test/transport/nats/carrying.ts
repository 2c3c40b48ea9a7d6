/** Tests of what NATS carries, and of what the transport says when servers and the ways between them fail. */
import { fileURLToPath } from 'node:url';
import { connect } from '@nats-io/transport-node';
import test from 'ava';
import { nats } from '../../../actors/nats.js';
import { silentTicksMax } from '../../../transport/waiting.js';
import { startEventProcess } from '../../harness/event-process.js';
import { openProxy } from '../../harness/proxy.js';
import { stageOf } from '../../harness/stage.js';
import { eventually } from '../../harness/waiting.js';
import { nodes } from '../compliance.js';
import { ringOf, under } from '../keyed.js';
import { bytesOf, listen, textOf } from '../listener.js';
import { exchange, openPair, reaching } from './pair.js';
import { freeAddress, startCluster, startNats } from './server.js';

test('a plain subscriber reads a domain without a key, and nothing of one with a key', async (t) => {
  const { address: servers } = await startNats(stageOf(t));
  const subscriber = await connect({ servers });
  t.teardown(() => subscriber.close());
  let seen = '';
  subscriber.subscribe('>', { callback: (_, message) => void (seen += message.subject + message.string()) });
  await subscriber.flush();
  const [clear, keyed] = [
    await nodes(t, nats({ servers }), 2, 'hidden'),
    await openPair(t, { servers }, { servers }, 'hidden'),
  ];
  const [stranger] = await nodes(t, under(ringOf('b'), nats({ servers })), 1, 'hidden');
  for (const [[a, b], text] of [
    [keyed, 'hidden'],
    [clear, 'legible'],
  ] as const) {
    a.transport.multicast(bytesOf(text));
    a.transport.unicast(b.address, bytesOf(text));
    a.transport.stream(b.address, bytesOf(text));
    await b.until(() => b.messages.length === 1);
    t.deepEqual(b.datagrams.map(textOf), [text, text]);
  }
  await eventually(() => seen.match(/legible/g)?.length === 3, 'three clear texts');
  t.false(seen.includes('hidden'));
  await stranger.until(() => stranger.errors.join().includes('under no key of this domain'));
  t.deepEqual(stranger.datagrams, []);
});

test('domains with dots, spaces and wildcards in their names hear themselves alone', async (t) => {
  const open = nats({ servers: (await startNats(stageOf(t))).address });
  const names = ['a.b', 'a.*', '>', 'a b', 'ä\r\n.'];
  const pairs = await Promise.all(names.map((name) => nodes(t, open, 2, name)));
  for (const round of [1, 2]) {
    pairs.forEach(([a], i) => a.transport.multicast(bytesOf(`${i}`)));
    for (const [, b] of pairs) await b.until(() => b.datagrams.length >= round);
  }
  pairs.forEach(([, b], i) => t.deepEqual(b.datagrams.map(textOf), [`${i}`, `${i}`]));
});

test('a node follows max_payload, which shrinks with each restart of the server', async (t) => {
  const server = await startNats(stageOf(t));
  const pair = await openPair(t, { servers: server.address });
  for (const bytes of [4096, 128]) {
    await server.kill();
    await server.start(`max_payload: ${bytes}`);
    await exchange(t, pair);
  }
  t.is(pair[0].transport.statistics()['serversLost'], 2);
  await server.kill();
  await server.start('max_payload: 64');
  await t.throwsAsync(listen(nats({ servers: server.address }), 'pair'), { message: /is 64: set at least 128/ });
});

test('nodes reach each other through gateways', async (t) => {
  const stage = stageOf(t);
  const [east, west] = [await freeAddress(), await freeAddress()];
  const first = await startNats(stage, `gateway { name: east, listen: "${east}" }`);
  const remotes = `[{ name: east, url: "nats://${east}" }]`;
  const second = await startNats(stage, `gateway { name: west, listen: "${west}", gateways: ${remotes} }`);
  await exchange(t, await openPair(t, { servers: first.address }, { servers: second.address }));
});

test('through a leaf node that loses its hub, a stream breaks without a gap, and nobody is called dead', async (t) => {
  const stage = stageOf(t);
  const port = await freeAddress();
  const way = await openProxy(t, port);
  // a leaf also dials the address that its hub names, even with no_advertise
  const hub = await startNats(stage, `max_payload: 2000\nleafnodes { listen: "${port}", advertise: "${way.address}" }`);
  const leaf = await startNats(stage, `leafnodes { remotes: [{ url: "nats://${way.address}" }] }`);
  const [a, b] = await openPair(t, { servers: leaf.address, payloadBytesMax: 2000 }, { servers: hub.address });
  await exchange(t, [a, b]);
  way.freeze();
  a.transport.stream(b.address, bytesOf('lost'));
  way.reset();
  t.not(await a.transport.probe(b.address), 'nobody');
  await a.until(() => a.downs.length > 0);
  await reaching(a, b);
  a.transport.stream(b.address, bytesOf('anew'));
  await b.until(() => b.messages.length === 2);
  t.is(textOf(b.messages[1]), 'anew');
  t.true(way.live > 0, 'the leaf has come back through the proxy');
  t.is(a.transport.statistics()['serversLost'], 0);
});

test('a reader that missed a message while it reconnected takes no later one, and the writer is told', async (t) => {
  const { address } = await startNats(stageOf(t));
  const way = await openProxy(t, address);
  const [a, b] = await openPair(t, { servers: address }, { servers: way.address });
  a.transport.stream(b.address, bytesOf('first'));
  await b.until(() => b.messages.length === 1);
  way.freeze();
  a.transport.stream(b.address, bytesOf('lost'));
  t.is(await a.transport.probe(b.address), 'silence');
  way.reset();
  await reaching(a, b);
  if (a.downs.length === 0) a.transport.stream(b.address, bytesOf('behind the gap'));
  await a.until(() => a.downs.length > 0);
  t.deepEqual(b.messages.map(textOf), ['first']);
});

test('a node without a server breaks its liveness connection, and is silent, not dead', async (t) => {
  const { address } = await startNats(stageOf(t));
  const way = await openProxy(t, address);
  const [a, b] = await openPair(t, { servers: address }, { servers: way.address });
  a.transport.tether([b.address]);
  await reaching(a, b);
  way.target = await freeAddress();
  way.reset();
  await a.until(() => a.downs.length > 0);
  t.like(a.downs, [{ to: b.address, wasUp: true }]);
  t.deepEqual(await Promise.all([a.transport.probe(b.address), b.transport.probe(a.address)]), ['silence', 'silence']);
  const [stranger] = await openPair(t, { servers: address }, { servers: address });
  t.is(await stranger.transport.probe(b.address, true), 'silence', 'also for a node that knows it only from a state');
  way.target = address;
  await reaching(a, b);
});

test('a node holds little for a server that stalls, and moves to one that the cluster has announced', async (t) => {
  const [first, second] = await startCluster(stageOf(t), 2);
  const [a, b] = await openPair(t, { servers: first?.address ?? '' }, { servers: second?.address ?? '' });
  first?.signal('SIGSTOP');
  for (let i = 0; i < 200; i++) a.transport.multicast(new Uint8Array(60_000));
  t.true((a.transport.statistics()['datagramsDropped'] ?? 0) > 50);
  await exchange(t, [a, b]);
  t.regex(a.errors.join(), new RegExp(`silent, while ${second?.address ?? ''} answers`));
});

test('a busy process keeps its streams and its server, though it reads no answer for many turns', async (t) => {
  const stage = stageOf(t);
  const server = await startNats(stage);
  const program = fileURLToPath(new URL('busy-node.js', import.meta.url));
  const node = startEventProcess(stage, 'busy', process.execPath, [program, server.address]);
  await node.event(({ event }) => event === 'before', 'first message');
  node.child.stdin?.write('busy\n');
  // holds the answers back, as megabytes ahead of them would
  server.signal('SIGSTOP');
  await node.event(({ turns }) => turns === silentTicksMax + 2, 'long turns');
  server.signal('SIGCONT');
  node.child.stdin?.write('idle\n');
  const { faults } = await node.event(({ event }) => event === 'after', 'second message');
  t.deepEqual(faults, []);
});

test('a heartbeat overtakes most of a burst on a stream', async (t) => {
  const [a, b] = await openPair(t, { servers: (await startNats(stageOf(t))).address });
  a.transport.stream(b.address, bytesOf('first'));
  await b.until(() => b.messages.length === 1);
  for (let i = 0; i < 20; i++) a.transport.stream(b.address, new Uint8Array(100_000));
  process.nextTick(() => a.transport.multicast(bytesOf('heartbeat')));
  let ahead = 0;
  await b.until(() => {
    if (b.datagrams.length === 0) ahead = b.messages.length;
    return b.messages.length === 21;
  });
  t.true(ahead < 5, `${ahead} messages came first`);
});
