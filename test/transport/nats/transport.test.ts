/** The NATS transport against real servers. Its tests share one process, and are left out together. */
// @alone because it awaits at its top level
import test from 'ava';
import { whyNoNats } from './server.js';

const why = whyNoNats();
if (why === null) await import('./suite.js');
else test.skip(`the NATS transport is not tested: ${why}`, () => undefined);
