/**
 * A tiny method for the tests of the hunt. Each of its seeds takes 20 ms. The first word says how one of them
 * goes wrong: the first seed hangs, or the third fails.
 * It notes each seed and each process in `played.log`. Once the file `mended.log` exists, all seeds pass.
 */
import { spawn } from 'node:child_process';
import { appendFileSync, existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { announce, readCommandLine } from '../../harness/command-line.js';
import { openStage } from '../../harness/stage.js';
import { openNetwork } from '../../system/chaos/hosts.js';

const options = { seed: { type: 'string' }, seeds: { type: 'string' }, stop: { type: 'boolean' } } as const;
const { values, positionals } = readCommandLine('', options, true);
const [manner = ''] = positionals;
const note = (line: string) => appendFileSync('played.log', `${line}\n`);

/** Stands still as an endless loop does, beside a process of another group. */
function hang(): void {
  const daemon = spawn('sleep', ['60'], { detached: true, stdio: 'ignore' });
  note(`processes ${process.pid} ${daemon.pid!}`);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 60_000);
}

const manners: Record<string, () => void> = {
  passes: () => undefined,
  fails: () => process.exit(1),
  crashes: () => process.kill(process.pid, 'SIGKILL'),
  hangs: hang,
  'fails-slowly'() {
    console.log('✘ broken:\n  TOTAL\nagain with --input AAAA');
    hang();
  },
  'hangs-on-hosts'() {
    const stage = openStage('stand-in');
    openNetwork(stage, ['a']);
    note(`folder ${stage.folder}`);
    process.on('SIGINT', () => process.exit(130));
    hang();
  },
};

const first = Number(values.seed ?? 1);
const count = Number(values.seeds ?? 1);
const odd = manner.startsWith('hangs') ? 0 : Math.min(2, count - 1);
for (let i = 0; i < count; i++) {
  announce(first + i);
  note(`${manner} ${first + i} in ${process.pid}`);
  if (i === odd && !existsSync('mended.log')) manners[manner]!();
  await sleep(20);
}
