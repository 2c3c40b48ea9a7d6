/** The first tier of tests. They run as plain JavaScript from dist: `npm run build` has to run first. */
export default {
  files: ['dist/test/**/*.test.js'],
  // more than the cores of a small machine, since tests in real time mostly wait
  concurrency: 4,
  workerThreads: false,
  timeout: '5m',
};
