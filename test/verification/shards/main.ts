/** `npm run verify -- shards`: random programs of keyed actors, under faults. */
import { playSeeds } from '../../harness/seeds.js';
import { excuses } from './excuses.js';
import { play, storyOf } from './run.js';

await playSeeds('shards', play, storyOf, excuses);
