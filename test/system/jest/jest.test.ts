/** Jest loads the library by `require`, and nobody else takes the build that it gets. */
// @alone because it loads the bundle
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import test from 'ava';
import { build } from 'esbuild';
import ts from 'typescript';
import { run } from '../../harness/commands.js';
import { root } from '../../harness/stage.js';
import { secondTier } from '../../harness/tiers.js';
import { toolFile } from '../../harness/tools.js';

type Conditions = { default: string; require?: Record<string, string> };
const manifest = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8')) as {
  exports: Record<string, Conditions | string>;
};
const entries = Object.entries(manifest.exports).filter(
  (entry): entry is [string, Conditions] => typeof entry[1] === 'object',
);
const names = entries.map(([key]) => path.posix.join('nact-groups', key));

test('CommonJS tests pass under Jest, and Jest exits', async (t) => {
  const config = JSON.stringify({
    rootDir: 'test/system/jest',
    testRegex: 'spec\\.cjs$',
    testTimeout: 60_000,
    transform: {},
  });
  const args = [toolFile('jest/bin/jest.js'), '--config', config, '--detectOpenHandles'];
  const { code, stderr } = await run(process.execPath, args, { cwd: root });
  t.is(code, 0, stderr);
  t.notRegex(stderr, /did not exit|open handle|has been torn down/);
});

test('every export has its conditions for `require`', (t) => {
  for (const [key, { require, default: file }] of entries) {
    t.like(require, { 'module-sync': file, module: file, bun: file }, key);
  }
});

test('`require` gives Node.js and bundlers the same modules as `import`', async (t) => {
  const files = entries.map(([, conditions]) => path.join(root, conditions.default));
  const program = `JSON.stringify(${JSON.stringify(names)}.map((name) => require.resolve(name)))`;
  t.deepEqual(JSON.parse((await run(process.execPath, ['-p', program], { cwd: root })).stdout), files);

  const stdin = { contents: "require('nact-groups/prometheus')", resolveDir: root };
  const { metafile } = await build({
    stdin,
    bundle: true,
    platform: 'node',
    write: false,
    metafile: true,
    logLevel: 'silent',
  });
  t.regex(metafile.inputs['<stdin>']?.imports[0]?.path ?? '', /dist\/package\//);
});

/** The literals of a text, but for those that could name a module: the loader repeats these. */
function literalsOf(text: string): string[] {
  const found: string[] = [];
  const visit = (node: ts.Node): void => {
    const isLiteral = ts.isLiteralExpression(node) || ts.isTemplateLiteralToken(node);
    if (isLiteral && !/^(node:|\.\.?\/.*\.c?js$|[@a-z][\w/.-]*$)/.test(node.text)) found.push(node.text);
    node.forEachChild(visit);
  };
  visit(ts.createSourceFile('module.js', text, ts.ScriptTarget.Latest));
  return found;
}

secondTier("Jest's loader gives each module the exports that it has, and changes no string", async (t) => {
  const loader = createRequire(import.meta.url)(path.join(root, 'dist/package/commonjs/library.cjs')) as {
    entry(file: string): object;
    convert(source: string): string;
  };
  const entryPoints = entries.map(([, conditions]) => path.join(root, conditions.default));
  const survey = { bundle: true, packages: 'external', format: 'esm', outdir: 'none', write: false } as const;
  const { metafile } = await build({ ...survey, entryPoints, absWorkingDir: root, metafile: true });
  for (const input of Object.keys(metafile.inputs).filter((each) => !each.endsWith('.cjs'))) {
    const file = path.join(root, input);
    const module = (await import(pathToFileURL(file).href)) as object;
    t.deepEqual(Object.keys(loader.entry(file)).sort(), Object.keys(module).sort(), input);
    const source = readFileSync(file, 'utf8');
    const strings = literalsOf(source);
    t.deepEqual(literalsOf(loader.convert(source)), ['use strict', ...strings], input);
  }
});
