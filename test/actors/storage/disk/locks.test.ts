/** A folder has one holder at a time, and is free as soon as that process has died. */
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { directoryLock, folderLock } from '../../../../actors/storage/disk/names.js';
import { systemFiles } from '../../../../actors/storage/disk/system-files.js';
import { run } from '../../../harness/commands.js';
import { startEventProcess, type EventProcess } from '../../../harness/event-process.js';
import { stageOf, type Stage } from '../../../harness/stage.js';
import { open, texts } from './folders.js';
import { testWithNamespaces } from './namespaces.js';

const holder = fileURLToPath(new URL('./holder.js', import.meta.url));
const inUse = { name: 'DiskFailed', message: /in use by a running node; stop that node/ };
const dataOf = (stage: Stage): string => join(stage.folder, 'data');

async function hold(stage: Stage, name: string, prefix: readonly string[] = []): Promise<EventProcess> {
  const [command, ...args] = [...prefix, process.execPath, holder, dataOf(stage), name];
  const started = startEventProcess(stage, name, command, args);
  await started.event(({ event }) => event === 'open', 'folder');
  return started;
}

async function inherited(directory: string, name = 'heir'): Promise<string[]> {
  const folder = await open(systemFiles, name, directory);
  const { taken } = folder.inheritVotes();
  await folder.close();
  return texts(taken);
}

async function leaveVotes(directory: string, name: string): Promise<void> {
  const folder = await open(systemFiles, name, directory);
  folder.keepVotes(Buffer.from(name));
  await folder.close();
}

test('a stopped process holds its folder, and a killed one does not', async (t) => {
  const stage = stageOf(t);
  const { child, exited } = await hold(stage, 'a');
  child.kill('SIGSTOP');
  await t.throwsAsync(inherited(dataOf(stage), 'a'), inUse);
  // without the note in the file, only the kernel knows
  writeFileSync(join(dataOf(stage), 'a', folderLock), '');
  t.deepEqual(await inherited(dataOf(stage)), []);
  child.kill('SIGKILL');
  await exited;
  t.deepEqual(await inherited(dataOf(stage), 'a'), ['a']);
});

test('a lock holds within one process, and no copy of the folder has it', async (t) => {
  const stage = stageOf(t);
  const folder = await open(systemFiles, 'a', dataOf(stage));
  folder.keepVotes(Buffer.from('a'));
  cpSync(dataOf(stage), join(stage.folder, 'node'), { recursive: true });
  mkdirSync(join(stage.folder, 'tar'));
  t.like(await run('sh', ['-c', 'cp -r data cp && tar -cf - -C data . | tar -xf - -C tar'], { cwd: stage.folder }), {
    code: 0,
    stderr: '',
  });
  for (const copy of ['node', 'cp', 'tar']) t.deepEqual(await inherited(join(stage.folder, copy), 'a'), ['a']);
  writeFileSync(join(folder.path, folderLock), '');
  t.deepEqual(await inherited(dataOf(stage)), []);
  await folder.close();
  t.deepEqual(await inherited(dataOf(stage)), ['a']);
});

testWithNamespaces('a lock holds between containers', async (t) => {
  const stage = stageOf(t);
  const { child, exited } = await hold(stage, 'a', ['unshare', '--pid', '--net', '--mount-proc', '--kill-child']);
  t.deepEqual(await inherited(dataOf(stage)), []);
  child.stdin?.end();
  await exited;
  t.deepEqual(await inherited(dataOf(stage)), ['a']);
});

test('of processes that inherit at once, one gets each vote, and all see it', async (t) => {
  const stage = stageOf(t);
  const dead = ['dead1', 'dead2', 'dead3', 'dead4'];
  for (const name of dead) await leaveVotes(dataOf(stage), name);
  const successors = await Promise.all([...'abc'].map((name) => hold(stage, name)));
  for (const { child } of successors) child.stdin?.write('\n');
  const found = await Promise.all(
    successors.map((successor) => successor.event(({ event }) => event === 'inherited', 'votes')),
  );
  t.deepEqual(found.flatMap(({ taken }) => taken).sort(), dead);
  for (const { taken, others, damaged } of found) {
    t.deepEqual(
      [taken, others]
        .flat()
        .filter((name) => String(name).startsWith('dead'))
        .sort(),
      dead,
    );
    t.deepEqual(damaged, []);
  }
});

test("a holder of the directory's lock that stalls keeps nobody from taking over", async (t) => {
  const directory = dataOf(stageOf(t));
  await leaveVotes(directory, 'a');
  const lock = systemFiles.lock(join(directory, directoryLock));
  t.truthy(lock);
  t.deepEqual(await inherited(directory), ['a']);
  lock?.release();
});
