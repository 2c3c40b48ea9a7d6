import test from 'ava';
import { expectStreaming } from './memory.js';

test('keys(), backup, restore and disk stream 200 MB in bounded memory', expectStreaming, 200);
