/**
 * Bundles the compiled command line for tests, which start it some hundred times. Node.js takes five times as long to
 * load its modules one by one. `test/harness/bundled-cli.ts` runs the bundle.
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { isBuiltin, createRequire } from 'node:module';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import { Script } from 'node:vm';

/** Packages that stay out of the bundle, since few processes load them. */
const external = ['@nats-io/transport-node'];

/** V8 caches the code of scripts, and a script has neither `import` nor `import.meta`. This plugin replaces both. */
const asScript = {
  name: 'as-script',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^[^.]/ }, ({ path: name, kind }) =>
      (isBuiltin(name) || external.includes(name)) && kind !== 'require-call'
        ? { path: name, namespace: 'builtin' }
        : undefined,
    );
    onLoad({ filter: /./, namespace: 'builtin' }, ({ path: name }) => ({
      contents: `module.exports = require(${JSON.stringify(name)});`,
    }));
    onLoad({ filter: /dist.(actors|transport).*\.js$/ }, ({ path: file }) => ({
      contents: readFileSync(file, 'utf8')
        .replace(/^#!.*/, '')
        .replaceAll('import.meta.url', JSON.stringify(pathToFileURL(file))),
    }));
  },
};

/** Writes the bundle, a function that takes `require`, and returns its path. */
export async function bundleCli() {
  const folder = path.resolve('dist/bundle');
  // the cached code of an earlier bundle goes too
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder);
  const outfile = path.join(folder, 'cli.js');
  await build({
    entryPoints: ['dist/actors/tools/cli.js'],
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    keepNames: true,
    banner: { js: "(async function (require) { 'use strict';" },
    footer: { js: '})' },
    external,
    plugins: [asScript],
  });
  return outfile;
}

/** The packages that nearly every process of the tests loads. ava needs `concordance`. */
const packages = ['rxjs', 'winston', 'concordance'];

/** Bundles these packages, after {@link bundleCli}. Returns the option of Node.js by which a process uses the bundles. */
export async function bundlePackages() {
  const bundles = {};
  for (const name of packages) {
    const main = createRequire(import.meta.url).resolve(name);
    const outfile = (bundles[main] = path.resolve(`dist/bundle/${name}.js`));
    const wrapper = { banner: { js: '(function (module, exports, require, __dirname) {' }, footer: { js: '})' } };
    await build({ entryPoints: [main], outfile, bundle: true, platform: 'node', keepNames: true, ...wrapper });
    const script = new Script(readFileSync(outfile, 'utf8'), { filename: outfile });
    // V8 compiles a function at its first call, and caches only what it has compiled
    const module = { exports: {} };
    script.runInThisContext()(module, module.exports, createRequire(main), path.dirname(main));
    writeFileSync(`${outfile}.code`, script.createCachedData());
  }
  writeFileSync('dist/bundle/packages.json', JSON.stringify(bundles));
  return `--require ${JSON.stringify(path.resolve('.ci/preload.cjs'))}`;
}
