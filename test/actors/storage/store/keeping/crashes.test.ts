/** Some of the crashes of crashes.long.ts. */
import { testCrashes } from './crashes.js';

testCrashes('a power cut', 5);
testCrashes('a kill', 11);
