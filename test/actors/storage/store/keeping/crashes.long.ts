/** A crash at every step of checkpoints, of the migration and of a takeover. */
import { testCrashes } from './crashes.js';

testCrashes('a power cut', 1);
testCrashes('a kill', 1);
