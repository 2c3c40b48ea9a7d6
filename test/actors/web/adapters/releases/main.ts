/**
 * `npm run verify -- releases [--only PACKAGE]`: runs the tests of each adapter against the newest release of its package and
 * the one before. packages.ts lists them.
 *
 * Each release is installed beside a copy of `dist`. All other packages there are links to this project's.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import {
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import { named, readCommandLine, understood } from '../../../../harness/command-line.js';
import { openStage, root } from '../../../../harness/stage.js';
import { packages, type Tried } from './packages.js';
import { lastTwo } from './versions.js';

const usage = `npm run verify -- releases [options]
  --only PACKAGE   one of ${packages.map(({ name }) => name).join(', ')}
  --help`;

const privateNetwork = path.join(root, '.ci/private-network');
/** The tests run in a network of their own where the machine allows that. */
const network = spawnSync(privateNetwork, ['true']).status === 0 ? [privateNetwork] : [];

function npm(cwd: string, ...args: readonly string[]): string {
  return execFileSync('npm', args, { cwd, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'], timeout: 300_000 });
}

function releasesOf({ name, older = [], isByMinor }: Tried): string[] {
  const json = npm(root, 'view', name, 'version', 'versions', '--json');
  const { version, versions } = JSON.parse(json) as { version: string; versions: string[] };
  return [...lastTwo(versions, version, isByMinor), ...older];
}

/** Links to each package that a folder lacks. */
function linkMissing(from: string, to: string): void {
  for (const name of readdirSync(from)) {
    if (!existsSync(path.join(to, name))) symlinkSync(path.join(from, name), path.join(to, name));
    else if (name.startsWith('@')) linkMissing(path.join(from, name), path.join(to, name));
  }
}

/** Installs a release and runs the tests. Returns the exact version, and whether they passed. */
function tryRelease({ name, tests, beside }: Tried, release: string): { version: string; isPassed: boolean } {
  const stage = openStage('releases');
  const project = path.join(stage.folder, 'project');
  try {
    mkdirSync(project);
    writeFileSync(path.join(project, 'package.json'), '{}');
    const wanted = [`${name}@${release}`, ...(beside?.(parseInt(release)) ?? [])];
    npm(project, 'install', '--ignore-scripts', '--legacy-peer-deps', '--no-audit', '--no-fund', ...wanted);
    linkMissing(path.join(root, 'node_modules'), path.join(project, 'node_modules'));
    cpSync(path.join(root, 'dist'), path.join(project, 'dist'), { recursive: true });
    copyFileSync(path.join(root, 'package.json'), path.join(project, 'package.json'));
    // for the tests that start a released commit
    if (existsSync(path.join(root, '.git'))) symlinkSync(path.join(root, '.git'), path.join(project, '.git'));
    const config = {
      files: tests.map((file) => `dist/test/${file}`),
      concurrency: 1,
      workerThreads: false,
      timeout: '5m',
    };
    writeFileSync(path.join(project, 'ava.config.js'), `export default ${JSON.stringify(config)};`);
    const manifest = readFileSync(path.join(project, 'node_modules', name, 'package.json'), 'utf8');
    const ava = [process.execPath, path.join(root, 'node_modules/.bin/ava')];
    const [command, ...args] = [...network, ...ava];
    const { status } = spawnSync(command as string, args, { cwd: project, stdio: 'inherit' });
    return { version: (JSON.parse(manifest) as { version: string }).version, isPassed: status === 0 };
  } finally {
    stage.clear(false);
  }
}

const { only } = readCommandLine(usage, { only: { type: 'string', multiple: true } }).values;
const chosen = understood(usage, () => named(packages, only));
const lines: string[] = [];
for (const tried of chosen) {
  for (const release of releasesOf(tried)) {
    console.log(`\n${tried.name}@${release}`);
    const { version, isPassed } = tryRelease(tried, release);
    lines.push(`${tried.name} ${version} on Node.js ${process.versions.node}: ${isPassed ? 'passed' : 'FAILED'}`);
    if (!isPassed) process.exitCode = 1;
  }
}
console.log(`\n${lines.join('\n')}`);
