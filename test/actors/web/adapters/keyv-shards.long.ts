/** Keyv's own suite for a store with shards. Each of the three processes lacks some entries. */
import test from 'ava';
import { testKeyv } from './keyv-suite.js';

testKeyv(test, { shards: 8, replicas: 2 });
