/**
 * Makes the JavaScript that users and tests load, from the compiler's output in dist/modules.
 *
 * Node.js takes about a millisecond for each module, and the library has some five hundred. So this joins those that
 * the larger entries always load, to one `joined.js` for each layer. Of the others it joins those that are only
 * loaded together (see companions.mjs), since each file takes at least 4 KiB on disk. It copies the rest.
 * All lose needless white space (see compact.mjs), unless they have source maps.
 *
 * In the place of a joined module it writes one that exports the same names from `joined.js`. So whoever imports
 * that path, a test or a module that is loaded later, gets the very classes and state that the public API uses.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build } from 'rolldown';
import { clientFrom, nodeEntryFrom } from './client.mjs';
import { compact } from './compact.mjs';
import { companionsOf, lazyImport, reach } from './companions.mjs';
import { minified } from './minified.mjs';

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
  // nor does the process of the storage engine
  'actors/store/engine/level-process.js',
];
/** Those that stand apart import these, which have no state. They are joined, and copied as well. */
const twice = ['actors/disk/engine.js', 'actors/disk/task-queue.js'];
/** These get no companions: they need a browser to load, and tests load the page's other modules in Node.js. */
const forBrowsers = ['actors/inspector/page/overview.js'];
/** Starts the processes that are measured. So it may load the commands of all benchmarks at once. */
const conductor = 'bench/main.js';

/** No user's program imports these files, so they are minified. */
const minifiedName = /^bench\/.*\.js$|^actors\/(cli|inspector\/page)\/.*-joined\.js$/;

const textOf = (file) => readFileSync(file, 'utf8');

/** Writes a file of dist, unless it has this text already: a running program may be reading it. */
function write(name, text) {
  const file = path.join('dist', name);
  if (existsSync(file) && textOf(file) === text) return;
  mkdirSync(path.dirname(file), { recursive: true });
  writeFileSync(file, text);
}

const pathOf = (name) => path.join(compiled, name);
const stemOf = (file) => path.relative(compiled, file).replaceAll(path.sep, '/').slice(0, -'.js'.length);
const isIn = (folder, file) => file.startsWith(pathOf(`${folder}/`));

/** The specifier by which one file imports another. */
function wayFrom(file, other) {
  return path
    .relative(path.dirname(file), other)
    .replaceAll(path.sep, '/')
    .replace(/^(?!\.)/, './');
}

const tops = ['lib', 'transport', 'actors', 'bench'];
const compiledNames = readdirSync(compiled, { recursive: true })
  // the compiler leaves the output of a source that is gone
  .filter((name) => /\.c?js$/.test(name) && existsSync(name.replace(/js$/, 'ts')))
  .sort();

const alone = reach(apart.map(pathOf));

/** For each module that is joined, the name of the file that gets its code, without `.js`. */
function plan() {
  const places = new Map();
  for (const file of reach(roots.map(pathOf)))
    if (!alone.has(file) || twice.map(pathOf).includes(file))
      places.set(file, `${layers.findLast((layer) => isIn(layer, file))}/joined`);

  const all = compiledNames.filter((name) => name.endsWith('.js')).map(pathOf);
  const entries = Object.values(JSON.parse(textOf('package.json')).exports)
    .filter((conditions) => typeof conditions === 'object')
    .map((conditions) => pathOf(path.relative('dist', conditions.default)))
    .concat(
      forBrowsers.map(pathOf),
      layers.map((layer) => pathOf(`${layer}/joined.js`)),
    );
  const others = all.filter((file) => !places.has(file) && !alone.has(file) && !isIn('actors/client', file));
  const byTop = tops.map((top) => others.filter((file) => isIn(top, file)));
  for (const [file, head] of companionsOf(all, entries, byTop, pathOf(conductor)))
    places.set(file, `${stemOf(head)}-joined`);
  return places;
}

const joined = plan();

/** What `tsc -b --sourceMap` writes before the name of a map. */
const mapMark = '\n//# sourceMappingURL=';
const hasMaps = textOf(path.join(compiled, roots[0])).includes(mapMark);

