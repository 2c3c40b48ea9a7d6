/** Crashes at every step of transfers. */
import { testCrashes } from './crashes.js';

testCrashes(1);
