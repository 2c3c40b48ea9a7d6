/** `npm run verify -- transactions`: generated methods that append to lists, under faults. */
import { playSeeds } from '../../harness/seeds.js';
import { storyOf } from '../objects/arena.js';
import { play } from './run.js';

await playSeeds('transactions', play, storyOf);
