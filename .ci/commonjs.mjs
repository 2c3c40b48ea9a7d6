/**
 * Writes dist/commonjs: the library for loaders whose `require` cannot load an ES module, above all Jest's. Node.js, Bun,
 * Deno and bundlers never take it, as `exports` of package.json gives them the ES modules first. So a process has one
 * copy of every group.
 *
 * All exports share one bundle, which runs a module when somebody first asks for it. With `--update` this first gives
 * each export in package.json its conditions for `require`.
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, transform } from 'esbuild';

process.chdir(fileURLToPath(new URL('..', import.meta.url)));
const folder = 'dist/commonjs';
const manifest = JSON.parse(readFileSync('package.json', 'utf8'));

/** The path by which a file of the folder names another, as a string literal. */
const pathTo = (file) => JSON.stringify(path.relative(folder, file).replaceAll(path.sep, '/'));

const entries = Object.entries(manifest.exports)
  .filter(([, conditions]) => typeof conditions === 'object')
  .map(([key, { types, default: file }]) => ({ key, name: key === '.' ? 'index' : key.slice(2), types, file }));

function update() {
  for (const { key, name, types, file } of entries) {
    const own = `./${folder}/${name}`;
    const require = { types: `${own}.d.cts`, 'module-sync': file, module: file, bun: file, default: `${own}.cjs` };
    manifest.exports[key] = { require, types, default: file };
  }
  writeFileSync('package.json', `${JSON.stringify(manifest, null, 2)}\n`);
}

/** Jest runs the library in a realm of its own. There `instanceof` fails for what Node.js makes, such as its errors. */
const classes = {
  Error: 'isNativeError',
  Promise: 'isPromise',
  Map: 'isMap',
  Set: 'isSet',
  Date: 'isDate',
  ArrayBuffer: 'isArrayBuffer',
};
const instanceOf = new RegExp(`\\binstanceof (${Object.keys(classes).join('|')})\\b(?![.[])`, 'g');

/** Its first lines keep fake timers from the library: a node has to answer the others in real time. */
const prelude = `'use strict';
const { setTimeout, clearTimeout, setInterval, clearInterval } = require('node:timers');
const { performance } = require('node:perf_hooks');
const urlInPackage = (file) => require('node:url').pathToFileURL(require('node:path').join(__dirname, file)).href;
const ofAnyRealm = (own, is) => ({ [Symbol.hasInstance]: (value) => value instanceof own || is(value) });
${Object.entries(classes)
  .map(([name, is]) => `const ${name}OfAnyRealm = ofAnyRealm(${name}, require('node:util').types.${is});`)
  .join('\n')}`;

/** A module finds the files beside it by its own URL. Only copies.js asks which copy of the library it belongs to. */
const urlOf = (file) => `urlInPackage(${file.endsWith(`${path.sep}copies.js`) ? "'library.cjs'" : pathTo(file)})`;

const asCommonJs = {
  name: 'as-commonjs',
  setup({ onLoad }) {
    onLoad({ filter: /\.js$/ }, async ({ path: file }) => {
      const source = readFileSync(file, 'utf8').replace(instanceOf, 'instanceof $1OfAnyRealm');
      if (!source.includes('import.meta.url')) return { contents: source };
      const { code } = await transform(source, { define: { 'import.meta.url': 'ownUrl' } });
      return { contents: `const ownUrl = ${urlOf(file)};\n${code}` };
    });
  },
};

if (process.argv.includes('--update')) update();
rmSync(folder, { recursive: true, force: true });
mkdirSync(folder, { recursive: true });

const table = entries.map(({ name, file }) => `'${name}': () => require('${file}')`);
await build({
  stdin: { contents: `module.exports = { ${table.join(', ')} };`, resolveDir: '.' },
  outfile: `${folder}/library.cjs`,
  bundle: true,
  platform: 'node',
  packages: 'external',
  // without a flag Jest has no `import()` either
  supported: { 'dynamic-import': false },
  // names stay, for stack traces
  minifyWhitespace: true,
  minifySyntax: true,
  lineLimit: 200,
  banner: { js: prelude },
  plugins: [asCommonJs],
  logOverride: { 'empty-import-meta': 'error' },
  logLevel: 'error',
});

for (const { name, types } of entries) {
  writeFileSync(`${folder}/${name}.cjs`, `module.exports = require('./library.cjs')['${name}']();\n`);
  writeFileSync(`${folder}/${name}.d.cts`, `export * from ${pathTo(types.replace(/\.d\.ts$/, '.js'))};\n`);
}
