/** The build joins small files. That must change neither what a program loads nor what a declaration means. */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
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
      .flatMap((file) => textOf(file).match(/(?<=^\/\/ )dist\/.*/gm) ?? []);
    t.not(companions.length, 0);
    for (const companion of companions) t.true(needed.includes(companion), companion);
  });
}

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
