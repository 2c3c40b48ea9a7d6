/**
 * Loaded into the processes of the tests in real time. It takes the library and large packages from the bundles that
 * `.ci/bundle.mjs` has made. A version of Node.js that reads modules in another way loads the files themselves.
 */
const { promises, readFileSync } = require('node:fs');
const { createRequire } = require('node:module');
const path = require('node:path');
const { Script } = require('node:vm');

const { mains, modules } = require('../dist/bundle/contents.json');

/** `import()` as the module at this URL would call it. */
const load = (url, name) => import(name.startsWith('.') ? new URL(name, url).href : name);

/** Runs a bundle as if it were the file `main`, and returns its exports. */
function run(name, module, main) {
  const filename = path.join(__dirname, `../dist/bundle/${name}.js`);
  const script = new Script(readFileSync(filename, 'latin1'), {
    filename,
    cachedData: readFileSync(`${filename}.code`),
  });
  script.runInThisContext()(module, module.exports, createRequire(main), path.dirname(main), load);
  return module.exports;
}

const loadFile = require.extensions['.js'];
require.extensions['.js'] = (module, main) => (main in mains ? run(mains[main], module, main) : loadFile(module, main));

let library;
globalThis[Symbol.for('bundled module')] = (url) => (library ??= run('library', { exports: {} }, __filename))[url]();

// Node.js 20 reads the source of an ES module with this function. Its own hooks would cost each process a thread
const { readFile } = promises;
promises.readFile = (file, ...rest) =>
  file instanceof URL && file.href in modules && new Error().stack.includes('node:internal/modules/esm/')
    ? Promise.resolve(
        `export const { ${modules[file.href]} } = globalThis[Symbol.for('bundled module')](import.meta.url);`,
      )
    : readFile(file, ...rest);

// NODE_OPTIONS takes no such flags. They come after the start, because V8 refuses cached code once its flags have changed
const isTestFile = process.argv[1]?.endsWith('/ava/lib/worker/base.js');
const flags = isTestFile ? process.env.TEST_FILE_V8_FLAGS : process.env.TEST_V8_FLAGS;
if (flags) {
  const timer = setInterval(() => {
    if (!library) return;
    clearInterval(timer);
    require('node:v8').setFlagsFromString(flags);
  }, 500).unref();
}
