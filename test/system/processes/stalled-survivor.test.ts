/** Real processes of one machine, of which one is stopped while the others die (D24). */
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, readlinkSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import test from 'ava';
import type { EventProcess } from '../../harness/event-process.js';
import { secondTier, sweep } from '../../harness/tiers.js';
import { eventually } from '../../harness/waiting.js';
import { call, kill, machineOf, told } from './sessions.js';

/** Ann's session, once the process answers. */
async function annAt(node: EventProcess): Promise<unknown> {
  for (;;) {
    const result = await call(node, 'fetch ann');
    if ('value' in result) return result['value'];
  }
}

const setups = [
  ['the default transport', {}],
  ['UDP multicast', { over: 'udp', key: 'a'.repeat(64) }],
] as const;

for (const [transport, setup] of sweep(setups)) {
  test.serial(`over ${transport}, a session that was deleted during a stall stays deleted`, async (t) => {
    const machine = machineOf(t, setup);
    const [one, other] = ['one', 'other'].map((name) => join(machine.folder, name)) as [string, string];
    for (const folder of [one, other]) mkdirSync(folder);
    const first = await machine.join('first', {}, ['env', `TMPDIR=${one}`, `HOME=${one}`]);
    const second = await machine.join('second', {}, ['env', `TMPDIR=${other}`, `HOME=${other}`]);
    await call(first, 'set ann in');
    t.is(await annAt(second), 'in');
    second.child.kill('SIGSTOP');
    // the first write still reaches the stopped process's socket, and is confirmed only after its exclusion
    await call(first, 'set bob in');
    t.like(await call(first, 'delete ann'), { value: null });
    await kill(first);
    for (const folder of [one, other]) rmSync(folder, { recursive: true });
    // the call is the first thing that the process does when it wakes
    const read = annAt(second);
    second.child.kill('SIGCONT');
    t.is(await read, null);
    t.regex(second.log.join('\n'), /they had gone on without it/);
  });
}

test.serial('a stalled process keeps its sessions if the other has died without going on', async (t) => {
  const machine = machineOf(t);
  const first = await machine.join('first');
  const second = await machine.join('second');
  await call(first, 'set ann in');
  // the younger of two cannot go on alone
  first.child.kill('SIGSTOP');
  await eventually(() => second.log.join().includes('suspected'), 'a suspicion');
  await kill(second);
  first.child.kill('SIGCONT');
  t.is(await annAt(first), 'in');
});

secondTier.serial('a newcomer waits for the only other process while that is stopped', async (t) => {
  const machine = machineOf(t);
  const first = await machine.join('first');
  await call(first, 'set ann in');
  first.child.kill('SIGSTOP');
  const second = machine.run('second');
  await eventually(() => second.log.join().includes('reads nothing: this node waits for it'), 'a wait');
  t.deepEqual(second.events, []);
  first.child.kill('SIGCONT');
  await told(second, 'ready');
  t.is(await annAt(second), 'in');
});

/** The names of a process's letterboxes, which every user can list. */
function letterboxesOf({ child }: EventProcess): string[] {
  const folder = `/proc/${String(child.pid)}/fd`;
  const sockets = readdirSync(folder).map((fd) => readlinkSync(join(folder, fd)));
  return [...readFileSync('/proc/net/unix', 'utf8').matchAll(/ (\d+) @(nact-groups-letterbox-\w+)/g)]
    .filter(([, inode = '']) => sockets.includes(`socket:[${inode}]`))
    .map(([, , name = '']) => `\0${name}`);
}

const onLinux = process.platform === 'linux' ? secondTier.serial : secondTier.serial.skip;

onLinux('nothing is confirmed while the letterbox of a stalled process is full (needs Linux)', async (t) => {
  const machine = machineOf(t);
  const first = await machine.join('first');
  const second = await machine.join('second');
  await call(first, 'set ann in');
  const [path] = letterboxesOf(second) as [string];
  const fill = async (): Promise<void> => {
    for (;;) {
      const socket = connect(path);
      await once(socket, 'connect');
      socket.destroy();
    }
  };
  // the first process must not exclude the second before the backlog is full
  for (const { child } of [first, second]) child.kill('SIGSTOP');
  await t.throwsAsync(fill, { code: 'EAGAIN' });
  first.child.kill('SIGCONT');
  const from = first.events.length;
  const signOut = call(first, 'delete ann');
  await eventually(() => first.log.join().includes('a stalled process cannot be told'), 'the warning');
  t.deepEqual(first.events.slice(from), []);
  second.child.kill('SIGCONT');
  t.like(await signOut, { value: null });
  t.is(await annAt(second), null);
});
