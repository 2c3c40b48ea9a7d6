/** Where the benchmarks find files that are not compiled. */
import { createRequire } from 'node:module';
import path from 'node:path';

/** The folder of the package, or of the clone. */
export const root = path.dirname(createRequire(import.meta.url).resolve('nact-groups/package.json'));
