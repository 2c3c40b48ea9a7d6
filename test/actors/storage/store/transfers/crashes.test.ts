/** Crashes at some steps of transfers. */
import { testCrashes } from './crashes.js';

testCrashes(19);
