/** Races for unique values, with more seeds and more moments for each fault. */
import test from 'ava';
import { upTo } from '../scripted.js';
import { race } from './races.js';

for (const seed of upTo(6))
  for (const fault of ['crash', 'cut'] as const)
    test.serial(`one claimant wins through each ${fault}, seed ${seed}`, (t) => race(t, seed, 24, fault));
