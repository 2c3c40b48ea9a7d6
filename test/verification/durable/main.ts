/** `npm run verify -- durable`: plays seeds of durable domains, and ends with what went on in them. */
import { playSeeds } from '../../harness/seeds.js';
import { excuses } from './excuses.js';
import { play, storyOf } from './run.js';

await playSeeds('durable', play, storyOf, excuses);
