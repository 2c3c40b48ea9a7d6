import test from 'ava';
import { expectStreaming } from './memory.js';

test(
  'keys(), backup, restore and disk stream 22 MB of keys and as many of states in bounded memory',
  expectStreaming,
  22_000,
  1000,
);
