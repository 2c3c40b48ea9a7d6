/** More seeds than lives.second.ts has. */
import test from 'ava';
import { checkLives } from './lives.js';

for (let seed = 3; seed <= 40; seed++)
  test.serial(`no backup has data of an ended life, with seed ${seed}`, checkLives, seed);
