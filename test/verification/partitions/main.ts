/** `npm run verify -- cuts`: plays seeds of groups that go on at both sides of a partition. */
import { playSeeds } from '../../harness/seeds.js';
import { excuses } from './excuses.js';
import { play, storyOf } from './run.js';

await playSeeds('cuts', play, storyOf, excuses);
