/**
 * Makes projects with NestJS's own command, installs the packed library, and runs their tests and their build.
 * The projects keep their scripts and their configuration.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { readCommandLine } from '../../../harness/command-line.js';
import { root } from '../../../harness/stage.js';
import { sources, traded } from './sources.js';

const usage = `npm run verify -- nest
  --help`;

/** Each version's default: Jest in 11, and Vitest in 12. */
const templates = [
  { cli: 11, flags: [], isJest: true },
  { cli: 12, flags: ['--no-observe', '--skip-skills'], isJest: false },
];
const packages = ['nact', 'express-session', '@types/express-session', 'express-rate-limit', 'socket.io'];
/** ts-jest checks types only without `isolatedModules`. Older templates have these settings. */
const checked = { tsconfig: { isolatedModules: false, module: 'commonjs', moduleResolution: 'node10' } };

readCommandLine(usage, {});
const folder = mkdtempSync(path.join(tmpdir(), 'nact-groups-nest-'));

/** Runs a command, whose words have no spaces. Returns what it has printed. */
function must(cwd: string, line: string): string {
  const [command = '', ...args] = line.split(' ');
  const { status, error, stdout, stderr } = spawnSync(command, args, { cwd, encoding: 'utf8', timeout: 300_000 });
  const text = `${error?.message ?? ''}${stdout}${stderr}`;
  if (status !== 0 || /did not exit|open handle|failed to exit/.test(text)) throw new Error(`${line}:\n${text}`);
  return text;
}

function tryProject(project: string, isJest: boolean): void {
  must(project, 'npm test');
  if (isJest) {
    must(project, 'node --experimental-vm-modules node_modules/jest/bin/jest.js --detectOpenHandles');
    const transform = JSON.stringify({ '\\.ts$': ['ts-jest', checked] });
    must(project, `npm test -- --transform ${transform}`);
  }
  must(project, 'npm run build');
  const printed = must(project, 'node dist/main');
  if (!printed.includes(traded)) throw new Error(`node dist/main:\n${printed}`);
}

try {
  const packed = must(folder, `npm pack --silent --ignore-scripts ${root}`).trim();
  for (const { cli, flags, isJest } of templates) {
    const project = path.join(folder, `nest-${cli}`);
    must(folder, [`npx --yes @nestjs/cli@${cli} new nest-${cli} --skip-git --skip-install -p npm`, ...flags].join(' '));
    must(project, `npm install --ignore-scripts --no-audit ../${packed} ${packages.join(' ')}`);
    for (const [file, text] of Object.entries(sources)) {
      writeFileSync(path.join(project, 'src', file), isJest ? text.replaceAll(".service.js'", ".service'") : text);
    }
    tryProject(project, isJest);
    console.log(`NestJS ${cli} works`);
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}
