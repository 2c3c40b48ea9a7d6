/** Whatever follows a removal, no backup has the data of the removed object, and no call runs twice. */
import test from 'ava';
import { checkLives } from './lives.js';

for (const seed of [1, 2]) test.serial(`no backup has data of an ended life, with seed ${seed}`, checkLives, seed);
