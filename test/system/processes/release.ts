/** The released versions for tests, compiled from the repository's history. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import type { ExecutionContext } from 'ava';
import { buildSync, version as esbuildVersion } from 'esbuild';
import { root } from '../../harness/stage.js';
import type { Declare } from '../../harness/tiers.js';

/** The commit of each release, the newest first. A test compares this with the table in CONTRIBUTING.md. */
export const commits = {
  '0.6.0': 'ffae81fa',
  '0.5.0': 'fa23f316',
  '0.4.0': '8dd480fc',
  '0.3.0': '4e5ceaaa',
  '0.2.0': '7bb6885',
  '0.1.0': 'a16781b',
} as const;

/** The number of a release. */
export type Release = keyof typeof commits;

/** The release from which users upgrade to this tree. */
export const lastRelease = Object.keys(commits)[0] as Release;

/** The folder of this tree's programs. */
export const thisTree = path.join(root, 'dist');

const sources = ['lib', 'transport', 'actors'];
/** Below `node_modules`, so that a release finds this tree's packages. */
const cache = path.join(root, 'node_modules', '.cache', 'nact-groups-releases');

function git(...args: readonly string[]): Buffer {
  return execFileSync('git', args, { cwd: root, stdio: ['ignore', 'pipe', 'pipe'], maxBuffer: 256 * 1024 * 1024 });
}

/** Why a release cannot be compiled here; undefined if it can. */
export function whyMissing(release: Release): string | undefined {
  try {
    return void git('cat-file', '-e', `${commits[release]}^{commit}`);
  } catch {
    return `git does not find release ${release}, commit ${commits[release]}: use a clone with its whole history`;
  }
}

/** Declares tests that need these releases. Where one is missing they are skipped, and their titles say why. */
export function needing(test: Declare & { readonly skip: Declare }, ...releases: readonly Release[]) {
  const why = releases.map(whyMissing).find(Boolean);
  return (title: string, run: (t: ExecutionContext) => Promise<void>): void =>
    why === undefined ? test(title, run) : test.skip(`${title} (${why})`, run);
}

/** The folder of a release's programs. The first test that asks compiles them, and later runs find them in the cache. */
export function compiled(release: Release): string {
  const folder = path.join(cache, `${commits[release]}-by-esbuild-${esbuildVersion}`);
  if (!existsSync(folder)) addToCache(commits[release], folder);
  return path.join(folder, 'dist');
}

/** All exports of these modules of a release. The paths begin below `actors`. */
export async function load<Library>(release: Release, ...files: readonly string[]): Promise<Library> {
  const urls = files.map((file) => pathToFileURL(path.join(compiled(release), 'actors', file)).href);
  return Object.assign({}, ...(await Promise.all(urls.map((url) => import(url) as Promise<object>)))) as Library;
}

/** The folder appears whole or not at all, so test files may race for it. */
function addToCache(commit: string, folder: string): void {
  mkdirSync(cache, { recursive: true });
  const draft = mkdtempSync(path.join(cache, 'draft-'));
  try {
    compile(commit, draft);
    renameSync(draft, folder);
  } catch (error) {
    // another process may have been quicker
    if (!existsSync(folder)) throw error;
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
}

/** Compiles a commit into the `dist` of this folder, without a look at its types. */
function compile(commit: string, folder: string): void {
  execFileSync('tar', ['-x', '-C', folder], { input: git('archive', commit, 'package.json', ...sources) });
  for (const kind of ['', 'c']) {
    buildSync({
      absWorkingDir: folder,
      entryPoints: sources.flatMap((source) => filesOf(folder, source, `.${kind}ts`)),
      outbase: '.',
      outdir: 'dist',
      outExtension: { '.js': `.${kind}js` },
      target: 'es2023',
      tsconfigRaw: { compilerOptions: { verbatimModuleSyntax: true } },
    });
  }
  // programs that run on any release name the gateway and the client by this tree's paths
  const web = path.join(folder, 'dist/actors/web');
  if (!existsSync(web)) symlinkSync('.', web);
}

function filesOf(folder: string, source: string, extension: string): string[] {
  return readdirSync(path.join(folder, source), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith(extension) && !file.endsWith('.d.ts'))
    .map((file) => path.join(source, file));
}
