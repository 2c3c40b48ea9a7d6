/** The commands for contributors: each lists its options, and a night outlasts an interruption. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import test from 'ava';
import { root, stageOf } from '../../harness/stage.js';

const node = (...args: readonly string[]) => spawnSync(process.execPath, args, { cwd: root, encoding: 'utf8' });

const withJson = ['sim', 'reproduce', 'explore', 'growth', 'fuzz', 'mutants', 'chaos', 'trials'];
const withoutJson = ['history', 'durable', 'cuts', 'programs', 'toolkit', 'releases'];
const commands = [
  ['dist/bench/main.js'],
  ['.ci/nightly.mjs'],
  ...[...withJson, ...withoutJson].map((method) => ['.ci/verify.mjs', method]),
];

for (const command of commands) {
  test.serial(`${command.join(' ')} lists its options, and names one that it does not know`, (t) => {
    const help = node(...command, '--help');
    t.is(help.status, 0, help.stderr);
    t.regex(help.stdout, /\[options\]|\[--json\]/);
    if (withJson.includes(command[1] ?? '')) t.regex(help.stdout, /--json/);
    const { status, stdout, stderr } = node(...command, '--dance');
    t.true(status === 1 || status === 2, `status ${String(status)}`);
    t.is(stdout, '');
    t.regex(stderr, /^Unknown option '--dance'/);
    t.notRegex(stderr, /\n +at /, 'no stack');
  });
}

test.serial('an interrupted night goes on where it has stopped, and reports a step that had failed', async (t) => {
  const { folder } = stageOf(t);
  const args = ['.ci/nightly.mjs', '--out', folder, '--share', '0.0001', '--jobs', '1', 'programs'];
  const first = spawn(process.execPath, args, { cwd: root, stdio: ['ignore', 'pipe', 'inherit'] });
  const exited = once(first, 'exit');
  for await (const line of createInterface({ input: first.stdout })) if (line.includes(' 1/2 ')) first.kill('SIGINT');
  t.deepEqual(await exited, [130, null]);
  const file = `${folder}/results.json`;
  writeFileSync(file, readFileSync(file, 'utf8').replace('"ok": true', '"ok": false'));

  const { status, stdout } = node(...args);
  t.regex(stdout, /^2 steps, of which 1 have run.*\n✔ 2\/2 .* programs --voters /);
  t.regex(stdout, /\n✘ npm run verify -- programs --seed \d+ --seeds 1\n/);
  t.regex(stdout, /\n1 passed, 1 failed\n$/);
  t.is(status, 1);
});
