/** What `npm run nightly` runs: all steps of all methods. */
import { runTier } from './runner.mjs';

await runTier({ name: 'nightly', share: 1, isSampled: false, minutesMax: 8 * 60, stepMinutesMax: 3 * 60 });
