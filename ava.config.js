/** Tests run as plain JavaScript from dist: `tsc -b` has to run first. */
export default {
  files: ['dist/test/**/*.test.js'],
  // for ava by itself: `npm test` takes its numbers from .ci/lanes.mjs
  concurrency: 2,
  // the longest first, so that nobody waits for one of them alone
  sortTestFiles: (one, other) => placeOf(one) - placeOf(other) || (one < other ? -1 : 1),
  workerThreads: false,
  timeout: '5m',
};

const longest = ['chaos', 'simulation', 'membership', 'lib', 'inspector', 'processes', 'durable', 'virtual'];
/** Folders of short files. They fill the gaps at the end, after all folders that neither list names. */
const shortest = ['actors', 'transport', 'tools', 'telemetry'];

function placeOf(file) {
  const isIn = (folder) => file.includes(`/dist/test/${folder}/`);
  return longest.some(isIn) ? longest.findIndex(isIn) : longest.length + 1 + shortest.findIndex(isIn);
}
