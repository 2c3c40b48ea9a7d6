/** One node migrates what release 0.5.0 has written before its switch. kills.long.ts has three. */
import test from 'ava';
import { compiled, needing } from '../../../../system/processes/release.js';
import { expectNoLoss, moments } from './kills.js';

needing(test.serial, '0.5.0')('kills at each step of a migration lose no state, write, timer or receipt', (t) =>
  expectNoLoss(t, compiled('0.5.0'), ['a'], moments),
);
