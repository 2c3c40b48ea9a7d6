/**
 * Makes the JavaScript that users and tests load, from the compiler's output in dist/modules.
 *
 * Node.js takes about a millisecond for each module, and the library has some five hundred. So this joins those that
 * `nact-groups` and `nact-groups/toolkit` always load, to one `joined.js` for each layer. It copies the others as they
 * are. In the place of a joined module it writes one that exports the same names from `joined.js`. So whoever imports
 * that path, a test or a module that is loaded later, gets the very classes and state that the public API uses.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build } from 'rolldown';

process.chdir(fileURLToPath(new URL('..', import.meta.url)));
const compiled = path.resolve('dist/modules');

/** The folders that get a `joined.js`, from the bottom up. The inspector's page loads that of `lib` in the browser. */
const layers = ['lib', 'transport', 'actors', 'actors/toolkit'];
/** These are joined, with all that they import. */
const roots = ['actors/index.js', 'actors/toolkit/index.js'];
/** These are not, nor what they import. */
const apart = [
  // a job's thread or process needs nothing else of the library
  'actors/toolkit/jobs/pool/entry.js',
  // finds that program by its own URL
  'actors/toolkit/jobs/pool/options.js',
];

const textOf = (file) => readFileSync(file, 'utf8');

/** Writes a file of dist, unless it has this text already: a running program may be reading it. */
function write(name, text) {
  const file = path.join('dist', name);
  if (existsSync(file) && textOf(file) === text) return;
  mkdirSync(path.dirname(file), { recursive: true });
  writeFileSync(file, text);
}

/** The paths of these ES modules and of all that they import, but not by `import()`. The compiler writes an import on one line. */
function reach(files) {
  const found = new Set(files.map((file) => path.join(compiled, file)));
  for (const file of found) {
    const imports = textOf(file).matchAll(/^(?:import |(?:import|export) .* from )['"](\..*\.js)['"];$/gm);
    for (const [, name] of imports) found.add(path.join(file, '..', name));
  }
  return found;
}

const joined = reach(roots);
for (const file of reach(apart)) joined.delete(file);

/** What `tsc -b --sourceMap` writes before the name of a map. */
const mapMark = '\n//# sourceMappingURL=';
const hasMaps = textOf(path.join(compiled, roots[0])).includes(mapMark);

for (const name of readdirSync(compiled, { recursive: true })) {
  const file = path.join(compiled, name);
  // the compiler leaves the output of a source that is gone
  if (!/\.c?js$/.test(name) || !existsSync(name.replace(/js$/, 'ts')) || joined.has(file)) continue;
  write(name, textOf(file).replace(mapMark, `${mapMark}${pathToFileURL(path.dirname(file))}/`));
}

const layerOf = (file) => layers.findLast((layer) => file.startsWith(path.join(compiled, layer, path.sep)));

const { output } = await build({
  input: Object.fromEntries([...joined].map((file) => [path.relative(compiled, file).slice(0, -'.js'.length), file])),
  external: (name, importer = '') => !joined.has(path.resolve(importer, '..', name)),
  plugins: hasMaps ? [{ name: 'maps', load: (file) => ({ code: textOf(file), map: textOf(`${file}.map`) }) }] : [],
  // the bundler adds no helper, and leaves no code out
  platform: 'neutral',
  tsconfig: false,
  treeshake: false,
  optimization: { inlineConst: false },
  preserveEntrySignatures: 'allow-extension',
  write: false,
  output: {
    dir: 'dist',
    chunkFileNames: '[name]/joined.js',
    codeSplitting: { groups: [{ name: layerOf, debugName: 'layers', includeDependenciesRecursively: false }] },
    minify: false,
    minifyInternalExports: false,
    sourcemap: hasMaps,
  },
});
for (const { fileName, code, source } of output) write(fileName, code ?? source);
