import test from 'ava';
import { expectStreaming } from './memory.js';

test('backup, restore and disk stream 41 MB in bounded memory', expectStreaming, 1000, 40_000);
