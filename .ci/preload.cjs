/**
 * Loaded into every process of the tests. It takes packages of hundreds of files from the bundles that `.ci/bundle.mjs`
 * has made, which saves each process a fifth of its start.
 */
const { readFileSync } = require('node:fs');
const { createRequire } = require('node:module');
const path = require('node:path');
const { Script } = require('node:vm');

/** The bundles, by the main file of their package. */
const bundles = require('../dist/bundle/packages.json');
const load = require.extensions['.js'];

require.extensions['.js'] = (module, main) => {
  const filename = bundles[main];
  if (filename === undefined) return load(module, main);
  const script = new Script(readFileSync(filename, 'utf8'), { filename, cachedData: readFileSync(`${filename}.code`) });
  return script.runInThisContext()(module, module.exports, createRequire(main), path.dirname(main));
};
