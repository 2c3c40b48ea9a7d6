/** The Socket.IO adapter with real servers and clients: several servers act as one would. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import test, { type ExecutionContext } from 'ava';
import { Server } from 'socket.io';
import { createAdapter } from '../../../../actors/web/adapters/socket-io/index.js';
import { GroupWedged, InvalidOption, memoryHub, type MemoryHub } from '../../../../actors/index.js';
import { cuttable, system } from '../../../harness/systems.js';
import { eventually, patience } from '../../../harness/waiting.js';
import { type Client, connect } from './clients.js';

/** A server with one client. */
async function serverOn(t: ExecutionContext, hub: MemoryHub, name: string, timeout: number) {
  const node = system(t, hub, name, { detector: { heartbeat: 50, discovery: 100, timeout } });
  const http = createServer().listen(0, '127.0.0.1');
  const io = new Server(http, { adapter: createAdapter(node, { timeout: patience }) });
  t.teardown(() => io.close());
  await once(http, 'listening');
  const url = `http://127.0.0.1:${(http.address() as AddressInfo).port}`;
  const client = await connect(t, url, name);
  await io.fetchSockets();
  return { node, io, url, ...client, id: client.socket.id ?? '' };
}

async function three(t: ExecutionContext, hub = memoryHub(), timeout = 10_000) {
  const start = (name: string) => serverOn(t, hub, name, timeout);
  return [await start('a'), await start('b'), await start('c')] as const;
}

/** What each client has got before a last broadcast of this server. */
async function newsOf(io: Server, clients: readonly Client[]): Promise<unknown[]> {
  await io.timeout(patience).emitWithAck('poll');
  return clients.map(({ news }) => news);
}

test.serial('rooms, exceptions and the flag local hold across servers', async (t) => {
  const [a, b, c] = await three(t);
  a.io.in([b.id, c.id]).socketsJoin('__proto__');
  a.io.to('__proto__').emit('news', 1);
  a.io.in(c.id).socketsLeave('__proto__');
  a.io.except('__proto__').emit('news', 2);
  a.io.local.emit('news', 3);
  a.io.sockets.sockets.get(a.id)?.emit('news', 4);
  t.deepEqual(await newsOf(a.io, [a, b, c]), [[2, 3, 4], [1], [1, 2]]);
  t.deepEqual(await a.io.local.timeout(patience).emitWithAck('poll'), ['a']);
  t.deepEqual(await c.io.sockets.adapter.sockets(new Set(['__proto__'])), new Set([b.id]));
  a.io.in('__proto__').disconnectSockets();
  await eventually(() => b.socket.disconnected, 'the end of the connection');
  t.is((await a.io.fetchSockets()).length, 2);
});

test.serial('a client of another server gets the same value as a local one', async (t) => {
  const [a, b] = await three(t);
  const odd = JSON.parse('{"__proto__": {"admin": true}, "half": "\\ud800"}') as unknown;
  a.io.emit('news', [odd, new Date(0), new URL('http://localhost/'), new Error('x'), undefined, NaN]);
  a.io.emit('news', { files: [Buffer.from('tea'), { part: Uint8Array.of(1, 2, 3).subarray(1) }], none: Buffer.of() });
  const [local, remote] = await newsOf(a.io, [a, b]);
  t.is(a.news.length, 2);
  t.deepEqual(remote, local);
});

test.serial('fetchSockets gives usable sockets with large data, or says why it cannot', async (t) => {
  const [a, b] = await three(t);
  const data: Record<string, unknown> = { text: 'x'.repeat(3_000_000) };
  for (const socket of b.io.sockets.sockets.values()) socket.data = data;
  const [remote] = await a.io.in(b.id).fetchSockets();
  t.like(remote, { id: b.id, data, rooms: new Set([b.id]), handshake: { address: '127.0.0.1' } });
  t.is(await remote?.timeout(patience).emitWithAck('poll'), 'b');
  data['self'] = data;
  await t.throwsAsync(a.io.fetchSockets(), { message: /^b#\d+ cannot send its result: .*circular/ });
});

test.serial('serverSideEmit reaches the others, whose listeners may ask in turn', async (t) => {
  const [a, b, c] = await three(t);
  const heard: unknown[] = [];
  for (const { io } of [a, b, c]) {
    io.on('note', (text) => heard.push(text));
    io.on('count', (ack: (n: number) => void) => void io.fetchSockets().then(({ length }) => ack(length)));
  }
  a.io.serverSideEmit('note', 'tea');
  t.deepEqual(await a.io.serverSideEmitWithAck('count'), [3, 3]);
  t.deepEqual(heard, ['tea', 'tea']);
});

test.serial('a namespace that only some servers have is apart, and waits for no other', async (t) => {
  const [a, b, c] = await three(t);
  b.io.of(/^\/team-\d+$/);
  const member = await connect(t, `${b.url}/team-1`, 'member');
  a.io.of('/team-1').emit('news', 'ours');
  t.deepEqual(await a.io.of('/team-1').timeout(patience).emitWithAck('poll'), ['member']);
  t.deepEqual(await newsOf(a.io, [member, b, c]), [['ours'], [], []]);
});

test.serial('a silent client makes a broadcast time out, and its server forgets it', async (t) => {
  const [a, b] = await three(t);
  b.socket.off('poll');
  await t.throwsAsync(a.io.timeout(100).emitWithAck('poll'), { message: /timed out/ });
  await a.io.fetchSockets();
  const { acks } = b.io.sockets.sockets.get(b.id) as unknown as { acks: Map<number, unknown> };
  await eventually(() => acks.size === 0, 'no callback is left');
});

test.serial('a server that is cut off serves its own clients, says so, and comes back', async (t) => {
  const heal: (() => void)[] = [];
  const { hub, cut } = cuttable({ teardown: (end: () => void) => heal.push(end) } as unknown as ExecutionContext);
  const [a, , c] = await three(t, hub, 1000);
  const errors: unknown[] = [];
  c.io.sockets.adapter.on('error', (error) => errors.push(error));
  cut(c.node);
  await eventually(() => c.io.to('nobody').emit('news') && errors.length > 0, 'an error');
  t.true(errors[0] instanceof GroupWedged);
  c.io.emit('news', 'alone');
  await t.throwsAsync(c.io.fetchSockets(), { instanceOf: GroupWedged });
  t.is((await a.io.fetchSockets()).length, 2);
  for (const end of heal) end();
  await eventually(async () => (await a.io.fetchSockets()).length === 3, 'the return');
  c.io.emit('news', 'back');
  t.deepEqual(await newsOf(c.io, [a, c]), [['back'], ['alone', 'back']]);
});

test.serial('an adapter refuses a wrong timeout and a wrong size', (t) => {
  const node = system(t, memoryHub(), 'a');
  t.throws(() => createAdapter(node, { timeout: -1 }), { instanceOf: InvalidOption, message: /not -1/ });
  t.throws(() => createAdapter(node, { maxBytes: 0.5 }), { instanceOf: InvalidOption, message: /not 0.5/ });
});
