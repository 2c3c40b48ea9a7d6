/** Each command for contributors lists its options. */
import { spawnSync } from 'node:child_process';
import test from 'ava';
import { root } from '../../../harness/stage.js';

const node = (...args: readonly string[]) => spawnSync(process.execPath, args, { cwd: root, encoding: 'utf8' });

const withJson = ['sim', 'reproduce', 'explore', 'growth', 'fuzz', 'mutants', 'chaos', 'trials'];
const withoutJson = ['history', 'durable', 'cuts', 'programs', 'toolkit', 'releases'];
const commands = [
  ['dist/bench/main.js'],
  ['.ci/hunt.mjs'],
  ['.ci/release-check.mjs'],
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
