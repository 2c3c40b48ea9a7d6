/** The real engine under many crashes, and with a flipped bit in each byte of its files. */
import { testCrashes } from './crashes.js';
import { testDamage } from './damage.js';

testCrashes(40);
testDamage(Infinity);
