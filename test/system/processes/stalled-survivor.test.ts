/** Real processes of one machine, of which one is stopped while the others die (D24). */
import { mkdirSync, rmSync } from 'node:fs';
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
