/** More histories than rollouts.test.ts has. */
import test from 'ava';
import { upTo } from '../scripted.js';
import { checkRollouts } from './rollouts.js';

for (const seed of upTo(24))
  test.serial(`a unique index binds through random deploys, seed ${100 + seed}`, checkRollouts, 100 + seed, 20);
