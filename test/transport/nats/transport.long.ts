/** The NATS transport while servers, clusters and readers fail, and under the command line. */
import test from 'ava';
import { whyNoNats } from './server.js';

const why = whyNoNats();
if (why === null) await import('./faults.js');
else test.skip(`the NATS transport is not tested: ${why}`, () => undefined);
