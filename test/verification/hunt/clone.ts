/** A repository with the real scripts of the hunt and the release check, whose methods and steps are stand-ins. */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import type { ExecutionContext } from 'ava';
import { root, stageOf } from '../../harness/stage.js';

export const failuresFile = 'test/verification/open-failures.json';
const standIn = fileURLToPath(new URL('./stand-in.js', import.meta.url));
const scripts = ['hunt', 'release-check', 'verify', 'search', 'runner', 'failures', 'findings'];

/** An entry of the file of open failures. */
export interface Failure {
  readonly id: string;
  readonly replay: string;
  readonly commit: string;
  readonly why: string;
}

/** The source of a method that behaves in a manner of `stand-in.ts`. `more` has further fields. */
export function method(manner: string, more = 'playsSeeds: true'): string {
  return `{ program: ${JSON.stringify(standIn)}, variants: () => ['${manner}'], ${more} }`;
}

/** Whether a process runs. One that has ended and waits for its parent does not. */
export function isRunning(pid: string): boolean {
  return /^[^Z]/.test(spawnSync('ps', ['-o', 'stat=', '-p', pid], { encoding: 'utf8' }).stdout.trim());
}

/** Makes the repository, from the sources of its `methods` and `steps`. */
export function cloneWith(t: ExecutionContext, methods: string, steps = '', minutesMax = 5) {
  const stage = stageOf(t);
  const inClone = (file: string) => path.join(stage.folder, file);
  const read = (file: string) => (existsSync(inClone(file)) ? readFileSync(inClone(file), 'utf8') : '');
  const write = (file: string, content = '') => writeFileSync(inClone(file), content);
  const git = (words: string) => execFileSync('git', words.split(' '), { cwd: stage.folder, stdio: 'pipe' }).toString();
  for (const folder of ['.ci', 'test/verification']) mkdirSync(inClone(folder), { recursive: true });
  for (const name of scripts) copyFileSync(path.join(root, `.ci/${name}.mjs`), inClone(`.ci/${name}.mjs`));
  // the stand-ins send nothing
  write('.ci/network.mjs', 'export const inPrivateNetwork = (command) => command;');
  write('.ci/methods.mjs', `export const freshSeed = () => Math.ceil(1e9 * Math.random()), methods = { ${methods} };`);
  write(
    '.ci/release-steps.mjs',
    `import { jobOf } from './runner.mjs';
     export const minutesMax = ${minutesMax}, minutesSpare = 0, steps = { ${steps} };`,
  );
  write('.gitignore', '*.log');
  write('test/old.test.ts');
  write(failuresFile, '[]\n');
  git('init');
  git('add .');
  git('-c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit -m first');

  /** Starts a script of `.ci` with its arguments. */
  function start(words: string) {
    const [script = '', ...args] = words.split(' ');
    const child = spawn(process.execPath, [inClone(`.ci/${script}.mjs`), ...args]);
    stage.defer(() => child.kill());
    const ended = Promise.all([text(child.stdout), text(child.stderr), once(child, 'exit')]);
    return { child, ended: ended.then(([stdout, stderr]) => ({ stdout, stderr, status: child.exitCode })) };
  }

  return {
    commit: git('rev-parse HEAD').trim(),
    read,
    write,
    start,
    run: (words: string) => start(words).ended,
    failures: () => JSON.parse(read(failuresFile)) as Failure[],
    /** The other words of each line of `played.log` that begins with this one. */
    noted: (word: string) =>
      read('played.log')
        .split('\n')
        .filter((line) => line.startsWith(`${word} `))
        .map((line) => line.split(' ').slice(1)),
  };
}
