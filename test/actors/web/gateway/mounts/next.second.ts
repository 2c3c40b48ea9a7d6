/** The suite in a production build of Next.js. */
import { clientChecks } from './client-checks.js';
import { inNext } from './servers.js';
import { testMount } from './suite.js';

testMount('next start', inNext('start'));
// the test's own requests follow no redirect
const ofClientAlone = Object.entries(clientChecks).filter(([title]) => !title.includes('progress'));
testMount(
  'next start with basePath and trailingSlash',
  inNext('start', { basePath: '/shop', trailingSlash: true }),
  Object.fromEntries(ofClientAlone),
);
