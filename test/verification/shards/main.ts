/** `npm run verify -- shards`: random programs of keyed actors, under faults. */
import { playSeeds } from '../../harness/seeds.js';
import { Tally } from '../excusing/tally.js';
import { excuses } from './excuses.js';
import { play, storyOf } from './run.js';

const tally = new Tally(excuses);
const counted: typeof play = async (seed, hasVoters) => {
  const result = await play(seed, hasVoters);
  tally.add(`seed ${seed}`, result.world.excused);
  return result;
};
await playSeeds('shards', counted, storyOf);
console.log(tally.summary().join('\n'));
