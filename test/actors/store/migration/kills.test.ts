import test from 'ava';
import { thisTree } from '../../../system/processes/release.js';
import { expectNoLoss, moments } from './kills.js';

test(
  'kills at each step of a migration lose no state, write, timer or receipt',
  expectNoLoss,
  thisTree,
  ['a'],
  moments,
);
