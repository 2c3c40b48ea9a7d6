/** Builds an earlier commit as it was shipped, with this tree's benchmarks. So both sides run the same programs. */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { UsageError } from '../options.js';
import { root } from '../root.js';

/** The URL of this tree's folder of benchmarks. */
export const ownPrograms = new URL('..', import.meta.url).href;

const releasesPage = path.join(root, 'CONTRIBUTING.md');

/** False in an installed package, which has no history. */
export function isClone(): boolean {
  return existsSync(path.join(root, '.git')) && existsSync(releasesPage);
}

/** The hash of the commit that `--commit` names, by default the last release. Throws {@link UsageError}. */
export function findCommit(given: string | undefined): string {
  if (!isClone()) throw new UsageError('a comparison with another commit needs the history: run it in a clone');
  const name = given ?? /^\| [\d.]+ \| `(\w+)`/m.exec(readFileSync(releasesPage, 'utf8'))?.[1] ?? '';
  try {
    return runIn(root, 'git', 'rev-parse', '--short', '--verify', '--end-of-options', `${name}^{commit}`);
  } catch {
    throw new UsageError(`--commit ${name}: git does not find it; give a commit, in a clone with its whole history`);
  }
}

/** Builds a commit in a folder that goes with this process. Returns its counterpart of {@link ownPrograms}. */
export function buildCommit(commit: string): string {
  const folder = mkdtempSync(path.join(tmpdir(), 'nact-groups-release-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  runIn(root, 'git', 'archive', '--output', path.join(folder, 'sources.tar'), commit);
  runIn(folder, 'tar', '-xf', 'sources.tar');
  symlinkSync(path.join(root, 'node_modules'), path.join(folder, 'node_modules'));
  const programs = path.join(folder, build(folder), 'bench/');
  cpSync(fileURLToPath(ownPrograms), programs, { recursive: true });
  // up to release 0.6.0, what these folders hold lay directly in `actors`
  for (const name of ['web', 'operations', 'storage']) {
    const place = path.join(programs, '../actors', name);
    if (!existsSync(place)) symlinkSync('.', place);
  }
  return pathToFileURL(programs).href;
}

/** Builds the sources in a folder, and returns where the package's code lies. */
function build(folder: string): string {
  const node = (...args: readonly string[]): string => runIn(folder, process.execPath, ...args);
  if (!existsSync(path.join(folder, '.ci/join.mjs'))) {
    node('.ci/prepare.mjs');
    return 'dist/package';
  }
  // the build of release 0.5.0 and earlier ones
  node('node_modules/@typescript/native/bin/tsc', '-b', 'tsconfig.shipped.json');
  node('.ci/join.mjs');
  return 'dist';
}

function runIn(cwd: string, program: string, ...args: readonly string[]): string {
  return execFileSync(program, args, { cwd, encoding: 'utf8', stdio: 'pipe' }).trim();
}
