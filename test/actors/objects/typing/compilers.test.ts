/** What compilers say about a user's programs, given the declarations that the package ships. */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { sweep } from '../../../harness/tiers.js';
import { programs } from './programs.js';

const compilerOptions = {
  strict: true,
  noUncheckedIndexedAccess: true,
  noEmit: true,
  skipLibCheck: true,
  module: 'nodenext',
  lib: ['es2023'],
  types: ['node'],
};

async function errorsOf(t: ExecutionContext, compiler: string, files: [string, string][]): Promise<string[]> {
  const cwd = mkdtempSync(path.join(tmpdir(), 'typing-'));
  t.teardown(() => rmSync(cwd, { recursive: true }));
  mkdirSync(`${cwd}/node_modules`);
  symlinkSync(process.cwd(), `${cwd}/node_modules/nact-groups`);
  for (const name of ['nact', 'rxjs', 'zod', '@types'])
    symlinkSync(path.resolve('node_modules', name), `${cwd}/node_modules/${name}`);
  for (const [name, text] of files) writeFileSync(`${cwd}/${name}`, text);
  writeFileSync(`${cwd}/tsconfig.json`, JSON.stringify({ compilerOptions }));
  const args = [path.resolve('node_modules', compiler, 'bin/tsc'), '--pretty', 'false'];
  const output = await new Promise<string>((resolve) => {
    execFile(process.execPath, args, { cwd }, (_, stdout, stderr) => resolve(stdout + stderr));
  });
  return output.split(/\n(?=\S)/);
}

for (const [compiler, kind] of sweep([
  ['@typescript/native', 'mts'],
  ['typescript', 'cts'],
] as const))
  test.serial(`${compiler} gives each mistake one error, at its place`, async (t) => {
    t.timeout(300_000);
    const files = programs(kind);
    const errors = await errorsOf(t, compiler, files);
    const missing: string[] = [];
    for (const [name, text] of files)
      for (const [index, line] of text.split('\n').entries()) {
        const [, pattern] = line.split('// error: ');
        if (pattern === undefined) continue;
        const at = errors.findIndex(
          (each) => each.startsWith(`${name}(${index + 1},`) && RegExp(pattern, 's').test(each),
        );
        if (at < 0) missing.push(line);
        else errors.splice(at, 1);
      }
    t.deepEqual({ missing, errors }, { missing: [], errors: [] });
  });
