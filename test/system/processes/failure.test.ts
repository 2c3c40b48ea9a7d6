/** A node that stops for good ends its process, unless the program handles that. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { secondTier } from '../../harness/tiers.js';
import { call, machineOf, told } from './sessions.js';

/** A machine whose directory is a file. */
function unusable(t: Parameters<typeof machineOf>[0]) {
  const { folder, run } = machineOf(t);
  const directory = join(folder, 'file');
  writeFileSync(directory, '');
  return (setup: Parameters<typeof run>[1] = {}) => run('node', { directory, ...setup });
}

test.serial('a node that cannot start ends its process, although that only logs unhandled rejections', async (t) => {
  const node = unusable(t)();
  t.is(await node.exited, 1);
  t.regex(node.log.join('\n'), /^DiskFailed: /m);
});

secondTier.serial('a call of ready that the program ignores does not hide the failure', async (t) => {
  const node = unusable(t)({ handles: 'by a ready that it ignores' });
  t.is(await node.exited, 1);
  t.regex(node.log.join('\n'), /^DiskFailed: /m);
});

for (const handles of ['by ready', 'by onFailure'] as const) {
  test.serial(`a process that handles a failed start ${handles} goes on`, async (t) => {
    const node = unusable(t)({ handles });
    t.like(await told(node, 'failure'), { name: 'DiskFailed' });
    t.like(await call(node, 'leave'), { value: null });
    node.child.stdin?.end();
    t.is(await node.exited, 0);
    t.is(node.events.filter(({ event }) => event === 'failure').length, 1);
  });
}

test.serial('a disk that fails later ends the process, although ready has resolved', async (t) => {
  const machine = machineOf(t, { handles: 'by ready' });
  const directory = join(machine.folder, 'data');
  const node = await machine.join('node', { directory });
  rmSync(directory, { recursive: true });
  // the newcomer makes the node vote
  machine.run('script', { script: true });
  t.is(await node.exited, 1);
  t.regex(node.log.join('\n'), /^DiskFailed: /m);
});

secondTier.serial('a node that the domain refuses ends its process', async (t) => {
  const machine = machineOf(t, { name: 'web' });
  await machine.join('first');
  const second = machine.run('second');
  t.is(await second.exited, 1);
  t.regex(second.log.join('\n'), /^DomainRefused: .*a living node of this name/m);
});

secondTier.serial('with rejoin: false, an exclusion ends the process', async (t) => {
  const machine = machineOf(t, { rejoin: false });
  const first = await machine.join('first');
  const second = await machine.join('second');
  second.child.kill('SIGSTOP');
  await call(first, 'set ann in');
  second.child.kill('SIGCONT');
  t.is(await second.exited, 1);
  t.regex(second.log.join('\n'), /^DomainRefused: /m);
});

secondTier.serial('a disk that fails while the program leaves ends no process', async (t) => {
  const machine = machineOf(t);
  const directory = join(machine.folder, 'data');
  const node = await machine.join('node', { directory });
  rmSync(directory, { recursive: true });
  await call(node, 'leave');
  node.child.stdin?.end();
  t.is(await node.exited, 0);
});
