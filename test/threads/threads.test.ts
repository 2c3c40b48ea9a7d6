/** Multicasts through shared memory, between real threads and beside a real process. */
import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mock } from 'node:test';
import { Worker } from 'node:worker_threads';
import test, { type ExecutionContext } from 'ava';
import { udpMulticast } from '../../actors/index.js';
import { Ring, ringMemory } from '../../transport/threads/ring.js';
import { allowsShortcut } from '../../transport/threads/shortcut.js';
import { freePort } from '../harness/ports.js';
import { eventually, freshDomain } from '../harness/waiting.js';
import type { Order, Report } from './member.js';

type Member = Worker | ChildProcess;

function readAll(ring: Ring, bit: number): Uint8Array[] {
  const packets: Uint8Array[] = [];
  ring.read(bit, (packet) => packets.push(packet));
  return packets;
}

test('a reader gets the packets with its bit, of any length and across the end of the ring', (t) => {
  const writer = new Ring(ringMemory(512));
  const reader = new Ring(writer.memory);
  for (let length = 0; length < 150; length++) {
    const packet = new Uint8Array(length).fill(length);
    writer.write(Uint8Array.of(7), 1);
    writer.write(packet, 3);
    t.deepEqual(readAll(reader, 2), [packet]);
  }
});

test('a reader that was overtaken loses packets, and goes on with the next', (t) => {
  const writer = new Ring(ringMemory(64));
  const reader = new Ring(writer.memory);
  for (let i = 0; i < 5; i++) writer.write(Uint8Array.of(i), 1);
  t.deepEqual(readAll(reader, 1), []);
  writer.write(Uint8Array.of(5), 1);
  t.deepEqual(readAll(reader, 1), [Uint8Array.of(5)]);
});

test('a packet that is overwritten while it is copied is not handed on', (t) => {
  const writer = new Ring(ringMemory(64));
  writer.write(Uint8Array.of(0), 1);
  // the reader allocates between its look at a record and its copy
  const allocation = mock.method(Buffer, 'allocUnsafeSlow', (length: number) => {
    for (let i = 1; i < 5; i++) writer.write(Uint8Array.of(i), 1);
    return Buffer.alloc(length);
  });
  const packets = readAll(new Ring(writer.memory), 1);
  allocation.mock.restore();
  t.deepEqual(packets, []);
});

test('a transport that a user wraps gets every packet', (t) => {
  const open = udpMulticast();
  t.true(allowsShortcut(open));
  t.false(allowsShortcut((...args) => open(...args)));
});

async function ask(member: Member, order: Order): Promise<Report> {
  if (member instanceof Worker) member.postMessage(order);
  else member.send(order);
  return ((await once(member, 'message')) as [Report])[0];
}

/** Waits until a member has sent a hundred more packets that stay off the network. */
async function usesMemory(member: Member): Promise<void> {
  const { statistics: before } = await ask(member, 'report');
  await eventually(async () => {
    const { statistics } = await ask(member, 'report');
    return ['packetsToThreads', 'packetsOffNetwork'].every(
      (key) => Number(statistics[key]) > Number(before[key]) + 100,
    );
  }, 'packets through memory');
}

/** Stops the senders, and checks that all members have all their messages in one order. */
async function agree(t: ExecutionContext, members: Record<string, Member>): Promise<Report> {
  const stop = () => Promise.all(Object.values(members).map((member) => ask(member, 'stop')));
  await stop();
  const reports = await stop();
  const first = reports[0] as Report;
  t.is(first.state.faults, 0);
  for (const [i, name] of Object.keys(members).entries()) {
    t.like(reports[i], { state: first.state, members: reports.length, stable: first.state.counts[name] });
  }
  return first;
}

const file = new URL('./member.js', import.meta.url);

function startThread(t: ExecutionContext, ...argv: string[]): Worker {
  const worker = new Worker(file, { argv });
  t.teardown(async () => void (await worker.terminate()));
  return worker;
}

test('threads with UDP multicast choose shared memory', async (t) => {
  const domain = freshDomain();
  const a = startThread(t, domain, 'a');
  await ask(a, 'report');
  const b = startThread(t, domain, 'b');
  for (const member of [b, a]) await ask(member, 'send');
  await usesMemory(b);
  await agree(t, { a, b });
  for (const member of [b, a]) await ask(member, 'leave');
});

// over TCP, because Node.js 20 can abort if a thread is terminated while it receives a datagram
test('threads lose nothing when one stalls, one is terminated, and a process joins and dies', async (t) => {
  const domain = freshDomain();
  const seeds = [await freePort(), await freePort()].map((port) => `127.0.0.1:${port}`);
  const thread = (name: string): Worker => startThread(t, domain, name, ...seeds);
  const a = thread('a');
  await ask(a, 'report');
  const [b, c] = [thread('b'), thread('c')];
  await Promise.all([b, c].map((member) => ask(member, 'report')));
  await Promise.all([a, b, c].map((member) => ask(member, 'send')));
  await usesMemory(b);

  const gate = new Int32Array(new SharedArrayBuffer(4));
  const stalled = ask(c, gate);
  await eventually(() => Atomics.load(gate, 0) === 1, 'the stall');
  // more than a ring holds
  await ask(b, 'burst');
  Atomics.store(gate, 0, 0);
  Atomics.notify(gate, 0);
  await stalled;

  const { stable } = await ask(a, 'report');
  await a.terminate();
  await usesMemory(b);

  const d = fork(file, [domain, 'd', ...seeds]);
  t.teardown(() => void d.kill('SIGKILL'));
  await ask(d, 'send');
  const before = await ask(b, 'report');
  await eventually(async () => (await ask(d, 'report')).stable > 200, 'messages of the process');
  const after = await agree(t, { b, c, d });
  t.true(Number(after.state.counts['a']) >= stable);
  t.is(after.statistics['packetsOffNetwork'], before.statistics['packetsOffNetwork']);

  await Promise.all([b, c].map((member) => ask(member, 'send')));
  d.kill('SIGKILL');
  await usesMemory(b);
  await agree(t, { b, c });
});
