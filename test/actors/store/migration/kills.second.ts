/** One node migrates what the last release has written before its switch. kills.long.ts has three. */
import test from 'ava';
import { compiled, lastRelease, needing } from '../../../system/processes/release.js';
import { expectNoLoss, moments } from './kills.js';

needing(test.serial, lastRelease)('kills at each step of a migration lose no state, write, timer or receipt', (t) =>
  expectNoLoss(t, compiled(lastRelease), ['a'], moments),
);
