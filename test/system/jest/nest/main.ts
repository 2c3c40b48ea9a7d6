/**
 * Makes projects with NestJS's own command, installs the packed library, and runs their tests and their build on
 * Node.js 20 and 22. The projects keep their scripts and their configuration.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { readCommandLine } from '../../../harness/command-line.js';
import { root } from '../../../harness/stage.js';
import { sources, traded } from './sources.js';

const usage = `npm run verify -- nest [NODE...]
  NODE    the path of a Node.js; default: versions 20 and 22, which micromamba takes from conda-forge
  --help`;

/** The template of version 12 for Jest cannot load NestJS itself before Node.js 24.9, so this takes its default, Vitest. */
const templates = [
  { cli: 11, flags: [], isJest: true },
  { cli: 12, flags: ['--no-observe', '--skip-skills'], isJest: false },
];
const packages = ['nact', 'express-session', '@types/express-session', 'express-rate-limit', 'socket.io'];
/** ts-jest checks types only without `isolatedModules`. Older templates have these settings. */
const checked = { tsconfig: { isolatedModules: false, module: 'commonjs', moduleResolution: 'node10' } };

const { positionals } = readCommandLine(usage, {}, true);
const folder = mkdtempSync(path.join(tmpdir(), 'nact-groups-nest-'));

/** Runs a command, whose words have no spaces, with this Node.js first in the path. Returns what it has printed. */
function must(cwd: string, line: string, node = process.execPath): string {
  const [command = '', ...args] = line.split(' ');
  const env = { ...process.env, PATH: `${path.dirname(node)}${path.delimiter}${process.env['PATH'] ?? ''}` };
  const { status, error, stdout, stderr } = spawnSync(command, args, { cwd, env, encoding: 'utf8', timeout: 300_000 });
  const text = `${error?.message ?? ''}${stdout}${stderr}`;
  if (status !== 0 || /did not exit|open handle|failed to exit/.test(text)) throw new Error(`${line}:\n${text}`);
  return text;
}

function nodeOf(major: number): string[] {
  if (process.versions.node.startsWith(`${major}.`)) return [process.execPath];
  if (spawnSync('micromamba', ['--version']).error) {
    console.log(`skipped: Node.js ${major}; install micromamba, or name that Node.js as an argument`);
    return [];
  }
  must(folder, `micromamba create -y -p ./node-${major} -c conda-forge nodejs=${major}`);
  return [path.join(folder, `node-${major}/bin/node`)];
}

function tryProject(project: string, isJest: boolean, node: string): void {
  must(project, 'npm test', node);
  if (isJest) {
    must(project, 'node --experimental-vm-modules node_modules/jest/bin/jest.js --detectOpenHandles', node);
    const transform = JSON.stringify({ '\\.ts$': ['ts-jest', checked] });
    must(project, `npm test -- --transform ${transform}`, node);
  }
  must(project, 'npm run build', node);
  const printed = must(project, 'node dist/main', node);
  if (!printed.includes(traded)) throw new Error(`node dist/main:\n${printed}`);
}

try {
  const nodes = positionals.length > 0 ? positionals.map((node) => path.resolve(node)) : [20, 22].flatMap(nodeOf);
  const packed = must(folder, `npm pack --silent --ignore-scripts ${root}`).trim();
  for (const { cli, flags, isJest } of templates) {
    const project = path.join(folder, `nest-${cli}`);
    must(folder, [`npx --yes @nestjs/cli@${cli} new nest-${cli} --skip-git --skip-install -p npm`, ...flags].join(' '));
    must(project, `npm install --ignore-scripts --no-audit ../${packed} ${packages.join(' ')}`);
    for (const [file, text] of Object.entries(sources)) {
      writeFileSync(path.join(project, 'src', file), isJest ? text.replaceAll(".service.js'", ".service'") : text);
    }
    for (const node of nodes) {
      tryProject(project, isJest, node);
      console.log(`NestJS ${cli} works on Node.js ${must(project, 'node --version', node).trim()}`);
    }
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}
