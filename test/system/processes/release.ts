/**
 * The previous release for tests: the newest tag `v*` before this commit, compiled anew; where a copy of the repository has no tags, the
 * commit that is recorded below.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { buildSync } from 'esbuild';

const root = fileURLToPath(new URL('../../../..', import.meta.url));
const sources = ['lib', 'transport', 'actors'];

function git(...args: readonly string[]): Buffer {
  return execFileSync('git', args, { cwd: root, stdio: ['ignore', 'pipe', 'pipe'], maxBuffer: 256 * 1024 * 1024 });
}

/** What a copy of the repository without tags is tried with: release 0.1.0 as of this commit. To be changed with each release. */
const recorded = { name: 'release 0.1.0', commit: 'a16781bc67ff6d6ef95ce85f778b6e9f223c7d30' };

/** Release 0.2.0: the first with files on disk, and the last without a roster. */
export const secondRelease = '7bb6885';

/** A release in the history. */
export interface Release {
  readonly name: string;
  readonly commit: string;
}

/** The newest release before this commit; else why there is none to be had, which only a copy without the history may say. */
export function previousRelease(): Release | { readonly why: string } {
  const say = (...args: readonly string[]) =>
    git(...args)
      .toString()
      .trim();
  try {
    const tag = say('describe', '--tags', '--abbrev=0', '--match', 'v*', 'HEAD');
    return { name: tag, commit: tag };
  } catch {
    // no tags, or no git
  }
  if (!existsSync(path.join(root, '.git'))) return { why: 'this is a copy without its history' };
  if (say('rev-parse', '--is-shallow-repository') === 'true' && !has(recorded.commit)) {
    return { why: `this is a shallow clone without ${recorded.commit}: git fetch --unshallow` };
  }
  return recorded;
}

function has(commit: string): boolean {
  try {
    git('cat-file', '-e', `${commit}^{commit}`);
    return true;
  } catch {
    return false;
  }
}

/** Compiles a release, file by file and without a look at its types; returns the folder of its programs. */
export function compile(t: { teardown(clear: () => void): void }, commit: string): string {
  const folder = mkdtempSync(path.join(tmpdir(), 'nact-groups-release-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  execFileSync('tar', ['-x', '-C', folder], { input: git('archive', commit, 'package.json', ...sources) });
  symlinkSync(path.join(root, 'node_modules'), path.join(folder, 'node_modules'));
  buildSync({
    absWorkingDir: folder,
    entryPoints: sources.flatMap((source) => filesOf(folder, source)),
    outdir: 'dist',
    target: 'es2023',
    tsconfigRaw: { compilerOptions: { verbatimModuleSyntax: true } },
  });
  return path.join(folder, 'dist');
}

function filesOf(folder: string, source: string): string[] {
  return readdirSync(path.join(folder, source), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts') && !file.endsWith('.d.ts'))
    .map((file) => path.join(source, file));
}
