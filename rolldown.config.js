/**
 * Bundles the compiler's output in dist to dist/package, which is what users get. `.ci/bundle.mjs` runs this.
 *
 * Node.js takes about a millisecond for each module that it loads, so the large entries get a few large chunks. Names
 * stay as they are. The folders mirror those of the source, since some modules find programs by their own URL.
 */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { defineConfig } from 'rolldown';

export const dir = 'dist/package';
const { exports } = JSON.parse(readFileSync('package.json', 'utf8'));

/** The entries of the package: the name after `nact-groups/`, and the module, such as `actors/toolkit/index`. */
export const entries = Object.entries(exports)
  .filter(([, conditions]) => conditions.default)
  .map(([key, conditions]) => ({
    name: key === '.' ? 'index' : path.posix.basename(key),
    module: path.posix.relative(dir, conditions.default).slice(0, -'.js'.length),
  }));
const client = 'actors/web/client/index';

/** Programs that share their modules with the library. */
const programs = ['operations/cli/cli', 'operations/cli/demo-node', 'testkit/replay-process'].map(
  (name) => `actors/${name}`,
);

/** Programs that need little of the library. Each is one file, so that it starts quickly. */
const smallPrograms = [
  'actors/storage/store/engine/level-process',
  'actors/testkit/parent-watch',
  'actors/toolkit/jobs/pool/entry',
  'actors/toolkit/jobs/pool/parent-watch',
];

/** The benchmarks start each other by path, and also run on the build of another commit. So each keeps its file. */
const benchmarks = readdirSync('bench', { recursive: true })
  .filter((file) => file.endsWith('.ts'))
  .map((file) => path.posix.join('bench', ...file.slice(0, -'.ts'.length).split(path.sep)));

/** What the benchmarks import besides the entries. */
const measured = [
  'actors/operations/cli/progress',
  'actors/storage/codec/structures',
  'actors/storage/codec/values',
  'actors/storage/codec/wire-format',
  'actors/sharding/placement/actor',
  'actors/sharding/placement/state',
  'lib/assert',
  'lib/lists',
  'lib/queue',
  'lib/state/options',
  'transport/encryption/encrypted-datagrams',
  'transport/errors',
  'transport/keyring',
];

/** Each chunk takes these modules, and all that they import and that no chunk above it has taken. */
const chunks = {
  // with what only the toolkit and objects use, since neither may load the other
  'actors/groups': [
    'actors/index',
    'actors/groups/api/extensions',
    'actors/groups/errors/',
    'actors/storage/codec/packed',
  ],
  // this finds the pool's program beside itself
  'actors/toolkit/jobs/pool/starting': ['actors/toolkit/jobs/pool/options'],
  'actors/toolkit/toolkit': ['actors/toolkit/index'],
  'actors/sharding/sharding': ['actors/sharding/index'],
  'actors/objects/objects': ['actors/objects/index'],
  'actors/web/gateway/gateway': ['actors/web/gateway/index'],
};

/** The name of a compiled file below dist. */
const nameOf = (id) => path.relative('dist', id).replaceAll(path.sep, '/');

/** True for an import of another package, or of Node.js. */
export const isPackage = (specifier) => !specifier.startsWith('.') && !path.isAbsolute(specifier);

/** Copies a CommonJS module as it is. Its `require` loads a package late, and users' bundlers must still see that. */
const keepCommonjs = {
  name: 'keep-commonjs',
  resolveId: {
    filter: { id: /\.cjs$/ },
    handler(specifier, importer) {
      const id = path.resolve(importer, '..', specifier);
      this.emitFile({ type: 'asset', fileName: nameOf(id), source: readFileSync(id, 'utf8') });
      return { id, external: 'relative' };
    },
  },
};

/** Adds the entries for loaders whose `require` cannot load an ES module, such as Jest's. See .ci/library.cjs. */
const commonjsEntries = {
  name: 'commonjs-entries',
  buildStart() {
    const emit = (name, source) => this.emitFile({ type: 'asset', fileName: `commonjs/${name}`, source });
    emit('library.cjs', readFileSync('.ci/library.cjs', 'utf8'));
    for (const { name, module } of entries) {
      emit(`${name}.cjs`, `module.exports = require('./library.cjs').entry('../${module}.js');\n`);
      emit(`${name}.d.cts`, `export * from '../${module}.js';\n`);
    }
  },
};

/** Puts the other files of the inspector's page beside its script. See actors/operations/inspector/files.ts. */
const pageFiles = {
  name: 'page-files',
  buildStart() {
    const folder = 'actors/operations/inspector/page';
    const emit = (file, name = path.basename(file)) =>
      this.emitFile({ type: 'asset', fileName: `${folder}/${name}`, source: readFileSync(file, 'utf8') });
    for (const name of ['index.html', 'page.css', 'icon.svg']) emit(`${folder}/${name}`);
    for (const name of ['uPlot.iife.min.js', 'uPlot.min.css']) emit(`node_modules/uplot/dist/${name}`);
    emit('node_modules/uplot/LICENSE', 'uPlot.LICENSE');
  },
};

/** The options for a bundle of these modules. Each keeps its path. */
function bundleOf(modules, { output, ...options } = {}) {
  return {
    input: Object.fromEntries(modules.map((name) => [name, path.resolve('dist', `${name}.js`)])),
    external: isPackage,
    platform: 'neutral',
    makeAbsoluteExternalsRelative: false,
    tsconfig: false,
    checks: { bundlerTimings: false },
    ...options,
    output: { dir, comments: false, minify: false, minifyInternalExports: false, ...output },
  };
}

export default defineConfig([
  bundleOf([...entries.map(({ module }) => module).filter((name) => name !== client), ...programs, ...measured], {
    plugins: [keepCommonjs, commonjsEntries],
    output: {
      // any other chunk lies beside the module that imports the rest of it
      chunkFileNames: ({ name, facadeModuleId, moduleIds }) =>
        name in chunks ? '[name].js' : `${path.posix.dirname(nameOf(facadeModuleId ?? moduleIds.at(-1)))}/[name].js`,
      codeSplitting: {
        groups: Object.entries(chunks).map(([name, starts]) => ({
          name,
          test: (id) => starts.some((start) => nameOf(id).startsWith(start)),
        })),
      },
    },
  }),
  ...[...smallPrograms, client].map((name) => bundleOf([name])),
  bundleOf(['actors/operations/inspector/page/main'], { plugins: [pageFiles] }),
  bundleOf(benchmarks, {
    external: (specifier, importer = '') =>
      isPackage(specifier) || !nameOf(path.resolve(importer, '..', specifier)).startsWith('bench/'),
    output: { preserveModules: true },
  }),
]);
