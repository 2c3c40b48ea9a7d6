/**
 * Bundles the compiled library for the tests, which load it in about a thousand processes. Node.js takes five times as
 * long to load its modules one by one. `.ci/preload.cjs` makes a process use the bundles.
 */
import { mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { setFlagsFromString } from 'node:v8';
import { Script } from 'node:vm';
import { build, transform } from 'esbuild';

const folder = path.resolve('dist/bundle');
const folders = ['lib', 'transport', 'actors', 'bench'];
/** Packages of many files that most processes load. ava needs `concordance`. */
const packages = ['rxjs', 'winston', 'nact', 'commander', 'concordance'];
const wrapper = { banner: { js: '(function (module, exports, require, __dirname, load) {' }, footer: { js: '})' } };

/** V8 caches the code of scripts, and a script has neither `import` nor `import.meta`. This plugin replaces both. */
const asScript = {
  name: 'as-script',
  setup({ onResolve, onLoad }) {
    // the file that `import` would take, so that tests and library share one copy of each package
    onResolve({ filter: /^[^./]/ }, ({ path: name }) => ({
      path: isBuiltin(name) ? name : fileURLToPath(import.meta.resolve(name)),
      external: true,
    }));
    onLoad({ filter: /\.js$/ }, async ({ path: file }) => {
      const url = JSON.stringify(pathToFileURL(file));
      const source = readFileSync(file, 'utf8');
      // not by a search, as error messages name it too
      const define = { 'import.meta.url': url };
      const { code } = source.includes('import.meta.url') ? await transform(source, { define }) : { code: source };
      return { contents: code.replace(/\bimport\(/g, `load(${url}, `) };
    });
  },
};

/** Escapes what esbuild has left outside ASCII, so that the preload can read the bundle as Latin-1, and compiles it. */
function scriptOf(filename) {
  const escaped = (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  const source = readFileSync(filename, 'utf8').replace(/[\u0080-\uffff]/g, escaped);
  writeFileSync(filename, source);
  return new Script(source, { filename });
}

/** The compiled modules that others can import. Programs have no exports, and Node.js loads them itself. */
function libraryModules() {
  return folders
    .flatMap((top) => readdirSync(`dist/${top}`, { recursive: true }).map((file) => path.resolve('dist', top, file)))
    .filter((file) => file.endsWith('.js') && !file.includes('/inspector/page/'))
    .filter((file) => /^export (?!\{\};)/m.test(readFileSync(file, 'utf8')));
}

/** Writes one script, which runs each module when somebody first asks for it. Returns the modules' exports, by URL. */
async function bundleLibrary() {
  const files = libraryModules();
  const common = { bundle: true, platform: 'node', plugins: [asScript], logLevel: 'error' };
  const table = files.map((file) => `${JSON.stringify(pathToFileURL(file))}: () => require(${JSON.stringify(file)})`);
  const outfile = path.join(folder, 'library.js');
  const stdin = { contents: `'use strict'; module.exports = { ${table.join(', ')} };`, resolveDir: '.' };
  await build({ ...common, ...wrapper, stdin, outfile });
  // compiles every function at once, so that the cache has them all
  setFlagsFromString('--no-lazy');
  const script = scriptOf(outfile);
  setFlagsFromString('--lazy');
  writeFileSync(`${outfile}.code`, script.createCachedData());
  const survey = { entryPoints: files, format: 'esm', splitting: true, outdir: folder, write: false, metafile: true };
  const outputs = Object.values((await build({ ...common, ...survey })).metafile.outputs);
  const modules = outputs.filter(({ entryPoint }) => entryPoint !== undefined);
  return Object.fromEntries(modules.map(({ entryPoint, exports }) => [pathToFileURL(entryPoint), exports.join()]));
}

/** Bundles a package. Returns its main file and the name of the bundle. */
async function bundlePackage(name) {
  const main = createRequire(import.meta.url).resolve(name);
  const outfile = path.join(folder, `${name}.js`);
  await build({ entryPoints: [main], outfile, bundle: true, platform: 'node', keepNames: true, ...wrapper });
  const script = scriptOf(outfile);
  // V8 compiles a function at its first call, and caches only what it has compiled
  const module = { exports: {} };
  script.runInThisContext()(module, module.exports, createRequire(main), path.dirname(main));
  writeFileSync(`${outfile}.code`, script.createCachedData());
  return [main, name];
}

/** Writes all bundles. Returns the option of Node.js by which a process uses them. */
export async function bundle() {
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder);
  const mains = Object.fromEntries(await Promise.all(packages.map(bundlePackage)));
  writeFileSync(path.join(folder, 'contents.json'), JSON.stringify({ mains, modules: await bundleLibrary() }));
  return `--require ${JSON.stringify(path.resolve('.ci/preload.cjs'))}`;
}
