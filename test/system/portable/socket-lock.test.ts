/** Without the program `flock` a lock has one holder too, whoever the others are, and is free once that has died. */
import { existsSync, mkdirSync, readdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import { lock } from '../../../actors/storage/disk/system-lock.js';
import { testWithNamespaces } from '../../actors/storage/disk/namespaces.js';
import { run } from '../../harness/commands.js';
import { startEventProcess, type EventProcess } from '../../harness/event-process.js';
import { stageOf, type Stage } from '../../harness/stage.js';

const program = fileURLToPath(new URL('./locker.js', import.meta.url));
const withoutFlock = ['--import', new URL('./without-flock.js', import.meta.url).href];

interface Locker extends EventProcess {
  /** The answer to a command of locker.ts. */
  ask(command: string): Promise<unknown>;
  kill(): Promise<unknown>;
}

/** A stage with a folder whose path is too long for a socket's address. */
function siteOf(t: ExecutionContext): { stage: Stage; folder: string; path: string } {
  const stage = stageOf(t);
  const folder = join(stage.folder, 'f'.repeat(120));
  mkdirSync(folder);
  return { stage, folder, path: join(folder, 'lock') };
}

function locker(stage: Stage, path: string, flags: readonly string[], prefix: readonly string[] = []): Locker {
  const [command, ...args] = [...prefix, process.execPath, ...flags, program, path];
  const started = startEventProcess(stage, 'locker', command, args);
  return Object.assign(started, {
    async ask(what: string) {
      const answer = started.event(() => true, what, started.events.length);
      started.child.stdin?.write(`${what}\n`);
      return (await answer)['answer'];
    },
    kill: () => (started.child.kill('SIGKILL'), started.exited),
  });
}

test('a stopped process holds its lock against all others, a killed one does not, and no copy has it', async (t) => {
  const { stage, folder, path } = siteOf(t);
  const [holder, other] = [locker(stage, path, withoutFlock), locker(stage, path, withoutFlock)];
  t.is(await holder.ask('lock'), true);
  t.is(await holder.ask('hide'), true);
  holder.child.kill('SIGSTOP');
  t.is(await other.ask('lock'), false);
  t.is(await other.ask('lock as 7bb6885'), 'ELOOP');
  // more connections than the kernel keeps waiting
  t.true(Array.from({ length: 600 }, () => lock(path)).every((held) => held === undefined));
  t.like(await run('cp', ['-r', folder, join(stage.folder, 'copy')]), { code: 0 });
  t.truthy(lock(join(stage.folder, 'copy/lock')));
  await holder.kill();
  t.is(await other.ask('lock'), true);
  await other.ask('release');
  t.deepEqual(readdirSync(folder), ['lock.holder']);
  t.is(await other.ask('lock as 7bb6885'), true);
});

test('processes with and without flock never hold a lock together', async (t) => {
  const { stage, path } = siteOf(t);
  const lockers = [withoutFlock, withoutFlock, []].map((flags) => locker(stage, path, flags));
  t.deepEqual(await Promise.all(lockers.map((each) => each.ask('contend'))), [true, true, true]);
});

testWithNamespaces('between containers, a lock by flock and one by a socket keep each other out', async (t) => {
  const { stage, path } = siteOf(t);
  const container = ['unshare', '--pid', '--net', '--mount-proc', '--kill-child'];
  const distroless = [...container, 'sh', '-c', 'mount --bind /dev/null "$(command -v flock)" && exec "$@"', 'sh'];
  const [old, bare] = [locker(stage, path, [], container), locker(stage, path, [], distroless)];
  t.is(await old.ask('lock as 7bb6885'), true);
  t.is(await bare.ask('lock'), false);
  old.child.stdin?.end();
  await old.exited;
  t.is(await bare.ask('lock'), true);
  t.is(lock(path), undefined);
  bare.child.stdin?.end();
  await bare.exited;
  t.truthy(lock(path));
});

testWithNamespaces('where the kernel cannot tell of a holder, the error names the remedy', async (t) => {
  const { stage, folder, path } = siteOf(t);
  const dead = locker(stage, path, withoutFlock);
  t.is(await dead.ask('lock'), true);
  await dead.kill();
  // as after a boot
  for (const name of readdirSync(folder).filter((each) => each.endsWith('.sock')))
    renameSync(join(folder, name), join(folder, 'lock.another-boot.sock'));
  // nothing says that only one kernel uses this kind of file system
  const shared = join(stage.folder, 'shared');
  const script = 'mkdir "$1" && mount -t ramfs none "$1" && cp -r "$0"/. "$1" && shift && exec "$@"';
  const elsewhere = locker(stage, join(shared, 'lock'), withoutFlock, [
    'unshare',
    '--mount',
    'sh',
    '-c',
    script,
    folder,
    shared,
  ]);
  t.regex(String(await elsewhere.ask('lock')), /another-boot\.sock.*another machine.*remove this file/);
  const noexec = ['unshare', '--mount', 'sh', '-c', 'mount --bind -o noexec "$0" "$0" && exec "$@"', folder];
  const bare = locker(stage, path, withoutFlock, noexec);
  t.is(await bare.ask('lock'), true);
  t.false(existsSync(join(folder, 'lock.another-boot.sock')));
  await bare.ask('release');
  lock(path)?.release();
  t.regex(String(await bare.ask('lock')), /only the program 'flock' could tell.*remove this file/);
});
