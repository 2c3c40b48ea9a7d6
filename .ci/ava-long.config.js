/** The files `*.long.ts`. They run one at a time, since some compare measured times with limits. */
import files from '../ava.config.js';

export default { ...files, files: ['dist/test/**/*.long.js'], concurrency: 1, timeout: '15m' };
