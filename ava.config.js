/** For single test files: `npx ava FILE`. They run as plain JavaScript from dist, so `npm run build` has to run first. */
export default {
  files: ['dist/test/**/*.{test,second}.js'],
  // more than the cores of a small machine, since tests in real time mostly wait
  concurrency: 4,
  workerThreads: false,
  timeout: '5m',
};
