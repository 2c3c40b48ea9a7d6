/** Bundles the declarations that the entries reach, with their docstrings. `.ci/bundle.mjs` runs this. */
import { dts } from 'rollup-plugin-dts';
import { dir, entries, isPackage } from './rolldown.config.js';

export default {
  input: Object.fromEntries(entries.map(({ module }) => [module, `dist/${module}.d.ts`])),
  external: (specifier, importer) => importer !== undefined && isPackage(specifier),
  plugins: [dts()],
  // helpers of public types stay private on purpose
  onwarn: (warning, warn) => warning.message.includes('private shared type exports') || warn(warning),
  output: {
    dir,
    entryFileNames: '[name].d.ts',
    chunkFileNames: 'types/[name].ts',
    minifyInternalExports: false,
    hoistTransitiveImports: false,
  },
};
