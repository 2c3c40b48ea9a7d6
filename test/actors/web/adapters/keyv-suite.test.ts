/** Keyv's own suite for storage adapters. */
// @alone because it has hooks for each test
import test from 'ava';
import { testKeyv } from './keyv-suite.js';

testKeyv(test, {});
