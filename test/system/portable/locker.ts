/** A process that obeys commands about one lock, a line each, and prints its answers. At the end of its input it just ends. */
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { createInterface } from 'node:readline';
import { pause } from '../../../actors/storage/disk/busy-files.js';
import { codeOf } from '../../../actors/storage/disk/failures.js';
import type { FileLock } from '../../../actors/storage/disk/file-system.js';
import { lock } from '../../../actors/storage/disk/system-lock.js';

const [path = ''] = process.argv.slice(2);
let held: FileLock | undefined;

const commands: Record<string, () => boolean> = {
  lock: () => (held = lock(path)) !== undefined,
  release: () => (held?.release(), true),
  /** Without the note in the file, only the kernel knows. */
  hide: () => (fs.truncateSync(path), true),
  'lock as 7bb6885'() {
    const fd = fs.openSync(path, fs.constants.O_RDWR | fs.constants.O_CREAT | fs.constants.O_NOFOLLOW);
    fs.writeSync(fd, `${process.pid} ${fd}\n`);
    return spawnSync('/usr/bin/flock', ['-n', '3'], { stdio: ['ignore', 'ignore', 'ignore', fd] }).status === 0;
  },
  /** Takes the lock again and again. Throws if another process is inside meanwhile. */
  contend() {
    for (let turn = 0; turn < 10; turn++) {
      const mine = lock(path, 30_000);
      if (!mine) return false;
      fs.mkdirSync(`${path}-inside`);
      pause(2);
      fs.rmdirSync(`${path}-inside`);
      mine.release(turn % 2 === 0 ? 'remove' : undefined);
      pause(5);
    }
    return true;
  },
};

for await (const line of createInterface({ input: process.stdin })) {
  let answer: unknown;
  try {
    answer = commands[line]?.();
  } catch (error) {
    answer = codeOf(error) === 'ELOOP' ? 'ELOOP' : String(error);
  }
  console.log(JSON.stringify({ event: 'answer', answer }));
}
