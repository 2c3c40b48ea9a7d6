import test from 'ava';
import { compiled, needing } from '../../../../system/processes/release.js';
import { expectNoLoss, moments } from './kills.js';

const withRelease = needing(test.serial, '0.4.0');

for (const moment of moments) {
  withRelease(`three nodes with the files of 0.4.0 lose nothing if all die at the step '${moment}'`, (t) =>
    expectNoLoss(t, compiled('0.4.0'), ['a', 'b', 'c'], [moment, 'named']),
  );
}
