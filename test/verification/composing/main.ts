/** `npm run verify -- composing`: random programs of groups that send to each other and keep timers, under faults. */
import { playSeeds } from '../../harness/seeds.js';
import { play, storyOf } from './run.js';
import { excuses } from './excuses.js';

await playSeeds('composing', play, storyOf, excuses);
