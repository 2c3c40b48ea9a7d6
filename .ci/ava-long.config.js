/** The second tier of test files. They run one at a time, since some compare measured times with limits. */
import firstTier from '../ava.config.js';

export default { ...firstTier, files: ['dist/test/**/*.long.js'], concurrency: 1, timeout: '15m' };
