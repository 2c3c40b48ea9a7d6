/** `npm run verify -- objects`: objects whose methods use chance, clocks and I/O, under faults. */
import { playSeeds } from '../../harness/seeds.js';
import { excuses } from '../ticking/excuses.js';
import { storyOf } from './arena.js';
import { play } from './run.js';

await playSeeds('objects', play, storyOf, excuses);
