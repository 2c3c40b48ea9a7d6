/** Completion scripts for the command line, tried in the shells that are installed. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test from 'ava';
import { Argument, Command, Option } from 'commander';
import { completionScript, shells } from '../../../../actors/operations/cli/completion.js';

/** A command line with every kind of option and argument. */
function program(): Command {
  const cli = new Command('tool').description('a tool');
  cli
    .command('member')
    .description("one member: it's [here]")
    .option('--domain <NAME[:PORT]>', 'the domain')
    .addOption(new Option('--transport <KIND>', 'how').choices(['udp', 'tcp']))
    .option('--json', 'for programs');
  cli
    .command('check')
    .argument('<trace...>', 'traces')
    .option('--trace <FILE>', 'a file')
    .option('--json [FILE]', 'all');
  cli.command('say').addArgument(new Argument('<what>').choices(['yes', 'no']));
  const keys = cli.command('keys').description('keys');
  keys.command('list').option('--key-file <FILE>', 'the file');
  return cli;
}

function has(command: string): boolean {
  return spawnSync(command, ['--version']).error === undefined;
}

for (const shell of shells) {
  if (!has(shell))
    console.log(`${shell}: its completion script is not tried, it is not installed (Debian: apt-get install ${shell})`);
}

/** The completions that bash offers for these words; the last one is incomplete. */
function offered(script: string, ...words: string[]): string[] {
  const line = `${script}
COMP_WORDS=(${['tool', ...words].map((word) => `'${word}'`).join(' ')})
COMP_CWORD=${words.length}
_tool
printf '%s\\n' "\${COMPREPLY[@]}"`;
  const { stdout, stderr, status } = spawnSync('bash', ['-c', line], { encoding: 'utf8' });
  if (status !== 0 || stderr !== '') throw new Error(`status ${String(status)}: ${stderr}`);
  return stdout.split('\n').filter((word) => word !== '');
}

(has('bash') ? test : test.skip)('bash: commands, options, their values, files', (t) => {
  const script = completionScript(program(), 'bash');
  t.deepEqual(offered(script, ''), ['member', 'check', 'say', 'keys', '--help']);
  t.deepEqual(offered(script, 'm'), ['member']);
  t.deepEqual(offered(script, 'member', '--'), ['--domain', '--transport', '--json', '--help']);
  t.deepEqual(offered(script, 'member', '--transport', ''), ['udp', 'tcp']);
  t.deepEqual(offered(script, 'member', '--domain', ''), []);
  t.deepEqual(offered(script, 'member', '--domain', 'd', '--j'), ['--json']);
  t.deepEqual(offered(script, 'say', 'y'), ['yes']);
  t.deepEqual(offered(script, 'keys', ''), ['list', '--help']);
  t.deepEqual(offered(script, 'keys', 'list', '--k'), ['--key-file']);
  t.deepEqual(offered(script, 'check', '--json', '--t'), ['--trace'], 'a value that may be left out');
  const folder = mkdtempSync(path.join(tmpdir(), 'nact-groups-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const file = path.join(folder, 'a.jsonl');
  writeFileSync(file, '');
  t.deepEqual(offered(script, 'check', path.join(folder, 'a')), [file]);
  t.deepEqual(offered(script, 'keys', 'list', '--key-file', path.join(folder, 'a')), [file]);
});

(has('fish') ? test : test.skip)('fish: commands, options, their values', (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'nact-groups-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const file = path.join(folder, 'tool.fish');
  writeFileSync(file, completionScript(program(), 'fish'));
  const offers = (line: string) => {
    const asked = ['--no-config', '-c', `source ${file}; complete -C '${line}'`];
    const { stdout } = spawnSync('fish', asked, { encoding: 'utf8', cwd: folder });
    return stdout.split('\n').flatMap((each) => (each === '' ? [] : [each.split('\t')[0]]));
  };
  t.deepEqual(offers('tool '), ['check', 'keys', 'member', 'say']);
  t.deepEqual(offers('tool member --transport '), ['tcp', 'udp']);
  t.deepEqual(offers('tool keys '), ['list']);
  t.deepEqual(offers('tool keys list --k'), ['--key-file']);
  t.deepEqual(offers('tool check '), ['tool.fish']);
});

/** The words with which zsh runs a completed command line, after it has loaded the script in this way. */
function completedByZsh(folder: string, taken: string): string {
  const typed = `cd '${folder}'; ${taken}; tool() { print "ran $* end" }`;
  const lines = `zmodload zsh/zpty
zpty shell zsh -f -i
zpty -w shell ${JSON.stringify(typed).replaceAll('$', '\\$')}
zpty -w shell $'tool mem\\t--dom\\td'
zpty -r shell said $'*ran [^$]* end*'
print -r -- $said`;
  const { stdout } = spawnSync('zsh', ['-f', '-c', lines], { encoding: 'utf8' });
  return /ran ([^$]*?) end/.exec(stdout)?.[1] ?? stdout;
}

(has('zsh') ? test : test.skip)('zsh: completes from a folder of functions and when the script is sourced', (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'nact-groups-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  writeFileSync(path.join(folder, '_tool'), completionScript(program(), 'zsh'));
  const compinit = 'autoload -Uz compinit; compinit -D -u';
  t.is(completedByZsh(folder, `fpath=($PWD $fpath); ${compinit}`), 'member --domain d');
  t.is(completedByZsh(folder, `${compinit}; source ./_tool`), 'member --domain d');
});

test("zsh and fish: all declared options and commands are there, with the shell's quoting", (t) => {
  const zsh = completionScript(program(), 'zsh');
  t.regex(zsh, /^#compdef tool\n/);
  t.true(zsh.includes(`'member:one member\\: it'\\''s \\[here\\]'`));
  t.true(zsh.includes(`'--transport[how]:value:(udp tcp)'`));
  t.true(zsh.includes(`'--key-file[the file]:file:_files'`));
  t.true(zsh.includes(`'--json[all]::file:_files'`));
  const fish = completionScript(program(), 'fish');
  t.true(fish.includes(`-a member -d 'one member: it'\\''s [here]'`));
  t.true(fish.includes(`-l transport -x -a 'udp tcp' -d 'how'`));
  t.true(fish.includes(`-l key-file -r -F -d 'the file'`));
});

for (const shell of shells) {
  (has(shell) ? test : test.skip)(`${shell} takes its script`, (t) => {
    const folder = mkdtempSync(path.join(tmpdir(), 'nact-groups-'));
    t.teardown(() => rmSync(folder, { recursive: true, force: true }));
    const file = path.join(folder, 'script');
    writeFileSync(file, completionScript(program(), shell));
    const { status, stderr } = spawnSync(shell, ['-n', file], { encoding: 'utf8' });
    t.is(status, 0, stderr);
  });
}
