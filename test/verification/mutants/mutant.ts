/** What a mutant is: the library with one safety rule broken, by a change to one source file. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { transformSync } from 'esbuild';

/** The folder of the repository. Mutants name their files from here. */
export const root = fileURLToPath(new URL('../../../..', import.meta.url));

/** A deliberate bug, and the test that must find it. */
export interface Mutant {
  /** The code of the rule in docs/internals. A promise without a code has its page of the manual here. */
  readonly rule: string;
  readonly name: string;
  /** What goes wrong without the rule. */
  readonly why: string;
  /** The source file to change. */
  readonly file: string;
  /** A piece of that file's text that occurs exactly once. */
  readonly find: string;
  /** What takes its place. The compiler does not check its types. */
  readonly replace: string;
  /** The source file of the test. */
  readonly test: string;
  /** The title of the test, as a pattern for ava's `--match`. */
  readonly title: string;
}

/** Where the build writes the JavaScript of a source file. */
export function builtPath(source: string): string {
  return path.join('dist', source.replace(/\.ts$/, '.js'));
}

/** The JavaScript of the mutant's file, with the change made. Throws if the change does not fit the source. */
export function compile({ name, file, find, replace }: Mutant): string {
  const parts = readFileSync(path.join(root, file), 'utf8').split(find);
  if (parts.length !== 2) {
    const times = `its text occurs ${parts.length - 1} times in ${file}`;
    throw new Error(`mutant '${name}': ${times}. Give it a text that occurs once, in place of: ${find}`);
  }
  const tsconfigRaw = { compilerOptions: { verbatimModuleSyntax: true } };
  const sourcefile = `${file} with the mutant '${name}'`;
  return transformSync(parts.join(replace), { loader: 'ts', target: 'es2023', tsconfigRaw, sourcefile }).code;
}
