/**
 * Makes the JavaScript that users and tests load, from the compiler's output in dist/modules.
 *
 * Node.js takes about a millisecond for each module, and the library has some five hundred. So this joins those that
 * the larger entries always load, to one `joined.js` for each layer. It copies the others.
 * In the place of a joined module it writes one that exports the same names from `joined.js`. So whoever imports
 * that path, a test or a module that is loaded later, gets the very classes and state that the public API uses.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build } from 'rolldown';
import { clientFrom, nodeEntryFrom } from './client.mjs';

process.chdir(fileURLToPath(new URL('..', import.meta.url)));
const compiled = path.resolve('dist/modules');

/** The folders that get a `joined.js`, from the bottom up. The inspector's page loads that of `lib` in the browser. */
const layers = ['lib', 'transport', 'actors', 'actors/toolkit', 'actors/sharding', 'actors/objects', 'actors/gateway'];
/** These are joined, with all that they import. */
const roots = layers.slice(2).map((layer) => `${layer}/index.js`);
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

/** Each name in a list such as `a, b as c`, with what it is called there. */
const pairsIn = (list) => [...list.matchAll(/([\w$]+)(?: as ([\w$]+))?/g)].map(([, name, as = name]) => [name, as]);

/** For each joined module and each of its exports: the `joined.js` that has it, and its name there. */
const homes = new Map();
for (const { facadeModuleId, code } of output.filter(({ isEntry }) => isEntry)) {
  const imported = new Map();
  for (const [, list, from] of code.matchAll(/^import \{(.*)\} from "(.*joined\.js)";$/gm))
    for (const [name, as] of pairsIn(list)) imported.set(as, [path.join(facadeModuleId, '..', from), name]);
  const exported = pairsIn(/^export \{(.*)\};$/m.exec(code)?.[1] ?? '');
  homes.set(facadeModuleId, new Map(exported.map(([name, as]) => [as, imported.get(name)])));
}

/** A module's text, with imports straight from `joined.js`. That spares Node.js and the package the files between. */
function shortened(file) {
  return textOf(file).replace(/^import \{(.+)\} from '(\..*)';$/gm, (line, list, from) => {
    const names = pairsIn(list).map(([name, as]) => [as, ...(homes.get(path.join(file, '..', from))?.get(name) ?? [])]);
    const home = names[0]?.[1];
    if (home === undefined || names.some(([, other]) => other !== home)) return line;
    const way = path
      .relative(path.dirname(file), home)
      .replaceAll(path.sep, '/')
      .replace(/^(?!\.)/, './');
    return `import { ${names.map(([as, , name]) => (as === name ? as : `${name} as ${as}`)).join(', ')} } from '${way}';`;
  });
}

for (const name of readdirSync(compiled, { recursive: true })) {
  const file = path.join(compiled, name);
  // the compiler leaves the output of a source that is gone
  if (!/\.c?js$/.test(name) || !existsSync(name.replace(/js$/, 'ts')) || joined.has(file)) continue;
  if (name === path.normalize('actors/client/index.js') && !hasMaps) write(name, await clientFrom(file));
  else if (name === path.normalize('actors/client/node.js') && !hasMaps) write(name, nodeEntryFrom(file));
  else write(name, shortened(file).replace(mapMark, `${mapMark}${pathToFileURL(path.dirname(file))}/`));
}
