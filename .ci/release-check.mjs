/** What `npm run release-check` runs: a share of the seeds of each simulator, and a sample of each other method. */
import { runTier } from './runner.mjs';

await runTier({ name: 'release-check', share: 0.05, isSampled: true, minutesMax: 60, stepMinutesMax: 20 });
