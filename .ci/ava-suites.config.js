/** What `npm test` gives ava: the suites that suites.mjs has written. */
import files from '../ava.config.js';

export default {
  ...files,
  files: ['dist/suites/**/*.js'],
  // ava would begin with the shallow folders, and end with suites that mostly wait
  sortTestFiles: (one, other) => one.localeCompare(other, 'en'),
};
