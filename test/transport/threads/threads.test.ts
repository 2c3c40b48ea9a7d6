/** Worker threads are nodes like any other, also beside a process. */
import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import test, { type ExecutionContext } from 'ava';
import { freePort } from '../../harness/ports.js';
import { secondTier } from '../../harness/tiers.js';
import { eventually, freshDomain } from '../../harness/waiting.js';
import type { Order, Report } from './member.js';

type Member = Worker | ChildProcess;

async function ask(member: Member, order: Order): Promise<Report> {
  if (member instanceof Worker) member.postMessage(order);
  else member.send(order);
  return ((await once(member, 'message')) as [Report])[0];
}

/** Waits until a hundred more messages of a member are stable. */
async function progresses(member: Member): Promise<void> {
  const { stable } = await ask(member, 'report');
  await eventually(async () => (await ask(member, 'report')).stable > stable + 100, 'stable messages');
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

for (const [over, ...way] of [['the default transport'], ['UDP multicast', 'udp']] as const) {
  test(`threads agree over ${over}`, async (t) => {
    const domain = freshDomain();
    const a = startThread(t, domain, 'a', ...way);
    await ask(a, 'report');
    const b = startThread(t, domain, 'b', ...way);
    for (const member of [b, a]) await ask(member, 'send');
    await progresses(b);
    await agree(t, { a, b });
    for (const member of [b, a]) await ask(member, 'leave');
  });
}

// not over UDP, because Node.js 20 can abort if a thread is terminated while it receives a datagram
for (const over of ['the default transport', 'TCP']) {
  secondTier(
    `over ${over}, threads lose nothing when one stalls, one is terminated, and a process joins and dies`,
    async (t) => {
      const domain = freshDomain();
      const ports = over === 'TCP' ? [await freePort(), await freePort()] : [];
      const seeds = ports.map((port) => `127.0.0.1:${port}`);
      const thread = (name: string): Worker => startThread(t, domain, name, ...seeds);
      const a = thread('a');
      await ask(a, 'report');
      const [b, c] = [thread('b'), thread('c')];
      await Promise.all([b, c].map((member) => ask(member, 'report')));
      await Promise.all([a, b, c].map((member) => ask(member, 'send')));
      await progresses(b);

      const gate = new Int32Array(new SharedArrayBuffer(4));
      const stalled = ask(c, gate);
      await eventually(() => Atomics.load(gate, 0) === 1, 'the stall');
      // more than a window holds
      await ask(b, 'burst');
      Atomics.store(gate, 0, 0);
      Atomics.notify(gate, 0);
      await stalled;

      const { stable } = await ask(a, 'report');
      await a.terminate();
      await progresses(b);

      const d = fork(file, [domain, 'd', ...seeds]);
      t.teardown(() => void d.kill('SIGKILL'));
      await ask(d, 'send');
      await eventually(async () => (await ask(d, 'report')).stable > 200, 'messages of the process');
      const after = await agree(t, { b, c, d });
      t.true(Number(after.state.counts['a']) >= stable);

      await Promise.all([b, c].map((member) => ask(member, 'send')));
      d.kill('SIGKILL');
      await progresses(b);
      await agree(t, { b, c });
    },
  );
}
