/**
 * Loads the library's ES modules where `require` cannot, above all in Jest. The build copies this file to dist/package/commonjs.
 *
 * It turns each module into a function as it reads it, so the package needs no second copy of the code. Patterns suffice
 * for that: the bundler writes each import and export on a line of its own, the modules import each other in no circle,
 * and none exports a variable that changes. Every line keeps its number, so stack traces name the real files.
 */
'use strict';
const path = require('node:path');
const { pathToFileURL } = require('node:url');
const { types } = require('node:util');
// a test may have mocked `node:fs`
const { readFileSync } = process.getBuiltinModule?.('node:fs') ?? require('node:fs');

/** Jest runs the library in a realm of its own. There `instanceof` fails for what Node.js makes, such as its errors. */
const classes = {
  Error: Error.isError,
  Promise: types.isPromise,
  Map: types.isMap,
  Set: types.isSet,
  Date: types.isDate,
  ArrayBuffer: types.isArrayBuffer,
};
const instanceOf = new RegExp(`\\binstanceof (${Object.keys(classes).join('|')})\\b(?![.[])`, 'g');

const { setTimeout, clearTimeout, setInterval, clearInterval } = require('node:timers');
const { performance } = require('node:perf_hooks');
/** What hides the globals from every module. Fake timers must not reach the library: a node answers others in real time. */
const globals = { setTimeout, clearTimeout, setInterval, clearInterval, performance };
for (const [name, is] of Object.entries(classes)) {
  const own = globalThis[name];
  globals[`${name}OfAnyRealm`] = { [Symbol.hasInstance]: (value) => value instanceof own || is(value) };
}

const standIns = new Map([
  ['import.meta.url', '$url'],
  ['import(', '$import('],
]);
/** This passes over strings and the beginnings of templates, as error messages name `import.meta.url` too. */
const importOrString = /(['"])(?:\\.|(?!\1).)*\1|`.*?(?:`|\$\{)|\bimport\.meta\.url\b|\bimport\(/g;

/** The body of a function that does what a module does, and returns its exports. */
function convert(source) {
  const exported = [];
  const pattern = (names) => names.replace(/ as /g, ': ');
  const body = source
    .replace(instanceOf, 'instanceof $1OfAnyRealm')
    .replace(importOrString, (found) => standIns.get(found) ?? found)
    .replace(/^import (['"].*['"]);$/gm, '$require($1);')
    .replace(/^import \* as (\w+) from (.*);$/gm, 'const $1 = $require($2);')
    .replace(
      /^import (\w+)?(?:, )?(\{.*\})? from (.*);$/gm,
      (_, whole, names = '{}', from) =>
        `const ${whole ? `${whole} = $require(${from}), ` : ''}${pattern(names)} = $require(${from});`,
    )
    .replace(/^export \* from (.*);$/gm, (_, from) => (exported.push(`...$require(${from})`), `$require(${from});`))
    .replace(/^export \{(.*)\}(?: from (.*))?;$/gm, (_, names, from) => {
      for (const [, name, alias = name] of names.matchAll(/([\w$]+)(?: as ([\w$]+))?/g)) {
        exported.push(`${alias}: ${from ? `$require(${from}).` : ''}${name}`);
      }
      return from ? `$require(${from});` : '';
    });
  return `'use strict';${body}\nreturn { ${exported.join(', ')} };`;
}

/** `logFormat` loads winston at its first call, perhaps when Jest has torn down the test's environment and refuses a `require`. */
const winston = require('winston');
const loaded = new Map([[path.resolve(__dirname, '../actors/groups/host/logging/winston.cjs'), () => winston]]);

/** The exports of a module, which runs at the first call. */
function load(file) {
  if (loaded.has(file)) return loaded.get(file);
  const $require = (name) => (name.startsWith('.') ? load(path.resolve(path.dirname(file), name)) : require(name));
  // without a flag Jest has no `import()` either
  const $import = async (name) => ({ default: $require(name), ...$require(name) });
  // a module finds the files beside it by its URL; only the one with host/nact/copies.ts asks which copy of the library it is
  const $url = pathToFileURL(file.endsWith(path.join('actors', 'core.js')) ? __filename : file).href;
  const scope = { ...globals, $require, $import, $url };
  const body = convert(readFileSync(file, 'utf8'));
  // unlike `node:vm`, `eval` stays in the caller's realm; the inner function may declare a name of the scope anew
  const run = (0, eval)(
    `(${Object.keys(scope).join()}) => (function () {${body}\n})()\n//# sourceURL=${pathToFileURL(file)}`,
  );
  loaded.set(file, run(...Object.values(scope)));
  return loaded.get(file);
}

/** The exports of an entry. The mark tells a compiler's helper for `import * as` that they need no wrapping. */
function entry(file) {
  return Object.defineProperty(load(path.resolve(__dirname, file)), '__esModule', { value: true });
}

module.exports = { convert, entry };
