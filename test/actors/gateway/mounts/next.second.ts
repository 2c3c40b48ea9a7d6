/** The suite in a production build of Next.js. */
import { inNext } from './servers.js';
import { testMount } from './suite.js';

testMount('next start', inNext('start'));
