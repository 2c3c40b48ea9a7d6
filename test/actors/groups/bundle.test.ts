/** The bundle in dist/package means what the compiler's output means, and no test loads both. */
// @alone because it loads both the bundle and the compiler's output
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import test from 'ava';
import ts from 'typescript';
import { root } from '../../harness/stage.js';

const dist = path.join(root, 'dist');
const bundle = path.join(dist, 'package');
const { exports } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8')) as {
  exports: Record<string, { default?: string }>;
};

const textOf = (file: string): string => readFileSync(file, 'utf8');
const filesIn = (folder: string, ending: string): string[] =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith(ending))
    .map((name) => path.join(folder, name));

test('each entry has the exports of its source, and its classes keep their names', async (t) => {
  const load = (file: string) => import(pathToFileURL(file).href) as Promise<Record<string, unknown>>;
  for (const file of Object.values(exports).flatMap((conditions) => conditions.default ?? [])) {
    const bundled = await load(path.join(root, file));
    const plain = await load(path.join(dist, path.relative('dist/package', file)));
    t.deepEqual(Object.keys(bundled), Object.keys(plain), file);
    for (const [name, value] of Object.entries(bundled))
      if (/^[A-Z]/.test(name) && typeof value === 'function') t.is(value.name, name);
  }
});

test('each program that the library finds by its own URL is there', (t) => {
  const programs = filesIn(path.join(bundle, 'actors'), '.js').flatMap((file) =>
    [...textOf(file).matchAll(/new URL\("(.*\.js)", import\.meta\.url\)/g)].map(([, name = '']) =>
      path.join(file, '..', name),
    ),
  );
  t.true(programs.includes(path.join(bundle, 'actors/toolkit/jobs/pool/entry.js')));
  t.deepEqual(
    programs.filter((file) => !existsSync(file)),
    [],
  );
});

test('the declarations compile without skipLibCheck, which would hide a lost or doubled name', (t) => {
  const files = filesIn(bundle, '.d.ts');
  const options = { strict: true, module: ts.ModuleKind.NodeNext, target: ts.ScriptTarget.ES2023, types: ['node'] };
  const program = ts.createProgram(files, options);
  const errors = files
    .flatMap((file) => program.getSemanticDiagnostics(program.getSourceFile(file)))
    .map(({ file, messageText }) => `${String(file?.fileName)}: ${ts.flattenDiagnosticMessageText(messageText, ' ')}`);
  t.deepEqual(errors, []);
});

test('no test imports both the package by its name and `actors` by a path, which would be two copies', (t) => {
  const imports = new Map<string, string[]>();
  for (const file of ['test', 'examples', 'bench'].flatMap((folder) => filesIn(path.join(dist, folder), '.js'))) {
    const names = ts.preProcessFile(textOf(file)).importedFiles.map(({ fileName }) => fileName);
    imports.set(
      file,
      names.map((name) => (name.startsWith('.') ? path.join(file, '..', name) : name)),
    );
  }
  const loadsBoth = (start: string): boolean => {
    const reached = new Set([start]);
    for (const file of reached) for (const imported of imports.get(file) ?? []) reached.add(imported);
    return ['nact-groups', path.join(dist, 'actors')].every((copy) =>
      [...reached].some((each) => each.startsWith(copy)),
    );
  };
  t.deepEqual([...imports.keys()].filter(loadsBoth), []);
});
