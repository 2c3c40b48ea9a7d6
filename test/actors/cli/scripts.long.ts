/** The commands for contributors: each lists its options, and a night judges one commit, also after an interruption. */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import test, { type ExecutionContext } from 'ava';
import { root, stageOf } from '../../harness/stage.js';

const node = (...args: readonly string[]) => spawnSync(process.execPath, args, { cwd: root, encoding: 'utf8' });

const withJson = ['sim', 'reproduce', 'explore', 'growth', 'fuzz', 'mutants', 'chaos', 'trials'];
const withoutJson = ['history', 'durable', 'cuts', 'programs', 'toolkit', 'releases'];
const commands = [
  ['dist/bench/main.js'],
  ['.ci/nightly.mjs'],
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

/** Runs of a tier that take a repository of the test's own for the tree. */
function runsOf(t: ExecutionContext, tier: string) {
  const [tree, out] = [stageOf(t).folder, stageOf(t).folder];
  const env = { ...process.env, GIT_DIR: `${tree}/.git`, GIT_WORK_TREE: tree };
  const git = (words: string) => execFileSync('git', words.split(' '), { cwd: tree, env, stdio: 'ignore' });
  const commit = () => git('-c user.name=test -c user.email=test@example.com commit --allow-empty -m next');
  git('init');
  commit();
  const args = [`.ci/${tier}.mjs`, '--out', out, '--share', '0.0001', '--jobs', '1', 'programs'];
  return {
    tree,
    commit,
    run: (...more: string[]) => spawnSync(process.execPath, [...args, ...more], { cwd: root, env, encoding: 'utf8' }),
    /** Acts when the first step has passed, by default with SIGINT. Returns the exit status. */
    async disturb(act?: () => unknown): Promise<unknown> {
      const child = spawn(process.execPath, args, { cwd: root, env, stdio: ['ignore', 'pipe', 'inherit'] });
      const exited = once(child, 'exit');
      for await (const line of createInterface({ input: child.stdout }))
        if (line.startsWith('✔')) (act ?? (() => child.kill('SIGINT')))();
      return (await exited)[0];
    },
    editResults(from: RegExp, to: string): void {
      writeFileSync(`${out}/results.json`, readFileSync(`${out}/results.json`, 'utf8').replace(from, to));
    },
  };
}

test.serial('an interrupted night goes on where it has stopped, and reports a step that had failed', async (t) => {
  const runs = runsOf(t, 'nightly');
  t.is(await runs.disturb(), 130);
  runs.editResults(/"ok": true/, '"ok": false');
  const { status, stdout } = runs.run();
  t.regex(stdout, /^2 steps, of which 1 have run.*\n✔ .* programs --voters /);
  t.regex(stdout, /\n✘ npm run verify -- programs --seed \d+ --seeds 1\n/);
  t.regex(stdout, /\n1 passed, 1 failed\n$/);
  t.is(status, 1);
});

test.serial('a night that pauses loses no step, and does not pass before its last', (t) => {
  const runs = runsOf(t, 'nightly');
  const first = runs.run('--pause', '0.001');
  t.regex(first.stdout, /\n✔ .*\npaused: /);
  t.is(first.status, 3);
  const second = runs.run('--pause', '0.001');
  t.regex(second.stdout, /^2 steps, of which 1 have run.*\n2 passed, 0 failed\n$/s);
  t.is(second.status, 0);
});

test.serial('a run stops when the commit changes, and the next one begins anew', async (t) => {
  const runs = runsOf(t, 'nightly');
  t.is(await runs.disturb(runs.commit), 2);
  t.regex(runs.run().stdout, /^2 steps, of which 0 have run.*\n2 passed, 0 failed\n$/s);
});

test.serial('the release check refuses a tree with changes, and names them', (t) => {
  const runs = runsOf(t, 'release-check');
  writeFileSync(`${runs.tree}/stray.ts`, '');
  const { status, stderr } = runs.run();
  t.regex(stderr, /commit or remove these changes:\n.*stray\.ts/);
  t.is(status, 2);
});