/** A module for the bundler. A benchmark keeps the URL of its own folder, by which it finds its programs. */
function load(file) {
  const folder = path.posix.dirname(wayFrom(pathOf(joined.get(file)), file));
  const url = `new URL('${folder}/', import.meta.url).href`;
  const code = isIn('bench', file) ? textOf(file).replaceAll('import.meta.url', url) : textOf(file);
  return { code, map: hasMaps ? textOf(`${file}.map`) : null };
}

const { output } = await build({
  input: Object.fromEntries([...joined.keys()].map((file) => [stemOf(file), file])),
  external: (name, importer = '') => !joined.has(path.resolve(importer, '..', name)),
  plugins: [{ name: 'modules', load }],
  // the bundler adds no helper, and leaves no code out
  platform: 'neutral',
  tsconfig: false,
  treeshake: false,
  optimization: { inlineConst: false },
  preserveEntrySignatures: 'allow-extension',
  // or else a module without companions would stay in its folder
  experimental: { chunkOptimization: false },
  write: false,
  output: {
    dir: 'dist',
    chunkFileNames: '[name].js',
    codeSplitting: {
      groups: [{ name: (file) => joined.get(file), debugName: 'layers', includeDependenciesRecursively: false }],
    },
    minify: false,
    minifyInternalExports: false,
    sourcemap: hasMaps,
  },
});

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

/** Writes a module. Its `import()` goes straight to a file of companions. */
function writeModule(name, text) {
  const file = pathOf(name);
  const code = text.replace(lazyImport, (call, from) => {
    const target = path.join(file, '..', from);
    if (!joined.get(target)?.endsWith('-joined')) return call;
    const home = pathOf(`${joined.get(target)}.js`);
    const names = [...homes.get(target)].map(([as, [where, there] = []]) => ({ as, where, there }));
    if (names.some(({ where }) => where !== home)) return call;
    const direct = `import('${wayFrom(file, home)}')`;
    if (names.every(({ as, there }) => as === there)) return direct;
    return `${direct}.then((all) => ({ ${names.map(({ as, there }) => `${as}: all.${there}`).join(', ')} }))`;
  });
  const shrink = minifiedName.test(name) ? minified : compact;
  write(name, hasMaps ? code : shrink(code));
}

/** A module's text, with imports straight from `joined.js`. That spares Node.js and the package the files between. */
function shortened(file) {
  if (alone.has(file)) return textOf(file);
  return textOf(file).replace(/^(import|export) \{(.+)\} from '(\..*)';$/gm, (line, verb, list, from) => {
    const names = pairsIn(list).map(([name, as]) => [as, ...(homes.get(path.join(file, '..', from))?.get(name) ?? [])]);
    const home = names[0]?.[1];
    if (home === undefined || names.some(([, other]) => other !== home)) return line;
    const way = wayFrom(file, home);
    return `${verb} { ${names.map(([as, , name]) => (as === name ? as : `${name} as ${as}`)).join(', ')} } from '${way}';`;
  });
}

for (const { fileName, code, source } of output) {
  if (code === undefined) write(fileName, source);
  else if (!twice.includes(fileName)) writeModule(fileName, code.replace(/^\/\/ dist\/modules\//gm, '// '));
}

for (const name of compiledNames) {
  const file = pathOf(name);
  if (joined.has(file) && !alone.has(file)) continue;
  if (name === path.normalize('actors/client/index.js') && !hasMaps) write(name, await clientFrom(file));
  else if (name === path.normalize('actors/client/node.js') && !hasMaps) write(name, nodeEntryFrom(file));
  else writeModule(name, shortened(file).replace(mapMark, `${mapMark}${pathToFileURL(path.dirname(file))}/`));
}

// the package must not get what an earlier build has joined under another name
for (const top of tops) {
  const names = readdirSync(`dist/${top}`, { recursive: true }).map((name) => path.join(top, name));
  for (const name of names.filter((each) => each.endsWith('joined.js')))
    if (!output.some(({ fileName }) => path.normalize(fileName) === name)) rmSync(path.join('dist', name));
}
