/** How a mutant is made: the compiled code is copied, and the text of one file changed. */
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Mutant } from './list.js';
import { match, type Match } from './matcher.js';
import { parsePins, type Pins } from './pins.js';
import { Code } from './tokens.js';

const dist = fileURLToPath(new URL('../../..', import.meta.url));
/** The compiler's output, one file for each source, before the build joins it. */
const modules = path.join(dist, 'modules');
/** Where a compiled file or folder of the library or the tests is. */
const compiled = (part: string): string => path.join(part.startsWith('test/') ? dist : modules, part);
/** The folder with the sources of the lists. */
export const lists = path.join(dist, '../test/verification/mutants');
export const pinsFile = path.join(lists, 'pins.txt');

let code: Code | undefined;

/** The compiled library and simulator. It lacks the output of sources that are gone, where a mutant would change nothing. */
export function library(): Code {
  if (code !== undefined) return code;
  const files = ['lib', 'transport', 'actors', 'test/verification/simulation']
    .flatMap((top) => readdirSync(compiled(top), { recursive: true }).map((file) => `${top}/${String(file)}`))
    .filter((file) => file.endsWith('.js') && existsSync(path.join(dist, '..', file.replace(/js$/, 'ts'))));
  const texts = files.map((file) => [path.relative('lib', file), readFileSync(compiled(file), 'utf8')] as const);
  return (code = new Code(new Map(texts.sort(([one], [other]) => (one < other ? -1 : 1)))));
}

/** The pins of the repository. */
export function readPins(): Pins {
  return parsePins(readFileSync(pinsFile, 'utf8'));
}

/** Finds a mutant in the compiled library. Throws if it does not fit. */
export function locate(mutant: Mutant): Match {
  try {
    return match(library(), readPins(), mutant);
  } catch (error) {
    throw new Error(`${mutant.name}: ${(error as Error).message}`, { cause: error });
  }
}

/** A copy of the core and of what drives it, with the change made, in a folder of its own, which is the caller's to {@link discard}. */
export function prepare(mutant: Mutant | undefined): string {
  const root = mkdtempSync(path.join(tmpdir(), 'nact-groups-mutant-'));
  // as in the repository: tests look for the command line in `dist`, and that reads its version above
  const folder = path.join(root, 'dist');
  cpSync(path.join(dist, '../package.json'), path.join(root, 'package.json'));
  const isCode = (source: string): boolean => !/\.(d\.ts|map|tsbuildinfo)$/.test(source);
  const tests = [
    'harness',
    'lib',
    'lib/membership',
    'verification/simulation',
    'verification/excusing',
    'verification/scenarios',
    'verification/explorer',
    'actors',
    'transport',
    'actors/toolkit',
    'verification/composing',
    'verification/durable',
    'verification/partitions',
    'verification/stalls',
    'verification/history',
    'verification/objects',
    'verification/shards',
    'verification/ticking',
    'verification/transactions',
    'actors/operating',
  ];
  for (const part of ['lib', 'transport', 'actors', ...tests.map((name) => `test/${name}`)]) {
    cpSync(compiled(part), path.join(folder, part), { recursive: true, filter: isCode });
  }
  // as in the repository: in a thread, a queue would not load its module ahead of the jobs
  writeFileSync(path.join(folder, 'package.json'), '{"type":"module","ava":{"workerThreads":false}}\n');
  symlinkSync(path.join(dist, '../node_modules'), path.join(folder, 'node_modules'));
  try {
    if (mutant !== undefined) mutate(folder, mutant);
  } catch (error) {
    discard(folder);
    throw error;
  }
  return folder;
}

/** Removes a folder of {@link prepare}. */
export function discard(folder: string): void {
  rmSync(path.dirname(folder), { recursive: true, force: true });
}

/** Makes the change in a folder of {@link prepare}. Returns the function that undoes it. */
export function mutate(folder: string, mutant: Mutant): () => void {
  const { file, mutated, place } = locate(mutant);
  const counter = 'const hit = () => { globalThis.mutantHits = (globalThis.mutantHits ?? 0) + 1; return true; };\n';
  writeFileSync(path.join(folder, 'lib', file), counter + mutated);
  return () => writeFileSync(path.join(folder, 'lib', file), place.module.source.text);
}
