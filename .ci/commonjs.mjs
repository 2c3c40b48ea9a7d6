/**
 * Completes the compiler's output to a package. It writes the users' declarations (see declarations.mjs), and
 * dist/commonjs: the entries for loaders whose `require` cannot load an ES module, above all Jest's (see library.cjs).
 * Node.js, Bun, Deno and bundlers never take those, as `exports` of package.json gives them the ES modules first. So a
 * process has one copy of every group.
 *
 * With `--update` this first derives all conditions of each export in package.json from its `default`.
 */
import { copyFileSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { typesOf, writeDeclarations } from './declarations.mjs';

process.chdir(fileURLToPath(new URL('..', import.meta.url)));
const folder = 'dist/commonjs';
const manifest = JSON.parse(readFileSync('package.json', 'utf8'));

/** The path by which a file of the folder names another, as a string literal. */
const pathTo = (file) => JSON.stringify(path.posix.relative(folder, file));

const entries = Object.entries(manifest.exports)
  .filter(([, conditions]) => typeof conditions === 'object')
  .map(([key, { default: file }]) => ({ key, name: key === '.' ? 'index' : key.slice(2), types: typesOf(file), file }));

function update() {
  for (const { key, name, types, file } of entries) {
    const own = `./${folder}/${name}`;
    const require = { types: `${own}.d.cts`, 'module-sync': file, module: file, bun: file, default: `${own}.cjs` };
    const { node } = manifest.exports[key];
    manifest.exports[key] = { require, types, node, default: file };
  }
  writeFileSync('package.json', `${JSON.stringify(manifest, null, 2)}\n`);
}

/**
 * Some modules have no code: their source has only types, or their code is in a `joined.js`. The package leaves those
 * out, unless it is an entry or a module with code imports it.
 */
function ignoreEmptyModules() {
  const texts = ['lib', 'transport', 'actors', 'bench']
    .flatMap((top) => readdirSync(`dist/${top}`, { recursive: true }).map((file) => path.join('dist', top, file)))
    .filter((file) => file.endsWith('.js'))
    .map((file) => [file, readFileSync(file, 'utf8')]);
  const hasCode = (text) => text.replace(/^(import .*joined\.js"|export \{[^}]*\});$/gm, '').trim() !== '';
  const empty = new Set(texts.filter(([, text]) => !hasCode(text)).map(([file]) => file));
  for (const { file } of entries) empty.delete(path.normalize(file));
  for (const [file, text] of texts) {
    for (const [, name] of text.matchAll(/['"](\.\.?\/[^'"]*\.js)['"]/g)) empty.delete(path.join(file, '..', name));
  }
  // the client's two entries have all its code
  for (const file of readdirSync('dist/actors/client'))
    if (!/^(index|node)\.js$/.test(file)) empty.add(path.join('dist/actors/client', file));
  const lines = [...empty].map((file) => `/${path.relative('dist', file).replaceAll(path.sep, '/')}\n`);
  writeFileSync('dist/.npmignore', lines.join(''));
}

if (process.argv.includes('--update')) update();
ignoreEmptyModules();
writeDeclarations(entries.map(({ file }) => file));

rmSync(folder, { recursive: true, force: true });
mkdirSync(folder);
copyFileSync('.ci/library.cjs', `${folder}/library.cjs`);
for (const { name, types, file } of entries) {
  // the mark tells a compiler's helper for `import * as` that this needs no wrapping
  const exported = `Object.defineProperty(require('./library.cjs').load(${pathTo(file)}), '__esModule', { value: true })`;
  writeFileSync(`${folder}/${name}.cjs`, `module.exports = ${exported};\n`);
  writeFileSync(`${folder}/${name}.d.cts`, `export * from ${pathTo(types.replace(/\.d\.ts$/, '.js'))};\n`);
}
