import test from 'ava';
import { expectStreaming } from './memory.js';

test('keys(), backup, restore and disk stream 44 MB in bounded memory', expectStreaming, 44);
