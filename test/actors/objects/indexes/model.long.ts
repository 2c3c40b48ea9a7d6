/** More and longer histories of indexes. */
import test from 'ava';
import { upTo } from '../scripted.js';
import { checkHistory, modes } from './histories.js';

for (const seed of upTo(Number(process.env['SEEDS'] ?? 20)))
  for (const mode of Object.keys(modes))
    test.serial(`indexes equal a scan, ${mode}, seed ${100 + seed}`, (t) => checkHistory(t, mode, 100 + seed, 8));
