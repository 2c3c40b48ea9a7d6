import test from 'ava';
import { expectStreaming } from './memory.js';

test(
  'keys(), backup, restore and disk stream 200 MB, half of it keys, in bounded memory',
  expectStreaming,
  100_000,
  1000,
);
