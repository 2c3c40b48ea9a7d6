/** The kernel's tables tell which process leaves its datagrams unread. */
import { spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import test, { type ExecutionContext } from 'ava';
import { ownProcess, pidOf } from '../../actors/groups/host/runtime/process-identity.js';
import { lookForUnread } from '../../transport/udp/stall-probe.js';
import { freePort } from '../harness/ports.js';
import { eventually } from '../harness/waiting.js';

const isLinux = process.platform === 'linux';
if (!isLinux) console.log('the stall probe is not tried: it needs the /proc of Linux');
const onLinux = isLinux ? test : test.skip;

/** Starts a process that reads at this port and has many open files, and returns its id. */
async function reader(t: ExecutionContext, port: number): Promise<number> {
  const open = '() => { for (let i = 0; i < 600; i++) fs.openSync(os.devNull); console.log(); }';
  const program = `dgram.createSocket({ type: 'udp4', reuseAddr: true }).bind(${port}, '127.0.0.1', ${open})`;
  const child = spawn(process.execPath, ['-e', program]);
  t.teardown(() => void child.kill('SIGKILL'));
  await once(child.stdout, 'data');
  return child.pid!;
}

onLinux("one process's stall is not taken for another's", async (t) => {
  const at = { host: '127.0.0.1', port: await freePort(), family: 4 } as const;
  // the socket that was bound last gets the datagrams
  const [running, stopped] = [await reader(t, at.port), await reader(t, at.port)];
  t.is(lookForUnread(at), 'nobody');
  process.kill(stopped, 'SIGSTOP');
  const sender = createSocket('udp4');
  t.teardown(() => void sender.close());
  sender.send('unread', at.port, at.host);
  await eventually(() => lookForUnread(at) === 'somebody', 'an unread datagram');
  t.deepEqual(
    [stopped, running, process.pid].map((pid) => lookForUnread(at, pid)),
    ['somebody', 'nobody', 'silence'],
  );
});

onLinux('only the identity of a living process of this machine gives its id', (t) => {
  const own = ownProcess();
  t.is(pidOf(own), process.pid);
  for (const other of [`${own}1`, `x${own}`, `pid only ${process.pid}`, '']) t.is(pidOf(other), undefined, other);
});
