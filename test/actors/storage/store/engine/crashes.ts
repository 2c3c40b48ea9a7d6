/** Kills a writer of the real engine again and again. A power loss is made from what strace saw of its syncs. */
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, rmSync, statSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { createRandom, integer, type SimulationRandom } from '../../../../../transport/simulation/random.js';
import { run } from '../../../../harness/commands.js';
import { stageOf } from '../../../../harness/stage.js';

/** The program that writes. */
export const writer = fileURLToPath(new URL('./writer.js', import.meta.url));

const tracing = ['-fyz', '-qq', '-s0', '--seccomp-bpf', '-e', 'trace=write,pwrite64,fsync,fdatasync'];
const canTrace = spawnSync('strace', [...tracing, 'true']).status === 0;

/** The last version that a writer has printed after this word. */
export function lastVersion(output: string, word: 'opened' | 'confirmed'): number {
  return Number([...output.matchAll(new RegExp(`${word} (\\d+)`, 'g'))].at(-1)?.[1]);
}

/** Takes away what the new logs, tables and manifests had not synced. Returns the logs that were sealed too early. */
function losePower(path: string, trace: string, random: SimulationRandom): string[] {
  const files = new Map<string, { written: number; synced: number; isNamed: boolean }>();
  const early: string[] = [];
  for (const [, call, name = '', result] of trace.matchAll(/(\w+)\(\d+<([^>]+)>.* = (\d+)$/gm)) {
    for (const [each, file] of files) {
      if (name === path) file.isNamed = true;
      const isSafe = file.isNamed && file.synced === file.written;
      if (name.endsWith('SEAL') && each.endsWith('.log') && !isSafe) early.push(each);
    }
    if (!name.startsWith(path) || !/\.log$|\.ldb$|MANIFEST/.test(name)) continue;
    const file = files.get(name) ?? { written: 0, synced: 0, isNamed: false };
    files.set(name, file);
    if (call === 'write') file.written += Number(result);
    else file.synced = file.written;
  }
  for (const [name, { synced, isNamed }] of [...files].filter(([each]) => existsSync(each))) {
    if (isNamed) truncateSync(name, integer(random, 0, 1) ? synced : integer(random, synced, statSync(name).size));
    else rmSync(name);
  }
  return early;
}

/** Declares the tests, each with so many crashes. */
export function testCrashes(rounds: number): void {
  for (const fault of ['kill -9', 'a power loss'] as const) {
    const canRun = fault === 'kill -9' || canTrace;
    const title = `${fault} at any moment loses nothing that was confirmed${canRun ? '' : ' (needs strace)'}`;
    (canRun ? test.serial : test.serial.skip)(title, async (t) => {
      const { folder } = stageOf(t);
      const path = join(folder, 'a.rows');
      const trace = join(folder, 'trace');
      const random = createRandom(rounds);
      let confirmed = 0;
      for (let round = 0; round <= rounds; round++) {
        const args = [writer, path, String(integer(random, 2, 4)), String(integer(random, 0, 200))];
        const { stdout, stderr } = await (fault === 'kill -9'
          ? run(process.execPath, args)
          : run('strace', [...tracing, '-o', trace, process.execPath, ...args, 'both']));
        t.regex(stdout, /^opened \d+\n(confirmed \d+\n)+$/, `${stderr} ${readdirSync(path).join()}`);
        t.true(lastVersion(stdout, 'opened') >= confirmed);
        confirmed = lastVersion(stdout, 'confirmed');
        if (fault !== 'kill -9') t.deepEqual(losePower(path, readFileSync(trace, 'utf8'), random), []);
      }
    });
  }
}
