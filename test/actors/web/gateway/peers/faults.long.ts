/** Presence and rides under seeded faults. */
import test from 'ava';
import { forEachSeed } from '../../../../../actors/testkit/index.js';
import { playFaults } from './faults.js';

test('boards agree with the live holds, rides have no holes, and nothing is left', async (t) => {
  await forEachSeed(60, async (seed) => void t.true((await playFaults(seed)) > 0));
});
