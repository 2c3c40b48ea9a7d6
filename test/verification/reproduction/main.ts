/**
 * `npm run verify -- reproduce` plays seeds of the simulator on this Node.js and on the oldest one that the library
 * supports. Both processes must write the same trace for each seed.
 */
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { readCommandLine, understood, wholeNumber } from '../../harness/command-line.js';

const hashes = fileURLToPath(new URL('../simulation/hashes.js', import.meta.url));
/** Node's own binaries, as packages: one for each platform. */
const binaries = `node-${process.platform}-${process.arch}`;
/** A download, an unpacking or a short program. */
const patience = 120_000;

const usage = `npm run verify -- reproduce [options]
  --seeds N   how many seeds, default 100
  --seed S    the first seed, default 1
  --json      one JSON object
  --help`;

async function output(command: string, args: readonly string[], cwd?: string): Promise<string> {
  const child = spawn(command, args, { cwd, stdio: ['ignore', 'pipe', 'inherit'], timeout: patience });
  let text = '';
  for await (const chunk of child.stdout) text += String(chunk);
  const code = child.exitCode ?? (await new Promise((resolve) => child.once('exit', resolve)));
  if (code !== 0) throw new Error(`${command} ${args.join(' ')} ended with ${String(code)}`);
  return text;
}

/** Unpacks the oldest Node.js that the library supports into a folder; the path of its program. */
async function oldestSupported(folder: string): Promise<string> {
  const archive = await output('npm', ['pack', '--silent', `${binaries}@26.0.0`], folder);
  await output('tar', ['xzf', archive.trim(), 'package/bin/node'], folder);
  return path.join(folder, 'package/bin/node');
}

/** The hashes of seeds as one program plays them, one after the other. */
async function* play(program: string, first: number, count: number): AsyncGenerator<string> {
  const child = spawn(program, [hashes, String(first), String(count)], { stdio: ['ignore', 'pipe', 'inherit'] });
  yield* createInterface({ input: child.stdout });
}

/** How many seeds give the same trace; says which do not. */
async function compare(programs: readonly string[], first: number, count: number): Promise<number> {
  const runs = programs.map((program) => play(program, first, count));
  let same = 0;
  for (let i = 0; i < count; i += 1) {
    const lines = await Promise.all(runs.map(async (run) => (await run.next()).value as string | undefined));
    if (lines[0]?.startsWith(`${first + i} `) && new Set(lines).size === 1) same += 1;
    else {
      console.error(`differs: ${lines.map((line) => line ?? 'nothing').join(', ')}`);
      console.error(`replay: npm run verify -- reproduce --seed ${first + i} --seeds 1`);
    }
  }
  return same;
}

const { values } = readCommandLine(usage, {
  seeds: { type: 'string', default: '100' },
  seed: { type: 'string', default: '1' },
  json: { type: 'boolean', default: false },
});
const [first, count] = understood(usage, () => [wholeNumber('seed', values.seed), wholeNumber('seeds', values.seeds)]);
const folder = mkdtempSync(path.join(tmpdir(), 'nact-groups-node-'));
try {
  const other = await oldestSupported(folder);
  const version = (await output(other, ['--version'])).trim();
  const same = await compare([process.execPath, other], first, count);
  console.log(
    values.json
      ? JSON.stringify({ versions: [process.version, version], first, seeds: count, same })
      : `${process.version} and ${version}: ${same} of ${count} seeds give the same trace`,
  );
  if (same !== count) process.exitCode = 1;
} finally {
  rmSync(folder, { recursive: true });
}
