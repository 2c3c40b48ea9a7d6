/** What the benchmarks count as a server's memory and disk. */
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test from 'ava';
import { diskOf, memoryOf } from '../../bench/large/usage.js';

const onLinux = process.platform === 'linux' ? test : test.skip;

onLinux("only on Linux: a process's memory includes its child's", async (t) => {
  const program = 'globalThis.kept = Buffer.alloc(50e6, 1); console.log(); process.stdin.resume()';
  const shell = spawn('sh', ['-c', '"$0" -e "$1"; true', process.execPath, program]);
  await once(shell.stdout, 'data');
  const megabytes = memoryOf(shell.pid as number);
  shell.stdin.end();
  await once(shell, 'exit');
  t.true(megabytes > 50 && megabytes < 100, `${megabytes} MB`);
  t.is(memoryOf(shell.pid as number), 0);
});

onLinux("only on Linux: a directory's size includes its folders", (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'usage-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  mkdirSync(path.join(folder, 'rows'));
  writeFileSync(path.join(folder, 'rows', 'table'), randomBytes(2e6), { flush: true });
  t.is(Math.round(diskOf(folder)), 2);
});
