/** The build joins small files. That must change neither what a program loads nor what a declaration means. */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import test from 'ava';
import ts from 'typescript';
import { root } from '../harness/stage.js';

const textOf = (file: string): string => readFileSync(path.join(root, file), 'utf8');

/** A file and all that it imports, but not by `import()`. */
function loadedBy(start: string): string[] {
  const files = new Set([start]);
  for (const file of files) {
    for (const [, name = ''] of textOf(file).matchAll(/^(?:import|export) (?:.* from )?['"](\..*)['"];$/gm))
      files.add(path.posix.join(file, '..', name));
  }
  return [...files];
}

for (const start of [
  'actors/cli/cli.js',
  'actors/cli/operator-commands.js',
  'actors/adapters/keyv.js',
  'actors/telemetry/prometheus.js',
  'actors/inspector/page/main.js',
  'bench/latency/raw-node.js',
]) {
  test(`${start} loads no companion that it does not import`, (t) => {
    const needed = loadedBy(`dist/modules/${start}`);
    const companions = loadedBy(`dist/${start}`)
      .filter((file) => file.endsWith('-joined.js'))
      .flatMap((file) => textOf(file).match(/(?<=^\/\/ ).*\.js$/gm) ?? []);
    t.not(companions.length, 0);
    for (const companion of companions) t.true(needed.includes(`dist/modules/${companion}`), companion);
  });
}

test('compacting leaves templates, comments and statements on their lines', async (t) => {
  const url = pathToFileURL(path.join(root, '.ci/compact.mjs')).href;
  const { compact } = (await import(url)) as { compact: (code: string) => string };
  t.is(compact('f("µ😀", {\n    a: `\n    ${b}\n`,\n    c\n});'), 'f("µ😀", {a: `\n    ${b}\n`, c});');
  t.is(compact('f([\n    // one\n    1\n]);'), 'f([\n\t// one\n\t1\n]);');
  t.is(compact('f({ g() {\n    h();\n} });'), 'f({ g() {\n\th();\n} });');
});

test('the declarations compile without skipLibCheck, which would hide a lost or doubled name', (t) => {
  const folder = path.join(root, 'dist/types');
  const files = readdirSync(folder).map((name) => path.join(folder, name));
  const options = { strict: true, module: ts.ModuleKind.NodeNext, target: ts.ScriptTarget.ES2023, types: ['node'] };
  const program = ts.createProgram(files, options);
  const errors = files
    .flatMap((file) => program.getSemanticDiagnostics(program.getSourceFile(file)))
    .map(({ file, messageText }) => `${String(file?.fileName)}: ${ts.flattenDiagnosticMessageText(messageText, ' ')}`);
  t.deepEqual(errors, []);
});
